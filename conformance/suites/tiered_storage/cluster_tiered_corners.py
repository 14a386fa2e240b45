"""Tiered storage beside other features: Kafka's directories, logins, unclean elections, brokers that leave, full disks."""

import pathlib
import subprocess
from collections.abc import Callable
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.clients.libraries import client
from harness.clients.scenario import Scene
from harness.faults.store_proxy import StoreProxy
from harness.nodes import kafka, moves
from harness.nodes.clusters import Member
from harness.nodes.secured_clusters import CLIENTS, USERS, SecuredCluster
from harness.nodes.tiers import SECONDS, Bucket, TieredCluster, await_value, committed, plug_ins, records
from harness.security import protection
from harness.services.seaweed import Seaweed
from scenarios import transactions
from suites.clients import clients
from suites.tiered_storage.cluster_tiered import filled, move
from suites.tiered_storage.cluster_tiered_faults import SETTINGS, await_wait

# It can be written while two of three brokers are down.
LENIENT_LEDGER = {"rlmm.config.remote.log.metadata.topic.min.isr": 1}
SINGLE_LEDGER = {**LENIENT_LEDGER, "rlmm.config.remote.log.metadata.topic.replication.factor": 1}
HAS_STORE = "remote.log.storage.system.enable"


def run(world: Any) -> None:
    play("a directory of Kafka", TieredCluster(["oracle"]), changes_hands, world.target)
    play("with logins", SecuredTieredCluster([world.target, "oracle"]), secured)
    play("transactions", TieredCluster([world.target], overrides=clients.SETTINGS), transacts, world)
    play("an unclean election", TieredCluster([world.target] * 3, (world.target,), overrides=LENIENT_LEDGER), diverges)
    if world.target == "milena":
        play("a broker leaves", TieredCluster(["milena"] * 4), shrinks)
        of_kafka = TieredCluster(["oracle"] * 2)
        of_kafka.broker(2).settings[HAS_STORE] = "false"
        play("a broker of Kafka without a store", of_kafka, lacks_store)
        uneven = TieredCluster(["milena"] * 3, overrides=SINGLE_LEDGER)
        uneven.broker(3).settings[HAS_STORE] = "false"
        play("a broker without a store", uneven, balances_around)
        with Seaweed({"kafka": ["Read", "Write", "List"]}) as server, StoreProxy(server.ports["s3.port"]) as proxy:
            play("a small disk", with_small_disk(Bucket(server, proxy.url)), fills, proxy)


def play(title: str, cluster: TieredCluster, scenario: Callable[..., None], *more: object) -> None:
    with titled(title), case("the cluster starts, and all was tried"), cluster:
        scenario(cluster, *more)


def changes_hands(cluster: TieredCluster, target: str) -> None:
    node, end = cluster.broker(1), 6
    node.settings["remote.log.storage.manager.class.path"] = plug_ins()
    filled(cluster, "t", [1])
    cluster.tiered_topic("transacted", [[1]], internal_segment_bytes=400)
    turns = [(node.stop, target), (node.stop, "oracle"), (node.kill, target), (node.kill, target), (node.kill, "oracle")]
    for start, (leaves, kind) in enumerate(turns, 1):
        with case(f"after a {leaves.__name__} of {node.kind}, {kind} serves all with the same file, and copies and deletes on"):
            cluster.transact("transacted", 12)
            cluster.delete_records("t", start)
            cluster.await_segments("t", range(start, end - 1))
            leaves()
            node.kind = kind
            node.start()
            cluster.await_offsets("t", start, end - 1, end - 2, end)
            cluster.is_read("t", start, end)
            await_value(lambda: cluster.offset("transacted", -5) > 48 * start - 12, True, "whether transactions are copied")
            equal(kcat.consume(cluster, "transacted"), committed(12) * start, "the committed records")
            cluster.write("t", end, end := end + 3)
            cluster.await_offsets("t", start, end - 1, end - 2, end)


