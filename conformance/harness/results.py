"""What a run found, kept as JSON for docs/conformance.md: suites, and the cells of clients by scenarios.

The file of a target is brought up to date by each run: a run of one suite leaves the others' results as they were.
"""

import json
import os
import pathlib

from harness.nodes import kafka

DIRECTORY = pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or kafka.HERE.parent / "target") / "conformance"
PASSED, FAILED, CANNOT = "passed", "failed", "cannot"
cells: dict[str, dict] = {}
# Suites of which only some cases were asked for: their figures are not kept.
partial: set[str] = set()


def note_selection(suite: str, *variables: str) -> None:
    """Marks a run of a suite as partial if one of the variables that select its cases is set."""
    if any(map(os.environ.get, variables)):
        partial.add(suite)


def cell(client, scenario, outcome, reason=""):
    """Remembers how a client fared in a scenario, and what was left out or stood in its way."""
    of_client = cells.setdefault(client.name, {"version": client.version, "scenarios": {}})
    of_client["scenarios"][scenario] = {"outcome": outcome, "reason": reason}


def add(other_cells: dict[str, dict], other_partial: list[str]) -> None:
    """Takes over `cells` and `partial` of another process."""
    partial.update(other_partial)
    for name, client in other_cells.items():
        cells.setdefault(name, {**client, "scenarios": {}})["scenarios"].update(client["scenarios"])


def load(target: str) -> dict[str, dict]:
    """What earlier runs found."""
    file = DIRECTORY / f"{target}.json"
    return json.loads(file.read_text()) if file.exists() else {"suites": {}, "clients": {}}


def save(target, suites):
    """Writes what this run found into the file of its target; `suites` has their figures by name."""
    DIRECTORY.mkdir(parents=True, exist_ok=True)
    found = load(target)
    found["suites"].update({name: figures for name, figures in suites.items() if name not in partial})
    for name, client in cells.items():
        kept = found["clients"].setdefault(name, {"scenarios": {}})
        kept["version"] = client["version"]
        kept["scenarios"].update(client["scenarios"])
    whole = DIRECTORY / f"{target}.{os.getpid()}"
    whole.write_text(json.dumps(found, indent=1, sort_keys=True) + "\n")
    whole.replace(DIRECTORY / f"{target}.json")
