"""The nodes that suites run against: Milena's release binary, and Apache Kafka as the oracle, with one interface.

A node keeps its ports over restarts, so that clients find it again.
"""

import base64
import contextlib
import functools
import os
import pathlib
import shutil
import tempfile
import uuid
from collections.abc import Callable, Iterator
from typing import Any

from harness import processes
from harness.clients import wire
from harness.nodes import kafka

# With this, even the light load of a test keeps batches in memory and writes them in chunks. Kafka ignores it.
SMALL_WRITE_BUFFER = {"milena.write.buffer.bytes": 65536}
ROOT = kafka.HERE.parent


def discard(scratch: pathlib.Path) -> None:
    """Removes what a node or a cluster kept, unless MILENA_KEEP asks for it: logs and data of a failure to look into."""
    if os.environ.get("MILENA_KEEP"):
        print(f"       kept: {scratch}", flush=True)
    else:
        shutil.rmtree(scratch, ignore_errors=True)


class Node:
    """One node on a data directory."""

    # The ports of further listeners by their names, and that of the controller, if the node has them (listeners.py).
    ports: dict[str, int]
    controller_port: int
    # Bounds, not expectations: a machine that is busy with other things may give Kafka a minute's work in three.
    start_seconds = 180
    stop_seconds = 180
    # Between two calls of `is_ready`.
    ready_pause_seconds = 0.002

    def __init__(self, data=None, overrides=None):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.data = pathlib.Path(data) if data else self.scratch / "data"
        self.overrides = dict(overrides or {})
        self.port = processes.free_port()
        self.process: Any = None
        self.log = self.scratch / "log"

    @property
    def name(self) -> str:
        """How messages name the node."""
        raise NotImplementedError

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    @property
    def pid(self):
        return self.process.pid

    def __enter__(self):
        return self.start()

    def __exit__(self, kind, failure, trace):
        if failure is not None:
            print(f"       last words of the {self.name}:\n{self.last_words()}", flush=True)
        self.close()

    def close(self):
        """Ends the process and removes what it kept here."""
        if self.process is not None:
            processes.kill(self.process)
        discard(self.scratch)

    def start(self):
        """Starts the node and returns when it answers clients; a port that is taken is an error, never shared."""
        self.launch()
        return self.await_start()

    def launch(self):
        """Starts the node's process, and waits for nothing."""
        if processes.answers(self.port):
            raise processes.Overdue(f"port {self.port} is taken")
        self.prepare()
        self.spawn(self.command())

    def await_start(self):
        """Returns when the node answers clients."""
        try:
            processes.wait_until(self.is_ready, self.start_seconds, f"{self.name} ready", self.process, self.ready_pause_seconds)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}\n{self.last_words()}") from None
        self.started()
        return self

    def is_ready(self):
        """Whether the node answers clients."""
        return wire.brokers_known(self.port) > 0

    def end_offsets(self, topic, partitions):
        """The end offset of each partition; -1 where the node does not tell it."""
        return wire.end_offsets(self.port, topic, partitions)

    def prepare(self):
        """What has to be done before the process starts."""

    def command(self):
        """The command line that starts the node."""
        raise NotImplementedError

    def started(self):
        """What has to hold once the node answers."""

    def spawn(self, command):
        """Starts the node's process with its output in the log."""
        with open(self.log, "ab") as log:
            self.process = processes.start(command, stdout=log, stderr=log)

    def kill(self):
        """kill -9."""
        processes.kill(self.process)

    def stop(self):
        """A clean stop."""
        processes.stop(self.process, self.stop_seconds)

    @contextlib.contextmanager
    def away(self, end: Callable[[], None] | None = None) -> Iterator[None]:
        """A clean stop or another `end`, such as `kill`, and afterwards a start."""
        (end or self.stop)()
        try:
            yield
        finally:
            self.start()

    def said(self, words):
        """The lines of the node's log with these words in them."""
        lines = self.log.read_text(errors="replace").splitlines() if self.log.exists() else []
        return [line for line in lines if words in line]

    def last_words(self):
        """The end of the node's log."""
        text = self.log.read_text(errors="replace") if self.log.exists() else ""
        return "\n".join(f"       | {line}" for line in text.splitlines()[-12:])


