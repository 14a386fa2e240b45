"""Drains, balancing and emptied disks while clients work and nodes are killed; and consumers that read in their zone."""

import shutil
from collections.abc import Sequence
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.faults.cluster_load import MOVED, RECORDED, Load, spread
from harness.nodes import kafka, moves
from harness.nodes.clusters import Cluster, Member
from harness.nodes.moves import BALLAST, SLOWLY, ballast, milena, replicas
from suites.faults.cluster_replicas import stopped_alike

MILENA_ONLY = "tests Milena's commands that move replicas, also among Kafka's brokers"
SETTINGS = {"auto.create.topics.enable": "false", "log.cleaner.backoff.ms": 1000, "log.segment.bytes": 1 << 20}
SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector"


def run(world: Any) -> None:
    for title, kinds, controllers in (
        ("Milena alone", ["milena"] * 4, ()),
        ("among Kafka's", ["oracle", "milena", "oracle", "milena"], ("oracle",)),
    ):
        with titled(title), case("the cluster starts, and all was tried"):
            with moves.with_two_disks(Cluster(kinds, controllers, overrides=SETTINGS, combined=3)) as cluster:
                under_load(cluster)
    with case("the cluster starts, and all was tried"):
        with zones(["milena"] * 3 + ["oracle"]) as cluster:
            nearest(cluster)
            last_in_sync(cluster)
            failing_disk(cluster)
            by_itself(cluster)


def await_empty(cluster: Cluster, node: Member) -> None:
    is_empty = lambda: not (replicas(cluster)[node.node_id] or moves.logs_in(node.data) or moves.logs_in(moves.second_disk(node)))
    processes.wait_until(is_empty, 60, f"{node.name} has no logs", pause=0.2)


def under_load(cluster: Cluster) -> None:
    _, killed, _, leaving = cluster.brokers
    topics = lambda *options: kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, *options)
    ballast(cluster, "ballast", spread(4, 3, 4)[::-1])
    ballast(cluster, "doomed", spread(2, 3, 4))
    load = Load(cluster)
    try:
        with case("clients of every kind work"):
            load.await_start()
        with case("a drain ends although a broker is killed, a topic is deleted, and another one is extended"):
            draining = moves.begin(cluster, "node", "drain", leaving.node_id, *SLOWLY)
            with cluster.down(killed):
                topics("--delete", "--topic", "doomed")
            # Kafka's controller counts the replicas that arrive, too (docs/differences.md).
            if cluster.controllers[0].kind == "milena":
                topics("--alter", "--topic", "ballast", "--partitions", 6)
            moves.finish(cluster, draining)
            await_empty(cluster, leaving)
            cluster.await_partitions("ballast", lambda each: len(each.replicas) == 3, 60, "three replicas")
            load.progress()
        with case("a drained broker that restarts gets nothing"):
            leaving.kill()
            leaving.start()
            topics("--create", "--topic", "later", "--partitions", 8, "--replication-factor", 3)
            await_empty(cluster, leaving)
        with case("balancing ends although the broker that gets its share is killed"):
            milena(cluster, "node", "drain", leaving.node_id, "--stop")
            cluster.await_replicas(moves.SECONDS)
            plan = milena(cluster, "balance", "--dry-run")
            equal(plan["brokers_without_rates"], [it.node_id for it in cluster.brokers if it.kind == "oracle"], "Kafka's brokers")
            balancing = moves.begin(cluster, "balance", *SLOWLY)
            leaving.kill()
            leaving.start()
            moves.finish(cluster, balancing)
            cluster.await_replicas(moves.SECONDS)
            counts = replicas(cluster)
            true(len(counts) == 4 and max(counts.values()) <= 1.2 * counts.total() / 4, f"the brokers have {dict(counts)}")
            load.progress()
        with case("a disk is emptied although its broker is killed, and is taken out"):
            emptying = moves.begin(cluster, "node", "disks", killed.node_id, "--empty", moves.second_disk(killed), *SLOWLY)
            killed.kill()
            killed.start()
            moves.finish(cluster, emptying)
            equal(moves.logs_in(moves.second_disk(killed)), [], "its logs")
            killed.stop()
            shutil.rmtree(moves.second_disk(killed))
            del killed.settings["log.dirs"]
            killed.start()
            cluster.await_replicas(moves.SECONDS)
            load.progress()
        with case("no throttle is left"):
            for kind in ("topics", "brokers"):
                told = kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--describe", "--entity-type", kind)
                true("throttled" not in told and "io.max.bytes" not in told, told)
        load.finish()
        load.check()
        with case("the ballast is whole"):
            equal(sorted(kcat.consume(cluster, "ballast")) == sorted(BALLAST * 4), True, "whether all records are there")
        cluster.await_replicas(moves.SECONDS)
        stopped_alike(cluster, ["ballast", RECORDED, MOVED])
    finally:
        load.close()


