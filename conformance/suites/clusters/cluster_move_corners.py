"""Moves off the defaults: at an old metadata.version, with logins, with controllers that leave or are Kafka's, on small disks.

It needs root for a small disk.
"""

import pathlib
import signal
from collections.abc import Sequence
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.nodes import moves
from harness.nodes.clusters import Cluster, Member
from harness.nodes.moves import BALLAST, SLOWLY, ballast, milena, replicas
from harness.nodes.secured_clusters import CLIENTS, SecuredCluster
from suites.clusters.cluster_quorums import caught_up, create, leading
from suites.clusters.cluster_voters import voters
from suites.clusters.parts import join_race

MILENA_ONLY = "tests Milena's commands that move replicas"
BALANCING = ("config", "set", "broker", "all", "milena.balance.enable=true", "milena.balance.interval.ms=1000")
TO_BROKERS = {"inter.broker.listener.name": CLIENTS}
# Room for five partitions of the ballast.
SMALL_DISK = "24m"


class WithoutCordons(Cluster):
    """A cluster with the features of Kafka 4.1."""

    def formatting(self, node: Member) -> Sequence[str]:
        return (*super().formatting(node), "--release-version", "4.1")


def run(world: Any) -> None:
    for title, made, play in (
        ("without cordons", lambda: WithoutCordons(["milena"] * 3, ()), without_cordons),
        ("three voters", lambda: Cluster(["milena"] * 3, (), combined=3), shrinks),
        ("with logins", lambda: SecuredCluster(["milena"] * 3, ("milena",), overrides=TO_BROKERS), with_logins),
        ("controllers of both kinds", lambda: Cluster(["milena"] * 2, ("oracle", "milena", "oracle")), pauses),
        ("two disks", lambda: moves.with_two_disks(Cluster(["milena"], ())), disks),
        ("a small disk", with_small_disk, fills),
        ("two joins at a time", lambda: Cluster(["milena"], ()), join_race.play),
    ):
        with titled(title), case("the cluster starts, and all was tried"), made() as cluster:
            play(cluster)


def await_counts(cluster: Cluster, expected: dict[int, int]) -> None:
    processes.wait_until(lambda: replicas(cluster) == expected, moves.SECONDS, f"brokers have {expected}", pause=0.2)


def await_fenced(cluster: Cluster, node: int) -> None:
    processes.wait_until(lambda: node not in cluster.described().brokers, 60, f"broker {node} is fenced", pause=0.2)


def is_whole(cluster: Cluster, topic: str, partitions: int) -> None:
    equal(sorted(kcat.consume(cluster, topic)) == sorted(BALLAST * partitions), True, "whether all records are there")


def without_cordons(cluster: Cluster) -> None:
    ballast(cluster, "t", [[3], [3]], min_insync_replicas=1)
    with case("a drain is undone"):
        milena(cluster, "node", "drain", 3)
        await_counts(cluster, {1: 1, 2: 1})
        milena(cluster, "balance", "--undo")
        await_counts(cluster, {3: 2})
    with case("a drain also moves what arrives meanwhile"):
        draining = moves.begin(cluster, "node", "drain", 3, *SLOWLY)
        cluster.create_topic("late", [[3], [3]], min_insync_replicas=1)
        moves.finish(cluster, draining)
        await_counts(cluster, {1: 2, 2: 2})
    with case("moves go on when their terminal is closed, and when the broker that they go to is paused"):
        balancing = moves.begin(cluster, "node", "drain", 1, 2, *SLOWLY)
        balancing.send_signal(signal.SIGHUP)
        balancing.communicate(timeout=moves.SECONDS)
        processes.forget(balancing)
        cluster.broker(3).pause()
        await_fenced(cluster, 3)
        cluster.broker(3).resume()
        milena(cluster, "balance", "--wait", "--throttle", "off")
        await_counts(cluster, {3: 4})
        is_whole(cluster, "t", 2)


def shrinks(cluster: Cluster) -> None:
    ballast(cluster, "t", [[1], [2], [3]], min_insync_replicas=1)
    with case("a drained node that is stopped is unregistered as a broker and as a voter"):
        milena(cluster, "node", "drain", 3)
        cluster.broker(3).stop()
        await_fenced(cluster, 3)
        equal(milena(cluster, "node", "unregister", 3)["was_voter"], True, "whether it had a vote")
        equal(sorted(voters(cluster)), [1, 2], "the voters")
    with case("the last but one voter leaves while it runs, and the last one goes on alone"):
        milena(cluster, "node", "drain", 2)
        milena(cluster, "node", "unregister", 2, "--controller")
        cluster.broker(2).stop()
        await_fenced(cluster, 2)
        milena(cluster, "node", "unregister", 2)
        cluster.broker(1).stop()
        cluster.broker(1).start()
        cluster.create_topic("later", [[1]], min_insync_replicas=1)
        equal((sorted(voters(cluster)), replicas(cluster)), ([1], {1: 4}), "the voters and the replicas")
        is_whole(cluster, "t", 3)


