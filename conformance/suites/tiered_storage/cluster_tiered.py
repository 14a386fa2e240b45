"""Tiered storage (KIP-405): the scenarios of Kafka's integration tests; Kafka's brokers have Aiven's plug-in."""

import re
import shutil
import time
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.faults import cluster_faults
from harness.nodes import kafka, moves
from harness.nodes.tiers import SECONDS, TieredCluster, await_value, local_segments

BY_RACKS = "org.apache.kafka.common.replica.RackAwareReplicaSelector"


def run(world: Any) -> None:
    made = moves.with_two_disks(TieredCluster([world.target] * 3, overrides={"replica.selector.class": BY_RACKS}))
    for node in made.brokers:
        node.settings["broker.rack"] = f"rack-{node.node_id}"
    with case("the cluster starts, and all was tried"), made as cluster:
        for play in (offloads, lists, transactions, deletes, switches, reassigns, follows, holds_back, recovers):
            play(cluster)


def filled(cluster: TieredCluster, topic: str, replicas: list[int], end: int = 6, **configs: object) -> None:
    """A topic with one partition, of which all records but the last are only in the store."""
    cluster.tiered_topic(topic, [replicas], **configs)
    cluster.write(topic, 0, end)
    cluster.await_offsets(topic, 0, end - 1, end - 2, end)


def move(cluster: TieredCluster, topic: str, replicas: list[int]) -> None:
    """Gives a partition other replicas, of which the first leads."""
    plan = [{"topic": topic, "partition": 0, "replicas": replicas}]
    cluster_faults.reassign(cluster, plan)
    cluster_faults.elect(cluster, plan)


def offloads(cluster: TieredCluster) -> None:
    with case("closed segments move to the store, and are read from every offset"):
        filled(cluster, "offload", [1])
        equal((cluster.segments("offload"), local_segments(cluster.broker(1), "offload")), ([0, 1, 2, 3, 4], [5]), "segments")
        for first in range(6):
            cluster.is_read("offload", first, 6, "-o", first)
    with case("the active segment is rolled and moved when it is older than the local retention"):
        cluster.tiered_topic("rolled", [[1]], local_retention_ms=1)
        cluster.write("rolled", 0, 4)
        cluster.await_offsets("rolled", 0, 4, 3, 4)
        cluster.is_read("rolled", 0, 4)
    with case("partitions that are added are tiered, too"):
        filled(cluster, "expand", [1, 2])
        more = ("--alter", "--topic", "expand", "--partitions", 3, "--replica-assignment", "1:2,2:3,3:1")
        kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, *more)
        await_value(lambda: [each.is_whole for each in cluster.partitions("expand")], [True] * 3, "the partitions")
        for partition in (1, 2):
            cluster.write("expand", 0, 3, partition)
            cluster.await_offsets("expand", 0, 2, 1, 3, partition=partition)
            cluster.is_read("expand", 0, 3, partition=partition)
        equal(len(kcat.consume(cluster, "expand")), 12, "the records of all partitions, in one consumer")


def lists(cluster: TieredCluster) -> None:
    with case("offsets are found by time in the store and on the disk, across leader epochs"):
        cluster.tiered_topic("listed", [[1, 2]])
        for offset in range(6):
            cluster.write("listed", offset, offset + 1)
            if offset == 2:
                move(cluster, "listed", [2, 1])
        cluster.await_offsets("listed", 0, 5, 4, 6)
        times = [int(line) for line in kcat.consume(cluster, "listed", format="%T\\n")]
        equal([cluster.offset("listed", at) for at in (1, *times)], [0, *range(6)], "the offsets at the times of the records")
        equal([cluster.offset("listed", at + 1) for at in times], [1, 2, 3, 4, 5, -1], "the offsets just after them")
        equal([cluster.offset("listed", special) for special in (-3, -6)], [5, 5], "the newest record, and the next to copy")
    with case("offsets below the log start are not found"):
        cluster.delete_records("listed", 3)
        equal([cluster.offset("listed", at) for at in (-2, 1, times[4])], [3, 3, 4], "the offsets")
    with case("a topic that is not tiered has no tiered offset"):
        cluster.create_topic("plain", [[1, 2]])
        cluster.write("plain", 0, 2)
        equal((*cluster.offsets("plain"), cluster.offset("plain", -6)), (0, 0, -1, 2, -1), "the offsets")


