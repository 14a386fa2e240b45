"""The judge of replication: whether all replicas of a partition are the same below its high watermark.

It reads the files that the brokers leave, whichever kind they are: batches byte by byte, leader epochs, the producer state in
snapshots, aborted transactions. Replicas of a compacted topic are cleaned apart from one another, so there it compares the newest
value of each key. A difference is told with its place.
"""

import json
import pathlib
import struct
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from harness import processes
from harness.checks import Mismatch
from harness.nodes import clusters, kafka

COMPACTED = ("__consumer_offsets", "__transaction_state")
# Base offset, length, leader epoch, magic, CRC, attributes, last offset delta.
BATCH_HEADER = struct.Struct(">qiibIhi")
# Where a batch has it.
PRODUCER_EPOCH = 51
# Of a snapshot, after ten bytes of version, CRC and count.
PRODUCER = struct.Struct(">qhiqiqiq")
PRODUCER_FIELDS = "id, epoch, last sequence, last offset, offset delta, timestamp, coordinator epoch, start of its transaction"
# Version, producer id, first offset, last offset, last stable offset.
ABORTED = struct.Struct(">hqqqq")


class Batch(NamedTuple):
    """A batch as it is in the file."""

    base: int
    last: int
    epoch: int
    data: bytes

    @property
    def producer_epoch(self) -> int:
        """The epoch of the producer that wrote it; -1 for one without an id."""
        return struct.unpack_from(">h", self.data, PRODUCER_EPOCH)[0]

    def __str__(self) -> str:
        return f"offsets {self.base} to {self.last} of epoch {self.epoch} in {len(self.data)} bytes"


def batches_in(segment: bytes) -> Iterator[Batch]:
    """The whole batches of a segment."""
    at = 0
    while at + BATCH_HEADER.size <= len(segment):
        base, length, epoch, _, _, _, delta = BATCH_HEADER.unpack_from(segment, at)
        if at + 12 + length > len(segment):
            return
        yield Batch(base, base + delta, epoch, segment[at : at + 12 + length])
        at += 12 + length


class Replica(NamedTuple):
    """The directory of one replica."""

    node: str
    directory: pathlib.Path

    def files(self, kind: str) -> list[pathlib.Path]:
        """Its files of a kind, by offset."""
        return sorted(self.directory.glob(f"*.{kind}"))

    def start(self) -> int:
        """The offset where its log starts."""
        files = self.files("log")
        if not files:
            raise Mismatch(f"{self.node} has no log in {self.directory}")
        place = self.directory.name.rpartition("-")
        checkpoint = self.directory.parent / "log-start-offset-checkpoint"
        lines = checkpoint.read_text().splitlines()[2:] if checkpoint.exists() else []
        told = [int(line.split()[2]) for line in lines if line.split()[:2] == [place[0], place[2]]]
        return max(int(files[0].stem), *told, 0)

    def batches(self, start: int, end: int) -> Iterator[Batch]:
        """The batches with offsets between two."""
        for file in self.files("log"):
            yield from (batch for batch in batches_in(file.read_bytes()) if batch.last >= start and batch.base < end)

    def epochs(self, start: int, end: int) -> list[tuple[int, int]]:
        """Leader epochs and where each begins, between two offsets."""
        file = self.directory / "leader-epoch-checkpoint"
        lines = file.read_text().splitlines()[2:] if file.exists() else []
        entries = [(epoch, first) for epoch, first in (map(int, line.split()) for line in lines) if first < end]
        before = [(epoch, start) for epoch, first in entries if first <= start]
        return before[-1:] + [(epoch, first) for epoch, first in entries if first > start]

    def producers(self) -> dict[int, list[tuple[int, ...]]]:
        """The state of all producers, by the offset of its snapshot, without the earlier batches that Milena appends."""

        def entries(content: bytes) -> list[tuple[int, ...]]:
            count = int.from_bytes(content[6:10], "big")
            return sorted(PRODUCER.iter_unpack(content[10 : 10 + count * PRODUCER.size]))

        return {int(file.stem): entries(file.read_bytes()) for file in self.files("snapshot")}

    def aborted(self, start: int, end: int) -> list[tuple[int, ...]]:
        """Aborted transactions between two offsets: producer id, first and last offset."""
        entries = (entry for file in self.files("txnindex") for entry in ABORTED.iter_unpack(file.read_bytes()))
        return sorted((producer, first, last) for _, producer, first, last, _ in entries if first >= start and last < end)


