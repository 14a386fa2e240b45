"""Mirrors in remote storage, and in a backup (docs/links.md)."""

import shutil
from typing import Any

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.clients import by_hand, kcat, wire
from harness.nodes import brokers
from harness.nodes.links import SECONDS, Link, Transactions, committed, milena, refused
from harness.nodes.tiers import TieredCluster, await_value, local_segments, records

MILENA_ONLY = "Kafka has no links"
SMALL = ("-c", "internal.segment.bytes=1500", "-c", "local.retention.bytes=1")


def run(world: Any) -> None:
    for scene in scenes.chosen(tiered, saved):
        with brokers.Milena() as source:
            scenes.play([scene], source)


def write(source: Any, first: int, end: int) -> None:
    kcat.produce(source, "t", records(first, end), "-X", "batch.num.messages=1")


def first_batch_of(producer: int, node: Any) -> object:
    return by_hand.Partition(node, "t", has_zone=False).produce(by_hand.batch(b"x", producer, 0, 0))


def tiered(source: Any) -> None:
    """A tiered mirror keeps its last batch on the disks, follows the log start, and gives a new replica no old producer"""
    wire.create_topic(source.port, "t", 1, {"retention.bytes": 1 << 20})
    first_batch_of(1, source)
    overrides = {"milena.topic.storage.default": "tiered", "default.replication.factor": 2, "min.insync.replicas": 1}
    with TieredCluster(["milena"] * 2, overrides=overrides) as target:
        link = Link(target).create(source)
        milena(target, "topic", "alter", "t", *SMALL)
        refused(target, "not diskless", "topic", "alter", "t", "-c", "milena.diskless.enable=true")
        on_disks = lambda: [local_segments(node, "t")[0] for node in target.brokers]
        for first, end in ((1, 10), (10, 20)):
            write(source, first, end - 1)
            link.await_ends("t", [end - 1])
            write(source, end - 1, end)
            await_value(on_disks, [end - 1] * 2, "the first segments on the disks")
            with source.away():
                pass
        milena(source, "partition", "delete-records", "t-0=10")
        await_value(lambda: target.segments("t")[:1], [10], "the first segment in the store")
        target.is_read("t", 10, 20)
        link.do("promote")
        first, second = target.brokers
        with target.down(second):
            shutil.rmtree(second.log_of("t", 0))
        target.await_replicas()
        milena(target, "partition", "reassign", "t-0=2")
        target.await_partitions("t", lambda it: it.leader == 2, SECONDS, "the new replica leads")
        guaranteed(first_batch_of(1, second), [(0, 20)], "the offset of a producer with an id of the source")


def saved(source: Any) -> None:
    """A backup of mirrors restores the records, transactions and groups of their source"""
    wire.create_topic(source.port, "t", 1, {})
    first_batch_of(1, source)
    with Transactions(source) as there:
        there.do("open a a 60000", "begin a", "send a t 0 aborted", "abort a", "begin a", "send a t 0 kept", "commit a")
    write(source, 0, 5)
    kcat.run(source, "-G", "g", "-X", "auto.offset.reset=earliest", "-c", "2", "-q", "t")
    with TieredCluster(["milena"], overrides={"milena.backup.topics": "*"}) as target:
        link = Link(target).create(source, "-c", "ssl.key.password=tiger")
        link.await_copy(source, "t")
        offsets = lambda node: wire.committed_offsets(node.port, "g", "t", 1)
        processes.wait_until(lambda: offsets(target.broker(1)) == offsets(source), SECONDS, "the group", pause=0.1)
        milena(target, "backup", "--require-all")
        true(not any(b"tiger" in target.store.get(key) for key in target.store.keys()), "the store has no secret of the link")
        target.broker(1).kill()
        with TieredCluster(["milena"], store=target.store) as restored:
            milena(restored, "restore", "--from", f"file://{target.store.root}")
            guaranteed(committed(restored, "t"), committed(source, "t"), "the records")
            equal(offsets(restored.broker(1)), offsets(source), "the offsets of the group")
            guaranteed(first_batch_of(1, restored.broker(1)), [(0, 10)], "the offset of a producer with an id of the source")
