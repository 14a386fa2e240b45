#!/usr/bin/env python3
"""Writes the generated tables of the documents, each between two marks.

    report.py [--measured | SUITE...]

README.md, CONTRIBUTING.md, and docs/{benchmarks,reliability,scaling}.md get their tables from measured.toml. docs/conformance.md
gets the results in target/conformance/milena.json and oracle.json, which run.py writes: those of the named suites, or all. Every
other cell of that page stays as it is.

Words that were added to the end of a cell, such as "60 minutes of faults", stay until its result changes. A quick run without
failures replaces such a long run with faults only if its suite is named.
"""

import argparse
import dataclasses
import json
import re
from collections.abc import Iterable, Iterator

import run
import scenarios
import suites
from harness import measured, results
from harness.nodes import kafka

ROOT = kafka.HERE.parent
PAGE = ROOT / "docs/conformance.md"
BENCHMARKS = ROOT / "docs/benchmarks.md"
MEASURED = kafka.HERE.parent / "docs/measured.toml"
MEASURED_PAGES = [
    ROOT / "README.md",
    ROOT / "CONTRIBUTING.md",
    BENCHMARKS,
    ROOT / "docs/reliability.md",
    ROOT / "docs/scaling.md",
]
MARK = re.compile(r"(?m)^<!-- (\S+): written by conformance/report\.py -->$")
SIGNS = {results.PASSED: "✓", results.FAILED: "**✗**", results.CANNOT: "–", None: "·"}
TARGETS = ("milena", "oracle")
NOT_RUN = "not run"
SUITES_HEADER = "| suite | Milena | Kafka |"
CLIENTS_HEADER = "| client | version |"
REASONS_HEADER = "| client | scenarios | not tested, with the reason |"


@dataclasses.dataclass
class ClientRow:
    """The results of one client library."""

    version: str
    # By scenario and target.
    signs: dict[tuple[str, str], str] = dataclasses.field(default_factory=dict)
    # By scenario: what it does not test with this client, and why.
    reasons: dict[str, set[str]] = dataclasses.field(default_factory=dict)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("suites", nargs="*", metavar="SUITE", help="the suites whose results are taken over (default: all)")
    parser.add_argument("--measured", action="store_true", help="write only the tables of measured.toml")
    arguments = parser.parse_args()
    named = [name.replace("-", "_") for name in arguments.suites]
    if unknown := [name for name in named if name not in run.SUITES]:
        parser.error(f"no such suite: {', '.join(unknown)}")
    tables = measured.tables(MEASURED.read_text())
    for page in MEASURED_PAGES:
        page.write_text(with_tables(page.read_text(), tables))
    if not arguments.measured:
        text = PAGE.read_text()
        PAGE.write_text(replaced(text, "results", updated(text, {target: load(target) for target in TARGETS}, named)))


def with_tables(page: str, tables: dict[str, list[str]]) -> str:
    """The page with the table that each of its marks names. Raises ValueError for an unknown name."""
    for name in MARK.findall(page):
        if name not in tables:
            raise ValueError(f"{MEASURED.name} has no table {name}")
        page = replaced(page, name, [*tables[name], ""])
    return page


def replaced(page: str, name: str, lines: Iterable[str]) -> str:
    """The page with these lines between the marks of that name. Raises ValueError if a mark is missing."""
    begin = f"<!-- {name}: written by conformance/report.py -->"
    end = f"<!-- end of {name} -->"
    before, _, rest = page.partition(begin)
    if end not in rest:
        raise ValueError(f"the page lacks {begin} or {end}")
    return "\n".join([before + begin, "", *lines, end]) + rest.partition(end)[2]


def load(target: str) -> dict:
    file = results.DIRECTORY / f"{target}.json"
    return json.loads(file.read_text()) if file.exists() else {"suites": {}, "clients": {}}


def updated(page: str, found: dict[str, dict], named: list[str]) -> list[str]:
    """The results of the page, with those that were `found` for each target in their place; only those `named`, if any are."""
    clients = clients_of(page)
    if not named or "clients" in named:
        update_clients(clients, found)
    return [*suite_table(page, found, named), "", *client_table(clients), "", *exercised(), "", *reason_table(clients)]


def table_of(page: str, header: str) -> list[list[str]]:
    """The cells of the table whose first line begins with `header`; the first row has the titles of the columns."""
    _, found, rest = page.partition(f"\n{header}")
    lines = (found + rest).strip().partition("\n\n")[0].splitlines()
    return [line[2:-2].split(" | ") for line in lines if line.startswith("| ")]


