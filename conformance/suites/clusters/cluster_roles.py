"""Nodes of one role each: a broker of the kind under test beside one of Apache Kafka's, behind a controller of Apache Kafka's and
behind one of the kind under test.

Both brokers register, and Kafka's commands list them and ask the controller itself. The one under test serves topics that lie on
it alone to clients that find it through the other broker, follows what is changed at the controller, and lives through its own
ends and those of the controller. The controller learns of each broker which replicas are in sync and which data directories have
failed, and has snapshots for those that begin anew. Once with voters in the metadata log, once with voters in the configuration.
"""

import pathlib
import re
import shutil

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.nodes import kafka
from harness.nodes.clusters import Cluster, Member

TOPIC, PARTITIONS, RECORDS = "alone", 3, 1000
# Nothing is replicated here: internal topics have one replica, on either broker.
OVERRIDES = {
    "default.replication.factor": 1,
    "min.insync.replicas": 1,
    "offsets.topic.replication.factor": 1,
    "transaction.state.log.replication.factor": 1,
    "transaction.state.log.min.isr": 1,
    "auto.create.topics.enable": "false",
    # A metadata log that soon gives way to snapshots.
    "metadata.log.max.record.bytes.between.snapshots": 2000,
    "internal.metadata.log.segment.bytes": 40_000,
    "metadata.max.retention.bytes": 30_000,
}
FIRST_SEGMENT = "00000000000000000000.log"


class Roles(Cluster):
    """A cluster whose nodes have two data directories."""

    def settings_of(self, node: Member) -> dict[str, object]:
        """The server.properties of a node, as text by key."""
        return {**super().settings_of(node), "log.dirs": f"{node.data},{second(node)}"}


def second(node: Member) -> pathlib.Path:
    """The data directory of a node without the metadata log."""
    return node.scratch / "second"


