"""Quorums of three controllers: of the kind under test, and of both kinds together.

The leader is killed again and again, so that each kind leads in turn. Every topic that was created stays, topics are created
while a controller is down, and all controllers end with the same metadata log. Kafka's shell shows the same metadata from the
snapshots of each kind. Once with voters in the metadata log, once with voters in the configuration.

Then nodes that are all brokers and controllers: each is killed in turn while a producer writes with acks=all.
"""

import pathlib
import re
import shutil
import time

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import maven, refusals
from harness.faults.cluster_load import spread
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster, Member
from suites.faults.crash import Recorder, in_order, kept

# How often a leader is killed at least, and how long it may take until each kind has led.
ELECTIONS, SECONDS = 4, 300
# What a producer writes to while nodes die.
TOPIC, PARTITIONS, RECORDS_PER_SECOND = "written", 6, 100
# A change that is enough for a snapshot by itself.
SNAPSHOTS = {"metadata.log.max.record.bytes.between.snapshots": 4000}
LARGE = f"leader.replication.throttled.replicas=[{','.join(f'{partition}:1' for partition in range(1000))}]"
SHELL = maven.Project("kafka/shell")
NODE_SETTING = "max.connections=900"


def mixes(target: str) -> dict[str, tuple[str, ...]]:
    """The kinds of three controllers: those under test alone, and with Kafka's."""
    if target == "oracle":
        return {"oracle alone": ("oracle",) * 3}
    return {
        f"{target} alone": (target,) * 3,
        "two of them with Kafka's": (target, target, "oracle"),
        "one of them among Kafka's": (target, "oracle", "oracle"),
    }


