"""terminal.py COLUMNS COMMAND...: run it with its output on a terminal of that width, and pass on its output and status."""
import errno
import os
import subprocess
import sys
import termios
import tty


def read(master: int) -> bytes:
    try:
        return os.read(master, 65536)
    except OSError as error:
        if error.errno != errno.EIO:  # how Linux reports that the other side is closed
            raise
        return b""


def main() -> int:
    master, slave = os.openpty()
    tty.setraw(slave)
    termios.tcsetwinsize(slave, (24, int(sys.argv[1])))
    with subprocess.Popen(sys.argv[2:], stdout=slave, stderr=slave) as command:
        os.close(slave)
        while output := read(master):
            sys.stdout.buffer.write(output)
    return command.returncode


if __name__ == "__main__":
    sys.exit(main())
