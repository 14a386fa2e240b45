"""Links between nodes of Milena: each trap of a mirror, each cause of FAILED, a failover and the way back (docs/links.md)."""

import shutil
from typing import Any

from harness import processes, scenes
from harness.checks import equal, guaranteed, true
from harness.clients import by_hand, hanging, kcat, wire
from harness.nodes import brokers
from harness.nodes.links import (
    SECONDS,
    Link,
    Transactions,
    attempt,
    committed,
    lines,
    linked,
    milena,
    refused,
    same_bytes,
    stored,
)
from suites.links.parts import endings

MILENA_ONLY = "Kafka has no links"
POLICY_VIOLATION = 44


def run(world: Any) -> None:
    for scene in scenes.chosen(
        read_only, producer_ids, transactions, epochs, log_start, lost, deleted, compacted, mistakes, *endings.SCENES
    ):
        settings = {"log.cleaner.backoff.ms": 100, "log.retention.check.interval.ms": 100, "log.initial.task.delay.ms": 0}
        with brokers.Milena(overrides=settings) as source, brokers.Milena(overrides=settings) as target:
            scenes.play([scene], source, Link(target))


def by_hand_at(node: Any, topic: str) -> by_hand.Partition:
    return by_hand.Partition(node, topic, has_zone=False)


def read_only(source: Any, link: Link) -> None:
    """A mirror refuses records, deletions, partitions and copied settings, and `why` names its link"""
    linked(source, link, "t")
    target = link.target
    equal(by_hand_at(target, "t").produce(by_hand.batch(b"x"))[0][0], POLICY_VIOLATION, "the error for a producer")
    refused(target, "link promote", "produce", "t", stdin=b"x\n")
    refused(target, "POLICY_VIOLATION", "partition", "delete-records", "t-0=5")
    refused(target, "from its source", "topic", "alter", "t", "--partitions", 2)
    refused(target, "from its source", "topic", "alter", "t", "-c", "retention.ms=999999999999")
    milena(target, "topic", "alter", "t", "-c", "min.insync.replicas=1")
    true("its state in the link old is MIRRORING" in attempt(target, "why", "partition", "t-0")[1], "why names the link")
    link.refuses("still a mirror", "delete")
    milena(source, "topic", "alter", "t", "-c", "retention.ms=999999999999")
    is_copied = lambda: "999999999999" in milena(target, "config", "get", "topic", "t", "-o", "json")
    processes.wait_until(is_copied, SECONDS, "the new retention", pause=0.2)
    same_bytes(source.data, [target.data], "t")


def producer_ids(source: Any, link: Link) -> None:
    """A producer with the id and the sequence of one of the source is no duplicate, also after a kill, and its retry is one"""
    wire.create_topic(source.port, "t", 1, {})
    first = lambda producer: by_hand.batch(b"x", producer, 0, 0)
    equal(by_hand_at(source, "t").produce(first(1), first(2), first(3)), [(0, 0), (0, 1), (0, 2)], "the offsets in the source")
    link.create(source).do("promote")
    target = link.target
    for producer, offset in ((1, 3), (2, 4), (3, 5)):
        batch = first(producer)
        guaranteed(by_hand_at(target, "t").produce(batch), [(0, offset)], f"the offset of producer {producer}")
        with target.away(target.kill):
            for snapshot in (target.data / "t-0").glob("*.snapshot") if producer == 2 else ():
                snapshot.unlink()
        guaranteed(by_hand_at(target, "t").produce(batch), [(0, offset)], "the offset of its retry")
        guaranteed(
            by_hand_at(target, "t").produce(first(producer)), [(45, -1)], "the error for another producer with the same id"
        )


