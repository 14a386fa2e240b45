"""Controllers that join and leave a quorum which runs, by Kafka's own tools: of the kind under test, and of both kinds together.

An added controller votes: topics are created although the quorum has no majority without it. A removed one stays an observer,
also after it has started again, and can be unregistered. One with `controller.quorum.auto.join.enable` joins by itself, and
replaces its old directory after its disk was. In a static quorum, one with an empty disk does not help another one that lacks
records to lead. A static quorum becomes a dynamic one.

Then two of three controllers are lost for good. `milena storage recover --only-voter` lets the third one continue alone, and it
gets new voters. Brokers of both kinds come back to it by themselves.
"""

import contextlib
import shutil
import time

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster, Member
from suites.clusters.cluster_quorums import caught_up, create, leading, mixes, status

# Longer than a removed controller would take to ask for its place again: it asks once in a fetch timeout, which is 2 s.
LONG_ENOUGH = 5
# What the last of three nodes still has.
KEPT, RECORDS = "kept", 300


def run(world):
    for title, controllers in mixes(world.target).items():
        for quorum, play in (("dynamic", members_change), ("static", becomes_dynamic)):
            with titled(f"{title}, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Cluster([world.target], controllers, quorum) as cluster:
                    play(cluster, world.target)
    if world.target == "milena":
        for quorum in ("dynamic", "static"):
            with titled(f"majority lost, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Cluster([world.target, "oracle"], (world.target,) * 3, quorum) as cluster:
                    continues_with_one(cluster)
            with titled(f"two of three nodes lost, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Cluster((world.target,) * 3, (), quorum, combined=3) as cluster:
                    leads_what_it_has(cluster)


def members_change(cluster: Cluster, kind: str) -> None:
    """Voters are added and removed."""
    first = list(cluster.controllers)
    with case("a controller that is added votes"):
        added = cluster.later_controller(kind)
        add(cluster, added)
        await_voters(cluster, [*first, added])
        remove(cluster, follower(cluster, first))
        left = await_voters(cluster, [each for each in [*first, added] if each.node_id in voters(cluster)])
        # Of three voters, one is down: the others are a majority only together.
        with cluster.down(next(each for each in left if each is not added)):
            create(cluster, "by-the-added-one")
    with case("a controller that is removed does not come back by itself"):
        removed = next(each for each in first if each not in left)
        removed.stop()
        removed.start()
        time.sleep(LONG_ENOUGH)
        await_voters(cluster, left)
        processes.wait_until(lambda: observes(cluster, removed), 30, "it follows the others", pause=0.2)
    with case("what cannot be is refused"):
        refuse(cluster, addition(added), "DuplicateVoterException")
        refuse(cluster, removal(removed), "VoterNotFoundException")
    if kafka.VERSION == kafka.NEWEST:
        is_unregistered(cluster, removed)
    with case("a leader that is removed leaves the lead to others"):
        leader = leading(cluster)
        remove(cluster, leader)
        left = await_voters(cluster, [each for each in left if each is not leader])
        processes.wait_until(lambda: leading(cluster) in left, 30, "another leads", pause=0.2)
        create(cluster, "after-the-leader-left")
    with case("a controller joins by itself"):
        joining = cluster.later_controller(kind, controller_quorum_auto_join_enable="true")
        await_voters(cluster, [*left, joining])
    with case("after its disk was replaced, it joins again in place of the old one"):
        joining.stop()
        before = directory(joining)
        shutil.rmtree(joining.data)
        joining.data.mkdir()
        joining.start()
        true(directory(joining) != before, "it has another directory")
        await_voters(cluster, [*left, joining])
        create(cluster, "at-the-end")


def is_unregistered(cluster: Cluster, removed: Member) -> None:
    """A controller that no longer votes is forgotten (KIP-1312)."""

    def unregister(node: Member) -> str:
        words = ("unregister-controller", "--bootstrap-server", cluster.bootstrap, "--id", node.node_id)
        return kafka.finish("kafka-cluster", *words)[1]

    with case("a controller that is stopped is unregistered once, and the active one never"):
        removed.stop()
        for node, expected in [
            (removed, "is no longer registered"),
            (removed, "ControllerIdNotRegisteredException"),
            (leading(cluster), "active"),
        ]:
            text = unregister(node)
            true(expected in text, f"{node.name}: {text[-500:]}")
    with case("it registers again when it starts, and also if it is unregistered while it runs"):
        removed.start()
        for _ in range(2):
            processes.wait_until(lambda: "is no longer registered" in unregister(removed), 60, "it was registered", pause=0.5)


def becomes_dynamic(cluster: Cluster, kind: str) -> None:
    """A static quorum is made a dynamic one, which then gets another voter."""
    first = list(cluster.controllers)
    server = ("--bootstrap-server", cluster.bootstrap)
    # Kafka's votes for any log after its disk was formatted (docs/differences.md).
    if kind == "milena":
        loses_a_disk(cluster, next(each for each in first if each.kind == kind))
    with case("kafka-features makes it a dynamic one"):
        # Voters describe themselves to a new leader after a fetch timeout.
        upgrade = ("kafka-features", *server, "upgrade", "--feature", "kraft.version=1")
        processes.wait_until(lambda: kafka.finish(*upgrade)[2] == 0, 30, "all voters are known", pause=0.5)
        await_voters(cluster, first)
        finalized = kafka.tool("kafka-features", *server, "describe")
        lines = [line for line in finalized.splitlines() if "Feature: kraft.version" in line]
        true(lines and "FinalizedVersionLevel: 1" in lines[0], f"what kafka-features describes: {lines}")
    with case("it is still one after all its controllers were killed"):
        for each in first:
            each.kill()
        cluster.start_some(first)
        create(cluster, "after-all-were-killed")
        await_voters(cluster, first)
    with case("it gets another voter, and loses one"):
        added = cluster.later_controller(kind)
        add(cluster, added)
        await_voters(cluster, [*first, added])
        gone = follower(cluster, first)
        remove(cluster, gone)
        await_voters(cluster, [each for each in [*first, added] if each is not gone])
        create(cluster, "at-the-end")


def loses_a_disk(cluster: Cluster, wiped: Member) -> None:
    """One of two controllers that know of a topic loses its disk, and the other one is away: the third must not lead."""
    while leading(cluster) is wiped:
        with cluster.down(wiped):
            create(cluster, f"without-{wiped.node_id}")
    leader = leading(cluster)
    behind = next(each for each in cluster.controllers if each not in (leader, wiped))
    with case("a controller that has lost its disk does not vote for one that lacks records"):
        behind.stop()
        create(cluster, "known-to-two")
        for each in (leader, wiped):
            each.kill()
        shutil.rmtree(wiped.data)
        wiped.data.mkdir()
        cluster.start_some([behind, wiped])
        time.sleep(LONG_ENOUGH)
        leader.start()
        create(cluster, "known-to-all")
        processes.wait_until(lambda: caught_up(cluster), 30, "all have the metadata", pause=0.2)
        listed = kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--list").split()
        true({"known-to-two", "known-to-all"} <= set(listed), f"both topics are there: {listed}")


def lose_all_but_one(cluster: Cluster) -> tuple[Member, list[Member], list[object]]:
    """All controllers are killed, and all but the first lose their disks; returns it, the others, and the command that helps."""
    left, *lost = cluster.controllers
    for each in cluster.controllers:
        each.kill()
    for each in lost:
        shutil.rmtree(each.data)
    recover = [brokers.Milena.binary(), "storage", "recover", "--only-voter", "--config", left.properties_file]
    return left, lost, recover


def alone(cluster: Cluster, left: Member) -> None:
    """The settings know only this controller."""
    cluster.controllers = [left]
    if cluster.is_static:
        left.settings["controller.quorum.voters"] = f"{left.node_id}@127.0.0.1:{left.controller_port}"


def leads_what_it_has(cluster: Cluster) -> None:
    """Two of three nodes that are brokers and controllers are lost for good. The third has every record, and leads at once."""
    cluster.create_topic(KEPT, [[2, 3, 1], [3, 1, 2], [1, 2, 3]])
    kcat.produce(cluster, KEPT, [b"%d" % number for number in range(RECORDS)], "-X", "acks=all")
    left, _, recover = lose_all_but_one(cluster)
    with case("the last node leads every partition, without an unclean election"):
        processes.run([*recover, "--yes"])
        alone(cluster, left)
        cluster.brokers = [left]
        left.start()
        cluster.await_partitions(KEPT, lambda each: each.leader == left.node_id, 30, "led by the last node")
    with case("with a smaller minimum of replicas in sync, clients write and read all records"):
        entity = ("--entity-type", "topics", "--entity-name", KEPT)
        smaller = ("--alter", *entity, "--add-config", "min.insync.replicas=1")
        kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, *smaller)
        for partition in range(3):
            kcat.produce(cluster, KEPT, [b"one more"], "-X", "acks=all", "-p", partition)
        equal(len(kcat.consume(cluster, KEPT)), RECORDS + 3, "records")


def continues_with_one(cluster: Cluster) -> None:
    """Two of three controllers lose their disks. The third leads alone, as Milena and as Apache Kafka, and gets a new voter."""
    create(cluster, "before")
    left, lost, recover = lose_all_but_one(cluster)
    with case("the command tells what is given up, and asks first"):
        asked = processes.finish(recover)
        equal((asked.returncode, asked.stdout.count(b"is removed")), (2, len(lost)), f"what it says: {asked.stdout.decode()}")
    with case("one controller continues, and brokers of both kinds come back to it"):
        processes.run([*recover, "--yes"])
        alone(cluster, left)
        for kind in ("oracle", "milena"):
            left.kind = kind
            left.start()
            for broker in cluster.brokers:
                server = ("--bootstrap-server", broker.bootstrap)
                kafka.tool("kafka-topics", *server, "--create", "--topic", f"{kind}-{broker.node_id}", "--partitions", 2)
            equal(leading(cluster), left, "the controller that leads")
            if kind == "oracle":
                left.stop()
        listed = kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--list").split()
        made = [f"{kind}-{broker.node_id}" for kind in ("milena", "oracle") for broker in cluster.brokers]
        equal(sorted(listed), sorted(["before", *made]), "topics")
    with case("it gets a new voter"):
        if cluster.is_static:
            upgrade = ("kafka-features", "--bootstrap-server", cluster.bootstrap, "upgrade", "--feature", "kraft.version=1")
            kafka.tool(*upgrade)
        added = cluster.later_controller(left.kind)
        add(cluster, added)
        await_voters(cluster, [left, added])
        create(cluster, "at-the-end")


def quorum_tool(cluster: Cluster, *arguments: object) -> tuple[object, ...]:
    """A command line of kafka-metadata-quorum that asks a broker."""
    return ("kafka-metadata-quorum", "--bootstrap-server", cluster.bootstrap, *arguments)


def add(cluster: Cluster, node: Member) -> None:
    """Adds a voter, as soon as it has caught up with the leader: earlier it would be refused."""
    processes.wait_until(lambda: observes(cluster, node), 30, "it has caught up", pause=0.2)
    kafka.tool(*quorum_tool(cluster, *addition(node)))


def addition(node: Member) -> tuple[object, ...]:
    """The arguments that add a voter, which its own settings describe."""
    return ("--command-config", node.properties_file, "add-controller")


def removal(node: Member) -> tuple[object, ...]:
    """The arguments that remove a voter."""
    return ("remove-controller", "--controller-id", node.node_id, "--controller-directory-id", directory(node))


def remove(cluster: Cluster, node: Member) -> None:
    """Removes a voter."""
    kafka.tool(*quorum_tool(cluster, *removal(node)))


def refuse(cluster: Cluster, arguments: tuple[object, ...], error: str) -> None:
    """The tool fails with this error."""
    _, text, code = kafka.finish(*quorum_tool(cluster, *arguments))
    true(code != 0 and error in text, f"{arguments[-1]} ends with {code}: {text[-500:]}")


def directory(node: Member) -> str:
    """The id of its directory."""
    lines = (node.data / "meta.properties").read_text().splitlines()
    return next(line.partition("=")[2] for line in lines if line.startswith("directory.id="))


def rows(cluster: Cluster) -> list[list[str]]:
    """The replicas that kafka-metadata-quorum describes: id, directory, log end, lag, two times and the role."""
    return [line.split() for line in status(cluster, "replication").splitlines()[1:]]


def voters(cluster: Cluster) -> dict[int, str]:
    """The directories of the voters by node id."""
    return {int(row[0]): row[1] for row in rows(cluster) if row[-1] in ("Leader", "Follower")}


def observes(cluster: Cluster, node: Member) -> bool:
    """Whether a node has all records without a vote."""
    observers = [row for row in rows(cluster) if int(row[0]) == node.node_id and row[-1] == "Observer"]
    return any(int(row[5]) > 0 for row in observers)


def await_voters(cluster: Cluster, expected: list[Member]) -> list[Member]:
    """Waits until these are the voters, with the directories that they have."""
    wanted = {each.node_id: directory(each) for each in expected}
    with contextlib.suppress(processes.Overdue):
        processes.wait_until(lambda: voters(cluster) == wanted, 45, "the voters", pause=0.2)
    equal(voters(cluster), wanted, "the voters and their directories")
    return expected


def follower(cluster: Cluster, among: list[Member]) -> Member:
    """One of these that does not lead."""
    leader = leading(cluster)
    return next(each for each in among if each is not leader)
