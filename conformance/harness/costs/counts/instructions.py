"""Compares the instructions of builds or settings of Milena for one request to a local topic, and prints a table in Markdown.

    PYTHONPATH=conformance python3 -m harness.costs.counts.instructions OLD NEW
    PYTHONPATH=conformance python3 -m harness.costs.counts.instructions PROGRAM --acls --settings '' --settings 'KEY=VALUE ...'

Each program runs as a node under valgrind. The counts include the node's timers, so name a program twice to see the
noise. They do not include the kernel's work: compare.py measures CPU time. Keep the loads short: a static program crashes
under valgrind when it first reads its own CPU time, because valgrind hides the vDSO.
"""

import argparse
import os
import pathlib
import shlex

from harness import processes
from harness.checks import search, true
from harness.clients import kcat
from harness.clients.by_hand import Partition, batch
from harness.costs.counts.counted import WHOLE_LIFE, Counted
from harness.nodes import brokers
from harness.security.protection import AUTHORIZER

# The API, the bytes of the record, and the number of requests.
LOADS = [("Produce", 1000, 5000), ("Produce", 100_000, 1000), ("Fetch", 100_000, 5000)]
WARM_UP = 20
# The client is no super user, so the ACLs of its topic decide. Other resources have none, and are open.
WITH_ACLS = {**AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}
ACLS = ("--allow-principal", "User:ANONYMOUS", "--topic", "load", "--producer", "--consumer", "--group", "load")


def add_acls(node: brokers.Milena) -> None:
    processes.run([node.binary(), "kafka", "acls", "--bootstrap-server", node.bootstrap, "--add", *ACLS])


def send(partition: Partition, api: str, size: int, requests: int) -> None:
    one = batch(b"x" * size)
    for _ in range(requests):
        error, result = partition.produce(one)[0] if api == "Produce" else partition.fetch(0)
        true(error == 0 and result, f"{api} has a result, and not the error {error}")


def total(overrides: dict[str, str], has_acls: bool, api: str, size: int, requests: int) -> int:
    with Counted(WHOLE_LIFE, (WITH_ACLS if has_acls else {}) | overrides) as node:
        if has_acls:
            add_acls(node)
        kcat.produce(node, "load", [b"x" * size])
        with Partition(node, "load", has_zone=False) as partition:
            send(partition, api, size, WARM_UP + requests)
        node.stop()
        return int(search(r"(?m)^summary: (\d+)", node.counts.read_text())[1])


def counted(program: pathlib.Path, overrides: dict[str, str], has_acls: bool, api: str, size: int, requests: int) -> int:
    os.environ["MILENA_BINARY"] = str(program.resolve())
    loaded, idle = (total(overrides, has_acls, api, size, it) for it in (requests, 0))
    return (loaded - idle) // requests


def settings(words: str) -> dict[str, str]:
    return dict(word.split("=", 1) for word in shlex.split(words))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=pathlib.Path, nargs="+", metavar="PROGRAM")
    parser.add_argument("--settings", type=settings, action="append", metavar="'KEY=VALUE ...'", help="each set has a column")
    parser.add_argument("--acls", action="store_true", help="all nodes have an authorizer, and ACLs allow the requests")
    asked = parser.parse_args()
    columns = [(program, overrides) for program in asked.programs for overrides in asked.settings or [{}]]
    titles = (" ".join([str(program), *map("=".join, overrides.items())]) for program, overrides in columns)
    print(f"| request | {' | '.join(titles)} |\n|---|{'---:|' * len(columns)}")
    for api, size, requests in LOADS:
        counts = [f"{counted(*column, asked.acls, api, size, requests):,} |" for column in columns]
        print(f"| {api} of {size // 1000} KB |", *counts, flush=True)


if __name__ == "__main__":
    main()
