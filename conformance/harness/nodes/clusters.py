"""Clusters on loopback: controllers and brokers, each a process with one role, of Apache Kafka or of Milena.

A cluster can be given to a client in place of a node: `bootstrap` names all its brokers.
"""

import base64
import contextlib
import os
import pathlib
import signal
import tempfile
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple, Self

from harness import processes
from harness.checks import Mismatch, case, titled
from harness.clients import wire
from harness.nodes import brokers, kafka, metadata

CONTROLLER, BROKER, COMBINED = "controller", "broker", "broker,controller"
# So that the ids of controllers and brokers are not mistaken for one another.
FIRST_CONTROLLER = 101
SESSION_MS = 6000
JVM = ["-Xmx512M"]
# What the nodes of all clusters have; what is small keeps many of them on one machine.
COMMON = {
    "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 4,
    "transaction.state.log.num.partitions": 4,
    "broker.session.timeout.ms": SESSION_MS,
    "broker.heartbeat.interval.ms": 1000,
    "replica.lag.time.max.ms": 10_000,
    "log.cleaner.dedupe.buffer.size": 4_000_000,
}


class Composition(NamedTuple):
    """Who a cluster is made of: the kinds of its brokers and of its controllers."""

    title: str
    brokers: Sequence[str]
    controllers: Sequence[str]


def compositions(target: str) -> list[Composition]:
    """The clusters in which a kind of node is judged: the first of three brokers among Kafka's, and by itself."""
    among = Composition("among Kafka's", (target, "oracle", "oracle"), ("oracle",))
    alone = Composition(f"{target} alone", (target,) * 3, ("oracle",) if target == "oracle" else ())
    return [alone] if target == "oracle" else [among, alone]


def in_each(target: str, play: Callable[[Cluster], None], **overrides: object) -> None:
    """Plays the same in each of these clusters; the overrides have underscores where settings have dots."""
    settings = {key.replace("_", "."): value for key, value in overrides.items()}
    for made in compositions(target):
        with titled(made.title), case("the cluster starts, and all was tried"):
            with Cluster(made.brokers, made.controllers, overrides=settings) as cluster:
                play(cluster)


def random_id() -> str:
    """An id as clusters and directories have them; the letter in front keeps it from looking like an option."""
    return "K" + base64.urlsafe_b64encode(uuid.uuid4().bytes).decode()[1:22]


class Member(brokers.Node):
    """One node of a cluster: a process that is a broker, a controller or both, by a server.properties of its own."""

    def __init__(self, cluster: Cluster, kind: str, role: str, node_id: int):
        super().__init__()
        self.cluster, self.kind, self.role, self.node_id = cluster, kind, role, node_id
        self.controller_port = self.port if role == CONTROLLER else processes.free_port()
        self.directory_id = random_id()
        self.paused = False
        # False while clients are cut off from it.
        self.is_reached = True
        # What stands before the command that starts it, where it runs in a place of its own.
        self.within: list[str] = []
        # In place of the binary under test.
        self.program: str | None = None
        # In place of the options that Java gets here.
        self.jvm: list[str] = []
        # What only this node's file has.
        self.settings: dict[str, object] = {}

    @property
    def name(self) -> str:
        """What messages call it."""
        return f"{self.kind}'s {self.role} {self.node_id}"

    @property
    def properties_file(self) -> pathlib.Path:
        """Its server.properties."""
        return self.scratch / "server.properties"

    @property
    def runs(self) -> bool:
        """Whether its process is there and not paused."""
        return self.process is not None and self.process.poll() is None and not self.paused

    def log_of(self, topic: str, index: int) -> pathlib.Path:
        """The directory of a replica, in whichever data directory it is."""
        paths = [pathlib.Path(path, f"{topic}-{index}") for path in str(self.settings.get("log.dirs", self.data)).split(",")]
        return next((path for path in paths if path.exists()), self.data / f"{topic}-{index}")

    def batches(self, topic: str, index: int) -> bytes:
        """The content of a replica's segments."""
        return b"".join(file.read_bytes() for file in sorted(self.log_of(topic, index).glob("*.log")))

    @property
    def has_journal(self) -> bool:
        """Whether its first data directory may have records that the segments lack."""
        meta = self.data / "meta.properties"
        return meta.exists() and "version=journal" in meta.read_text()

    def replay_journal(self) -> str:
        """Makes the segments of a stopped node whole, and returns what the command says."""
        return processes.run([brokers.Milena.binary(), "storage", "replay", "--config", self.properties_file]).decode()

    def spawn(self, command: Sequence[str]) -> None:
        """Starts its process, in its place."""
        super().spawn([*self.within, *command])

    def prepare(self) -> None:
        """Writes the file, formats a directory that is fresh, and makes one that Milena has left whole for Kafka."""
        settings = self.cluster.settings_of(self)
        self.properties_file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        if not (self.data / "meta.properties").exists():
            self.cluster.format_storage("-t", self.cluster.id, "-c", self.properties_file, *self.cluster.formatting(self))
        if self.kind == "oracle" and self.has_journal:
            self.replay_journal()

    def command(self) -> list[str]:
        """The command line that starts the node."""
        if self.kind == "milena":
            return [self.program or brokers.Milena.binary(), "start", "--config", str(self.properties_file)]
        version = self.cluster.kafka_version
        jvm = self.jvm or [*kafka.TOOL_JVM, *JVM, *([brokers.archived_classes()] if version == kafka.VERSION else [])]
        return kafka.java(kafka.TOOLS["kafka-server-start"], self.properties_file, jvm=jvm, version=version)

    def is_ready(self) -> bool:
        """Whether a controller listens, or a broker is alive for the cluster and knows it."""
        if self.role == CONTROLLER:
            return processes.answers(self.port)
        return self.node_id in metadata.described(self.port).brokers

    def pause(self) -> None:
        """SIGSTOP: connections stay open, and nobody answers on them."""
        os.kill(self.pid, signal.SIGSTOP)
        self.paused = True

    def resume(self) -> None:
        """SIGCONT."""
        os.kill(self.pid, signal.SIGCONT)
        self.paused = False

    def kill(self) -> None:
        """kill -9, which ends a paused process, too."""
        super().kill()
        self.paused = False