def transactions(cluster: TieredCluster) -> None:
    with case("aborted transactions stay hidden when they, or their ends, are in the store"):
        cluster.tiered_topic("transacted", [[1, 2]], internal_segment_bytes=400)
        cluster.transact("transacted", 30)
        processes.wait_until(lambda: cluster.offset("transacted", -4) > 105, SECONDS, "most of it leaves the disk", pause=0.1)
        word = lambda number: "aborted" if number % 3 == 1 else "committed"
        written = [f"{word(number)} {number} {record}".encode() for number in range(30) for record in range(3)]
        read = lambda level, *more: kcat.consume(cluster, "transacted", "-X", f"isolation.level={level}", *more)
        equal(read("read_uncommitted"), written, "all records")
        committed = [value for value in written if value.startswith(b"committed")]
        equal(read("read_committed"), committed, "the committed records")
        equal(read("read_committed", "-o", 5), committed[3:], "those from the middle of an aborted transaction on")
    with case("so they do for a new replica, which goes on with the same transactional id"):
        move(cluster, "transacted", [3])
        cluster.transact("transacted", 30)
        equal(read("read_committed"), committed * 2, "the committed records")


def deletes(cluster: TieredCluster) -> None:
    with case("retention.bytes counts the store and the disk"):
        filled(cluster, "sized", [1, 2])
        cluster.configure("sized", retention_bytes=2500)
        cluster.await_offsets("sized", 3, 5, 4, 6)
        cluster.await_segments("sized", [3, 4])
        cluster.is_read("sized", 3, 6)
    with case("retention.ms empties the store"):
        filled(cluster, "aged", [1, 2])
        cluster.configure("aged", retention_ms=1)
        await_value(lambda: cluster.offset("aged", -2), 6, "the log start")
        cluster.await_empty("aged")
    with case("DeleteRecords removes segments from the store, and the next leader starts there, too"):
        filled(cluster, "cut", [1, 2])
        cluster.delete_records("cut", 3)
        cluster.await_segments("cut", [3, 4])
        move(cluster, "cut", [2, 1])
        cluster.await_offsets("cut", 3, 5, 4, 6)
        cluster.is_read("cut", 3, 6)
    with case("a deleted topic leaves nothing, and a new one of its name begins anew"):
        filled(cluster, "gone", [1, 2])
        cluster.delete_topic("gone")
        cluster.await_empty("gone")
        filled(cluster, "gone", [2, 1], 3)
        cluster.is_read("gone", 0, 3)


def switches(cluster: TieredCluster) -> None:
    def refusal(*configs: str) -> str:
        change = ("--alter", "--topic", "switched", "--add-config", ",".join(configs))
        _, told, code = kafka.finish("kafka-configs", "--bootstrap-server", cluster.bootstrap, *change)
        true(code != 0 and "InvalidConfigurationException" in told, f"{configs}: {told}")
        return told

    with case("a topic with records is switched on"):
        cluster.tiered_topic("switched", [[1, 2]], remote_storage_enable="false")
        cluster.write("switched", 0, 4)
        equal(cluster.offsets("switched"), (0, 0, -1, 4), "the offsets before")
        cluster.configure("switched", remote_storage_enable="true")
        cluster.await_offsets("switched", 0, 3, 2, 4)
        cluster.is_read("switched", 0, 4)
    with case("compaction, a local retention above the whole one, and switching off without deletion are refused"):
        refusal("cleanup.policy=compact")
        refusal("cleanup.policy=[compact,delete]")
        refusal("retention.ms=1000", "local.retention.ms=2000")
        true("remote.log.delete.on.disable" in refusal("remote.storage.enable=false"), "the way out is named")
    with case("with remote.log.copy.disable the store is only read (KIP-950)"):
        cluster.configure("switched", remote_log_copy_disable="true", local_retention_bytes=-2)
        cluster.write("switched", 4, 7)
        cluster.is_read("switched", 0, 7)
        equal(cluster.offsets("switched"), (0, 3, 2, 7), "the offsets")
        cluster.configure("switched", remote_log_copy_disable="false", local_retention_bytes=1)
        cluster.await_offsets("switched", 0, 6, 5, 7)
    with case("switched off with remote.log.delete.on.disable, the topic has what is on its disk"):
        cluster.configure("switched", remote_storage_enable="false", remote_log_delete_on_disable="true")
        cluster.await_empty("switched")
        await_value(lambda: cluster.offset("switched", -2), 6, "the log start")
        cluster.is_read("switched", 6, 7)
    with case("then it may be compacted"):
        cluster.configure("switched", cleanup_policy="compact")
        cluster.is_read("switched", 6, 7)


def reassigns(cluster: TieredCluster) -> None:
    for title, topic, before, after in (
        ("a replica that is added", "added", [1], [2, 1]),
        ("a replica that moves", "moved", [1], [3]),
        ("the replica that is left", "shrunk", [1, 2], [2]),
    ):
        with case(f"{title} has only the local segments, serves all, and copies on"):
            filled(cluster, topic, before)
            move(cluster, topic, after)
            await_value(lambda: local_segments(cluster.broker(after[0]), topic), [5], "its segments")
            cluster.write(topic, 6, 9)
            cluster.await_offsets(topic, 0, 8, 7, 9)
            cluster.is_read(topic, 0, 9)
            equal(cluster.segments(topic), list(range(8)), "the segments in the store")
    with case("a replica moves to the other disk of its broker"):
        filled(cluster, "disks", [2])
        node = cluster.broker(2)
        other = moves.second_disk(node) if "disks-0" in moves.logs_in(node.data) else node.data
        kafka.tool(
            "kafka-reassign-partitions",
            "--bootstrap-server",
            cluster.bootstrap,
            *moves.plan(cluster, "disks", 2, other),
            "--execute",
        )
        await_value(lambda: "disks-0" in moves.logs_in(other), True, "whether the log has moved")
        cluster.write("disks", 6, 9)
        cluster.await_offsets("disks", 0, 8, 7, 9)
        cluster.is_read("disks", 0, 9)


