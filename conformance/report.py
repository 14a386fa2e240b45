#!/usr/bin/env python3
"""Writes the generated tables of the documents, each between two marks.

    report.py

README.md gets its headline figures from the tables of docs/benchmarks.md. docs/conformance.md gets the results of the last runs
from target/conformance/milena.json and oracle.json, which run.py writes; without these files it stays as it is.
"""

import json

import scenarios
from harness import results
from harness.nodes import kafka

PAGE = kafka.HERE.parent / "docs/conformance.md"
README = kafka.HERE.parent / "README.md"
BENCHMARKS = kafka.HERE.parent / "docs/benchmarks.md"
# Rows of docs/benchmarks.md, by their first cell.
HEADLINES = [
    "CPU time per GB produced",
    "CPU time per GB consumed",
    "start with an empty directory on disk",
    "restart with 1,000 partitions after kill -9",
    "memory when idle",
    "CPU time for 1,000,000 offset commits",
    "share of one core for heartbeats of 10,000 groups",
    "memory with 10,000 groups",
    "size of the program",
]
SIGNS = {results.PASSED: "✓", results.FAILED: "**✗**", results.CANNOT: "–", None: "·"}
TARGETS = ("milena", "oracle")


def main():
    write(README, "figures", [*figures(BENCHMARKS.read_text()), ""])
    found = {target: load(target) for target in TARGETS}
    if any(found[target]["suites"] or found[target]["clients"] for target in TARGETS):
        write(PAGE, "results", [*suites(found), "", *clients(found), "", *exercised(), "", *reasons(found)])


def figures(page):
    """The headline figures: the name, Milena's and Kafka's figure of these rows of the page."""
    rows = {}
    for line in page.splitlines():
        if line.startswith("| "):
            name, *cells = (cell.strip() for cell in line.strip("|").split("|"))
            rows[name] = cells
    yield "| measured | Milena | Kafka |"
    yield "|---|---:|---:|"
    for name in HEADLINES:
        if name not in rows:
            raise SystemExit(f"{BENCHMARKS} has no row {name!r}")
        yield f"| {' | '.join([name, *rows[name][:2]])} |"


def write(page, name, lines):
    """Puts lines between the marks of that name."""
    begin, end = f"<!-- {name}: written by conformance/report.py -->", f"<!-- end of {name} -->"
    before, _, rest = page.read_text().partition(begin)
    page.write_text("\n".join([before + begin, "", *lines, end]) + rest.partition(end)[2])


def load(target):
    file = results.DIRECTORY / f"{target}.json"
    return json.loads(file.read_text()) if file.exists() else {"suites": {}, "clients": {}}


def suites(found):
    """Passed and failed cases of each suite, and how long it took; `clients` has a table of its own."""
    yield "| suite | Milena | Kafka |"
    yield "|---|---|---|"
    for name in sorted((set(found["milena"]["suites"]) | set(found["oracle"]["suites"])) - {"clients"}):
        cells = (suite_cell(found[target]["suites"].get(name)) for target in TARGETS)
        yield f"| {name.replace('_', '-')} | {' | '.join(cells)} |"


def suite_cell(figures):
    if figures is None:
        return "not run"
    failed = f", **{figures['failed']} failed**" if figures["failed"] else ""
    return f"{figures['passed']} passed{failed}, {figures['seconds']} s{', quick' if figures['quick'] else ''}"


def clients(found):
    """Each client's result in each scenario, on Milena and on Kafka."""
    names = [name for name, *_ in scenarios.ALL]
    yield "Each cell: on Milena, on Kafka. ✓ passed, ✗ failed, – not supported by the client (see below), · not run."
    yield ""
    yield f"| client | version | {' | '.join(names)} |"
    yield f"|---|---|{'---|' * len(names)}"
    for client in clients_of(found):
        cells = (" ".join(SIGNS[outcome(found[target], client, name)] for target in TARGETS) for name in names)
        version = next(found[target]["clients"][client]["version"] for target in TARGETS if client in found[target]["clients"])
        yield f"| {client} | {version} | {' | '.join(cells)} |"


def clients_of(found):
    return sorted(set(found["milena"]["clients"]) | set(found["oracle"]["clients"]))


def outcome(results_of_target, client, scenario):
    cells = results_of_target["clients"].get(client, {}).get("scenarios", {})
    return cells.get(scenario, {}).get("outcome")


def exercised():
    """What each scenario does: the first sentence of its function's docstring."""
    yield "| scenario | what it does |"
    yield "|---|---|"
    for name, scenario, _ in scenarios.ALL:
        yield f"| {name} | {' '.join((scenario.__doc__ or '').partition('.')[0].split())} |"


def reasons(found):
    """What the clients do not support, and the scenarios therefore do not test."""
    yield "The clients do not support everything, so some scenarios are left out or shorter:"
    yield ""
    yield "| client | scenarios | not tested, with the reason |"
    yield "|---|---|---|"
    for client in clients_of(found):
        told: dict[str, set[str]] = {}
        for target in TARGETS:
            for name, cell in found[target]["clients"].get(client, {}).get("scenarios", {}).items():
                if cell["reason"]:
                    told.setdefault(cell["reason"], set()).add(name)
        for reason, names in sorted(told.items()):
            yield f"| {client} | {', '.join(sorted(names))} | {reason} |"


if __name__ == "__main__":
    main()
