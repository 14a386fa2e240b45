"""Links from Apache Kafka 2.1.1, 2.8.2 and 4.4.0: equal copies, a cut-over, and Kafka on the result (docs/links.md)."""

import json
import os
import subprocess
from typing import Any

from harness import processes
from harness.checks import case, equal, guaranteed, titled, true
from harness.clients import kcat, wire
from harness.nodes import brokers, clusters, kafka, zookeeper
from harness.nodes.links import SECONDS, Link, Transactions, committed, lines, milena, refused, same_bytes, stored

INCLUDES_KAFKA = "the sources are Apache Kafka"
YEAR_MS = "31536000000"
SOURCE = {"log.retention.hours": 8760, "log.cleaner.backoff.ms": 200}


def run(world: Any) -> None:
    for version in (os.environ.get("MILENA_SOURCES") or f"2.1.1,2.8.2,{kafka.VERSION}").split(","):
        source = zookeeper.OldKafka(version, SOURCE) if version in zookeeper.RELEASES else brokers.Oracle(overrides=SOURCE)
        with titled(f"from {version}"), case("all was tried"), source, clusters.Cluster(["milena"] * 3, ()) as target:
            move(source, target)
            with case("milena topic delete works at the source"):
                wire.create_topic(source.port, "emptied", 1, {})
                processes.run([brokers.Milena.binary(), "topic", "delete", "emptied", "-b", source.bootstrap])
    with case("after the feature is lowered, Kafka reads, writes and compacts the promoted directories"):
        way_back()


