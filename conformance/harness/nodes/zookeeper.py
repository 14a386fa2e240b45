"""A broker of an old Apache Kafka, with a ZooKeeper of its own."""

import pathlib
from collections.abc import Mapping
from typing import Any

from harness import processes
from harness.nodes import brokers, kafka

# The versions of Kafka, and those of Scala.
RELEASES = {"2.1.1": "2.12", "2.8.2": "2.13"}
LOGGING = """log4j.rootLogger=WARN, out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.SimpleLayout
"""


def jars(version: str) -> pathlib.Path:
    """Maven fetches them the first time."""
    directory = kafka.CACHES / f"milena-kafka-{version}" / "jars"
    if not (directory / "log4j.properties").exists():
        versions = [f"-Dkafka.version={version}", f"-Dscala.version={RELEASES[version]}"]
        goal = [f"{kafka.DEPENDENCY_PLUGIN}:copy-dependencies", f"-DoutputDirectory={directory}", *versions]
        processes.run(["mvn", "--quiet", "--batch-mode", "--file", str(kafka.HERE / "kafka/zookeeper.xml"), *goal], seconds=900)
        (directory / "log4j.properties").write_text(LOGGING)
    return directory


class OldKafka(brokers.Node):
    """ZooKeeper stays while the broker is stopped or killed."""

    def __init__(self, version: str, overrides: Mapping[str, object] | None = None):
        super().__init__(None, overrides)
        self.version = version
        self.zookeeper_port = processes.free_port()
        self.zookeeper: Any = None

    @property
    def name(self) -> str:
        return f"Kafka {self.version}"

    def java(self, main: str, *arguments: object) -> list[str]:
        path = jars(self.version)
        options = [*kafka.TOOL_JVM, "-Xmx512M", "-Dzookeeper.admin.enableServer=false", "-Dzookeeper.forceSync=no"]
        return ["java", *options, "-cp", f"{path}/*:{path}", main, *map(str, arguments)]

    def prepare(self) -> None:
        if self.zookeeper is None:
            file = self.scratch / "zookeeper.properties"
            file.write_text(
                f"dataDir={self.scratch / 'zookeeper'}\nclientPortAddress=127.0.0.1\nclientPort={self.zookeeper_port}\n"
            )
            with open(self.scratch / "zookeeper.log", "ab") as log:
                command = self.java("org.apache.zookeeper.server.ZooKeeperServerMain", file)
                self.zookeeper = processes.start(command, stdout=log, stderr=log)
            processes.wait_until(
                lambda: processes.answers(self.zookeeper_port), self.start_seconds, "ZooKeeper", self.zookeeper, 0.05
            )
        settings = {
            "broker.id": 1,
            "zookeeper.connect": f"127.0.0.1:{self.zookeeper_port}",
            "zookeeper.connection.timeout.ms": 60_000,
            "zookeeper.session.timeout.ms": 18_000,
            "listeners": f"PLAINTEXT://{self.bootstrap}",
            "log.dirs": self.data,
            "offsets.topic.num.partitions": 2,
            "offsets.topic.replication.factor": 1,
            "transaction.state.log.num.partitions": 2,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0,
            "log.cleaner.dedupe.buffer.size": 4_000_000,
            **self.overrides,
        }
        (self.scratch / "server.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))

    def command(self) -> list[str]:
        return self.java("kafka.Kafka", self.scratch / "server.properties")

    def close(self) -> None:
        for process in (self.process, self.zookeeper):
            if process is not None:
                processes.kill(process)
        brokers.discard(self.scratch)
