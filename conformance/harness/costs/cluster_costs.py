"""What replication costs: clusters of three nodes, of which the first is the controller, too."""

import os
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from harness import checks, processes
from harness.clients import kcat
from harness.costs import rounds
from harness.faults.cluster_load import spread
from harness.nodes import kafka
from harness.nodes.clusters import Cluster, Member

# As Kafka's own scripts start it.
JVM = ["-Xmx1G", "-Xms1G", "-XX:+UseG1GC"]
PARTITIONS, REPLICAS = 3, 3
IDLE_PARTITIONS = 3000
IDLE_SECONDS = 60
# For latencies: fewer than any node can take, so that nothing queues.
RECORDS_PER_SECOND, PACED_SECONDS = 1000, 60
# The first records wait for the JVM that sends them.
WARM_UP_SECONDS = 10
SECONDS_BETWEEN_SYNCS = 0.005
Figure = tuple[str, float, str]
# Writes so many records to a topic: of a cluster as of a node.
Produce = Callable[[Cluster | Member, str, int], None]


def measured(kind: str, records: int, gigabytes: float, produce: Produce) -> Iterator[Figure]:
    """CPU-seconds of all nodes for what is produced, and those of a broker that catches up."""
    with made(kind, {"log.segment.delete.delay.ms": 0}) as cluster:
        title = "CPU time of three nodes per GB produced with three replicas"
        yield title, produced(title, cluster, records, gigabytes, produce), "s"
        title = "CPU time of a broker that copies what it missed, per GB"
        cost = lambda number: caught_up(cluster, f"missed-{number}", records, produce) / gigabytes
        yield title, rounds.cheapest(f"{kind}: {title}", cost), "s"


def caught_up(cluster: Cluster, topic: str, records: int, produce: Produce) -> float:
    """CPU-seconds of the third broker for records that it missed. The broker is paused: a restart would make a JVM cold."""
    follower = cluster.broker(3)
    cluster.create_topic(topic, [[1, 2, 3], [2, 1, 3]])
    follower.pause()
    cluster.await_partitions(topic, lambda each: len(each.in_sync) == 2, 60, "without the paused broker")
    produce(cluster.broker(1), topic, records)
    before = used_by(follower)
    follower.resume()
    cluster.await_replicas(300)
    seconds = used_by(follower) - before
    delete(cluster, topic)
    return seconds


def delete(cluster: Cluster, topic: str) -> None:
    """Deletes the topic of a round: all rounds of three replicas together may not fit onto the disk."""
    kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--delete", "--topic", topic)


def produced(what: str, cluster: Cluster, records: int, gigabytes: float, produce: Produce) -> float:
    """CPU-seconds of all nodes for a gigabyte that has reached all replicas."""

    def cost(number: int) -> float:
        cluster.create_topic(f"round-{number}", spread(PARTITIONS, REPLICAS))
        before = spent(cluster)
        produce(cluster, f"round-{number}", records)
        cluster.await_replicas()
        seconds = spent(cluster) - before
        delete(cluster, f"round-{number}")
        return seconds / gigabytes

    return rounds.cheapest(f"{cluster.nodes[0].kind}: {what}", cost)


def idle(kind: str) -> Iterator[Figure]:
    """What many partitions cost that nobody uses."""
    with made(kind) as cluster:
        kafka.tool(
            *("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--create", "--topic", "many"),
            *("--partitions", IDLE_PARTITIONS, "--replication-factor", REPLICAS),
        )
        cluster.await_replicas(300)
        kcat.produce(cluster, "many", [b"%d" % number for number in range(10 * IDLE_PARTITIONS)], "-p", -1)
        yield from unused(cluster, IDLE_PARTITIONS)


def unused(cluster: Cluster, replicas: int) -> Iterator[Figure]:
    """CPU and memory of a node while nobody uses its replicas."""
    # What earlier work caused is over: flushes, checkpoints, the JVM's compilation.
    time.sleep(IDLE_SECONDS)
    before = spent(cluster)
    time.sleep(IDLE_SECONDS)
    share = 100 * (spent(cluster) - before) / IDLE_SECONDS / len(cluster.nodes)
    yield f"share of one core of a node with {replicas:,} idle replicas", share, "%"
    memory = max(processes.resident_megabytes(node.pid) for node in cluster.nodes)
    yield f"memory of a node with {replicas:,} idle replicas", memory, "MB"