def run(world):
    for controller in dict.fromkeys(["oracle", world.target]):
        for quorum in ("dynamic", "static"):
            with titled(f"{controller}'s controller, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Roles([world.target, "oracle"], (controller,), quorum, OVERRIDES) as cluster:
                    play(cluster)


def play(cluster):
    subject, other = cluster.brokers
    listed(cluster)
    administered(cluster)
    sent = served(cluster, subject, other)
    follows(cluster, subject)
    lives_on(cluster, subject, other, sent)
    replicated(cluster, subject, other)
    loses_directories(cluster, subject, other)
    if cluster.controllers[0].kind != "oracle":
        begins_with_a_snapshot(cluster, subject, other)


def ask(node: Member, name: str, *arguments: object) -> str:
    """What a command prints that knows one broker."""
    return kafka.tool(name, "--bootstrap-server", node.bootstrap, *arguments)


def listed(cluster):
    """What Kafka's commands tell of the cluster, whichever broker they ask."""
    for node in cluster.brokers:
        asked = f"{node.name} is asked"
        with case(f"{asked}: kafka-broker-api-versions lists both brokers"):
            text = ask(node, "kafka-broker-api-versions")
            found = re.findall(r"^(\S+) \(id: (\d+) rack: null isFenced: false\) -> \($", text, re.MULTILINE)
            equal(sorted(found), sorted((each.bootstrap, str(each.node_id)) for each in cluster.brokers), "brokers")
        with case(f"{asked}: kafka-cluster tells the cluster's id and both endpoints"):
            equal(kafka.tool("kafka-cluster", "cluster-id", "--bootstrap-server", node.bootstrap).split()[-1], cluster.id, "id")
            text = kafka.tool("kafka-cluster", "list-endpoints", "--bootstrap-server", node.bootstrap)
            found = [line.split()[:5] for line in text.splitlines()[1:]]
            wanted = [[str(each.node_id), "127.0.0.1", str(each.port), "null", "unfenced"] for each in cluster.brokers]
            equal(sorted(found), wanted, "endpoints")
        with case(f"{asked}: kafka-metadata-quorum has both as observers that keep up"):
            caught_up = lambda node=node: observers(node) == {each.node_id for each in cluster.brokers}
            processes.wait_until(caught_up, 30, "both brokers are observers without lag", pause=0.1)


def observers(node: Member) -> set[int]:
    """The ids of the brokers that have all of the metadata log but its last few records."""
    rows = [line.split() for line in ask(node, "kafka-metadata-quorum", "describe", "--replication").splitlines()[1:]]
    return {int(row[0]) for row in rows if row[-1] == "Observer" and int(row[3]) < 5}


def administered(cluster):
    """What Kafka's commands tell and change that ask a controller instead of a broker (KIP-919)."""
    controller = cluster.controllers[0]
    at_it = ("--bootstrap-controller", controller.bootstrap)
    with case("the controller is asked: kafka-metadata-quorum has it as the leader, and both brokers as observers"):
        text = kafka.tool("kafka-metadata-quorum", *at_it, "describe", "--status")
        equal(re.findall(r"^LeaderId: +(\d+)$", text, re.MULTILINE), [str(controller.node_id)], "leader")
        text = kafka.tool("kafka-metadata-quorum", *at_it, "describe", "--replication")
        found = {row[0]: row[-1] for row in map(str.split, text.splitlines()[1:])}
        wanted = {str(each.node_id): "Observer" for each in cluster.brokers} | {str(controller.node_id): "Leader"}
        equal(found, wanted, "replicas")
    with case("the controller is asked: kafka-cluster tells the cluster's id and the controller's endpoint"):
        equal(kafka.tool("kafka-cluster", "cluster-id", *at_it).split()[-1], cluster.id, "id")
        text = kafka.tool("kafka-cluster", "list-endpoints", *at_it)
        found = [line.split() for line in text.splitlines()[1:]]
        equal(found, [[str(controller.node_id), "127.0.0.1", str(controller.port), "null", "controller"]], "endpoints")
    with case("the controller is asked: kafka-configs sets what the controller works by, and what all nodes do"):
        own = ("--entity-type", "brokers", "--entity-name", controller.node_id)
        everybody = ("--entity-type", "brokers", "--entity-default")
        kafka.tool("kafka-configs", *at_it, "--alter", *own, "--add-config", "max.connections=900")
        kafka.tool("kafka-configs", *at_it, "--alter", *everybody, "--add-config", "max.connections=901")
        synonyms = "DYNAMIC_BROKER_CONFIG:max.connections=900, DYNAMIC_DEFAULT_BROKER_CONFIG:max.connections=901"
        text = kafka.tool("kafka-configs", *at_it, "--describe", *own)
        true(synonyms in text, f"both are described: {text}")
        text = ask(cluster.brokers[0], "kafka-configs", "--describe", *everybody)
        true("max.connections=901" in text, f"a broker tells it, too: {text}")
    with case("the controller is asked: kafka-configs sets a level of its log"):
        log = ("--entity-type", "broker-loggers", "--entity-name", controller.node_id)
        kafka.tool("kafka-configs", *at_it, "--alter", *log, "--add-config", "org.apache.kafka=ERROR")
        true("org.apache.kafka=ERROR " in kafka.tool("kafka-configs", *at_it, "--describe", *log), "the level is described")


def served(cluster, subject, other):
    """Records to and from a topic that lies on the subject; clients begin at the other broker."""
    with case(f"a topic that lies on {subject.name} alone is served to Java and librdkafka"):
        cluster.create_topic(TOPIC, [[subject.node_id]] * PARTITIONS)
        sent = [b"%d" % number for number in range(2 * RECORDS)]
        kcat.produce(other, TOPIC, sent[:RECORDS], "-X", "enable.idempotence=true", "-X", "acks=all")
        lines = b"".join(line + b"\n" for line in sent[RECORDS:])
        kafka.tool("kafka-console-producer", "--bootstrap-server", other.bootstrap, "--topic", TOPIC, stdin=lines)
        everything(other, sent)
        limits = ("--from-beginning", "--max-messages", len(sent), "--timeout-ms", 60_000)
        text = ask(other, "kafka-console-consumer", "--topic", TOPIC, "--group", "readers", *limits)
        equal(sorted(text.encode().split()), sorted(sent), "records that the console consumer read")
        return sent


def everything(node, sent):
    equal(sorted(kcat.consume(node, TOPIC)), sorted(sent), "records that kcat read")


def follows(cluster, subject):
    """What is changed at the controllers is so on the broker."""
    entity = ("--entity-type", "topics", "--entity-name", TOPIC)
    with case(f"{subject.name} takes part in changes of settings, partitions and topics"):
        ask(subject, "kafka-configs", "--alter", *entity, "--add-config", "retention.ms=-1")
        true("retention.ms=-1" in ask(subject, "kafka-configs", "--describe", *entity), "the setting is described")
        ask(subject, "kafka-topics", "--alter", "--topic", TOPIC, "--partitions", PARTITIONS + 2)
        wanted = {place for place in range(1, 3)}
        true({each.leader for each in cluster.partitions(TOPIC)} <= wanted, "every new partition has a leader")
        cluster.create_topic("gone", [[subject.node_id]])
        directory = subject.data / "gone-0"
        true(directory.exists(), f"{directory.name} is there")
        ask(subject, "kafka-topics", "--delete", "--topic", "gone")
        processes.wait_until(lambda: not directory.exists(), 60, f"{directory.name} is removed from the broker", pause=0.1)


def lives_on(cluster, subject, other, sent):
    """Ends of the broker and of its controller."""
    with case(f"{subject.name} is killed and comes back with its records"):
        with cluster.down(subject):
            fenced = lambda: cluster.described().brokers == [other.node_id]
            processes.wait_until(fenced, 60, "its session ends", pause=0.1)
        cluster.await_replicas()
        everything(other, sent)
    with case(f"{subject.name} is stopped, is gone at once, and comes back"):
        subject.stop()
        equal(cluster.described().brokers, [other.node_id], "brokers after a clean stop")
        subject.start()
        cluster.await_replicas()
        everything(other, sent)
    with case(f"{subject.name} serves while its controller is killed, and finds it again"):
        controller = cluster.controllers[0]
        controller.kill()
        everything(other, sent)
        controller.start()
        cluster.create_topic("afterwards", [[subject.node_id]])
        kcat.produce(other, "afterwards", [b"one"])
        equal(kcat.consume(other, "afterwards"), [b"one"], "records of a topic that was made afterwards")


def replicated(cluster, subject, other):
    """Partitions on both brokers, while each is away."""
    cluster.create_topic("both", [[subject.node_id, other.node_id], [other.node_id, subject.node_id]])
    for node, left in ((subject, other), (other, subject)):
        with case(f"partitions of {node.name} are led by the other while it is down, and have it in sync afterwards"):
            with cluster.down(node):
                alone = lambda each, left=left: each.leader == left.node_id and each.in_sync == [left.node_id]
                cluster.await_partitions("both", alone, 60, "led by the broker that is left")
                kcat.produce(left, "both", [b"%d" % number for number in range(100)], "-X", "acks=all")
            cluster.await_replicas()


def loses_directories(cluster, subject, other):
    """A data directory is taken away from each broker while it runs."""
    partitions = range(4)
    for node, left in ((subject, other), (other, subject)):
        with case(f"a data directory of {node.name} fails: the other broker leads what lies there, and no more"):
            topic, lost = f"spread-{node.node_id}", node.scratch / "lost"
            cluster.create_topic(topic, [[node.node_id, left.node_id]] * len(partitions))
            lies_in = lambda directory, topic=topic: [n for n in partitions if (directory / f"{topic}-{n}").exists()]
            everywhere = lambda node=node: sorted(lies_in(node.data) + lies_in(second(node))) == list(partitions)
            processes.wait_until(everywhere, 30, "each partition has a log", pause=0.1)
            moved = lies_in(second(node))
            true(0 < len(moved) < len(partitions), f"both directories are in use: {moved}")
            # A broker tells its controller after it has made the logs.
            known = lambda node=node, topic=topic, moved=moved: moved == assigned(cluster, topic, second(node))
            processes.wait_until(known, 30, "the controller knows where the logs are", pause=0.1)
            second(node).rename(lost)
            leader = lambda each: left.node_id if each.index in moved else node.node_id
            cluster.await_partitions(topic, lambda each: each.leader == leader(each), 60, "led where it has a log")
            node.stop()
            shutil.rmtree(second(node), ignore_errors=True)
            lost.rename(second(node))
            node.start()
            cluster.await_replicas()


def assigned(cluster, topic: str, directory: pathlib.Path) -> list[int]:
    """The partitions of a topic that have a replica in this data directory, as the metadata log says."""
    of_directory = re.search(r"^directory.id=(\S+)$", (directory / "meta.properties").read_text(), re.MULTILINE)[1]
    one_of_them = next(directory.glob(f"{topic}-*/partition.metadata")).read_text()
    topic_id = re.search(r"^topic_id: (\S+)$", one_of_them, re.MULTILINE)[1]
    segments = sorted((cluster.controllers[0].data / "__cluster_metadata-0").glob("*.log"))
    text = kafka.tool("kafka-dump-log", "--cluster-metadata-decoder", "--files", ",".join(map(str, segments)))
    changes = re.findall(r'"partitionId":(\d+),"topicId":"([^"]+)".*"directories":\[([^]]*)\]', text)
    newest = {int(partition): of_directory in directories for partition, of, directories in changes if of == topic_id}
    return sorted(partition for partition, is_there in newest.items() if is_there)


def begins_with_a_snapshot(cluster, subject, other):
    """Each broker loses its copy of the metadata log, whose beginning the controller no longer has."""
    entity = ("--entity-type", "topics", "--entity-name", TOPIC)
    with case("the metadata log gives way to a snapshot"):
        key = "leader.replication.throttled.replicas"
        for broker in range(10, 20):
            value = ",".join(f"{partition}:{broker}" for partition in range(1000))
            ask(other, "kafka-configs", "--alter", *entity, "--add-config", f"{key}=[{value}]")
        ask(other, "kafka-configs", "--alter", *entity, "--delete-config", key)
        begun = cluster.controllers[0].data / "__cluster_metadata-0" / FIRST_SEGMENT
        processes.wait_until(lambda: not begun.exists(), 90, f"{begun.name} is removed", pause=0.1)
    for node in (subject, other):
        with case(f"{node.name} begins with the controller's snapshot"):
            node.stop()
            log = node.data / "__cluster_metadata-0"
            shutil.rmtree(log)
            node.start()
            cluster.await_replicas()
            true(any(log.glob("*.checkpoint")) and not (log / FIRST_SEGMENT).exists(), "its log begins with a snapshot")
