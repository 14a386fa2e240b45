"""What it costs to serve records that are not in the page cache."""

import os
import time
from collections.abc import Iterator

from harness import processes
from harness.clients import wire
from harness.costs import rounds
from harness.costs.throughput import RECORD_BYTES, UNPAUSED, Figure, Load, made
from harness.nodes.brokers import Node

SHARES = 8


def measured(broker: type[Node], megabytes: int) -> Iterator[Figure]:
    """The figures of a topic with one partition, and of one with eight."""
    with made(broker, "plain") as node:
        for partitions in (1, SHARES):
            yield from of_topic(node, partitions, megabytes)


def of_topic(node: Node, partitions: int, megabytes: int) -> Iterator[Figure]:
    """CPU-seconds for a gigabyte in the cheapest round, and the rate of the fastest."""
    topic, records_each = f"cold{partitions}", megabytes * 1_000_000 // RECORD_BYTES // SHARES
    load = Load(node)
    wire.create_topic(node.port, topic, partitions, {})
    for share in range(SHARES):
        load.fill(topic, share % partitions, records_each)
    load.options = UNPAUSED
    rates = []

    def cost(_: int) -> float:
        evict(node)
        begun = time.monotonic()
        seconds = processes.cpu_spent(node.pid, lambda: load.consume(topic, records_each * SHARES))
        rates.append(megabytes / (time.monotonic() - begun))
        return seconds * 1000 / megabytes

    words = "1 partition" if partitions == 1 else f"{partitions} partitions"
    title = f"CPU time per GB consumed from the disk, {words}"
    yield title, rounds.cheapest(f"{node.name}: {title}", cost), "s"
    yield f"rate from the disk, {words}", max(rates), "MB/s"


def evict(node: Node) -> None:
    """Drops the segments from the page cache, which keeps pages that are not synced."""
    for segment in node.data.glob("cold*/*.log"):
        with segment.open("rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