def synced(kind: str, records: int, gigabytes: float, produce: Produce) -> Iterator[Figure]:
    """What it costs to sync records before they are acknowledged; Kafka has them in the page cache in both cases."""
    told: list[Figure] = []
    for durability, words in (("page-cache", "in the page cache"), ("synced", "synced before they are acknowledged")):
        if kind != "oracle" or not told:
            with made(kind, {"milena.replica.durability": durability}) as cluster:
                told = list(of_durability(cluster, records, gigabytes, produce))
        yield from ((f"{title}, {words}", figure, unit) for title, figure, unit in told)


def of_durability(cluster: Cluster, records: int, gigabytes: float, produce: Produce) -> Iterator[Figure]:
    """CPU-seconds of all nodes for what is produced as fast as possible, and latencies of what is produced evenly."""
    title = "CPU time of three nodes per GB produced"
    yield title, produced(title, cluster, records, gigabytes, produce), "s"
    cluster.create_topic("paced", spread(PARTITIONS, REPLICAS))
    seconds = WARM_UP_SECONDS + PACED_SECONDS
    load = ("--num-records", RECORDS_PER_SECOND * seconds, "--record-size", 1024, "--throughput", RECORDS_PER_SECOND)
    warm_up = ("--warmup-records", RECORDS_PER_SECOND * WARM_UP_SECONDS)
    settings = ("--command-property", "acks=all", "linger.ms=0")
    arguments = ("--bootstrap-server", cluster.bootstrap, "--topic", "paced", *load, *warm_up, *settings)
    command = kafka.java(kafka.TOOLS["kafka-producer-perf-test"], *arguments, jvm=["-Xmx512M"])
    with sync_waits(cluster) as waits:
        last = processes.run(command, seconds=600).decode().strip().splitlines()[-1]
    for percentile in ("50th", "99th"):
        yield f"latency, {percentile} percentile", float(checks.search(rf"([\d.]+) ms {percentile}", last)[1]), "ms"
    yield "wait for fdatasync beside it, 99th percentile", 1000 * sorted(waits)[len(waits) * 99 // 100], "ms"


@contextmanager
def sync_waits(cluster: Cluster) -> Iterator[list[float]]:
    """Seconds that syncs of a file of its own take on the nodes' disk meanwhile.

    A sync is due at fixed times, and each of them has its own wait: so a disk that hangs for a moment counts as much as it does
    for the records.
    """
    waits: list[float] = []
    is_over = threading.Event()

    def sync() -> None:
        with tempfile.TemporaryFile(dir=cluster.scratch.parent, buffering=0) as file:
            due = time.perf_counter()
            while not is_over.wait(max(0, due - time.perf_counter())):
                file.write(bytes(1024))
                os.fdatasync(file.fileno())
                synced = time.perf_counter()
                while due <= synced:
                    waits.append(synced - due)
                    due += SECONDS_BETWEEN_SYNCS

    with ThreadPoolExecutor(1) as beside:
        syncs = beside.submit(sync)
        try:
            yield waits
        finally:
            is_over.set()
            syncs.result()


def made(kind: str, overrides: Mapping[str, object] | None = None, controllers: int = 1) -> Cluster:
    """Three nodes of a kind, so many of which are controllers, too."""
    settings = {"log.segment.bytes": 1 << 30, **(overrides or {})}
    cluster = Cluster((kind,) * 3, controllers=(), overrides=settings, combined=controllers)
    for node in cluster.nodes:
        node.jvm = JVM
    return cluster


def spent(cluster: Cluster) -> float:
    """CPU-seconds of all nodes so far."""
    return sum(map(used_by, cluster.nodes))


def used_by(node: Member) -> float:
    """CPU-seconds of a node since it was started."""
    return processes.cpu_seconds(node.pid)
