"""An application of Kafka Streams counts exactly once while its cluster changes: in size, in kind, and in room for records."""

import contextlib
import pathlib
from collections.abc import Callable
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients.streams import OFFSETS, PARTITIONS, SECONDS, Application, StreamsCluster
from harness.nodes import kafka, moves

MILENA_ONLY = "tests drains, balancing and a full disk of Milena's brokers"
GROUP = "counter"
SETTINGS = {"offsets.topic.num.partitions": 1, "auto.leader.rebalance.enable": "false", "min.insync.replicas": 1}
FACTORS = ("default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor")


def run(_world: Any) -> None:
    play("three brokers", StreamsCluster(["milena"] * 3, ["milena"], overrides=SETTINGS | dict.fromkeys(FACTORS, 2)), resizes)
    play("beside Kafka", StreamsCluster(["milena", "oracle"], ["milena"], overrides=SETTINGS), hands_over_warm_up)
    cluster = StreamsCluster(["milena"] * 2, (), overrides=SETTINGS | dict.fromkeys(FACTORS, 1))
    moves.on_small_disk(cluster.broker(2))
    play("a small disk", cluster, full_disk, small_batches)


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
        application.start("a")
        application.counts_on()
        application.move_coordinator(milena)
        application.configure("streams.num.warmup.replicas=1,streams.task.offset.interval.ms=3600000")
        application.configure("streams.heartbeat.interval.ms=5000,streams.session.timeout.ms=60000")
        joiner = application.start("b")
        is_warming_up = lambda: " WARMUP: " in application.described("--members")
        processes.wait_until(is_warming_up, SECONDS, "a warm-up task", pause=0.1)
        joiner.pause()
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


def small_batches(application: Application) -> None:
    limit = lambda size: application.tool(
        "kafka-configs", "--alter", "--topic", OFFSETS, "--add-config", f"max.message.bytes={size}"
    )
    application.configure("streams.session.timeout.ms=10000")
    application.settled()
    with case("an assignment that does not fit into a batch is refused with the name of the limit"):
        limit(300)
        application.configure("streams.num.standby.replicas=1")
        processes.wait_until(application.failures, SECONDS, "a refusal", pause=0.2)
        true("max.message.bytes" in (failure := application.failures()[0]), failure)
    with case("with a higher limit, the application goes on where it was"):
        application.close()
        limit(1_000_000)
        for name in "cd":
            application.start(name)
        equal(sum(len(it.standby) for it in application.settled().values()), PARTITIONS, "the number of standby tasks")
        application.counts_on()