def move(source: Any, target: clusters.Cluster) -> None:
    link, replicas = Link(target), [node.data for node in target.brokers]
    wire.create_topic(source.port, "orders", 3, {"min.insync.replicas": 1, "max.message.bytes": 2_000_000})
    wire.create_topic(source.port, "ledger", 1, {})
    for index, codec in enumerate(("none", "zstd", "gzip")):
        kcat.produce(source, "orders", lines(5000), "-p", str(index), "-z", codec, "-X", "enable.idempotence=true")
    kcat.run(source, "-G", "billing", "-X", "auto.offset.reset=earliest", "-c", "4000", "-q", "orders")
    with Transactions(source) as writers:
        writers.do(
            "open a a 600000", "begin a", "send a ledger 0 committed", "commit a", "begin a", "send a ledger 0 aborted", "abort a"
        )
        writers.do("begin a", "send a ledger 0 late")
        with case("a check says what is copied and what is not, and changes nothing"):
            said = milena(target, "link", "check", "--from", source.bootstrap)
            true("2 topics, 1 group" in said and "min.insync.replicas=1 is not copied: orders" in said, said)
            true(
                "milena.linking" not in milena(target, "feature", "list") and not target.partitions("orders"),
                "nothing has changed",
            )
        with case("every replica gets the bytes of the source, and the topic its effective settings"):
            link.create(source)
            same_bytes(source.data, replicas, "orders", 3)
            same_bytes(source.data, replicas, "ledger")
            settings = target.tool("kafka-configs", "--describe", "--topic", "orders")
            true(f"retention.ms={YEAR_MS}" in settings and "max.message.bytes=2000000" in settings, settings)
        with case("a promotion is refused while a transaction is open, and while a group has members"):
            member = kcat.start(
                source,
                "-G",
                "billing",
                "-X",
                "auto.offset.reset=earliest",
                "-q",
                "orders",
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            processes.wait_until(
                lambda: offsets(source) == {0: 5000, 1: 5000, 2: 5000}, SECONDS, "the member's commits", pause=0.2
            )
            said = link.refuses("a transaction is open", "promote")
            true("members in the source: billing" in said, said)
            processes.stop(member, SECONDS)
        writers.do("commit a")
    with case("the link goes on after a restart of the source, with new partitions and topics"):
        with source.away():
            link.until("the link misses its source", lambda it: it["problems"])
        wire.create_topic(source.port, "later", 1, {})
        kafka.tool("kafka-topics", "--bootstrap-server", source.bootstrap, "--alter", "--topic", "orders", "--partitions", 4)
        processes.wait_until(lambda: -1 not in source.end_offsets("orders", 4), SECONDS, "the new partition", pause=0.1)
        for topic, index in (("later", 0), ("orders", 0), ("orders", 3)):
            kcat.produce(source, topic, lines(10, 5000), "-p", str(index))
        same_bytes(source.data, replicas, "orders", 4)
        same_bytes(source.data, replicas, "later")
    with case("after the promotion, a group goes on where it was, and readers see what they saw"):
        link.do("promote")
        for topic in ("orders", "ledger"):
            guaranteed(committed(target, topic), committed(source, topic), topic)
        read = kcat.run(target, "-G", "billing", "-X", "auto.offset.reset=earliest", "-e", "-q", "orders")
        guaranteed(sorted(read.splitlines()), sorted(lines(10, 5000) * 2), "what the group reads here")
    with case("new producers lose nothing"):
        for index in range(3):
            kcat.produce(target, "orders", lines(5000, 9000), "-p", str(index), "-X", "enable.idempotence=true")
        guaranteed(target.end_offsets("orders", 4), [10_010, 10_000, 10_000, 10], "the ends")
        with Transactions(target) as writers:
            writers.do("open a a 60000", "begin a", "send a ledger 0 here", "commit a")
        processes.wait_until(lambda: len(committed(target, "ledger")) == 3, SECONDS, "the commit", pause=0.2)
    with case("a late write to the source is a problem for describe and doctor"):
        kcat.produce(source, "later", lines(3))
        link.until("the late write", lambda it: any("has 3 offsets beyond" in each["finding"] for each in it["findings"]))
        refused(target, "beyond the stop point", "doctor")


def offsets(node: Any) -> dict[int, int]:
    return dict(wire.committed_offsets(node.port, "billing", "orders", 3))


def way_back() -> None:
    settings = {"producer.id.expiration.ms": 2000, "log.cleaner.backoff.ms": 200}
    with brokers.Oracle(overrides=SOURCE) as source, brokers.Milena(overrides=settings) as target:
        wire.create_topic(
            source.port, "table", 1, {"cleanup.policy": "compact", "segment.ms": 100, "min.cleanable.dirty.ratio": 0.01}
        )
        write = lambda node, value: kcat.produce(node, "table", [b"%d:%s" % (key, value) for key in range(100)], "-K", ":")
        write(source, b"old")
        link = Link(target).create(source)
        link.do("promote")
        write(target, b"new")
        refused(target, "link delete old", "feature", "set", "--downgrade", "milena.linking=0")
        link.do("delete")
        lowered = lambda: processes.finish(
            [target.binary(), "feature", "set", "--downgrade", "milena.linking=0", "-b", target.bootstrap]
        )
        processes.wait_until(lambda: lowered().returncode == 0, SECONDS, "the lower level", pause=0.3)
        is_ready = lambda: any(it["name"] == "kafka" and it["state"] == "fine" for it in doctor(target))
        processes.wait_until(is_ready, SECONDS, "doctor allows the way back", pause=0.3)
        target.stop()
        with brokers.Oracle(target.data, settings) as successor:
            values = lambda: [line.split()[-1] for line in committed(successor, "table")]
            true(values().count(b"new") == 100, "Kafka reads the records")
            is_compacted = lambda: write(successor, b"last") or (b"old" not in values() and b"new" not in values())
            processes.wait_until(is_compacted, SECONDS, "the compaction", pause=0.5)
            equal(stored(target.data, "table")[-1].epoch > 10, True, "Kafka writes in a later epoch")


def doctor(node: Any) -> Any:
    return json.loads(processes.finish([node.binary(), "doctor", "--all", "-o", "json", "-b", node.bootstrap]).stdout)
