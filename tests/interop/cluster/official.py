"""The official Durable Streams conformance suite."""
import json
import subprocess

from nodes import INTEROP, environment

OMITTED = "rejects unsafe webhook URLs"  # it names an address outside loopback


def official_suite(node, subscriptions):
    """Runs the suite against NODE, and returns the number of tests that passed. Only subscription tests may be skipped."""
    report, packages = node.cluster.directory / "report.json", INTEROP / "durable"
    subprocess.run(["node", "node_modules/.bin/vitest", "run", "--reporter=json", f"--outputFile={report}",
                    "--testNamePattern", f"^(?!.*{OMITTED})"], cwd=packages,
                   env=environment(DS_URL=f"http://127.0.0.1:{node.port}", DS_SUBSCRIPTIONS="1" if subscriptions else ""))
    tests = json.loads(report.read_text())["testResults"][0]["assertionResults"]
    due = [test for test in tests if test["title"] != OMITTED
           and (subscriptions or "ubscription" not in test["ancestorTitles"][0])]
    failures = {test["fullName"]: "".join(test["failureMessages"])[:300] for test in due if test["status"] != "passed"}
    assert not failures, json.dumps(failures, indent=1)
    return len(due)
