"""An application of Kafka Streams counts exactly once, while its group changes its protocol, its coordinator and its members.

Among Kafka's brokers, the coordinator moves between both kinds of node, and its data directory changes hands.
"""

import contextlib
import re
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import wire
from harness.clients.streams import PARTITIONS, SECONDS, WORDS, Application, StreamsCluster
from harness.nodes import clusters, kafka
from harness.nodes.clusters import Member

GROUP = "counter"
CLASSIC = "group.protocol=classic"
SETTINGS = {"offsets.topic.num.partitions": 1, "auto.leader.rebalance.enable": "false", "group.streams.num.standby.replicas": 1}


def run(world: Any) -> None:
    for made in clusters.compositions(world.target):
        with titled(made.title), case("the cluster starts, and all was tried"):
            with StreamsCluster(made.brokers, made.controllers, overrides=SETTINGS, combined=3) as cluster:
                with contextlib.closing(Application(cluster, GROUP)) as application:
                    play(application)


def play(application: Application) -> None:
    """The first broker is of the kind under test, and is the coordinator wherever a case does not move it."""
    first, second, third = application.cluster.brokers
    with case("a classic group with members refuses a member of a streams group"):
        application.start("a", CLASSIC)
        application.counts_on()
        application.move_coordinator(first)
        refuses(application, "group.protocol=streams", "GroupIdNotFoundException")
    with case("the empty classic group becomes a streams group, with its offsets"):
        migrates(application, "Streams")
    with case("a streams group with members refuses a classic member"):
        refuses(application, CLASSIC, "InconsistentGroupProtocolException")
    with case("two instances share the tasks, and each keeps the state of the other"):
        has_standbys(application)
    for node in (second, third, first):
        with case(f"the coordinator moves to {node.name}: members keep their tasks"):
            survives_move(application, node)
    for kind in (second.kind, first.kind) if first.kind != second.kind else (first.kind,):
        with case(f"the coordinator is killed, and {kind} goes on in its directory"):
            survives_kill(application, first, kind)
    # Earlier releases have no static members in streams groups.
    if kafka.VERSION == kafka.NEWEST:
        with case("a static member gets its tasks back, although the coordinator has moved while it was away"):
            static_member_returns(application, second)
    with case("an instance is killed, and the one with its standbys goes on"):
        application.configure("streams.session.timeout.ms=10000")
        # A coordinator that loads the group begins all sessions anew, with this time.
        for node in (third, first):
            application.move_coordinator(node)
        application.feed()
        application.instances.pop("b").kill()
        equal(application.settled()["a"].standby, set(), "the standbys of the only instance")
        application.counts_on()
    with case("the empty streams group becomes a classic group, with its offsets"):
        migrates(application, "Classic")
    with case(f"{second.name} reads the records of both changes"):
        application.move_coordinator(second)
        application.counts_on()
        equal(group_types(application), ["Classic"], "the types of groups")


def group_types(application: Application) -> list[str]:
    return [line.split()[1] for line in application.tool("kafka-groups", "--list").splitlines()[1:]]


def refuses(application: Application, protocol: str, exception: str) -> None:
    stranger = application.start("stranger", protocol)
    try:
        failure, *_ = stranger.wait(lambda reports: [it["failed"] for it in reports if "failed" in it], SECONDS, "a refusal")
    finally:
        application.instances.pop("stranger").kill()
    true(exception in failure, failure)
    application.counts_on()


def migrates(application: Application, group_type: str) -> None:
    application.stop()
    application.start("a", f"group.protocol={group_type.lower()}")
    processes.wait_until(
        lambda: group_types(application) == [group_type], SECONDS, f"a group of the type {group_type}", pause=0.5
    )
    offsets = wire.committed_offsets(application.cluster.broker(1).port, GROUP, "words", PARTITIONS)
    equal(sum(offsets.values()), application.rounds * len(WORDS), "the sum of the committed offsets")
    application.counts_on()


def has_standbys(application: Application) -> None:
    application.start("b")
    threads = application.settled()
    for one, other in ("ab", "ba"):
        equal(len(threads[one].active), PARTITIONS, f"the number of active tasks of {one}")
        equal(threads[other].standby, {task for task in threads[one].active if task[0] == 1}, f"the standbys of {other}")
    application.counts_on()
    await_description(application)


def await_description(application: Application) -> None:
    """The coordinator has the description of the topology, which is the application's own."""
    if kafka.VERSION == kafka.NEWEST:
        processes.wait_until(lambda: "Topologies:" in application.described("--topology"), 60, "the description", pause=0.5)
        own = application.instances["a"].reports[0]["topology"]
        # The application knows its internal topics without its id, and has another order of nodes.
        nodes = lambda text: sorted(it.split() for it in re.split(r"(?=Source:|Processor:|Sink:|Sub-topology:)", text))
        equal(nodes(application.described("--topology").replace(f"{GROUP}-", "")), nodes(own), "the description")


def survives_move(application: Application, node: Member) -> None:
    before = application.settled()
    application.feed()
    application.move_coordinator(node)
    application.counts_on()
    equal(application.coordinator().name, node.name, "the coordinator")
    # Kafka expects that its plug-in has one store for all brokers.
    if node.kind == "milena":
        await_description(application)
    equal(application.settled(), before, "the members with their epochs and tasks")


def survives_kill(application: Application, node: Member, kind: str) -> None:
    application.feed()
    with application.cluster.down(node):
        node.kind = kind
        application.cluster.await_partitions(None, lambda each: each.leader not in (-1, node.node_id), SECONDS, "led by others")
        application.counts_on()
    application.cluster.await_replicas(SECONDS)
    survives_move(application, node)


def static_member_returns(application: Application, other: Member) -> None:
    """The other node reads that it has left, and the first one admits it again."""
    application.stop("b")
    application.start("b", "group.instance.id=b")
    before = application.settled()
    application.stop("b")
    away = {**before, "b": before["b"]._replace(epoch=-2)}
    for node in (other, application.coordinator()):
        application.move_coordinator(node)
        equal(application.threads(), away, f"the members for {node.name}")
    application.start("b", "group.instance.id=b")
    after = application.settled()
    true(after["b"].member_id != before["b"].member_id, "it is another member")
    tasks = lambda threads: {name: (it.active, it.standby) for name, it in threads.items()}
    equal(tasks(after), tasks(before), "the tasks")
    application.counts_on()