def suite_table(page: str, found: dict[str, dict], named: list[str]) -> Iterator[str]:
    """Passed and failed cases of each suite and how long it took, or why it has no run against Kafka."""
    shown = {title: dict(zip(TARGETS, cells)) for title, *cells in table_of(page, SUITES_HEADER)[1:]}
    yield SUITES_HEADER
    yield "|---|---|---|"
    for name in sorted(run.SUITES):
        title = name.replace("_", "-")
        cells = shown.get(title) or dict.fromkeys(TARGETS, NOT_RUN)
        for target in TARGETS:
            result = found[target]["suites"].get(name)
            if result and (name in named or not (named or is_weaker(result, cells[target]))):
                cell = suite_cell(result)
                cells[target] = cells[target] if cells[target].startswith(f"{cell},") else cell
        if exemption := suites.exemption(name):
            cells["oracle"] = str(exemption)
        elif not cells["oracle"][0].isdigit():
            cells["oracle"] = NOT_RUN
        yield f"| {title} | {' | '.join(cells.values())} |"


def is_weaker(result: dict, cell: str) -> bool:
    """Whether a result says less than the long run with faults that a cell shows."""
    return result["quick"] and not result["failed"] and "minutes of faults" in cell


def suite_cell(result: dict) -> str:
    failed = f", **{result['failed']} failed**" if result["failed"] else ""
    return f"{result['passed']} passed{failed}, {result['seconds']} s{', quick' if result['quick'] else ''}"


def clients_of(page: str) -> dict[str, ClientRow]:
    """The results of clients that the page shows."""
    clients = {}
    table = table_of(page, CLIENTS_HEADER)
    for name, version, *cells in table[1:]:
        clients[name] = ClientRow(version)
        for scenario, cell in zip(table[0][2:], cells):
            clients[name].signs.update({(scenario, target): sign for target, sign in zip(TARGETS, cell.split())})
    for name, listed, reason in table_of(page, REASONS_HEADER)[1:]:
        for scenario in listed.split(", "):
            clients[name].reasons.setdefault(scenario, set()).add(reason)
    return clients


def update_clients(clients: dict[str, ClientRow], found: dict[str, dict]) -> None:
    """Takes over the scenarios that have run. The version of a client is that of its run against Milena, if there is one."""
    reasons: dict[tuple[str, str], set[str]] = {}
    for target in reversed(TARGETS):
        for name, result in found[target]["clients"].items():
            row = clients.setdefault(name, ClientRow(result["version"]))
            row.version = result["version"]
            for scenario, cell in result["scenarios"].items():
                row.signs[scenario, target] = SIGNS[cell["outcome"]]
                reasons.setdefault((name, scenario), set()).add(cell["reason"])
    for (name, scenario), told in reasons.items():
        clients[name].reasons[scenario] = told - {""}


def client_table(clients: dict[str, ClientRow]) -> Iterator[str]:
    """Each client's result in each scenario, on Milena and on Kafka."""
    names = [name for name, *_ in scenarios.ALL]
    yield "Each cell: on Milena, on Kafka. ✓ passed, ✗ failed, – not supported by the client (see below), · not run."
    yield ""
    yield f"{CLIENTS_HEADER} {' | '.join(names)} |"
    yield f"|---|---|{'---|' * len(names)}"
    for client, row in sorted(clients.items()):
        cells = (" ".join(row.signs.get((name, target), SIGNS[None]) for target in TARGETS) for name in names)
        yield f"| {client} | {row.version} | {' | '.join(cells)} |"


def exercised():
    """What each scenario does: the first sentence of its function's docstring."""
    yield "| scenario | what it does |"
    yield "|---|---|"
    for name, scenario, _ in scenarios.ALL:
        yield f"| {name} | {' '.join((scenario.__doc__ or '').partition('.')[0].split())} |"


def reason_table(clients: dict[str, ClientRow]) -> Iterator[str]:
    """What the clients do not support, and the scenarios therefore do not test."""
    yield "The clients do not support everything, so some scenarios are left out or shorter:"
    yield ""
    yield REASONS_HEADER
    yield "|---|---|---|"
    for client, row in sorted(clients.items()):
        for reason in sorted({reason for told in row.reasons.values() for reason in told}):
            names = sorted(name for name, told in row.reasons.items() if reason in told)
            yield f"| {client} | {', '.join(names)} | {reason} |"


if __name__ == "__main__":
    main()