class Cluster:
    """Controllers and brokers, each named by its kind: "oracle" for Apache Kafka, "milena".

    `quorum` is how the controllers know each other: "dynamic" (kraft.version 1, voters in the metadata log) or "static"
    (kraft.version 0, voters in the configuration). Without controllers the first broker is one, too, or `combined` of them.
    `overrides` go into the file of every node.
    """

    # Of Kafka's nodes, and of the command that formats all directories: the cluster has the feature levels of this version.
    kafka_version = kafka.VERSION

    def __init__(
        self,
        kinds: Sequence[str],
        controllers: Sequence[str] = ("oracle",),
        quorum: str = "dynamic",
        overrides: Mapping[str, object] | None = None,
        combined: int = 1,
    ):
        self.id = random_id()
        self.is_static = {"static": True, "dynamic": False}[quorum]
        self.overrides = dict(overrides or {})
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.controllers = [Member(self, kind, CONTROLLER, FIRST_CONTROLLER + at) for at, kind in enumerate(controllers)]
        self.brokers = [Member(self, kind, BROKER, 1 + at) for at, kind in enumerate(kinds)]
        if not self.controllers:
            self.controllers = self.brokers[:combined]
            for node in self.controllers:
                node.role = COMBINED
        self.first_controllers = list(self.controllers)

    @property
    def nodes(self) -> list[Member]:
        """All nodes, controllers first."""
        return list(dict.fromkeys(self.controllers + self.brokers))

    def is_led_without(self, node: Member) -> bool:
        """Whether others can be elected while a node is down."""
        return self.controllers != [node]

    def broker(self, node_id: int) -> Member:
        """The broker with that id."""
        return self.brokers[node_id - 1]

    @property
    def bootstrap(self) -> str:
        """The addresses of all brokers, for clients."""
        return ",".join(broker.bootstrap for broker in self.brokers)

    @property
    def port(self) -> int:
        """The port of a broker that runs and can be asked."""
        return next(broker.port for broker in self.asked)

    @property
    def asked(self) -> list[Member]:
        """The brokers that can be asked."""
        return [broker for broker in self.brokers if broker.runs and broker.is_reached]

    def settings_of(self, node: Member) -> dict[str, object]:
        """The server.properties of a node, as text by key."""
        copies = min(3, len(self.brokers))
        minimum = max(1, copies - 1)
        clients, others = f"PLAINTEXT://{node.bootstrap}", f"CONTROLLER://127.0.0.1:{node.controller_port}"
        listeners = {BROKER: clients, CONTROLLER: others, COMBINED: f"{clients},{others}"}
        endpoints = [f"127.0.0.1:{controller.controller_port}" for controller in self.first_controllers]
        voters = (f"{each.node_id}@{endpoint}" for each, endpoint in zip(self.first_controllers, endpoints))
        names_voters = self.is_static and not self.is_later(node)
        quorum = {"controller.quorum.bootstrap.servers": ",".join(endpoints)}
        return {
            "process.roles": node.role,
            "node.id": node.node_id,
            "listeners": listeners[node.role],
            "controller.listener.names": "CONTROLLER",
            **({"controller.quorum.voters": ",".join(voters)} if names_voters else quorum),
            "log.dirs": node.data,
            **({"default.replication.factor": copies} if node.role != BROKER else {}),
            "min.insync.replicas": minimum,
            "offsets.topic.replication.factor": copies,
            "transaction.state.log.replication.factor": copies,
            "transaction.state.log.min.isr": minimum,
            "share.coordinator.state.topic.replication.factor": copies,
            "share.coordinator.state.topic.min.isr": minimum,
            **COMMON,
            **self.overrides,
            **node.settings,
        }

    def format_storage(self, *options: object) -> None:
        """Formats the directory of a node."""
        kafka.format_storage(self.kafka_version, *options)

    def tool(self, name: str, *words: object) -> str:
        """Runs one of Kafka's commands for this cluster, and returns its output."""
        return kafka.tool(name, "--bootstrap-server", self.bootstrap, *words)

    def formatting(self, node: Member) -> Sequence[str]:
        """The options of kafka-storage that make a node's directory one of this cluster."""
        if self.is_later(node):
            return ("--no-initial-controllers",)
        if self.is_static:
            return ()
        if node.role == BROKER:
            return ("--no-initial-controllers",)
        first = self.first_controllers
        voters = (f"{each.node_id}@127.0.0.1:{each.controller_port}:{each.directory_id}" for each in first)
        return ("--initial-controllers", ",".join(voters))

    def is_later(self, node: Member) -> bool:
        """Whether a node is a controller that was not among the first ones."""
        return node in self.controllers and node not in self.first_controllers

    def later_controller(self, kind: str, **settings: object) -> Member:
        """Starts another controller, which does not vote yet; its settings have underscores for dots."""
        node = Member(self, kind, CONTROLLER, FIRST_CONTROLLER + len(self.controllers))
        node.settings = {key.replace("_", "."): value for key, value in settings.items()}
        self.controllers.append(node)
        node.start()
        return node

    def __enter__(self) -> Self:
        try:
            return self.start()
        except BaseException:
            self.close()
            raise

    def __exit__(self, kind, failure, trace) -> None:
        if failure is not None:
            self.print_last_words()
        self.close()

    def start(self) -> Self:
        """Starts all nodes that do not run, and returns when every broker knows every other."""
        self.start_some([node for node in self.nodes if not node.runs])
        everybody = [broker.node_id for broker in self.brokers]
        complete = lambda broker: sorted(metadata.described(broker.port).brokers) == everybody
        processes.wait_until(lambda: all(map(complete, self.brokers)), 60, "every broker knows every other", pause=0.1)
        return self

    @staticmethod
    def start_some(nodes: Sequence[Member]) -> None:
        """Starts some nodes at the same time."""
        for node in nodes:
            node.launch()
        for node in nodes:
            node.await_start()

    def stop_brokers(self) -> None:
        """A clean stop of all brokers, at the same time; the controllers stay."""
        with ThreadPoolExecutor(len(self.brokers)) as at_once:
            list(at_once.map(Member.stop, self.brokers))

    def close(self) -> None:
        """Ends every process and removes what it kept here."""
        for node in reversed(self.nodes):
            node.close()
        brokers.discard(self.scratch)

    def print_last_words(self) -> None:
        """Prints the end of each node's log."""
        for node in self.nodes:
            print(f"       last words of {node.name}:\n{node.last_words()}", flush=True)

    def described(self) -> metadata.Described:
        """The cluster as a broker that runs knows it."""
        return metadata.described(self.port)

    def partitions(self, topic: str | None = None) -> list[metadata.Partition]:
        """The partitions of a topic, or of all topics, in order."""
        return sorted(each for each in self.described().partitions if topic in (None, each.topic))

    def end_offsets(self, topic: str, partitions: int) -> list[int]:
        """The high watermark of each partition, which its leader tells; -1 where there is no leader to ask."""
        told = [wire.end_offsets(broker.port, topic, partitions) for broker in self.asked]
        return [max(each) for each in zip(*told)]

    def create_topic(self, topic: str, assignment: Sequence[Sequence[int]], **configs: object) -> None:
        """Makes a topic with the replicas of each partition, and waits until all are in sync."""
        settings = [word for key, value in configs.items() for word in ("--config", f"{key.replace('_', '.')}={value}")]
        places = ",".join(":".join(map(str, replicas)) for replicas in assignment)
        self.tool("kafka-topics", "--create", "--topic", topic, "--replica-assignment", places, *settings)
        self.await_partitions(topic, lambda each: len(each.in_sync) == len(each.replicas) and each.leader > 0, 60)

    def await_partitions(
        self, topic: str | None, condition: Callable[[metadata.Partition], bool], seconds: float, what: str = "in sync"
    ) -> None:
        """Waits until a condition holds of every partition of a topic, or of all topics; says of which it does not."""
        holds = lambda: (found := self.partitions(topic)) and all(map(condition, found))
        try:
            processes.wait_until(holds, seconds, f"{topic or 'every partition'}: {what}", pause=0.1)
        except processes.Overdue as overdue:
            wrong = [each for each in self.partitions(topic) if not condition(each)]
            raise Mismatch("\n       ".join([str(overdue), *map(str, wrong[:10])])) from None

    def await_replicas(self, seconds: float = 60) -> None:
        """Waits until every replica of every partition is in sync."""
        self.await_partitions(None, lambda each: each.is_whole, seconds)

    @contextlib.contextmanager
    def down(self, node: Member) -> Iterator[None]:
        """A node is killed, and comes back at the end."""
        node.kill()
        try:
            yield
        finally:
            node.start()
