"""Write each example of a program's help, or of a manual page, to a numbered file in the current directory.

    extract.py PROGRAM|PAGE...
"""
import re
import subprocess
import sys
from pathlib import Path


def section(heading, *command):
    text = subprocess.check_output(command, text=True)
    found = re.search(rf"(?ms)^{heading}:\n(.*?\n)\n", text)
    return found[1] if found else ""


def from_help(program):
    subcommands = re.findall(r"(?m)^  ([a-z-]+)", section("Subcommands", program, "--help"))
    for command in [[program]] + [[program, name] for name in subcommands]:
        for flag in ("--help", "-h"):
            text = section("Examples", *command, flag)
            assert text, f"{command} {flag} has no examples"
            yield from re.split(r"(?m)^(?:  # .*\n)+", text)[1:]


def from_page(page):
    for block, line in re.findall(r"(?ms)^\.Bd -literal[^\n]*\n(.*?)^\.Ed|^\.Dl ([^\n]*)", Path(page).read_text()):
        text = (block or line).replace("\\&", "").replace("\\e", "\\")
        yield from (part for part in text.split("\n\n") if re.search(r"\bsc-[a-z]+ ", part))


examples = [text.strip() for name in sys.argv[1:] for text in (from_page if "/" in name else from_help)(name)]
for number, example in enumerate(dict.fromkeys(examples)):
    Path(f"{number:03}.example").write_text(example + "\n")
