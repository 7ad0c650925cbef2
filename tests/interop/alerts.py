"""Turns scrapes of the real programs into a test for promtool; see alerts.bats.

    alerts.py RULES HEALTHY FAILING [ALERT...]

HEALTHY and FAILING are directories of INSTANCE.prom files, with Prometheus's time of the scrape in
the file "time". An empty .prom file is a failed scrape. The test replays the healthy scrape, then
the failing one, then the healthy one again. Exactly the given alerts must fire, only in the second
period, and they must end in the third. ALERT=SEVERITY also checks the severity.
"""

import json
import sys
from pathlib import Path

MINUTES = 15  # of each period; longer than any rule's "for" or range of rates


def read(directory: Path) -> dict[str, float]:
    """The samples by series. Timestamps are relative to the scrape."""
    now = float((directory / "time").read_text())
    samples = {}
    for file in directory.glob("*.prom"):
        target = f'job="sc",instance={json.dumps(file.stem)}'
        lines = [line for line in file.read_text().splitlines() if not line.startswith("#")]
        for line in [*lines, f"up {int(bool(lines))}"]:
            series, value = line.rsplit(" ", 1)
            name, _, labels = series.partition("{")
            since = now if name.endswith("_timestamp_seconds") else 0
            samples[f"{name}{{{target},{labels or '}'}"] = float(value) - since
    return samples


def values(series: str, periods: list[dict[str, float]]) -> str:
    step = 60 if "_timestamp_seconds{" in series else 0
    words = []
    for i, samples in enumerate(periods):
        if series in samples:
            words.append(f"{samples[series] + step * i * MINUTES:.3f}+{step}x{MINUTES - 1}")
        else:
            words.append(f"stale _x{MINUTES - 1}")
    return " ".join(words)


def fired(period: int, window: str, alerts: list[str]) -> dict[str, object]:
    return {
        "expr": f'group by (alertname) (last_over_time(ALERTS{{alertstate="firing"}}[{window}]))',
        "eval_time": f"{period * MINUTES - 1}m",
        "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts],
    }


def has_severity(alert: str, severity: str) -> dict[str, object]:
    return {
        "expr": f'group by (severity) (last_over_time(ALERTS{{alertname="{alert}"}}[1h]))',
        "eval_time": f"{2 * MINUTES - 1}m",
        "exp_samples": [{"labels": f'{{severity="{severity}"}}', "value": 1}],
    }


def main() -> None:
    rules, healthy, failing, *expected = sys.argv[1:]
    alerts = [word.partition("=")[0] for word in expected]
    checks = [fired(1, "1h", []), fired(2, "1h", alerts), fired(3, "30s", [])]
    checks += [has_severity(*word.split("=")) for word in expected if "=" in word]
    periods = [read(Path(name)) for name in (healthy, failing, healthy)]
    text = Path(rules).read_text()
    used = [s for s in sorted({*periods[0], *periods[1]}) if s.partition("{")[0] in text]
    test = {
        "interval": "1m",
        "input_series": [{"series": s, "values": values(s, periods)} for s in used],
        "promql_expr_test": checks,
    }
    json.dump({"rule_files": [rules], "evaluation_interval": "1m", "tests": [test]}, sys.stdout)


if __name__ == "__main__":
    main()
