"""An application of Kafka Streams counts exactly once while its cluster changes: in size, in kind, and in room for records."""

import contextlib
import pathlib
import struct
from collections.abc import Callable
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients.raw_client import RawClient, compact, varint
from harness.clients.streams import OFFSETS, SECONDS, Application, StreamsCluster
from harness.nodes import kafka, moves

MILENA_ONLY = "tests drains, balancing and a full disk of Milena's brokers"
GROUP = "counter"
STREAMS_GROUP_HEARTBEAT = 88
# Names of subtopologies, with 600 kB in all.
LONG_NAMES = [b"%02d" % number * 15_000 for number in range(20)]
SETTINGS = {"offsets.topic.num.partitions": 1, "auto.leader.rebalance.enable": "false", "min.insync.replicas": 1}
LONG_SESSIONS = dict.fromkeys(("group.streams.session.timeout.ms", "group.streams.max.session.timeout.ms"), 600_000)
FACTORS = ("default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor")


def run(_world: Any) -> None:
    play("three brokers", StreamsCluster(["milena"] * 3, ["milena"], overrides=SETTINGS | dict.fromkeys(FACTORS, 2)), resizes)
    play("beside Kafka", StreamsCluster(["milena", "oracle"], ["milena"], overrides=SETTINGS | LONG_SESSIONS), hands_over_warm_up)
    cluster = StreamsCluster(["milena"] * 2, (), overrides=SETTINGS | dict.fromkeys(FACTORS, 1))
    # The replicas that a drain has removed must not give their room back after the disk was filled.
    cluster.broker(2).settings["log.segment.delete.delay.ms"] = 0
    moves.on_small_disk(cluster.broker(2))
    play("a small disk", cluster, full_disk, large_assignment)


def play(title: str, cluster: StreamsCluster, *scenarios: Callable[[Application], None]) -> None:
    with titled(title), case("the cluster starts, and all was tried"), cluster:
        with contextlib.closing(Application(cluster, GROUP)) as application:
            for scenario in scenarios:
                scenario(application)


def resizes(application: Application) -> None:
    cluster = application.cluster
    with case("an application starts while a broker is stopped"):
        cluster.broker(3).stop()
        application.start("a")
        application.counts_on()
        before = application.settled()
    with case("the broker returns, and the cluster is balanced: the member keeps its tasks"):
        cluster.broker(3).start()
        cluster.await_replicas(SECONDS)
        application.feed()
        moves.milena(cluster, "balance")
        application.counts_on()
        equal(application.settled()["a"].active, before["a"].active, "the tasks")
    with case("the coordinator's broker leaves the cluster while a member joins"):
        leaving = application.coordinator()
        application.start("b")
        moves.milena(cluster, "node", "drain", leaving.node_id)
        leaving.stop()
        moves.milena(cluster, "node", "unregister", leaving.node_id)
        application.await_equal_shares()
        application.counts_on()
        equal(application.settled()["a"].member_id, before["a"].member_id, "the id of the first member")


def hands_over_warm_up(application: Application) -> None:
    milena, oracle = application.cluster.brokers
    with case("Kafka's coordinator finishes a move that Milena's has held back for a warm-up"):
        owner = application.start("a")
        application.counts_on()
        application.move_coordinator(milena)
        application.configure("streams.num.warmup.replicas=1,streams.task.offset.interval.ms=3600000")
        application.configure("streams.heartbeat.interval.ms=5000")
        owner.pause()
        joiner = application.start("b")
        is_warming_up = lambda: " WARMUP: " in application.described("--members")
        processes.wait_until(is_warming_up, SECONDS, "a warm-up task", pause=0.1)
        joiner.pause()
        # The hard case: the owner has reached the newest epoch with all tasks, so only a higher epoch makes Kafka take some away.
        owner.resume()
        has_one_epoch = lambda: len({it.epoch for it in application.threads().values()}) == 1
        processes.wait_until(has_one_epoch, 20, "both members have the same epoch", pause=0.1)
        application.move_coordinator(oracle)
        processes.wait_until(is_warming_up, 20, "Kafka knows the warm-up task", pause=0.1)
        joiner.resume()
        application.await_equal_shares()
        application.counts_on()


def full_disk(application: Application) -> None:
    """Only the records of groups are on the small disk."""
    cluster, node = application.cluster, application.cluster.broker(2)
    moves.milena(cluster, "node", "drain", node.node_id)
    application.start("a")
    application.counts_on()
    application.tool("kafka-configs", "--alter", "--broker", node.node_id, "--delete-config", "cordoned.log.dirs")
    # The controller learns that with the broker's next heartbeat.
    move = ("--bootstrap-server", cluster.bootstrap, "--execute", *moves.plan(cluster, OFFSETS, node.node_id, "any"))
    processes.wait_until(lambda: "Successfully" in kafka.finish("kafka-reassign-partitions", *move)[0], 30, "a move", pause=0.5)
    cluster.await_partitions(OFFSETS, lambda it: it.leader == node.node_id, SECONDS, "on the small disk")
    # Larger than what is left of a page of the disk.
    large = f"application.server={'h' * 5000}:1"
    before, stone = application.settled(), pathlib.Path(f"/proc/{node.pid}/root{moves.second_disk(node)}/stone")
    with case("while the coordinator's disk is full, no member joins, and the log says why"):
        processes.finish(["dd", "if=/dev/zero", f"of={stone}", "bs=4k"])
        application.start("b", large)
        is_refused = lambda: node.said("records of a coordinator not appended")
        processes.wait_until(is_refused, SECONDS, "the join is not written", pause=0.2)
        true(node.said("No space left"), "the coordinator names the cause")
        processes.wait_until(application.threads, SECONDS, "the group is described", pause=0.5)
        equal(application.threads(), before, "the members")
    with case("with room, it joins by itself"):
        stone.unlink()
        application.await_equal_shares()
        application.counts_on()


def large_assignment(application: Application) -> None:
    with RawClient(application.coordinator().port) as client:
        with case("an assignment that does not fit into a batch is refused with the name of the limit, and other groups go on"):
            processes.wait_until(lambda: b"max.message.bytes" in join_large_group(client), SECONDS, "a refusal", pause=0.2)
            application.counts_on()
        with case("with a higher limit, the member gets its tasks"):
            application.tool("kafka-configs", "--alter", "--topic", OFFSETS, "--add-config", "max.message.bytes=4000000")
            processes.wait_until(lambda: LONG_NAMES[-1] in join_large_group(client), SECONDS, "the tasks", pause=0.2)


def join_large_group(client: RawClient) -> bytes:
    """The answer to a first heartbeat. The topology fits into a batch; the assignment has each of its names twice."""
    empty_list, null, no_tags = b"\1", b"\0", b"\0"
    member = compact(b"large") + compact(b"member") + struct.pack(">ii", 0, 0) + null * 2 + struct.pack(">i", 60_000)
    parts = [compact(name) + varint(2) + compact(b"words") + empty_list * 5 + no_tags for name in LONG_NAMES]
    topology = struct.pack(">bi", 1, 0) + varint(len(parts) + 1) + b"".join(parts) + no_tags
    # No tasks, the process, no endpoint, no tags of the client, no offsets, and no shutdown.
    rest = empty_list * 3 + compact(b"process") + b"\xff" + empty_list + null * 2 + b"\0"
    return client.ask(STREAMS_GROUP_HEARTBEAT, 0, no_tags + member + topology + rest + no_tags)
