#!/usr/bin/env python3
"""Runs conformance suites against a node: other people's clients and tools, and Apache Kafka on the same directories.

    run.py [--target milena|oracle] [--quick] [--ci | --selection | --part K/N] [--jobs N] [--resume] [SUITE...]

A suite with a case that failed runs once more, alone and after all others; the case counts as failed when it fails again. A
`checks.Violation`, such as a lost record, counts the first time. Ends with 0 only when no case has failed.

`--target oracle` runs the suites in which Kafka can take Milena's place, and prints why it skips the others.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Sequence
from typing import NamedTuple

import suites
from harness import checks, processes, progress, results
from harness.nodes import brokers
from suites import selections
from suites.selections import SUITES


class World:
    """What a suite is given: the kind of node under test, and how much input to use."""

    def __init__(self, target: str, quick: bool, ci: bool = False):
        self.target = target
        self.quick = quick
        # Whether to leave out the checks that depend on chance or on the speed of the machine.
        self.ci = ci
        self.Node = brokers.KINDS[target]
        self.Oracle = brokers.Oracle

    def amount(self, full, quick):
        """The full amount of something, or the quick one."""
        return quick if self.quick else full


class Outcome(NamedTuple):
    """How the cases of a suite ended."""

    passed: list[str]
    failed: list[str]
    seconds: float
    # Those of `failed` that broke a guarantee.
    violated: Sequence[str] = ()


def against_kafka(names: list[str], are_named: bool) -> list[str]:
    """Those of the suites that run with `--target oracle`; prints the reason for each other one."""
    chosen = []
    for name in names:
        exemption = suites.exemption(name)
        if exemption is None or (are_named and not exemption.is_milena_only):
            chosen.append(name)
        else:
            print(f"== {name} is skipped ({exemption})", flush=True)
    return chosen


def to_its_end(name: str) -> str:
    """The case that fails when an error ends a whole suite."""
    return f"{name}: the suite ran to its end"


def run_suite(name: str, world: World, again: Iterable[str] = ()) -> Outcome:
    """Runs a suite; only the cases `again` where it can run them without the others."""
    checks.begin(again)
    started = time.monotonic()
    with checks.case(to_its_end(name)):
        suites.load(name).run(world)
    return Outcome(list(checks.passed), list(checks.failures), time.monotonic() - started, list(checks.violations))


def run_beside(names: list[str], world: World, jobs: int) -> dict[str, Outcome]:
    """Runs `jobs` suites at a time, each in a process of its own; what one prints is shown when it has ended."""
    outcomes: dict[str, Outcome] = {}
    running: dict[str, subprocess.Popen] = {}
    waiting = list(names)
    with tempfile.TemporaryDirectory() as scratch:
        try:
            while waiting or running:
                if waiting and len(running) < jobs:
                    name = waiting.pop(0)
                    running[name] = start_apart(name, world, pathlib.Path(scratch, name))
                    continue
                has_ended = lambda: [name for name, process in running.items() if process.poll() is not None]
                processes.wait_until(has_ended, float("inf"), "the end of a suite", pause=0.5)
                for name in has_ended():
                    processes.forget(running.pop(name))
                    outcomes[name] = outcome_apart(name, pathlib.Path(scratch, name))
                    keep(name, world, outcomes[name])
        finally:
            # So that they end the nodes that they have started.
            for process in running.values():
                processes.stop(process, 60)
    return {name: outcomes[name] for name in names}


def start_apart(name: str, world: World, file: pathlib.Path) -> subprocess.Popen:
    """Starts the process of a suite, which writes its outcome into `file`, and its output beside it."""
    options = ["--target", world.target, "--outcome", str(file), *["--quick"] * world.quick, *["--ci"] * world.ci]
    with file.with_suffix(".out").open("wb") as output:
        return processes.start([sys.executable, __file__, *options, name], stdout=output, stderr=subprocess.STDOUT)


def outcome_apart(name: str, file: pathlib.Path) -> Outcome:
    """Prints the output of a suite's process that has ended, and takes over what it has found."""
    print(file.with_suffix(".out").read_text(errors="replace"), end="", flush=True)
    if not file.exists():
        return Outcome([], [to_its_end(name)], 0)
    outcome, cells, partial = json.loads(file.read_text())
    results.add(cells, partial)
    return Outcome(*outcome)


