"""What share groups cost one broker: workers that accept every record, and many locks."""

import base64
import socket
import struct
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs import rounds, throughput
from harness.costs.cluster_costs import Figure
from harness.nodes import kafka
from harness.nodes.brokers import Milena, Node

WORKERS = 10
LOCKED_PARTITIONS, LOCKS, LOCKS_PER_FETCH = 1000, 2000, 100
SETTINGS = {
    # The workers get their partitions with their second heartbeat, and that wait is part of their time.
    "group.share.min.heartbeat.interval.ms": 200,
    "group.share.heartbeat.interval.ms": 200,
    "group.share.assignment.interval.ms": 0,
    "group.share.max.record.lock.duration.ms": 3_600_000,
    "group.share.record.lock.duration.ms": 3_600_000,
}


def measured(broker: type[Node], records: int) -> Iterator[Figure]:
    """CPU-seconds and rate of a queue, in rounds of so many records; the memory for locks."""
    with broker(overrides=SETTINGS) as node:
        wire.create_topic(node.port, "jobs", throughput.PARTITIONS, {})
        throughput.Load(node).produce("jobs", records)
        rates: list[float] = []

        def cost(number: int) -> float:
            from_the_start(node, f"round-{number}", "jobs")
            return processes.cpu_spent(node.pid, lambda: rates.append(worked(node, f"round-{number}", records))) * 1e6 / records

        title = f"CPU time per million records that {WORKERS} workers accept"
        yield title, rounds.cheapest(f"{node.name}: {title}", cost), "s"
        yield "their best rate", max(rates) / 1000, "thousand records/s"
    # Kafka does not always lock exactly the records that `acquire` expects.
    if broker is not Milena:
        return
    with broker(overrides=SETTINGS) as node:
        yield f"memory for {LOCKS:,} locks on each of {LOCKED_PARTITIONS:,} partitions", locked(node), "MB"


def from_the_start(node: Node, group: str, topic: str) -> None:
    reset = ("--reset-offsets", "--group", group, "--topic", topic, "--to-earliest", "--execute")
    told = kafka.tool("kafka-share-groups", "--bootstrap-server", node.bootstrap, *reset)
    if "Error" in told:
        raise SystemExit(told)


def worked(node: Node, group: str, records: int) -> float:
    """The records per second of Java's workers."""
    load = ("--topic", "jobs", "--group", group, "--threads", WORKERS, "--num-records", records, "--timeout", 120_000)
    command = kafka.java(
        kafka.TOOLS["kafka-share-consumer-perf-test"], "--bootstrap-server", node.bootstrap, *load, jvm=["-Xmx1G"]
    )
    *_, rate, count, _ = processes.run(command, seconds=600).decode().splitlines()[-1].split(", ")
    if int(count) != records:
        raise SystemExit(f"{node.name}: {count} records accepted of {records}")
    return float(rate)


def locked(node: Node) -> float:
    """Megabytes by which the process grows while one member locks the records."""
    wire.create_topic(node.port, "many", LOCKED_PARTITIONS, {}, seconds=120)
    keyed = (b"%d:" % number for number in range(LOCKED_PARTITIONS * LOCKS * 5 // 4))
    kcat.produce(
        node, "many", keyed, "-K", ":", "-X", "linger.ms=1000", "-X", "queue.buffering.max.messages=1000000", seconds=600
    )
    from_the_start(node, "locks", "many")
    described = kafka.tool("kafka-topics", "--bootstrap-server", node.bootstrap, "--describe", "--topic", "many")
    topic_id = base64.urlsafe_b64decode(checks.search(r"TopicId: (\S+)", described).group(1) + "==")
    before = processes.resident_megabytes(node.pid)
    with socket.create_connection(("127.0.0.1", node.port)) as connection:
        for index in range(LOCKED_PARTITIONS):
            for end in range(LOCKS_PER_FETCH, LOCKS + 1, LOCKS_PER_FETCH):
                acquire(connection, topic_id, index, end)
        return processes.resident_megabytes(node.pid) - before


def acquire(connection: socket.socket, topic_id: bytes, index: int, end: int) -> None:
    """Locks the next records of one partition, which end at `end`, in a new session (ShareFetch version 2)."""
    limits = struct.pack(">6ibb", 0, 30_000, 1, 1 << 20, LOCKS_PER_FETCH, LOCKS_PER_FETCH, 1, 0)
    topics = b"\x02" + topic_id + b"\x02" + struct.pack(">i", index) + b"\x01\0\0"
    frame = struct.pack(">hhih", 78, 2, 1, -1) + b"\0\x06locks\x02m" + limits + topics + b"\x01\0"
    connection.sendall(struct.pack(">i", len(frame)) + frame)
    answer = wire.exactly(connection, struct.unpack(">i", wire.exactly(connection, 4))[0])
    # The last range, before the tags of range, partition and topic, the endpoints and the tags of the answer.
    _, last, deliveries = struct.unpack(">qqh", answer[-23:-5])
    if (last + 1, deliveries) != (end, 1):
        raise SystemExit(f"partition {index} has not delivered {LOCKS_PER_FETCH} records: {answer[-40:]!r}")