def follows(cluster: TieredCluster) -> None:
    with case("a consumer that is sent to a follower reads all from the store (KIP-392)"):
        filled(cluster, "near", [1, 2])
        await_value(lambda: local_segments(cluster.broker(2), "near"), [5], "the segments of the follower")
        cluster.is_read("near", 0, 6, "-X", "client.rack=rack-2")
        # The leader sends it there before any record, and it comes back only after an error.
        told = processes.finish(kcat.command(cluster, ("-C", "-e", "-t", "near", "-X", "client.rack=rack-2", "-d", "topic")))
        equal(re.findall(rb"migrating from broker (\d) to (\d)", told.stderr), [(b"1", b"2")], "its moves between brokers")
    with case("a new replica may begin where the store ends (KIP-1023)"):
        change = ("--bootstrap-server", cluster.bootstrap, "--alter", "--entity-type", "brokers", "--entity-default")
        kafka.tool("kafka-configs", *change, "--add-config", "follower.fetch.last.tiered.offset.enable=true")
        cluster.tiered_topic("late", [[1]], local_retention_bytes=3500)
        cluster.write("late", 0, 6)
        cluster.await_offsets("late", 0, 2, 4, 6)
        move(cluster, "late", [3, 1])
        equal(local_segments(cluster.broker(3), "late"), [5], "its segments")
        cluster.is_read("late", 0, 6)
        kafka.tool("kafka-configs", *change, "--delete-config", "follower.fetch.last.tiered.offset.enable")


def holds_back(cluster: TieredCluster) -> None:
    if kafka.RELEASE != "4.3" or cluster.brokers[0].kind == "milena":
        with case("segments are copied when so many bytes follow them (KIP-1241)"):
            cluster.tiered_topic(
                "lagging", [[1]], local_retention_bytes=-2, remote_copy_lag_bytes=3000, remote_copy_lag_ms=3_600_000
            )
            cluster.write("lagging", 0, 6)
            cluster.await_offsets("lagging", 0, 0, 2, 6)
            cluster.write("lagging", 6, 7)
            cluster.await_offsets("lagging", 0, 0, 3, 7)
    with case("copies keep to remote.log.manager.copy.max.bytes.per.second (KIP-956)"):
        change = ("--bootstrap-server", cluster.bootstrap, "--alter", "--entity-type", "brokers", "--entity-name", 1)
        kafka.tool("kafka-configs", *change, "--add-config", "remote.log.manager.copy.max.bytes.per.second=100")
        cluster.tiered_topic("slow", [[1]])
        cluster.write("slow", 0, 30)
        began = time.monotonic()
        filled(cluster, "fast", [2], 30)
        # Kafka allows at first what its whole window of about 11 s would.
        allowed = 100 * (time.monotonic() - began + 12) / 1000 + 2
        true(len(cluster.segments("slow")) <= allowed, f"{cluster.segments('slow')} are copied")
        kafka.tool("kafka-configs", *change, "--delete-config", "remote.log.manager.copy.max.bytes.per.second")
        cluster.await_offsets("slow", 0, 29, 28, 30)


def recovers(cluster: TieredCluster) -> None:
    filled(cluster, "kept", [2, 3])
    leader, follower = cluster.broker(2), cluster.broker(3)
    with case("a follower that was away while its leader's disk moved on goes on from the store"):
        with cluster.down(follower):
            cluster.write("kept", 6, 12)
            cluster.await_offsets("kept", 0, 11, 10, 12)
        cluster.await_replicas()
        equal(local_segments(follower, "kept"), [11], "its segments")
    with case("a follower that has lost its log does"):
        follower.stop()
        shutil.rmtree(follower.log_of("kept", 0))
        follower.start()
        cluster.await_replicas()
        move(cluster, "kept", [3, 2])
        cluster.is_read("kept", 0, 12)
    with case("brokers that are killed, and lose their checkpoints, serve all"):
        for node in (leader, follower):
            node.kill()
            for name in ("replication-offset", "recovery-point-offset", "log-start-offset"):
                (node.log_of("kept", 0).parent / f"{name}-checkpoint").unlink(missing_ok=True)
        cluster.start()
        cluster.await_replicas(SECONDS)
        cluster.write("kept", 12, 14)
        cluster.await_offsets("kept", 0, 13, 12, 14)
        cluster.is_read("kept", 0, 14)