def zones(kinds: Sequence[str]) -> Cluster:
    """Each broker has its own zone. The first one is the controller."""
    cluster = moves.with_two_disks(Cluster(kinds, (), overrides={**SETTINGS, "replica.selector.class": SELECTOR}))
    for node in cluster.brokers:
        node.settings["broker.rack"] = f"zone-{node.node_id}"
    return cluster


def nearest(cluster: Cluster) -> None:
    for leader, follower in ((1, 2), (1, 4), (4, 2)):
        topic = f"from-{leader}-to-{follower}"
        with case(f"librdkafka reads in its zone: {cluster.broker(leader).name} sends it to {cluster.broker(follower).name}"):
            cluster.create_topic(topic, [[leader, follower]])
            kcat.produce(cluster, topic, BALLAST[:10], "-X", "acks=all")
            options = ("-C", "-e", "-t", topic, "-X", f"client.rack=zone-{follower}", "-d", "fetch,topic")
            done = processes.finish(kcat.command(cluster, options))
            equal(done.stdout.splitlines(), BALLAST[:10], "the records")
            true(f"migrating from broker {leader} to {follower}".encode() in done.stderr, done.stderr.decode()[-1500:])
            kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--delete", "--topic", topic)


def last_in_sync(cluster: Cluster) -> None:
    with case("a broker that has the last in-sync replica is drained"):
        cluster.create_topic("last", [[2, 3]], min_insync_replicas=1)
        with cluster.down(cluster.broker(3)):
            cluster.await_partitions("last", lambda each: each.in_sync == [2], 60)
            kcat.produce(cluster, "last", BALLAST, "-X", "acks=all")
            milena(cluster, "node", "drain", 2)
            cluster.await_partitions("last", lambda each: 2 not in each.replicas and each.leader > 0, 60)
            equal(kcat.consume(cluster, "last") == BALLAST, True, "whether all records are there")
        milena(cluster, "node", "drain", 2, "--stop")
        cluster.await_replicas()


def failing_disk(cluster: Cluster) -> None:
    with case("a log stays where it is if the disk fails that it moves to"):
        node = cluster.broker(2)
        ballast(cluster, "stays", [[2], [2]], min_insync_replicas=1)
        (kept,) = (name for name in moves.logs_in(node.data) if name.startswith("stays"))
        emptying = moves.begin(cluster, "node", "disks", 2, "--empty", node.data, *SLOWLY)
        moves.second_disk(node).rename(node.scratch / "unmounted")
        _, told = emptying.communicate(timeout=moves.SECONDS)
        processes.forget(emptying)
        true(b"error[move-ended]" in told, told.decode())
        equal(kcat.consume(cluster, "stays", "-p", kept[-1]) == BALLAST, True, "whether all records are there")
        node.stop()
        (node.scratch / "unmounted").rename(moves.second_disk(node))
        node.start()
        milena(cluster, "node", "disks", 2, "--stop")
        equal(len(kcat.consume(cluster, "stays")), 2 * len(BALLAST), "the records after the disk is back")


def by_itself(cluster: Cluster) -> None:
    with case("the controller spreads what is on one broker, also to Kafka's, and removes its throttles"):
        ballast(cluster, "heap", [[1]] * 12, min_insync_replicas=1)
        milena(cluster, "config", "set", "broker", "all", "milena.balance.enable=true", "milena.balance.interval.ms=1000")

        def is_even() -> bool:
            counts = replicas(cluster)
            settings = str(milena(cluster, "config", "describe", "broker", "all"))
            return counts.total() == 16 and len(counts) == 4 and max(counts.values()) <= 5 and "throttled" not in settings

        processes.wait_until(is_even, moves.SECONDS, "the brokers have about the same", pause=0.5)
        equal(len(kcat.consume(cluster, "heap")), 12 * len(BALLAST), "the records")
