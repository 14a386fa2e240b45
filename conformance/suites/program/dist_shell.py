"""The image with a shell, started by the commands of Testcontainers' Kafka modules, and by that of compose files.

No Docker is needed: the image's layer is the root of the process, as in the suite `dist`. Docker would map the ports of a
container; here the ports in the settings are free ones of this machine.
"""

import contextlib
import dataclasses
import gzip
import json
import re
import tarfile

from harness import processes
from harness.checks import case, equal, true
from suites.program import dist, dist_connect, dist_strimzi

MILENA_ONLY = "tests Milena's image"

# The ports in the settings of the modules.
CONTROLLER_PORT = "9094"
CLUSTER = "4L6g3nShT-eMCtK--X86sw"

COMMON = {
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
    "KAFKA_BROKER_ID": "1",
    "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR": "1",
    "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1",
    "KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": "9223372036854775807",
    "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": "0",
}

KRAFT = {
    "CLUSTER_ID": CLUSTER,
    "KAFKA_NODE_ID": "1",
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": f"1@localhost:{CONTROLLER_PORT}",
}


@dataclasses.dataclass
class Module:
    """How a module of Testcontainers starts a container: it waits for a script, which it copies into the container."""

    language: str
    # The ports of the listeners PLAINTEXT, for clients, and BROKER.
    ports: tuple[str, str]
    path: str
    shell: str
    script: str
    # What it waits for in the log; None: only for the port.
    line: str | None
    # Whether it uses KRaft, and not ZooKeeper, which Milena does not need.
    is_kraft: bool = True

    def variables(self) -> dict[str, str]:
        clients, brokers = self.ports
        listeners = f"PLAINTEXT://0.0.0.0:{clients},BROKER://0.0.0.0:{brokers}"
        if not self.is_kraft:
            return {**COMMON, "KAFKA_LISTENERS": listeners}
        return {**COMMON, **KRAFT, "KAFKA_LISTENERS": f"{listeners},CONTROLLER://0.0.0.0:{CONTROLLER_PORT}"}

    def command(self) -> list[str]:
        return ["sh", "-c", f"while [ ! -f {self.path} ]; do sleep 0.1; done; {self.shell} {self.path}"]


# They change the files of Confluent's image before they call them.
CONFIGURE = """sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
echo 'kafka-storage format --ignore-formatted -t ID -c /etc/kafka/kafka.properties' >> /etc/confluent/docker/configure
"""
ZOOKEEPER = """echo 'clientPort=2181' > zookeeper.properties
zookeeper-server-start zookeeper.properties &
export KAFKA_ZOOKEEPER_CONNECT='localhost:2181'
"""
ADVERTISED = "export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{0},BROKER://localhost:{1}\n"

MODULES = [
    Module(
        "Java",
        ("9092", "9093"),
        "/tmp/testcontainers_start.sh",
        "",
        "#!/bin/bash\n" + ADVERTISED + "/etc/kafka/docker/run \n",
        r".*Transitioning from RECOVERY to RUNNING.*",
    ),
    Module(
        "Go",
        ("9093", "9092"),
        "/usr/sbin/testcontainers_start.sh",
        "bash",
        "#!/bin/bash\nsource /etc/confluent/docker/bash-config\n"
        + ADVERTISED
        + CONFIGURE
        + "echo '' > /etc/confluent/docker/ensure\n/etc/confluent/docker/configure\n/etc/confluent/docker/launch",
        r".*Transitioning from RECOVERY to RUNNING.*",
    ),
    Module(
        "Python",
        ("9093", "9092"),
        "/tc-start.sh",
        "sh",
        "#!/bin/bash\n"
        + ZOOKEEPER
        + ADVERTISED
        + ". /etc/confluent/docker/bash-config\n/etc/confluent/docker/configure\n/etc/confluent/docker/launch",
        r".*\[KafkaServer id=\d+\] started.*",
        is_kraft=False,
    ),
    Module(
        "Node.js",
        ("9093", "9092"),
        "/tmp/testcontainers_start.sh",
        "",
        "#!/bin/bash\n" + ADVERTISED + "/etc/confluent/docker/run \n",
        None,
    ),
]


def run(world):
    config, layer = unpacked(dist.directory() / "milena-shell-oci.tar")
    for module in MODULES:
        with Started(config["config"], layer, module) as node:
            dist.serves(node, f"the image with a shell, as Testcontainers for {module.language} starts it,")
            if module.line:
                with case("the log has the line for which the module waits"):
                    true(re.search(module.line, node.log.read_text()), f"{module.line} in {node.log.read_text()[-500:]}")
    with dist.Contained(config["config"], layer) as node:
        dist.serves(node, "the image with a shell, with the command of Kafka's image,")
        with case("commands for topics and health checks work as in compose files"):
            server = ("--bootstrap-server", node.bootstrap)
            create = ("--create", "--if-not-exists", "--topic", "made", "--partitions", "3", "--replication-factor", "1")
            for _ in range(2):
                node.inside("/opt/kafka/bin/kafka-topics.sh", *create, *server)
            equal(node.inside("/opt/kafka/bin/kafka-topics.sh", "--list", *server).split(), [b"made", b"t"], "topics")
            true(b"Produce(0): " in node.inside("/opt/kafka/bin/kafka-broker-api-versions.sh", *server), "the broker")
        dist_connect.of_image(node, node.root, node.contained("milena"))
    with contextlib.closing(dist.Contained(config["config"], layer)) as image:
        dist_strimzi.play(world, image)


def unpacked(archive):
    """The configuration of an image, and its layer."""
    with tarfile.open(archive) as files:
        read = lambda name: files.extractfile(name).read()
        blob = lambda descriptor: read("blobs/" + descriptor["digest"].replace(":", "/"))
        manifest = json.loads(blob(json.loads(read("index.json"))["manifests"][0]))
        return json.loads(blob(manifest["config"])), gzip.decompress(blob(manifest["layers"][0]))


class Started(dist.Contained):
    """A container that a module of Testcontainers has started."""

    def __init__(self, config, layer, module):
        super().__init__(config, layer)
        self.module = module
        clients, brokers = module.ports
        self.ports = {clients: str(self.port), brokers: str(processes.free_port()), CONTROLLER_PORT: str(processes.free_port())}

    def mapped(self, text):
        return re.sub("|".join(self.ports), lambda port: self.ports[port[0]], text)

    def variables(self):
        return [f"{name}={self.mapped(value)}" for name, value in self.module.variables().items()]

    def arguments(self):
        return self.module.command()

    def prepare(self):
        # Every runtime adds this file.
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        script = self.root / self.module.path[1:]
        script.write_text(self.mapped(self.module.script.format(*self.module.ports)))
        script.chmod(0o777)

    def close(self):
        # The node is a child of the shell that waited for the script.
        processes.finish([*dist.as_root(), "kill", "-KILL", "--", f"-{self.pid}"])
        super().close()