def lacks_store(cluster: TieredCluster) -> None:
    """Kafka's controller accepts all of these requests, so only the commands can refuse them."""
    filled(cluster, "t", [1])
    for words, reason in [
        ("partition reassign t-0=2", "broker 2 has remote.log.storage.system.enable=false"),
        ("node drain 1", "t: tiered, and too few other brokers"),
        ("topic delete __remote_log_metadata", "remote.storage.enable=true, such as t"),
    ]:
        is_refused(cluster, words, reason)
    with case("the topic is still read"):
        cluster.is_read("t", 0, 6)
    with case("Kafka itself accepts the move"):
        plan = moves.plan(cluster, "t", 2, "any")
        kafka.tool("kafka-reassign-partitions", "--bootstrap-server", cluster.bootstrap, "--execute", *plan)
        await_value(lambda: 2 in holders(cluster, "t"), True, "whether broker 2 is a replica")


def is_refused(cluster: TieredCluster, words: str, reason: str) -> None:
    with case(f"milena {words} is refused"):
        line, environment = moves.command(cluster, *words.split())
        done = processes.finish(line, environment=environment)
        true(done.returncode == 4 and reason in done.stderr.decode(), f"{done.returncode}: {done.stderr!r}")


def holders(cluster: TieredCluster, topic: str) -> set[int]:
    return {node for partition in cluster.partitions(topic) for node in partition.replicas}


def balances_around(cluster: TieredCluster) -> None:
    """Broker 3 has no store."""

    def is_spread(tiered: str, untiered: str, *words: str) -> None:
        cluster.tiered_topic(tiered, [[1]] * 6)
        cluster.create_topic(untiered, [[1]] * 6, min_insync_replicas=1)
        for partition in range(6):
            cluster.write(tiered, 0, 6, partition)
        cluster.await_offsets(tiered, 0, 5, 4, 6)
        moves.milena(cluster, *words)
        await_value(lambda: (holders(cluster, tiered), 3 in holders(cluster, untiered)), ({1, 2}, True), "the replicas")
        for partition in range(6):
            cluster.is_read(tiered, 0, 6, partition=partition)

    with case("milena balance gives it only partitions that are not tiered"):
        is_spread("t", "u", "balance")
    with case("continuous balancing does the same"):
        is_spread("t2", "u2", "config", "set", "broker", "all", "milena.balance.enable=true", "milena.balance.interval.ms=1000")
        moves.milena(cluster, "config", "set", "broker", "all", "milena.balance.enable=false")
        moves.milena(cluster, "balance", "--wait")
    with case("a drained broker starts without its store"):
        moves.milena(cluster, "node", "drain", 2)
        cluster.broker(2).stop()
        cluster.broker(2).settings[HAS_STORE] = "false"
        cluster.broker(2).start()
    is_refused(cluster, "balance --undo", "give that broker the object storage settings")


class SecuredTieredCluster(SecuredCluster, TieredCluster):
    """All nodes have the settings with which Kafka's reach the ledger."""

    def settings_of(self, node: Member) -> dict[str, object]:
        login = protection.client(self.authority, "PLAIN", "node", USERS["node"])
        own = {f"rlmm.config.remote.log.metadata.common.client.{key}": value for key, value in login.items()}
        return {**super().settings_of(node), **own, "remote.log.metadata.manager.listener.name": CLIENTS}


def secured(cluster: TieredCluster) -> None:
    for writer, other in ((1, 2), (2, 1)):
        with case(f"{cluster.broker(other).name} builds its replica from what {cluster.broker(writer).name} has copied"):
            filled(cluster, topic := f"t{writer}", [writer])
            move(cluster, topic, [other])
            cluster.is_read(topic, 0, 6)
            cluster.delete_topic(topic)
            cluster.await_empty(topic)


class TieredScene(Scene):
    """Its topics have a segment for nearly each batch, and keep only the last one on the disk."""

    def topic(self, what: str, partitions: int = 1, **configs: object) -> str:
        small = {"remote.storage.enable": "true", "segment.ms": 1, "local.retention.bytes": 1}
        return super().topic(what, partitions, **small, **configs)


def transacts(cluster: TieredCluster, world: Any) -> None:
    for name in ("java", "franz-go"):
        client(name).build()
    for scenario in (transactions.committed_and_aborted, transactions.fencing, transactions.read_process_write):
        scene = TieredScene(world, cluster, client("java"), scenario.__name__)
        with case(f"the scenario {scenario.__name__} of the suite clients passes with tiered topics"):
            try:
                scenario(scene)
            finally:
                scene.close()
            true(any(scene.prefix in key for key in cluster.store.keys()), "segments were copied")


