"""Queues where they meet other features: the tier, transactions, compaction, and topics that grow or are made anew.

Java's console share consumer reads, and has to get exactly these records.
"""

from typing import Any

from harness import processes
from harness.checks import case, equal
from harness.clients import kcat
from harness.nodes import kafka, moves
from harness.nodes.tiers import SECONDS, TieredCluster, await_value, committed, records
from suites.tiered_storage.cluster_tiered import filled

SETTINGS = {
    "share.coordinator.state.topic.num.partitions": 2,
    "group.share.min.heartbeat.interval.ms": 500,
    "group.share.heartbeat.interval.ms": 500,
    "log.cleaner.backoff.ms": 500,
}
ONE_AT_A_TIME = ("--command-property", "share.acquire.mode=record_limit", "--command-property", "max.poll.records=1")


def run(world: Any) -> None:
    with case("the cluster starts, and all was tried"), TieredCluster([world.target] * 2, overrides=SETTINGS) as cluster:
        with case("records that are only in the store are delivered"):
            filled(cluster, "tiered", [1])
            drains(cluster, "tiered", records(0, 6))
        if kafka.VERSION == kafka.NEWEST:
            with case("a dead letter is sent back from an original that is only in the store"):
                sends_back(cluster)
        with case("aborted transactions are not delivered, from the store or from the disk, and leave no lag"):
            cluster.tiered_topic("transacted", [[2]], internal_segment_bytes=400)
            cluster.transact("transacted", 12)
            processes.wait_until(lambda: cluster.offset("transacted", -4) > 20, SECONDS, "much leaves the disk", pause=0.1)
            drains(cluster, "transacted", kcat.consume(cluster, "transacted"), "share.isolation.level=read_committed")
        if world.target == "milena":
            # Kafka delivers a commit marker alone, after which Java's consumer does not fetch again until its poll times out.
            with case("markers that are alone in their segments do not stall the consumer"):
                cluster.create_topic("marked", [[2]], internal_segment_bytes=150)
                cluster.transact("marked", 3)
                drains(cluster, "marked", committed(3), "share.isolation.level=read_committed")
            with case("nor do markers stall a consumer that reads uncommitted records one at a time"):
                cluster.create_topic("single", [[2]])
                cluster.transact("single", 3)
                every = kcat.consume(cluster, "single", "-X", "isolation.level=read_uncommitted")
                drains(cluster, "single", every, "share.isolation.level=read_uncommitted", *ONE_AT_A_TIME)
            with case("nor does the empty batch that compaction keeps for an idempotent producer"):
                compacted(cluster, "emptied", "-X", "enable.idempotence=true", "-X", "linger.ms=500")
        with case("a hole of compaction that is larger than the limit of locks does not block"):
            compacted(cluster, "compacted")
        with case("a partition that is added is read from its first record, and so is a topic that is made anew"):
            changing(cluster)
        with case("after kill -9 of all brokers nothing that was accepted is delivered again"):
            for node in cluster.brokers:
                node.kill()
            cluster.start()
            cluster.write("tiered", 6, 8)
            drains(cluster, "tiered", records(6, 8))


def sends_back(cluster: TieredCluster) -> None:
    filled(cluster, "rejected", [1])
    cluster.create_topic("dlq.rejected", [[2]], errors_deadletterqueue_group_enable="true")
    drains(cluster, "rejected", records(0, 6), "errors.deadletterqueue.topic.name=dlq.rejected", "--reject")
    await_value(lambda: cluster.end_offsets("dlq.rejected", 1), [6], "the number of letters")
    # They come back in one batch, which is larger than the segments of these tests.
    server = ("--bootstrap-server", cluster.bootstrap)
    kafka.tool("kafka-configs", *server, "--alter", "--topic", "rejected", "--add-config", "internal.segment.bytes=100000")
    kafka.await_changes(server)
    moves.milena(cluster, "group", "send-back", "rejected", "--all")
    drains(cluster, "rejected", records(0, 6))


def compacted(cluster: TieredCluster, topic: str, *producing: str) -> None:
    settings = {"cleanup_policy": "compact", "segment_ms": 1, "min_cleanable_dirty_ratio": 0}
    cluster.create_topic(topic, [[1, 2]], **settings)
    for lines in ([b"first:1"], [b"same:2"] * 5000, [b"same:2"] * 5000, [b"same:3"], [b"last:4"]):
        kcat.produce(cluster, topic, lines, "-K", ":", *producing)
    await_value(lambda: kcat.consume(cluster, topic), [b"1", b"3", b"4"], "the records")
    drains(cluster, topic, [b"1", b"3", b"4"])


def changing(cluster: TieredCluster) -> None:
    cluster.create_topic("changing", [[1, 2]])
    kcat.produce(cluster, "changing", [b"old"])
    drains(cluster, "changing", [b"old"])
    kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--alter", "--topic", "changing", "--partitions", 2)
    await_value(lambda: cluster.end_offsets("changing", 2), [1, 0], "the ends")
    kcat.produce(cluster, "changing", [b"added"], "-p", 1)
    drains(cluster, "changing", [b"added"], "share.auto.offset.reset=latest")
    cluster.delete_topic("changing")
    cluster.create_topic("changing", [[2, 1]])
    kcat.produce(cluster, "changing", [b"new"])
    drains(cluster, "changing", [b"new"])


def drains(cluster: TieredCluster, name: str, expected: list[bytes], setting: str = "", *options: str) -> None:
    """The group with the name of the topic gets these records, and then has no lag."""
    server = ("--bootstrap-server", cluster.bootstrap)
    settings = dict(each.split("=") for each in ("share.auto.offset.reset=earliest", setting) if each)
    added = ",".join(map("=".join, settings.items()))
    kafka.tool("kafka-configs", *server, "--alter", "--entity-type", "groups", "--entity-name", name, "--add-config", added)
    kafka.await_changes(server)
    reading = ("--topic", name, "--group", name, "--max-messages", len(expected), "--timeout-ms", 60_000, *options)
    read = processes.run(kafka.java(kafka.TOOLS["kafka-console-share-consumer"], *server, *reading), seconds=SECONDS)
    equal(sorted(read.splitlines()), sorted(expected), "the records")
    described = lambda: kafka.tool("kafka-share-groups", *server, "--describe", "--group", name).splitlines()
    lag = lambda: sum(int(line.split()[-1].replace("-", "0")) for line in described() if line.startswith(name))
    # The marker of the last transaction may come with a fetch after the last record.
    processes.wait_until(lambda: lag() <= ("committed" in setting), 30, "no lag", pause=0.5)
