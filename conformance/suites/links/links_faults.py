"""Links under kills of brokers on both sides, and Kafka Streams with exactly once over a cut-over (docs/links.md)."""

import collections
import random
import subprocess
import threading
from typing import Any

from harness import processes, scenes
from harness.checks import guaranteed, true
from harness.clients import kcat, streams, wire
from harness.nodes import brokers, clusters
from harness.nodes.links import SECONDS, Link, attempt, committed, lines, same_bytes, stored

INCLUDES_KAFKA = "the source of a cut-over is Apache Kafka"
PARTITIONS = 6


def run(world: Any) -> None:
    scenes.play([killed, stopped_under_fire, exactly_once])


def three() -> clusters.Cluster:
    return clusters.Cluster(["milena"] * 3, (), combined=3, overrides={"broker.session.timeout.ms": 3000})


def killed() -> None:
    """While records flow, brokers of both clusters are killed; every replica of the mirror ends with the bytes of the source"""
    chance = random.Random(1)
    with three() as source, three() as target:
        wire.create_topic(source.port, "t", PARTITIONS, {}, replicas=3)
        link = Link(target).create(source)
        producer = kcat.start(
            source,
            # Without -E, kcat ends when it takes all brokers for down, which it does after quick kills of one after the other.
            *("-P", "-E", "-t", "t", "-X", "enable.idempotence=true", "-X", "sticky.partitioning.linger.ms=0"),
            stdin=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        )
        is_done = threading.Event()

        def feed() -> None:
            while not is_done.wait(0.01):
                producer.stdin.write(b"\n".join(lines(500)) + b"\n")
            producer.stdin.close()

        threading.Thread(target=feed, daemon=True).start()
        for cluster in (source, target) * 6:
            before = sum(target.end_offsets("t", PARTITIONS))
            with cluster.down(chance.choice(cluster.brokers)):
                moves = lambda: min(ends := target.end_offsets("t", PARTITIONS)) >= 0 and sum(ends) > before + 20_000
                processes.wait_until(moves, SECONDS, "the copy goes on", producer, pause=0.1)
            cluster.await_replicas()
        is_done.set()
        producer.wait(SECONDS)
        link.await_copy(source, "t", PARTITIONS)
        link.do("promote")
        same_bytes(source.brokers[0].data, [node.data for node in target.brokers], "t", PARTITIONS)


def stopped_under_fire() -> None:
    """The coordinator is killed during a failover; the command is repeated, and all replicas forget the source's producers"""
    with brokers.Milena() as source, three() as target:
        topics = [f"t{number}" for number in range(4)]
        for topic in topics:
            wire.create_topic(source.port, topic, 1, {})
            kcat.produce(source, topic, lines(100), "-X", "enable.idempotence=true")
        link = Link(target).create(source)
        for topic, delay in zip(topics, (0.0, 0.02, 0.04, 0.08)):
            link.await_ends(topic, [100])
            coordinator = target.brokers[0]
            killer = threading.Timer(delay, coordinator.kill)
            killer.start()
            attempt(target, "link", "failover", "old", topic, "--yes")
            killer.join()
            is_writable = lambda: attempt(target, "link", "failover", "old", topic, "--yes")[0] == 0
            processes.wait_until(is_writable, SECONDS, f"the failover of {topic}", pause=0.2)
            kcat.produce(target, topic, lines(100, 100), "-X", "enable.idempotence=true")
            coordinator.start()
            target.await_replicas()
            guaranteed(len(committed(target, topic)), 200, f"the records of {topic}")
            same_bytes(target.brokers[1].data, [node.data for node in target.brokers], topic)
        target.stop_brokers()
        for node in target.brokers:
            for topic in topics:
                newest = max((node.data / f"{topic}-0").glob("*.snapshot")).read_bytes()
                guaranteed(int.from_bytes(newest[6:10]), 1, f"the producers that {node.name} knows in {topic}")


def exactly_once() -> None:
    """Kafka Streams with exactly_once_v2 counts in Apache Kafka, moves, and counts on: 0 lost, 0 twice"""
    streams.PROJECT.build()
    words = [b"w%d" % (number % 50) for number in range(20_000)]
    with brokers.Oracle() as source, three() as target:
        for topic in ("words", "counts"):
            wire.create_topic(source.port, topic, 3, {})
        link = Link(target).create(source)
        for cluster, rounds in ((source, 1), (target, 2)):
            kcat.produce(cluster, "words", words, "-X", "enable.idempotence=true", "-X", "sticky.partitioning.linger.ms=0")
            command = streams.PROJECT.java("ExactCounts", cluster.bootstrap, cluster.scratch / "state")
            application = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            processes.wait_until(
                lambda: len(committed(cluster, "counts")) >= rounds * len(words), 180, "the counts", application, 1
            )
            application.stdin.close()
            application.wait(SECONDS)
            if cluster is source:
                link.do("promote")
        found = collections.Counter(kcat.consume(target, "counts", "-X", "isolation.level=read_committed", format="%k %s\n"))
        expected = collections.Counter(b"w%d %d" % (word, count) for word in range(50) for count in range(1, 801))
        guaranteed((sum((expected - found).values()), sum((found - expected).values())), (0, 0), "lost and twice")
        true(any(stored(node.data, "counter-counts-changelog") for node in target.brokers), "the changelog is copied")
