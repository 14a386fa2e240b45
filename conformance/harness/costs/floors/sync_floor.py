"""The floor for one replica, by the way in which it syncs: a loop in C that only receives, appends and syncs."""

import functools
import pathlib
import socket
import statistics
import subprocess
import tempfile
from collections.abc import Iterator

from harness import processes
from harness.costs import rounds
from harness.costs.throughput import Figure

WAYS = {
    "none": "no sync",
    "each": "fdatasync of each file",
    "started": "that after starting all writes",
    "syncfs": "one syncfs",
    "journal": "a journal",
}
PARTITIONS = 100
# Java's producer puts 15 records of 1 KB into a batch.
BATCH_BYTES = 15_556
GROUP_BATCHES = (1, 4, 32)


def measured(megabytes: float, round_count: int) -> Iterator[tuple[str, Figure]]:
    """The way, and the median of each figure."""
    with tempfile.TemporaryDirectory() as scratch:
        program = pathlib.Path(scratch, "floor")
        processes.run(["cc", "-O2", "-o", program, pathlib.Path(__file__).with_suffix(".c")])
        for batches in GROUP_BATCHES:
            groups = max(1, int(megabytes * 1e6) // (BATCH_BYTES * batches))
            found = rounds.in_turns({way: functools.partial(run, program, way, batches, groups) for way in WAYS}, round_count)
            for way, name in WAYS.items():
                cpu_seconds, seconds = map(statistics.median, zip(*found[way]))
                yield name, (f"groups of {batches}: CPU time per GB", cpu_seconds / (groups * batches * BATCH_BYTES / 1e9), "s")
                yield name, (f"groups of {batches}: time for a group", seconds / groups * 1000, "ms")


def run(program: pathlib.Path, way: str, batches: int, groups: int) -> tuple[float, float]:
    """CPU-seconds and seconds of one process of the loop."""
    with tempfile.TemporaryDirectory() as directory, socket.create_server(("127.0.0.1", 0)) as listener:
        with socket.create_connection(listener.getsockname(), timeout=600) as client:
            with listener.accept()[0] as accepted:
                command = [program, way, *map(str, (PARTITIONS, BATCH_BYTES, batches, groups))]
                loop = processes.start(command, stdin=accepted, stdout=subprocess.PIPE, cwd=directory)
            group = b"x" * (BATCH_BYTES * batches)
            for _ in range(groups):
                client.sendall(group)
            cpu_seconds, seconds = map(float, loop.communicate(timeout=600)[0].split())
    processes.forget(loop)
    return cpu_seconds, seconds
