"""record.py: reads what record_preload.c wrote. trace.h defines the format."""

import struct

from lab import check

CREATE, SIZE, WRITE, SYNC, DIRSYNC, RENAME, LINK, UNLINK, MKDIR, RMDIR, ACK, MARK, DSYNC, ODD = range(1, 15)
HEAD = struct.Struct("=IIQQII")


class Record:
    def __init__(self, kind, ino, at, path, data):
        self.kind, self.ino, self.at, self.path, self.data = kind, ino, at, path, data


def read_trace(path):
    with open(path, "rb") as f:
        raw = f.read()
    records, at = [], 0
    while at < len(raw):
        kind, _, ino, where, path_len, data_len = HEAD.unpack_from(raw, at)
        at += HEAD.size
        records.append(Record(kind, ino, where, raw[at:at + path_len].decode(), raw[at + path_len:at + path_len + data_len]))
        at += path_len + data_len
        check(kind != ODD, "the folder was changed in a way that is not modelled:", records[-1].path, records[-1].data)
    return records
