# Helpers for the tests of logs that are copied or moved.

more() { seq -f '{"n":%g}' "$2" "$3" | sc-log append -q "$1"; } # LOG FIRST LAST

# prod/t, with a row on each of the last 40 days. Those of over a week ago are only in the archive.
aged_log() { # LOCATION [OPTION]...
	seq -f '{"at":%.0f}' $((EPOCHSECONDS - 40 * 86400)) 86400 $((EPOCHSECONDS - 86400)) |
		append_whole -q --create --time-from .at prod/t
	sc-seal prod --archive "$@" --keep-local 7d --force
}

copied_log() {
	mkdir nas
	aged_log nas
	cp -a prod staging
}

has_rows() { [[ $(sc-catchup "$1" | wc -l) -eq $2 ]]; } # LOG COUNT

# The names, contents and modification times of its files.
fingerprint() { find "$1" -type f -printf '%p %T@\n' -exec cksum {} + | sort; } # DIRECTORY

# Gives LOG a record as release 12c91de8 wrote it. Its checksum is a chain of the XXH3 of the lines before the value.
forget_home() { # LOG
	python3 - "$1/archive.json" <<'END'
import ctypes, re, sys
text = re.sub(rb'"home(_born_us)?":.*\n', b"", open(sys.argv[1], "rb").read())
covered = re.match(rb'.*"checksum":', text, re.DOTALL)[0]
xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
xxh3.argtypes, xxh3.restype = [ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64], ctypes.c_uint64
checksum = 0
for line in covered.splitlines():
    checksum = xxh3(line, len(line), checksum)
open(sys.argv[1], "wb").write(covered + b'"%016x"}\n' % checksum)
END
}