class Judge:
    """Knows where the high watermarks are, by the leaders' word, and compares what the brokers keep below them."""

    def __init__(self, cluster: clusters.Cluster, compacted: Iterable[str] = ()):
        self.cluster, self.compacted = cluster, {*COMPACTED, *compacted}
        self.replicas: dict[tuple[str, int], list[Replica]] = {}
        self.ends: dict[tuple[str, int], int] = {}
        partitions = cluster.partitions()
        for topic in {each.topic for each in partitions}:
            own = [each for each in partitions if each.topic == topic]
            for each, end in zip(own, cluster.end_offsets(topic, len(own)), strict=True):
                if end < 0:
                    raise Mismatch(f"{topic}-{each.index} has no leader that tells its high watermark")
                nodes = [cluster.broker(node_id) for node_id in each.replicas]
                self.replicas[topic, each.index] = [Replica(n.name, n.log_of(topic, each.index)) for n in nodes]
                self.ends[topic, each.index] = end

    def topics(self) -> list[str]:
        """The topics that were there."""
        return sorted({topic for topic, _ in self.ends})

    def equal(self, topic: str) -> str:
        """Fails unless all replicas of each of a topic's partitions are the same; what was compared, in words.

        Brokers may write leader epochs and the state of producers down as late as when they stop: where all have stopped, both
        are compared up to the high watermark.
        """
        at_rest = not any(broker.runs for broker in self.cluster.brokers)
        places = [place for place in sorted(self.ends) if place[0] == topic]
        pairs = [(place, self.replicas[place][0], other) for place in places for other in self.replicas[place][1:]]
        newest = self.newest(places) if topic in self.compacted else {}
        found = []
        counts: Counter[str] = Counter()
        for place, first, other in pairs:
            try:
                if topic in self.compacted:
                    counts["keys"] += same_newest(first, other, newest[first], newest[other])
                else:
                    counts += same(first, other, self.ends[place], at_rest)
            except Mismatch as difference:
                found.append(f"{topic}-{place[1]}: {difference}")
        if found:
            raise Mismatch("\n       ".join([f"{len(found)} replicas differ", *found]))
        return ", ".join(f"{count} {what}" for what, count in counts.items()) or "nothing"

    def newest(self, places: Iterable[tuple[str, int]]) -> dict[Replica, dict[str, list]]:
        """The newest record of each key, [offset, value] in hexadecimal, in every replica of some partitions."""
        replicas = [(replica, self.ends[place]) for place in places for replica in self.replicas[place]]
        told = "".join(f"{end} {replica.directory}\n" for replica, end in replicas).encode()
        program = kafka.java("NewestRecords", classes=kafka.compiled("NewestRecords"))
        lines = processes.run(program, stdin=told, seconds=120).splitlines()
        return {replica: json.loads(line) for (replica, _), line in zip(replicas, lines, strict=True)}


def same(one: Replica, other: Replica, end: int, at_rest: bool) -> Counter[str]:
    """Fails where two replicas differ below an offset; how many batches and snapshots of producers were compared."""
    start = max(one.start(), other.start())
    count = same_batches(one, other, start, end)
    if at_rest:
        agree(one, other, "leader epochs (epoch, first offset)", one.epochs(start, end), other.epochs(start, end))
    agree(one, other, "aborted transactions (producer, first, last)", one.aborted(start, end), other.aborted(start, end))
    found, expected = one.producers(), other.producers()
    missing = [replica.node for replica, states in ((one, found), (other, expected)) if end not in states]
    if at_rest and end > start and missing:
        raise Mismatch(f"{' and '.join(missing)} left no snapshot of producers at the high watermark {end}")
    common = sorted(offset for offset in found.keys() & expected.keys() if start < offset <= end)
    for offset in common:
        agree(one, other, f"producers at offset {offset} ({PRODUCER_FIELDS})", found[offset], expected[offset])
    return Counter({"batches": count, "snapshots of producers": len(common)})


def same_batches(one: Replica, other: Replica, start: int, end: int) -> int:
    """Fails at the first batch that is not the same in both, byte by byte; how many there are."""
    theirs = other.batches(start, end)
    count, expected = 0, start
    for batch in one.batches(start, end):
        rival = next(theirs, None)
        if rival is None:
            raise Mismatch(f"{other.node} ends before offset {batch.base}, {one.node} has {batch}; the high watermark is {end}")
        if batch.data != rival.data:
            at = next((at for at, (a, b) in enumerate(zip(batch.data, rival.data)) if a != b), "the end")
            raise Mismatch(f"batches differ from byte {at}: {one.node} has {batch}, {other.node} has {rival}")
        if count > 0 and batch.base != expected:
            raise Mismatch(f"{one.node} and {other.node} have a gap from offset {expected} to {batch.base}")
        count, expected = count + 1, batch.last + 1
    rest = next(theirs, None)
    if rest is not None:
        raise Mismatch(f"{one.node} ends before offset {rest.base}, {other.node} has {rest}; the high watermark is {end}")
    if expected < end:
        raise Mismatch(f"{one.node} and {other.node} end at offset {expected}, below the high watermark {end}")
    return count


def agree(one: Replica, other: Replica, what: str, found: list, expected: list) -> None:
    """Fails with what only one of two lists has."""
    if found != expected:
        mine = [each for each in found if each not in expected]
        theirs = [each for each in expected if each not in found]
        raise Mismatch(f"{what}: only {one.node} has {mine[:3]}, only {other.node} has {theirs[:3]}")


def same_newest(one: Replica, other: Replica, found: dict[str, list], expected: dict[str, list]) -> int:
    """Fails unless the newest value of each key is the same in both, and at the same offset; how many keys there are."""
    for key in sorted(found.keys() | expected.keys()):
        if found.get(key) != expected.get(key):
            words = (f"{each.node} has {kept.get(key)}" for each, kept in ((one, found), (other, expected)))
            raise Mismatch(f"key {bytes.fromhex(key)!r}: {', '.join(words)} (offset, value)")
    return len(found)
