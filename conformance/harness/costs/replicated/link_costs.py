"""What a link costs, beside a follower and beside MirrorMaker. The source is always a node of Milena."""

import itertools
import statistics
import sys
import time
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import kcat, wire
from harness.connect import workers
from harness.costs import cluster_costs, rounds, throughput
from harness.costs.connect import stage
from harness.costs.throughput import Figure
from harness.nodes import brokers
from harness.nodes.clusters import Cluster
from harness.nodes.links import Link, lines, milena

PARTITIONS, MANY = 2, 1000
ROUNDS, SECONDS = 7, 600
PROMPTLY_DELETED = {"log.segment.delete.delay.ms": 0, "log.retention.check.interval.ms": 1000}


class MirrorMaker(workers.MirrorMaker):
    jvm = stage.Java.jvm


def produce(cluster: brokers.Node | Cluster, topic: str, records: int) -> None:
    throughput.Load(cluster).produce(topic, records)


def await_copy(target: brokers.Node, topic: str, records: int) -> None:
    """Requests cost the node CPU time, so they are rare."""
    processes.wait_until(
        lambda: sum(target.end_offsets(topic, PARTITIONS)) >= records, SECONDS, f"the copy of {topic}", pause=0.2
    )


def of_link(source: brokers.Node, link: Link, topic: str, records: int) -> float:
    """CPU-seconds of a node that copies records which the source has already."""
    link.do("pause")
    wire.create_topic(source.port, topic, PARTITIONS, {})
    produce(source, topic, records)
    before = processes.cpu_seconds(link.target.pid)
    link.do("resume")
    await_copy(link.target, topic, records)
    seconds = processes.cpu_seconds(link.target.pid) - before
    for node in (source, link.target):
        milena(node, "topic", "delete", topic)
    return float(seconds)


def of_link_and_follower(records: int) -> tuple[float, float]:
    """The medians of alternating rounds: new pages of the page cache cost a virtual machine more than used ones."""
    with (
        brokers.Milena(overrides=PROMPTLY_DELETED) as source,
        brokers.Milena(overrides=PROMPTLY_DELETED) as target,
        cluster_costs.made("milena", PROMPTLY_DELETED) as cluster,
    ):
        link, topics = Link(target), (f"round-{number}" for number in itertools.count())
        link.do("create", "--from", source.bootstrap)
        costs = {
            "link": lambda: of_link(source, link, next(topics), records),
            "follower": lambda: cluster_costs.caught_up(cluster, next(topics), records, produce),
        }
        seconds = rounds.in_turns(costs, ROUNDS)
    print(seconds, file=sys.stderr, flush=True)
    return statistics.median(seconds["link"]), statistics.median(seconds["follower"])


def of_mirror_maker(records: int) -> float:
    """CPU-seconds of its process alone, without its compilers, and without the broker that takes its records."""
    with brokers.Milena(overrides=PROMPTLY_DELETED) as source, brokers.Milena(overrides=PROMPTLY_DELETED) as target:
        wire.create_topic(
            source.port, "t", PARTITIONS, {"retention.bytes": records * throughput.RECORD_BYTES, "segment.bytes": 1 << 27}
        )
        keys = {"clusters": "a,b", "a.bootstrap.servers": source.bootstrap, "b.bootstrap.servers": target.bootstrap}
        keys |= {"a->b.enabled": "true", "a->b.topics": "t", "b->a.enabled": "false", "emit.heartbeats.enabled": "false"}
        for topics in ("", "checkpoints.topic.", "offset-syncs.topic.", "offset.storage.", "status.storage.", "config.storage."):
            keys[f"{topics}replication.factor"] = "1"
        with MirrorMaker("\n".join(f"{key}={value}" for key, value in keys.items()), target.scratch) as maker:

            def copy(number: int) -> None:
                produce(source, "t", records)
                await_copy(target, "a.t", (number + 1) * records)

            cost = lambda number: stage.Stage(target, maker).cost(lambda: copy(number)).cpu_seconds
            return rounds.cheapest("MirrorMaker", cost)


def many() -> Iterator[Figure]:
    """Each partition has records, and the source is killed."""
    with brokers.Milena() as source, brokers.Milena() as target:
        wire.create_topic(source.port, "many", MANY, {})
        kcat.produce(source, "many", lines(100 * MANY), "-X", "sticky.partitioning.linger.ms=0")
        link, before = Link(target), processes.resident_megabytes(target.pid)
        link.do("create", "--from", source.bootstrap)
        link.await_copy(source, "many", MANY)
        yield f"memory that a link of {MANY:,} partitions adds", processes.resident_megabytes(target.pid) - before, "MB"
        source.kill()
        begun = time.monotonic()
        link.do("failover", "--yes")
        yield f"failover of {MANY:,} partitions", time.monotonic() - begun, "s"
        kcat.produce(target, "many", lines(10 * MANY), "-X", "sticky.partitioning.linger.ms=0")
        checks.equal(sum(target.end_offsets("many", MANY)), 110 * MANY, "the records after the failover")


def measured(megabytes: int) -> Iterator[Figure]:
    """All figures, in rounds of so many megabytes."""
    records = megabytes * 1_000_000 // throughput.RECORD_BYTES
    link, follower = of_link_and_follower(records)
    yield "CPU time of a link for 1 GB", link * 1000 / megabytes, "s"
    for name, seconds in (("a follower", follower), ("MirrorMaker", of_mirror_maker(records))):
        yield f"CPU time of {name} for 1 GB", seconds * 1000 / megabytes, "s"
        yield f"a link ÷ {name}", link / seconds, "times"
    yield from many()