def run_again(name: str, world: World, first: Outcome) -> Outcome:
    """Runs the failed cases of a suite once more; a case has failed if it did not pass then, or broke a guarantee."""
    was_cut_short = to_its_end(name) in first.failed
    second = run_suite(name, world, () if was_cut_short else first.failed)
    lucky = [title for title in first.failed if title in second.passed and title not in first.violated]
    failed = [title for title in first.failed if title not in lucky] + [it for it in first.passed if it in second.violated]
    passed = [title for title in first.passed if title not in failed] + lucky
    for title in lucky:
        print(f"FAILED ONCE, passed when it ran again: {title}", flush=True)
    for title in (it for it in passed if it in second.failed):
        print(f"FAILED ONCE, when it ran again beside a failed case: {title}", flush=True)
    # A failure can keep the first run from reaching later cases.
    reached = {*first.passed, *first.failed}
    new = lambda titles: [title for title in titles if title not in reached]
    return Outcome(passed + new(second.passed), failed + new(second.failed), first.seconds + second.seconds)


def keep(name: str, world: World, outcome: Outcome) -> None:
    """Writes down how a suite ended, for report.py and for `--resume`."""
    counts = {"passed": len(outcome.passed), "failed": len(outcome.failed), "seconds": round(outcome.seconds)}
    results.save(world.target, {name: {**counts, "quick": world.quick, "tested": progress.tested(name, world.target)}})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--target", choices=sorted(brokers.KINDS), default="milena")
    parser.add_argument("--quick", action="store_true", help="small inputs, for a look while working")
    chosen = parser.add_mutually_exclusive_group()
    chosen.add_argument("--ci", action="store_true", help="what CI runs: cases that cannot fail by chance, with small inputs")
    chosen.add_argument("--selection", action="store_true", help="suites from every area, with small inputs")
    chosen.add_argument("--part", type=selections.part, default=SUITES, metavar="K/N", help="the Kth of N parts of all suites")
    parser.add_argument("--jobs", type=int, default=1, metavar="N", help="suites that run at the same time (default: 1)")
    parser.add_argument("--resume", action="store_true", help="leave out the suites that have passed with the same programs")
    parser.add_argument("--outcome", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("suites", nargs="*", metavar="SUITE", help=f"of: {', '.join(SUITES)} (default: all)")
    options = parser.parse_args()
    unnamed = selections.CI if options.ci else selections.EVERY_AREA if options.selection else options.part
    names = [name.replace("-", "_") for name in options.suites] or unnamed
    unknown = [name for name in names if name not in SUITES]
    if unknown:
        parser.error(f"no such suite: {', '.join(unknown)}")
    if options.target == "oracle":
        names = against_kafka(names, are_named=bool(options.suites))
    if options.ci:
        os.environ.setdefault("MILENA_CLIENTS", ",".join(selections.CI_CLIENTS))
        os.environ.setdefault("MILENA_SCENARIOS", ",".join(selections.CI_SCENARIOS))
        results.partial.update(names)
    world = World(options.target, options.quick or options.ci or options.selection, options.ci)
    earlier = progress.passed_before(names, world.target, world.quick) if options.resume else {}
    names = [name for name in names if name not in earlier]
    outcomes = run_beside(names, world, options.jobs) if options.jobs > 1 else {}
    for name in [name for name in names if name not in outcomes]:
        print(f"== {name} against {options.target}", flush=True)
        outcomes[name] = run_suite(name, world)
        if options.outcome:
            options.outcome.write_text(json.dumps([outcomes[name], results.cells, sorted(results.partial)]))
            return 0
        keep(name, world, outcomes[name])
    for name, outcome in outcomes.items():
        if outcome.failed:
            print(f"== {name} again, for {len(outcome.failed)} failed cases", flush=True)
            outcomes[name] = run_again(name, world, outcome)
            keep(name, world, outcomes[name])
    return report(outcomes, earlier)


def report(outcomes: dict[str, Outcome], earlier: dict[str, dict]) -> int:
    """Prints how the suites ended; the process's exit code."""
    if earlier:
        print(f"not run again: {len(earlier)} suites, in which {sum(each['passed'] for each in earlier.values())} cases passed")
    for each in outcomes.values():
        for title in each.failed:
            print(f"FAILED {title}")
    passed = sum(len(each.passed) for each in outcomes.values())
    failed = sum(len(each.failed) for each in outcomes.values())
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
