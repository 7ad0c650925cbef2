"""Adding an unrelated row, narrowing the selection or building the table leaves the answer for the other rows
unchanged, or gives a warning that names the field. Run it in an empty directory.

Every expression meets every kind of unrelated value. Each pair has its own field, so one query asks about all of
them, and no warning can stand in for another.
"""

import itertools
import json
import re
import subprocess
import sys
from dataclasses import dataclass
from typing import Any

# The values of a field in two rows, and aggregates in which @ is the field.
SUBJECTS: list[tuple[list[Any], list[str]]] = [
    ([9, 101], ["max(@)", "list(@ ORDER BY @)", "sum(@::INT)", "count(@)", "sum(@::INT // 2)", "arg_max(row, @)"]),
    (["9.5", "46"], ["max(@)", "max(@::DOUBLE)", "count_if(@ = '46')", "max(len(@))", "max(to_json(@)->>'$')"]),
    (["BTC", "ETH"], ["count_if(@ LIKE 'B%')", "max(@::TEXT)", "max(@ || 'x')", "count(DISTINCT @)", "min(@.lower())"]),
    (["2015-01-01T15:05:00Z", "2015-01-02T00:00:00Z"], ["max(@::TIMESTAMPTZ)", "max(left(@, 10))", "max(@[1:4])"]),
    ([[5, 7], [6, 8]], ["sum(@[1]::INT)", "sum(@[row]::INT)", "max(len(@))", "sum((@::INT[])[1])", "max((@)[1]::INT)"]),
    (
        [{"b": [["100.5", "7"], ["100.4", "3"]], "fee": None, "sym": "B"}, {"fee": 1}],
        ["max(@.b[1][1]::DOUBLE)", "count(@.fee)", "count_if(@['fee'] IS NULL)", "max(@->>'$.b[0][0]')", "sum(@.FEE::INT)"],
    ),
]
UNRELATED: list[Any] = [None, "pong", 0.5, ["x"], {"b": "1.5", "fee": "none"}]


@dataclass
class Case:
    field: str
    values: list[Any]  # the last is the unrelated one
    expression: str


def run(command: str, text: str = "") -> subprocess.CompletedProcess[str]:
    done = subprocess.run(command.split(), input=text, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(f"{command} exited with {done.returncode}: {done.stderr[-2000:]}")
    return done


def ask(arguments: str, text: str = "") -> tuple[dict[str, Any], set[str]]:
    """Returns the answer for each field, and the fields that a warning names."""
    done = run(f"sc-sql --file query.sql {arguments}", text)
    return json.loads(done.stdout), set(re.findall(r"'(f\d+)\b", done.stderr))


def is_documented_limit(case: Case, answer: Any) -> bool:
    """Inside json, a key in the wrong case is null. Inference keeps no keys of a json field, so it cannot warn."""
    return ".FEE" in case.expression and not isinstance(case.values[-1], dict | None) and answer is None


def main() -> None:
    cases: list[Case] = []
    for values, expressions in SUBJECTS:
        for expression, unrelated in itertools.product(expressions, UNRELATED):
            field = f"f{len(cases)}"
            cases.append(Case(field, [*values, unrelated], expression.replace("@", field)))
    rows = [json.dumps({"row": i + 1} | {case.field: case.values[i] for case in cases}) + "\n" for i in range(3)]
    with open("query.sql", "w", encoding="utf-8") as file:
        file.write(f"SELECT {', '.join(f'{c.expression} AS of_{c.field}' for c in cases)} FROM log WHERE row < 3")

    run("sc-log append --create t", rows[0] + rows[1])
    expected, _ = ask("--infer t")
    run("sc-log append t", rows[2])
    results = {"added": ask("--infer t"), "narrowed": ask("--infer t --to 2"), "pipe": ask("-", "".join(rows))}
    run("sc-seal t --force --table --infer")
    results |= {"table": ask("--infer t"), "narrowed table": ask("--infer t --to 2")}

    silent = [
        f"{form}: {case} gave {answers['of_' + case.field]} instead of {expected['of_' + case.field]}"
        for form, (answers, warned) in results.items()
        for case in cases
        if answers["of_" + case.field] != expected["of_" + case.field] and case.field not in warned
        if not is_documented_limit(case, answers["of_" + case.field])
    ]
    if silent:
        sys.exit("\n".join(silent))
    assert results["added"][0] != expected, "no answer changed, so no warning was tested"


main()
