"""CPU of a broker for records that clients produce and consume: as they are, compressed by the producer, or through TLS."""

import itertools
import pathlib
import random
from collections.abc import Iterator

from harness import processes
from harness.clients import wire
from harness.costs import rounds
from harness.costs.applications import client_load
from harness.nodes import kafka, listeners
from harness.nodes.brokers import Node
from harness.nodes.clusters import Cluster

RECORD_BYTES = 1024
PARTITIONS = 3
# Different records for a codec: more than a batch has.
VALUES = 1000
PRODUCER = ("batch.size=100000", "linger.ms=5", "acks=all", "buffer.memory=67108864")
# With librdkafka's defaults, a consumer whose queue is full pauses for a second: a rate would count these pauses.
UNPAUSED = ("-X", "queued.min.messages=10000000", "-X", "queued.max.messages.kbytes=2000000", "-X", "fetch.wait.max.ms=10")
# What each kind of load adds to the words of its figures.
KINDS = {"plain": "", "lz4": " with lz4", "tls": " with TLS"}
VERBS = ("produce", "consume")
Figure = tuple[str, float, str]


def measured(broker: type[Node], kind: str, verbs: tuple[str, ...], megabytes: int) -> Iterator[Figure]:
    """CPU-seconds for a gigabyte of records, before compression; each in rounds of so many megabytes until it is steady."""
    records = megabytes * 1_000_000 // RECORD_BYTES
    gigabytes = records * RECORD_BYTES / 1e9
    with made(broker, kind) as node:
        load = Load(node, kind)

        def produce(number: int) -> float:
            wire.create_topic(node.port, f"round-{number}", PARTITIONS, {})
            return processes.cpu_spent(node.pid, lambda: load.produce(f"round-{number}", records)) / gigabytes

        def consume(_: int) -> float:
            return processes.cpu_spent(node.pid, lambda: load.consume("round-0", records)) / gigabytes

        if "produce" in verbs:
            title = f"CPU time per GB produced{KINDS[kind]}"
            yield title, rounds.cheapest(f"{node.name}: {title}", produce), "s"
        else:
            produce(0)
        if "consume" in verbs:
            title = f"CPU time per GB consumed{KINDS[kind]}"
            yield title, rounds.cheapest(f"{node.name}: {title}", consume), "s"
        if verbs == VERBS:
            yield f"memory after producing and consuming{KINDS[kind]}", processes.resident_megabytes(node.pid), "MB"


def made(broker: type[Node], kind: str) -> Node:
    """A node for a kind of load, which has not started."""
    node = broker(overrides={"log.segment.bytes": 1 << 30})
    if kind == "tls":
        listeners.add(node, SECURE="SSL")
        listeners.add_certificate(node)
    return node


class Load:
    """Java's producer and kcat at a node, or at a cluster, which has only the plain kind."""

    def __init__(self, node: Node | Cluster, kind: str = "plain") -> None:
        self.node = node
        self.server = node.bootstrap
        self.settings: tuple[str, ...] = PRODUCER
        self.options: tuple[str, ...] = ()
        self.records = ("--record-size", str(RECORD_BYTES))
        if kind == "lz4":
            self.settings += ("compression.type=lz4",)
            self.records = ("--payload-file", str(values(node.scratch)))
        if kind == "tls":
            assert isinstance(node, Node), "a cluster has only the plain kind"
            certificate = listeners.certificate_of(node)
            self.server = f"127.0.0.1:{node.ports['SECURE']}"
            self.settings += (f"ssl.truststore.location={certificate}", "ssl.truststore.type=PEM", "security.protocol=SSL")
            self.options = ("-X", "security.protocol=ssl", "-X", f"ssl.ca.location={certificate}")

    def produce(self, topic: str, records: int) -> None:
        """Writes so many records with kafka-producer-perf-test."""
        load = ("--topic", topic, "--num-records", records, *self.records, "--throughput", -1)
        arguments = ("--bootstrap-server", self.server, *load, "--command-property", *self.settings)
        processes.run(kafka.java(kafka.TOOLS["kafka-producer-perf-test"], *arguments, jvm=["-Xmx512M"]), seconds=600)

    def fill(self, topic: str, partition: int, records: int) -> None:
        """Writes so many records to one partition with kcat: acks=1, and librdkafka's defaults otherwise."""
        lines = self.node.scratch / f"lines-{records}"
        if not lines.exists():
            with lines.open("wb") as file:
                file.writelines(itertools.repeat(b"x" * RECORD_BYTES + b"\n", records))
        target = ("-t", topic, "-p", str(partition))
        processes.run(["kcat", "-b", self.server, *self.options, "-P", *target, "-X", "acks=1", "-l", lines], seconds=600)

    def consume(self, topic: str, records: int) -> None:
        """Reads a topic to its end with kcat."""
        command = ["kcat", "-b", self.server, *self.options, "-C", "-q", "-e", "-t", topic, "-o", "beginning", "-f", "x"]
        done = processes.run(command, seconds=600)
        if len(done) != records:
            raise SystemExit(f"{self.server}: {len(done)} records read of {records}")


def values(scratch: pathlib.Path) -> pathlib.Path:
    """A file of records that a codec makes a third of; always the same."""
    text = client_load.text(2 * VALUES * RECORD_BYTES).decode()
    chance = random.Random(5)
    starts = [chance.randrange(len(text) - RECORD_BYTES) for _ in range(VALUES)]
    path = scratch / "values"
    path.write_text("".join(f"{text[start : start + RECORD_BYTES]}\n" for start in starts))
    return path
