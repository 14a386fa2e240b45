"""Compares the instructions of several builds of Milena for one request to a local topic, and prints a table in Markdown.

    PYTHONPATH=conformance python3 -m suites.diskless.parts.instructions PROGRAM...

Each program runs as a node under valgrind. The counts include the node's timers, so name a program twice to see the
noise. They do not include the kernel's work: compare.py measures CPU time.
"""

import argparse
import os
import pathlib

from harness.checks import search, true
from harness.clients import kcat
from harness.nodes import brokers
from suites.diskless.parts.by_hand import Partition, batch

# The API, the bytes of the record, and the number of requests.
LOADS = [("Produce", 1000, 5000), ("Produce", 100_000, 1000), ("Fetch", 100_000, 5000)]
WARM_UP = 20


class Counted(brokers.Milena):
    """Counts the whole life of a node: callgrind, which can count a part of it, aborts with the static program."""

    def command(self) -> list[str]:
        options = ["--tool=cachegrind", "--cache-sim=no", f"--cachegrind-out-file={self.scratch / 'counts'}"]
        return ["valgrind", *options, *super().command()]


def total(api: str, size: int, requests: int) -> int:
    one = batch(b"x" * size)
    with Counted() as node:
        kcat.produce(node, "load", [b"x" * size])
        with Partition(node, "load", has_zone=False) as partition:
            for _ in range(WARM_UP + requests):
                error, result = partition.produce(one)[0] if api == "Produce" else partition.fetch(0)
                true(error == 0 and result, f"{api} has a result, and not the error {error}")
        node.stop()
        return int(search(r"(?m)^summary: (\d+)", (node.scratch / "counts").read_text())[1])


def counted(program: pathlib.Path, api: str, size: int, requests: int) -> int:
    os.environ["MILENA_BINARY"] = str(program.resolve())
    return (total(api, size, requests) - total(api, size, 0)) // requests


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=pathlib.Path, nargs="+", metavar="PROGRAM")
    programs = parser.parse_args().programs
    print(f"| request | {' | '.join(map(str, programs))} |\n|---|{'---:|' * len(programs)}")
    for api, size, requests in LOADS:
        counts = [f"{counted(program, api, size, requests):,} |" for program in programs]
        print(f"| {api} of {size // 1000} KB |", *counts, flush=True)


if __name__ == "__main__":
    main()
