"""inferred.py ROWS [TABLE]: the output of sc-sql --infer on standard input, or TABLE in PyIceberg, has every value of ROWS."""

import json
import re
import sys
from decimal import Decimal
from typing import Any


def member(got: dict[str, Any], key: str) -> Any:
    """A key that clashes with another has its field id appended, and underscores for dots."""
    names = [key] if key in got else [name for name in got if re.fullmatch(re.escape(key.replace(".", "_")) + r"_\d+", name)]
    return got.pop(names[0]) if names else None


def same(want: Any, got: Any, as_text: bool) -> bool:
    """With AS_TEXT, a json value may be a string with its text, and a map is a list of pairs."""
    if as_text and isinstance(got, str) and got != want:
        return bool(json.loads(got) == want)
    if isinstance(want, dict) and (isinstance(got, dict) or as_text and isinstance(got, list)):
        rest = dict(got)
        exact_first = sorted(want, key=lambda key: key not in rest)
        return all(same(want[key], member(rest, key), as_text) for key in exact_first) and all(is_null(v) for v in rest.values())
    if isinstance(want, list) and isinstance(got, list):
        return len(want) == len(got) and all(same(a, b, as_text) for a, b in zip(want, got, strict=True))
    if want is None:
        return is_null(got)
    return isinstance(want, bool) == isinstance(got, bool) and bool(want == (int(got) if isinstance(got, Decimal) else got))


def is_null(value: Any) -> bool:
    """PyIceberg returns a null list of structs as an empty list."""
    return value is None or len(sys.argv) > 2 and value == []


def has_row(want: Any, got: dict[str, Any], as_text: bool) -> bool:
    del got["litelink_offset"], got["streamcast_ts"]
    if not isinstance(want, dict):
        return same({"sc_message": want}, got, as_text)
    overflow = got.pop("sc_overflow", None) or {}
    overflow = json.loads(overflow) if isinstance(overflow, str) else overflow
    columns = {key: value for key, value in want.items() if key not in overflow}
    return overflow.items() <= want.items() and same(columns, got, as_text)


def main() -> None:
    with open(sys.argv[1], encoding="utf-8") as file:
        wanted = [json.loads(line) for line in file]
    if len(sys.argv) > 2:
        from pyiceberg.table import StaticTable

        rows = StaticTable.from_metadata(sys.argv[2]).scan().to_arrow().to_pylist()
    else:
        rows = [json.loads(line) for line in sys.stdin]
    rows.sort(key=lambda row: row["litelink_offset"])
    for number, (want, got) in enumerate(zip(wanted, rows, strict=True), 1):
        if not has_row(want, dict(got), len(sys.argv) > 2):
            sys.exit(f"row {number}: {str(want)[:2000]} became {str(got)[:2000]}")


main()