def with_logins(cluster: Cluster) -> None:
    ballast(cluster, "t", [[1]] * 6, min_insync_replicas=1)
    with case("a controller without a broker learns the load, and balances it"):
        milena(cluster, *BALANCING)
        await_counts(cluster, {1: 2, 2: 2, 3: 2})
        equal(cluster.controllers[0].said("is not known"), [], "what the controller misses")
    with case("a broker is drained, and balancing leaves it empty"):
        milena(cluster, "balance", "--wait")
        milena(cluster, "node", "drain", 3)
        await_counts(cluster, {1: 3, 2: 3})
        equal(milena(cluster, "balance", "--dry-run")["moves"], [], "the next plan")
        is_whole(cluster, "t", 6)


def hand_over(cluster: Cluster, kind: str) -> None:
    """Restarts the active controller until one of this kind is active."""
    for _ in range(30):
        processes.wait_until(lambda: caught_up(cluster), 60, "all controllers follow", pause=0.2)
        if (active := leading(cluster)).kind == kind:
            return
        active.stop()
        active.start()
    true(False, f"no controller of {kind} was elected")


def pauses(cluster: Cluster) -> None:
    with case("nothing is balanced while Kafka's controller is active, and milena balance works"):
        hand_over(cluster, "oracle")
        milena(cluster, *BALANCING)
        ballast(cluster, "t", [[1]] * 4, min_insync_replicas=1)
        equal(len(milena(cluster, "balance")["moves"]), 2, "the moves that were left to do")
        await_counts(cluster, {1: 2, 2: 2})
        ballast(cluster, "u", [[1]] * 4, min_insync_replicas=1)
        equal(replicas(cluster), {1: 6, 2: 2}, "the replicas")
    with case("balancing goes on when Milena's controller is active"):
        hand_over(cluster, "milena")
        await_counts(cluster, {1: 4, 2: 4})
        is_whole(cluster, "u", 4)


def disks(cluster: Cluster) -> None:
    (node,) = cluster.brokers
    first, second = node.data, moves.second_disk(node)
    ballast(cluster, "t", [[1]] * 4)
    before = moves.logs_in(second)
    with case("an emptied disk gets its logs back, and takes new ones"):
        milena(cluster, "node", "disks", 1, "--empty", second)
        equal(moves.logs_in(second), [], "its logs")
        milena(cluster, "balance", "--undo")
        equal(moves.logs_in(second), before, "its logs afterwards")
        equal([disk["state"] for disk in milena(cluster, "node", "disks")], ["online"] * 2, "the disks")
    with case("the disk with the metadata log is taken out"):
        milena(cluster, "node", "disks", 1, "--empty", first)
        node.stop()
        node.data = first.rename(node.scratch / "metadata")
        node.settings |= {"log.dirs": second, "metadata.log.dir": node.data}
        node.start()
        cluster.await_replicas()
        create(cluster, "later")
        is_whole(cluster, "t", 4)


def with_small_disk() -> Cluster:
    cluster = moves.with_two_disks(Cluster(["milena"], ()))
    small = moves.second_disk(cluster.broker(1))
    # What the formatting has written stays.
    script = f'cd {small}; mount -t tmpfs -o size={SMALL_DISK} tmpfs {small}; cp -a . {small}; exec "$@"'
    cluster.broker(1).within = ["unshare", "--mount", "sh", "-ec", script, "sh"]
    return cluster


def fills(cluster: Cluster) -> None:
    (node,) = cluster.brokers
    small = pathlib.Path(f"/proc/{node.pid}/root{moves.second_disk(node)}")
    ballast(cluster, "t", [[1]] * 2)
    with case("a move ends without harm if its disk fills, and works when there is room again"):
        emptying = moves.begin(cluster, "node", "disks", 1, "--empty", node.data, *SLOWLY)
        processes.finish(["dd", "if=/dev/zero", f"of={small}/stone", "bs=64k"])
        milena(cluster, "config", "unset", "broker", 1, "replica.alter.log.dirs.io.max.bytes.per.second")
        _, told = emptying.communicate(timeout=moves.SECONDS)
        processes.forget(emptying)
        true(b"error[move-ended]" in told, told.decode())
        is_whole(cluster, "t", 2)
        (small / "stone").unlink()
        milena(cluster, "node", "disks", 1, "--empty", node.data)
        equal((moves.logs_in(node.data), moves.logs_in(small)), ([], ["t-0", "t-1"]), "the logs of both disks")
        is_whole(cluster, "t", 2)