def diverges(cluster: TieredCluster) -> None:
    first, second = cluster.broker(1), cluster.broker(2)
    filled(cluster, "t", [1, 2], unclean_leader_election_enable="true")
    with case("a replica that lacks records leads: what it writes at their offsets is served, although the store has both"):
        second.stop()
        kcat.produce(cluster, "t", [b"lost" * 250] * 4, "-X", "batch.num.messages=1")
        cluster.await_offsets("t", 0, 9, 8, 10)
        first.kill()
        second.start()
        cluster.await_partitions("t", lambda each: each.leader == 2, SECONDS, "led by the other")
        cluster.write("t", 6, 12)
        cluster.is_read("t", 0, 12)
    with case("the first leader comes back, leads again, and serves the same"):
        first.start()
        cluster.await_replicas(SECONDS)
        cluster.await_offsets("t", 0, 11, 10, 12)
        cluster.is_read("t", 0, 12)
        move(cluster, "t", [1, 2])
        cluster.is_read("t", 0, 12)
    with case("DeleteRecords removes the segments of both logs"):
        cluster.delete_records("t", 11)
        cluster.await_empty("t")


def shrinks(cluster: TieredCluster) -> None:
    with case("the first tiered topic is made while a broker is dead"):
        with cluster.down(cluster.broker(3)):
            filled(cluster, "t", [2, 4])
        cluster.await_replicas(SECONDS)
    with case("a drained broker leaves its partitions and its part of the ledger to the others"):
        filled(cluster, "alone", [4])
        moves.milena(cluster, "node", "drain", 4)
        cluster.broker(4).stop()
        moves.milena(cluster, "node", "unregister", 4)
        for topic in ("t", "alone"):
            cluster.write(topic, 6, 9)
            cluster.await_offsets(topic, 0, 8, 7, 9)
            cluster.is_read(topic, 0, 9)
    with case("a topic is deleted while its only broker is dead: others empty the store"):
        filled(cluster, "dead", [3])
        cluster.broker(3).kill()
        cluster.delete_topic("dead")
        cluster.await_empty("dead")


def with_small_disk(store: Bucket) -> TieredCluster:
    cluster = TieredCluster(["milena"], store=store, overrides=SETTINGS)
    moves.on_small_disk(cluster.broker(1))
    return cluster


def fills(cluster: TieredCluster, proxy: StoreProxy) -> None:
    node = cluster.broker(1)
    small = pathlib.Path(f"/proc/{node.pid}/root{moves.second_disk(node)}")
    with case("a download that finds no room is named, and its consumer goes on when there is some"):
        filled(cluster, "cold", [1])
        await_value(lambda: list(small.glob("cold-0/*.deleted")), [], "the files that are about to make room")
        processes.finish(["dd", "if=/dev/zero", f"of={small}/stone", "bs=4k"])
        reader = kcat.start(cluster, "-C", "-q", "-e", "-t", "cold", stdout=subprocess.PIPE)
        await_wait(cluster, "cold", "read-fails", "No space left")
        (small / "stone").unlink()
        equal(reader.communicate(timeout=SECONDS)[0].splitlines(), records(0, 6), "the records")
    cluster.tiered_topic("t", [[1]], internal_segment_bytes=500_000)
    kcat.produce(cluster, "t", records(0, 600), "-X", "batch.size=3000")
    await_value(lambda: cluster.offset("t", -4) > 0, True, "whether a segment has left the disk")
    with case("the disk fills while the store is away: that is named, and all goes on by itself when the store is back"):
        with proxy.failing("away"):
            (cluster.scratch / "lines").write_bytes(b"\n".join(records(600, 20_000)))
            options = ("-X", "enable.idempotence=true", "-X", "batch.size=3000", "-X", "message.timeout.ms=600000")
            producer = kcat.start(cluster, "-P", "-E", "-q", "-t", "t", *options, "-l", cluster.scratch / "lines")
            processes.wait_until(lambda: node.said("No space left"), SECONDS, "the disk is full", producer, 0.1)
            await_wait(cluster, "t", "disk-fills")
        equal(producer.wait(SECONDS), 0, "the exit code of the producer")
        cluster.is_read("t", 0, 20_000)