def transactions(source: Any, link: Link) -> None:
    """A transaction of the source stays open until a failover aborts it, and one of this cluster ends without a marker"""
    linked(source, link, "t")
    target = link.target
    wire.create_topic(target.port, "own", 1, {})
    with Transactions(source) as there, Transactions(target) as here:
        there.do("open a a 600000", "begin a", "send a t 0 open")
        link.await_ends("t", [11])
        here.do("open b b 60000", "begin b")
        true("PolicyViolation" in here.attempt("send b t 0 refused"), "Java's producer gives up")
        here.do("abort b", "begin b", "send b own 0 next", "commit b")
        # The broker looks for hanging transactions when it starts: it aborts this one, and must leave the mirror's.
        by_hand_hang(target)
        with target.away():
            pass
        processes.wait_until(lambda: wire.end_offsets(target.port, "own", 1, True) == [5], SECONDS, "the look", pause=0.2)
        same_bytes(source.data, [target.data], "t")
        equal(wire.end_offsets(target.port, "t", 1, True), [10], "the last stable offset")
        source.kill()
        said = link.refuses("--yes", "failover")
        true("1 open transaction" in said and "Kafka Streams" in said, said)
        true("1 transaction aborted" in link.do("failover", "--yes"), "the abort is told")
    link.do("failover")
    kcat.produce(target, "t", [b"new"])
    guaranteed(committed(target, "t"), sorted([b"0 %d old" % offset for offset in range(10)] + [b"0 12 new"]), "the records")


def by_hand_hang(node: Any) -> None:
    verification = "transaction.partition.verification.enable"
    milena(node, "config", "set", "broker", "all", f"{verification}=false")
    hanging.hang(node, "own", 0, 999_999)
    milena(node, "config", "set", "broker", "all", f"{verification}=true")


def epochs(source: Any, link: Link) -> None:
    """The leader epoch stays above that of a source that has many elections, also while the link is paused"""
    linked(source, link, "t")
    link.do("pause")
    for _ in range(8):
        with source.away():
            pass
    kcat.produce(source, "t", lines(1))
    epoch = stored(source.data, "t")[-1].epoch
    true(epoch > 10, f"the source is in epoch {epoch}")
    link.do("resume")
    same_bytes(source.data, [link.target.data], "t")
    equal(by_hand_at(link.target, "t").end_of_epoch(epoch), (0, 11), "the end of the source's epoch in the mirror")
    link.do("promote")
    kcat.produce(link.target, "t", lines(1))
    true(stored(link.target.data, "t")[-1].epoch > epoch + 3, "the mirror's epoch is higher")


def log_start(source: Any, link: Link) -> None:
    """A mirror begins and moves with the log start of its source, and fails, with its records, if that overtakes it"""
    wire.create_topic(source.port, "late", 1, {})
    kcat.produce(source, "late", lines(10), "-X", "linger.ms=200")
    milena(source, "partition", "delete-records", "late-0=5")
    linked(source, link, "t", "other")
    starts = lambda it: {each["topic"]: (each["start_offset"], each["end_offset"]) for each in it["partitions"]}
    milena(source, "partition", "delete-records", "t-0=3")
    link.until("the log starts", lambda it: starts(it) == {"late": (5, 10), "t": (3, 10), "other": (0, 10)})
    link.do("pause")
    for topic, start in (("t", 11), ("late", 10), ("other", 0)):
        kcat.produce(source, topic, lines(5))
        milena(source, "partition", "delete-records", f"{topic}-0={start}")
    link.do("resume")
    link.await_failure("t", "deleted records before they were copied")
    link.until("the others go on", lambda it: starts(it) == {"late": (10, 15), "t": (3, 10), "other": (0, 15)})
    link.refuses("before they were copied", "promote")
    link.do("promote", "other")
    milena(link.target, "topic", "delete", "t")
    link.until("a new copy", lambda it: starts(it).get("t") == (11, 15))


def lost(source: Any, link: Link) -> None:
    """A source that comes back from an older disk fails its mirrors, whether it has fewer records now or other ones"""
    linked(source, link, "fewer", "others", "kept")
    with source.away():
        shutil.copytree(source.data, source.scratch / "older")
    for topic in ("fewer", "others"):
        kcat.produce(source, topic, lines(5))
        link.await_ends(topic, [15])
    link.do("pause")
    with source.away():
        shutil.rmtree(source.data)
        shutil.copytree(source.scratch / "older", source.data)
    for topic in ("others", "kept"):
        kcat.produce(source, topic, lines(9, 100))
    link.do("resume")
    link.await_failure("fewer", "they end at offset 10 there, and at 15 here")
    link.await_failure("others", "has other records")
    link.await_ends("kept", [19])
    guaranteed(link.target.end_offsets("others", 1), [15], "the end of the failed mirror")
    with source.away():
        shutil.rmtree(source.data)
    link.until(
        "another cluster is noticed", lambda it: any("belongs to the cluster" in each["finding"] for each in it["findings"])
    )