class Milena(Node):
    """The binary of this repository, as `cargo build --release` leaves it (or MILENA_BINARY)."""

    name = "milena"

    @staticmethod
    def binary():
        target = pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or ROOT / "target")
        return os.environ.get("MILENA_BINARY") or str(target / "release/milena")

    @property
    def ready_file(self):
        return self.scratch / "ready"

    def prepare(self):
        self.ready_file.unlink(missing_ok=True)
        first = pathlib.Path(str(self.overrides.get("log.dirs", self.data)).partition(",")[0])
        if kafka.VERSION != kafka.NEWEST and not any(first.glob("*")):
            # An earlier Kafka takes over, and is compared with, a node at its own feature levels.
            processes.run([self.binary(), "storage", "format", "--release-version", kafka.RELEASE, *self.settings()])

    def command(self):
        return [self.binary(), "--port", str(self.port), "--ready-file", str(self.ready_file), *self.settings()]

    def settings(self) -> list[str]:
        """The options with its settings."""
        # The option would outdo the setting.
        directory = [] if "log.dirs" in self.overrides else ["--data-dir", str(self.data)]
        return directory + [word for key, value in self.overrides.items() for word in ("--override", f"{key}={value}")]

    def started(self):
        written = lambda: self.ready_file.exists() and b"\n" in self.ready_file.read_bytes()
        processes.wait_until(written, 10, "milena's ready file", alive=self.process)
        first = self.ready_file.read_text().splitlines()[0]
        if first.rpartition(":")[2] != str(self.port):
            raise processes.Overdue(f"the ready file names {first}, not port {self.port}")


class Oracle(Node):
    """Apache Kafka as a combined node (broker and controller) on loopback."""

    name = "oracle"
    # Java's options; None: those that start it soonest.
    jvm: list[str] | None = None

    def __init__(self, data=None, overrides=None):
        super().__init__(data, overrides)
        self.controller_port = processes.free_port()

    def prepare(self):
        fresh = not (self.data / "meta.properties").exists()
        self.properties_file.write_text(self.properties(fresh))
        if fresh:
            # The letter in front keeps the id from looking like an option.
            cluster = "K" + base64.urlsafe_b64encode(uuid.uuid4().bytes).decode()[1:22]
            kafka.tool("kafka-storage", "format", "--standalone", "-t", cluster, "-c", self.properties_file)
        elif (self.data / "milena-journal-0").exists():
            # The manual's step after an unclean stop of Milena.
            processes.run([Milena.binary(), "storage", "replay", self.data])

    def command(self):
        jvm = self.jvm or [*kafka.TOOL_JVM, "-Xmx1G", archived_classes()]
        return kafka.java(kafka.TOOLS["kafka-server-start"], self.properties_file, jvm=jvm)

    @property
    def properties_file(self):
        return self.scratch / "server.properties"

    def properties(self, fresh):
        """A server.properties for a new directory, or for one that another node has left."""
        settings = {
            "process.roles": "broker,controller",
            "node.id": "1" if fresh else self.node_of_directory(),
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{self.controller_port}",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": self.data,
            "offsets.topic.replication.factor": 1,
            "share.coordinator.state.topic.replication.factor": 1,
            "share.coordinator.state.topic.min.isr": 1,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0,
        }
        endpoint = f"127.0.0.1:{self.controller_port}"
        if not fresh and self.quorum_is_static():
            settings["controller.quorum.voters"] = f"{settings['node.id']}@{endpoint}"
        else:
            settings["controller.quorum.bootstrap.servers"] = endpoint
        settings.update(self.overrides)
        return "".join(f"{key}={value}\n" for key, value in settings.items())

    def node_of_directory(self):
        """The node id that a data directory belongs to."""
        lines = (self.data / "meta.properties").read_text().splitlines()
        return next(line.partition("=")[2] for line in lines if line.startswith("node.id="))

    def quorum_is_static(self):
        """Whether the voters stand in the configuration (kraft.version 0) and not in the metadata log."""
        state = self.data / "__cluster_metadata-0/quorum-state"
        return state.exists() and '"data_version":0' in state.read_text().replace(" ", "")


@functools.cache
def archived_classes():
    """The option by which Java maps Kafka's classes in and does not read them: a node starts in half the time.

    The archive is written once per machine, by a node that is started and stopped for it.
    """
    archive = kafka.CACHE / "classes.jsa"
    if not archive.exists():
        fresh = archive.with_suffix(f".{os.getpid()}")
        node = Oracle()
        node.jvm = [*kafka.TOOL_JVM, "-Xmx1G", f"-XX:ArchiveClassesAtExit={fresh}"]
        with node:
            archive_client_classes(node)
            node.stop()
        fresh.replace(archive)
    return f"-XX:SharedArchiveFile={archive}"


def archive_client_classes(node: Node) -> None:
    """Writes `kafka.CLIENT_CLASSES` with a tool that has an admin client, a producer and a consumer."""
    fresh = kafka.CLIENT_CLASSES.with_suffix(f".{os.getpid()}")
    jvm = [*kafka.TOOL_JVM, f"-XX:ArchiveClassesAtExit={fresh}"]
    load = ("--topic", "t", "--num-records", 1, "--producer-acks", "all", "--record-size", 1)
    processes.run(kafka.java(kafka.TOOLS["kafka-e2e-latency"], "--bootstrap-server", node.bootstrap, *load, jvm=jvm), seconds=300)
    fresh.replace(kafka.CLIENT_CLASSES)


KINDS = {"milena": Milena, "oracle": Oracle}
