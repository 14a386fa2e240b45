"""Compares the CPU time of small requests without and with the audit trail, and prints a table in Markdown.

    PYTHONPATH=conformance python3 -m harness.costs.counts.audit_costs

Nodes take short turns in a random order, so a busy machine affects all alike.
A second set of nodes without the trail shows the noise.
"""

import contextlib
import random
import statistics

from harness import processes
from harness.clients import kcat
from harness.clients.by_hand import Partition
from harness.costs.counts.instructions import WITH_ACLS, add_acls, send
from harness.nodes import brokers

KINDS = {"off": "", "off again": "", "on": "all"}
NODES_OF_EACH = 10
ROUNDS = 40
REQUESTS = 200
RECORD_BYTES = 1000


def rounds(api: str) -> list[dict[str, float]]:
    """For each round, the CPU time of each set of nodes, in seconds."""
    with contextlib.ExitStack() as stack:
        nodes = []
        for name, kinds in list(KINDS.items()) * NODES_OF_EACH:
            node = stack.enter_context(brokers.Milena(overrides=WITH_ACLS | {"milena.audit.kinds": kinds}))
            add_acls(node)
            kcat.produce(node, "load", [b"x" * RECORD_BYTES])
            nodes.append((name, node.pid, stack.enter_context(Partition(node, "load", has_zone=False))))
        spent = [dict.fromkeys(KINDS, 0.0) for _ in range(ROUNDS)]
        for seconds in spent:
            before = {pid: processes.cpu_seconds(pid) for _, pid, _ in nodes}
            for _, _, partition in random.sample(nodes, len(nodes)):
                send(partition, api, RECORD_BYTES, REQUESTS)
            for name, pid, _ in nodes:
                seconds[name] += processes.cpu_seconds(pid) - before[pid]
        return spent


def main() -> None:
    print("| request | off | off again ÷ off | on ÷ off |\n|---|---:|---:|---:|")
    for api in ("Produce", "Fetch"):
        spent = rounds(api)
        off_us = statistics.median(it["off"] for it in spent) / NODES_OF_EACH / REQUESTS * 1e6
        ratios = [statistics.median(it[name] / it["off"] for it in spent) for name in ("off again", "on")]
        print(f"| {api} of 1 KB | {off_us:.0f} µs |", *(f"{it:.3f} |" for it in ratios), flush=True)


if __name__ == "__main__":
    main()