def run(world):
    for title, controllers in mixes(world.target).items():
        for quorum in ("static", "dynamic"):
            with titled(f"{title}, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Cluster([world.target], controllers, quorum, SNAPSHOTS) as cluster:
                    play(cluster)
    kinds = {f"{world.target}'s combined nodes": (world.target,) * 3}
    if world.target != "oracle":
        kinds["combined nodes of both"] = (world.target, "oracle", world.target)
    for title, nodes in kinds.items():
        for quorum in ("static", "dynamic"):
            with titled(f"{title}, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Cluster(nodes, (), quorum, combined=3) as cluster:
                    outlive_each(cluster)


def play(cluster):
    topics = []
    with case("each kind of controller leads in turn, and topics are created while one is down"):
        led, deadline = set(), time.monotonic() + SECONDS
        kinds = {each.kind for each in cluster.controllers}
        while len(topics) < ELECTIONS or (led != kinds and time.monotonic() < deadline):
            leader = leading(cluster)
            led.add(leader.kind)
            with cluster.down(leader):
                topics.append(f"without-{leader.node_id}-{len(topics)}")
                create(cluster, topics[-1])
        equal(led, kinds, "kinds that led")
    with case("all controllers have what the leader has"):
        processes.wait_until(lambda: caught_up(cluster), 30, "no controller lags", pause=0.2)
    with case("every controller is registered"):
        processes.wait_until(lambda: registered(cluster), 30, "every controller is registered", pause=0.2)
    with case("a standby controller answers NOT_CONTROLLER for each resource, also for an invalid one"):
        for api, kind, code in refusals.ALTERATIONS:
            answers = {refusals.alter_configs(it.controller_port, api, kind, str(it.node_id)) for it in cluster.controllers}
            of_active = (code, refusals.UNKNOWN_TOPIC)
            equal(answers - {of_active}, {(refusals.NOT_CONTROLLER,) * 2}, f"error codes of API {api} for type {kind}")
    with case("a refused change of a logger has no effect, at the active controller and at a standby"):
        for controller in cluster.controllers:
            change_levels(controller)
    if cluster.brokers[0].kind == "milena":
        with case("Milena's kafka-configs changes a setting of each node through the active controller"):
            for node in cluster.nodes:
                configure(cluster, node)
    if kinds == {"milena"}:
        with case("a controller refuses an invalid value for a setting of a node"):
            active = leading(cluster)
            done = processes.finish(alteration(active, active, "max.connections=many"))
            true(done.returncode != 0 and b"max.connections" in done.stderr, f"the refusal names the setting: {done}")
            stored = kafka.tool("kafka-configs", *entity_of(active), "--bootstrap-controller", active.bootstrap, "--describe")
            true(NODE_SETTING in stored, f"the old value stays: {stored}")
    with case("every topic is there"):
        listed = kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--list").split()
        equal([topic for topic in topics if topic not in listed], [], "topics that are missing")
    with case("a leader that stops hands over"):
        leader = leading(cluster)
        leader.stop()
        create(cluster, "after-a-clean-stop")
        leader.start()
    one_of_each = {each.kind: each for each in cluster.controllers}.values()
    if len(one_of_each) > 1:
        with case("kafka-metadata-shell shows the same from the snapshots of each kind"):
            processes.wait_until(lambda: registered(cluster), 30, "every controller is registered", pause=0.2)
            known = int(re.search(r"^HighWatermark: +(\d+)$", status(cluster, "status"), re.MULTILINE)[1])
            entity = ("--entity-type", "topics", "--entity-name", "after-a-clean-stop")
            kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--alter", *entity, "--add-config", LARGE)
            have_all = lambda: all(newest_snapshot(each).name >= f"{known + 1:020}" for each in one_of_each)
            processes.wait_until(have_all, 90, "both have a snapshot with everything", pause=0.2)
            one, other = (shown(cluster, newest_snapshot(each), "after-a-clean-stop:") for each in one_of_each)
            equal(one, other, "what it shows")


def outlive_each(cluster):
    """Kills each node, the controller that leads first, while a producer writes."""
    cluster.create_topic(TOPIC, spread(PARTITIONS, 3))
    producer = Recorder(cluster, TOPIC, True, PARTITIONS, RECORDS_PER_SECOND)
    try:
        await_more(producer)
        leader = leading(cluster)
        for node in sorted(cluster.nodes, key=lambda node: node is not leader):
            with case(f"clients continue without {node.name}"):
                with cluster.down(node):
                    await_more(producer)
                    create(cluster, f"without-{node.node_id}")
                cluster.await_replicas()
        with case("every acknowledged record is where it was acknowledged, once and in order"):
            producer.finish()
            kept(cluster, producer)
            in_order(cluster, TOPIC, range(producer.sent))
        with case("every controller is registered"):
            processes.wait_until(lambda: registered(cluster), 30, "every controller is registered", pause=0.2)
    finally:
        processes.kill(producer.process)


def await_more(producer):
    """Returns when more records are acknowledged: each partition has a leader."""
    wanted = producer.acknowledged() + 3 * RECORDS_PER_SECOND
    enough = lambda: producer.acknowledged() >= wanted
    processes.wait_until(enough, SECONDS, "more records are acknowledged", producer.process, pause=0.1)


def registered(cluster) -> bool:
    """Whether each controller knows the address of every other."""
    ports = [each.controller_port for each in cluster.controllers]
    tool = ("kafka-cluster", "list-endpoints", "--bootstrap-controller")
    told = [kafka.tool(*tool, f"127.0.0.1:{port}") for port in ports]
    return all(str(port) in text for text in told for port in ports)


def change_levels(controller: Member) -> None:
    """Sends two refused changes of the root logger, a valid one, and one that sets the level back.

    Loggers belong to their node. So a standby applies a valid change, although the topic makes it answer NOT_CONTROLLER.
    """
    port, node = controller.controller_port, str(controller.node_id)
    before = refusals.level_of(port, node, "root")
    for api, levels, code, after in [
        (refusals.ALTER_CONFIGS, {"root": "FATAL"}, refusals.INVALID_REQUEST, before),
        (refusals.INCREMENTAL_ALTER_CONFIGS, {"root": "FATAL", "no.such.logger": "FATAL"}, refusals.INVALID_CONFIG, before),
        (refusals.INCREMENTAL_ALTER_CONFIGS, {"root": "FATAL"}, 0, "FATAL"),
        (refusals.INCREMENTAL_ALTER_CONFIGS, {"root": before}, 0, before),
    ]:
        codes = refusals.alter_configs(port, api, refusals.LOGGERS, node, **levels)
        what = f"{controller.name}, API {api}, {levels}"
        true(codes in [(code, refusals.UNKNOWN_TOPIC), (refusals.NOT_CONTROLLER,) * 2], f"{what}: the error codes are {codes}")
        equal(refusals.level_of(port, node, "root"), after, f"{what}: the level")


def entity_of(node: Member) -> list[str]:
    return ["--entity-type", "brokers", "--entity-name", str(node.node_id)]


def alteration(controller: Member, node: Member, setting: str) -> list[str]:
    """The command that sends a node's setting directly to the controllers."""
    tool = [brokers.Milena.binary(), "kafka", "configs", "--bootstrap-controller", controller.bootstrap]
    return [*tool, *entity_of(node), "--alter", "--add-config", setting]


def configure(cluster: Cluster, node: Member) -> None:
    """Changes a node's setting with `--bootstrap-controller`, and waits until that node reports the value."""
    processes.run(alteration(cluster.controllers[0], node, NODE_SETTING))
    server = "--bootstrap-server" if node in cluster.brokers else "--bootstrap-controller"
    has_it = lambda: NODE_SETTING in kafka.tool("kafka-configs", *entity_of(node), server, node.bootstrap, "--describe")
    processes.wait_until(has_it, 30, f"{node.name} has the setting", pause=0.2)


def newest_snapshot(controller: Member) -> pathlib.Path:
    """The last snapshot of the metadata that a controller has made."""
    return max((controller.data / "__cluster_metadata-0").glob("*.checkpoint"), default=pathlib.Path())


def shown(cluster: Cluster, snapshot: pathlib.Path, wanted: str) -> list[str]:
    """The metadata in a snapshot, with the line `wanted` and without the offset where it ends."""
    SHELL.build()
    # The shell refuses a directory that is in use.
    copy = shutil.copy(snapshot, cluster.scratch)
    command = SHELL.java("org.apache.kafka.shell.MetadataShell", "--snapshot", copy, "tree", "/image")
    found = []

    def is_read() -> bool:
        """The shell may answer before it has read the snapshot."""
        lines = processes.run(command).decode().splitlines()
        found[:] = sorted(line.strip() for line in lines if not line.startswith("  offset "))
        return wanted in found

    processes.wait_until(is_read, 60, f"the shell shows {wanted}")
    return found


def create(cluster, topic):
    """Creates a topic; while a leader is elected the broker waits for it."""
    kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--create", "--topic", topic, "--partitions", 1)


def status(cluster, what: str) -> str:
    """What kafka-metadata-quorum describes, as a broker answers it."""
    return kafka.tool("kafka-metadata-quorum", "--bootstrap-server", cluster.bootstrap, "describe", f"--{what}")


def leading(cluster) -> Member:
    """The controller that leads."""
    found = re.search(r"^LeaderId: +(\d+)$", status(cluster, "status"), re.MULTILINE)
    true(found, "there is a leader")
    return next(each for each in cluster.controllers if each.node_id == int(found[1]))


def caught_up(cluster) -> bool:
    """Whether every controller has nearly everything that the leader has."""
    rows = [line.split() for line in status(cluster, "replication").splitlines()[1:]]
    voters = [row for row in rows if row[-1] in ("Leader", "Follower")]
    return len(voters) == len(cluster.controllers) and all(int(row[3]) < 5 for row in voters)