def deleted(source: Any, link: Link) -> None:
    """A mirror follows neither a deletion nor a new topic, and a promoted topic that is deleted does not come back"""
    linked(source, link, "gone", "anew", "promoted")
    link.do("promote", "promoted")
    milena(link.target, "topic", "delete", "promoted")
    milena(source, "topic", "delete", "gone", "anew")
    wire.create_topic(source.port, "anew", 1, {})
    kcat.produce(source, "anew", lines(20))
    link.await_failure("gone", "deleted in the source")
    link.await_failure("anew", "a new topic")
    equal([it["name"] for it in link.described()["topics"]], ["anew", "gone"], "the topics")
    link.do("failover", "--yes")
    guaranteed([len(committed(link.target, topic)) for topic in ("gone", "anew")], [10, 10], "the records")


def compacted(source: Any, link: Link) -> None:
    """Gaps of compaction are copied, unless the mirror was away for longer than tombstones stay"""
    settings = {"cleanup.policy": "compact", "segment.ms": 50, "min.cleanable.dirty.ratio": 0.0}
    for topic, retention_ms in (("kept", 3_600_000), ("missed", 1500)):
        wire.create_topic(source.port, topic, 1, settings | {"delete.retention.ms": retention_ms})
        kcat.produce(source, topic, [b"a:1", b"b:1"], "-K", ":")
    link.create(source).await_ends("missed", [2])
    link.do("pause")
    keys = lambda node, topic: set(kcat.consume(node, topic, format="%k\n"))
    for topic in ("kept", "missed"):
        kcat.produce(source, topic, [b"a:"], "-K", ":", "-Z")
    roll = lambda: [kcat.produce(source, topic, [b"c:1"], "-K", ":") for topic in ("kept", "missed")]
    processes.wait_until(lambda: roll() and b"a" not in keys(source, "missed"), SECONDS, "the tombstone is gone", pause=0.2)
    link.do("resume")
    link.await_failure("missed", "delete.retention.ms")
    link.await_copy(source, "kept")


def mistakes(source: Any, link: Link) -> None:
    """An operator's mistakes are refused with their reasons, and no secret is shown"""
    target = link.target
    wire.create_topic(source.port, "t", 1, {})
    wire.create_topic(target.port, "t", 1, {})
    old = ("--from", source.bootstrap)
    link.refuses("has a topic with that name already", "create", *old)
    link.refuses("the id of this cluster", "create", "--from", target.bootstrap)
    link.refuses("cannot be reached", "create", "--from", f"127.0.0.1:{processes.free_port()}")
    link.refuses("topics.include", "create", *old, "-c", "topic.include=t")
    link.refuses("regular expression", "create", *old, "--topics", "*")
    link.refuses("milena.links.allowed.directories", "create", *old, "-c", f"ssl.truststore.location={target.log}")
    link.refuses("no link old", "promote")
    true("milena.linking" not in milena(target, "feature", "list"), "the feature is still off")
    options = ("-c", "topics.exclude=t", "-c", "topics.exclude=u", "-c", "ssl.key.password=tiger")
    link.create(source, *options).create(source, *options)
    link.refuses("exists with other settings", "create", *old)
    link.refuses("no topic of the link", "promote", "t")
    dump = processes.run([target.binary(), "log", "dump", "-r", str(target.data / "__cluster_metadata-0")]).decode()
    true("LINK_RECORD" in dump and "tiger" not in dump + link.do("describe", "--all"), "the password is hidden")
    link.do("alter", "--unset", "topics.exclude")
    link.refuses("has a topic with that name already", "promote")
