"""What a log must hold after a run. It knows each line's position in the feed, so it compares nothing as sc does."""


class Wrong(Exception):
    pass


class Undecidable(Exception):
    """The run met one of the cases in tests/known-faults.md, and gave exactly the result that is listed there."""


def times_of(rows):
    return {row.time_ms for row in rows if row.time_ms}


def may_be_stored_again(feed, stored, sent):
    """Files may meet between equal lines. It repeats one row of the last minute, undated rows, or rows of the latest time."""
    repeated = feed[sent.start : min(stored, sent.stop)]
    if not repeated:
        return False
    if not times_of(repeated):
        return True
    age_ms = max(times_of(feed[:stored])) - min(times_of(repeated))
    return age_ms <= 60_000 if len(repeated) == 1 else age_ms == 0 and repeated[0] in repeated[1:]


def may_be_taken_for_the_first_file(feed, stored, sent):
    """The log has only one time, and a later part of the feed begins as the log does."""
    common = min(stored, len(sent))
    return sent.start > 0 and len(times_of(feed[:stored])) == 1 and feed[:common] == feed[sent.start : sent.start + common]


def may_be_taken_for_the_last_row(feed, stored, sent):
    """The input begins with a new row that equals the log's last, and the log's rows all have times of their own."""
    recent = feed[max(stored - 1000, 0) : stored]
    return sent.start == stored and len(times_of(recent)) == len(recent) > 1 and feed[stored] == recent[-1]


def check_times(rows, times_us):
    if times_us != sorted(times_us):
        raise Wrong("the times fall")
    for number, (row, time_us) in enumerate(zip(rows, times_us, strict=True), 1):
        if row.time_ms and time_us != row.time_ms * 1000:
            raise Wrong(f"row {number} has the time {time_us}: {row.line}")


def judge(feed, stored, sent, log, is_finished):
    """The log had the first STORED rows of FEED, and a run got the range SENT. LOG has its (time, line) pairs now.

    Returns how many rows it has."""
    lines = [line for _, line in log]

    def is_result(rows):
        return len(lines) >= (len(rows) if is_finished else stored) and lines == [row.line for row in rows[: len(lines)]]

    if is_result(feed[: max(stored, sent.stop)]):
        check_times(feed[: len(log)], [time_us for time_us, _ in log])
        return len(log)
    if may_be_stored_again(feed, stored, sent) and is_result(feed[:stored] + feed[sent.start : sent.stop]):
        raise Undecidable("stored again")
    if may_be_taken_for_the_first_file(feed, stored, sent) and is_result(feed[:stored] + feed[sent.start + stored : sent.stop]):
        raise Undecidable("taken for the first file")
    if may_be_taken_for_the_last_row(feed, stored, sent) and is_result(feed[:stored] + feed[stored + 1 : sent.stop]):
        raise Undecidable("taken for the last row")
    raise Wrong(f"the log had {stored} rows, the run got lines {sent.start + 1} to {sent.stop}, and the log now has {len(log)}")
