"""Offset syncs, checkpoints and heartbeats: groups continue in the copies, and Java's classes read the same topics."""

import os

from harness import processes
from harness.checks import case, equal, search, true
from harness.clients import kcat, wire
from harness.connect import plug_ins, workers
from harness.connect.examples import Terminal
from harness.nodes import brokers, kafka
from suites.connect.parts import mirror, plain

END = mirror.WRITTEN - mirror.DELETED
OFTEN = {
    "emit.checkpoints.interval.seconds": "1",
    "sync.group.offsets.interval.seconds": "1",
    "sync.group.offsets.enabled": "true",
}


class WorkerWithMirrors(workers.JavaWorker):
    """All its jars have the version of MirrorMaker's connectors."""

    def command(self) -> list[str]:
        main, jars = "org.apache.kafka.connect.cli.ConnectDistributed", plug_ins.class_path()
        return kafka.java(main, self.properties_file, jvm=self.jvm, classes=jars, version=plug_ins.KAFKA_VERSION)


def play(apache: brokers.Node, node: brokers.Node) -> None:
    flow = mirror.Flow("old", apache, node)
    mirror.fill(flow)
    by_the_page(flow)
    settings = {"source.cluster.alias": "east", "source.cluster.bootstrap.servers": apache.bootstrap, "topics": mirror.TOPIC}
    settings |= {"offset-syncs.topic.location": "target", "target.cluster.bootstrap.servers": node.bootstrap} | OFTEN
    with plain.worker(node, plain.topics("east") | {"group.id": "east", "exactly.once.source.support": "enabled"}) as worker:
        for kind in ("Source", "Checkpoint", "Heartbeat"):
            worker.rest.create(plain.connector(kind, f"Mirror{kind}", settings))
        in_transactions(flow._replace(alias="east"), worker)
        read_by_java(node)
        worker.rest.delete("Checkpoint")
        translated_by_java(flow._replace(alias="east"), settings)


def committed(flow: mirror.Flow, group: str) -> list[int]:
    return list(wire.committed_offsets(flow.target.port, group, flow.copy, mirror.PARTITIONS).values())


def by_the_page(flow: mirror.Flow) -> None:
    with case("after the commands of the page, a group continues in the copy at its next record"):
        terminal = Terminal(flow.target, {"PATH": os.environ["PATH"]})
        with plain.worker(flow.target) as worker:
            terminal.use(worker)
            terminal.follow("mirror", {"old:9092": flow.source.bootstrap, "interval.seconds=10": "interval.seconds=1"})
            worker.rest.wait_until("old-groups", lambda: committed(flow, flow.group) == [END] * mirror.PARTITIONS, "the offsets")
            unread = mirror.write(flow, range(mirror.WRITTEN, mirror.WRITTEN + mirror.LATER))
            worker.rest.wait_until("old", lambda: min(flow.target.end_offsets(flow.copy, 2)) == END + mirror.LATER, "the copies")
            equal(sorted(mirror.read_as(flow.group, flow.target, flow.copy)), unread, "what the group reads")

            with case("a group that is ahead in the target stays there"):
                wire.commit_offset(flow.source.port, "later", mirror.TOPIC, 0, mirror.DELETED)
                worker.rest.wait_until("old-groups", lambda: committed(flow, "later")[0] == 0, "another turn")
                equal(committed(flow, flow.group), [END + mirror.LATER] * mirror.PARTITIONS, "the offsets")


def in_transactions(flow: mirror.Flow, worker: workers.Worker) -> None:
    with case("with exactly once, a lagging group skips no record, and an offset without a translation is named"):
        for group, offset in (("lagging", 250), ("lost", 5)):
            wire.commit_offset(flow.source.port, group, mirror.TOPIC, 0, offset)
        worker.rest.wait_until("Checkpoint", lambda: committed(flow, "lagging")[0] >= 0, "the offset")
        (key,) = kcat.consume(flow.target, flow.copy, "-p", 0, "-o", committed(flow, "lagging")[0], "-c", 1, format="%k\\n")
        true(150 <= int(key.split(b"-")[1]) <= 250, f"the group continues at {key!r}")
        worker.rest.wait_until("Checkpoint", lambda: "lost in orders-0" in str(worker.rest.statuses("Checkpoint")), "the notice")


def read_by_java(node: brokers.Node) -> None:
    for name, topic, pattern in [
        ("Heartbeat", "heartbeats", r"sourceClusterAlias=east, targetClusterAlias=target, timestamp=\d{13}"),
        ("OffsetSync", "mm2-offset-syncs.east.internal", rf"orders-\d, upstreamOffset={mirror.DELETED}, downstreamOffset=0"),
        ("Checkpoint", "east.checkpoints.internal", r"consumerGroupId=\S+, topicPartition=east.orders-\d, upstreamOffset=\d+"),
    ]:
        with case(f"Java's formatter reads {topic}"):
            formatter = f"org.apache.kafka.connect.mirror.formatters.{name}Formatter"
            words = [
                "--bootstrap-server",
                node.bootstrap,
                "--topic",
                topic,
                "--partition",
                "0",
                "--offset",
                "earliest",
                "--max-messages",
                "1",
            ]
            main, jars = "org.apache.kafka.tools.consumer.ConsoleConsumer", plug_ins.class_path()
            command = kafka.java(main, *words, "--formatter", formatter, classes=jars, version=plug_ins.KAFKA_VERSION)
            search(pattern, processes.run(command, seconds=180).decode())


def translated_by_java(flow: mirror.Flow, settings: dict[str, str]) -> None:
    with case("Java's connector for checkpoints translates by our offset syncs"):
        wire.commit_offset(flow.source.port, "for-java", mirror.TOPIC, 0, mirror.WRITTEN + mirror.LATER)
        own = plain.topics("java") | {"group.id": "java", "plugin.discovery": "service_load"}
        own |= {f"{side}.converter": "org.apache.kafka.connect.converters.ByteArrayConverter" for side in ("key", "value")}
        with WorkerWithMirrors(plain.properties(flow.target, own), flow.target.scratch) as java:
            replicas = {"checkpoints.topic.replication.factor": "1"}
            java.rest.create(
                plain.connector("java", "org.apache.kafka.connect.mirror.MirrorCheckpointConnector", settings | replicas)
            )
            java.rest.wait_until("java", lambda: committed(flow, "for-java")[0] >= 0, "the offset")
        last = kcat.consume(flow.target, flow.copy, "-p", 0, format="%o\\n")[-1]
        equal(committed(flow, "for-java")[0], int(last) + 1, "the offset")
