"""Workers of Connect as processes. They start, stop, die and keep their logs as nodes do, and keep their port over restarts."""

import contextlib
import functools
import os
import pathlib
import signal
from collections.abc import Iterator, Mapping, Sequence

from harness import processes
from harness.connect import plug_ins
from harness.connect.rest import Rest
from harness.nodes import brokers, kafka

JVM = [*kafka.TOOL_JVM, "-Xmx768M"]
RELEASE = ["--release", "--package", "milena-connect", "--features", "iceberg"]


class Worker(brokers.Node):
    """A worker of any kind; a subclass has its `name` and `command`.

    `properties` is the text of its file, in which `listeners` is replaced by a free port of loopback. The worker runs in
    `directory`, which the workers of a group share, with `variables` added to its environment. With `rest.tls` it serves HTTPS.
    """

    def __init__(self, properties: str, directory: pathlib.Path, variables: Mapping[str, str] | None = None):
        super().__init__()
        self.properties, self.directory, self.variables = properties, directory, dict(variables or {})
        self.properties_file = self.scratch / "worker.properties"
        # As `worker_id` in a status.
        self.id = f"127.0.0.1:{self.port}"
        self.rest = Rest(self.port)

    def prepare(self) -> None:
        scheme = "https" if self.rest.tls else "http"
        # The last line with a key counts.
        self.properties_file.write_text(f"{self.properties}\nlisteners={scheme}://{self.id}\n")

    def spawn(self, command: Sequence[str]) -> None:
        with open(self.log, "ab") as log:
            self.process = processes.start(command, stdout=log, stderr=log, cwd=self.directory, env=os.environ | self.variables)

    def is_ready(self) -> bool:
        return self.rest.is_healthy()

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """SIGSTOP, and at the end SIGCONT."""
        os.kill(self.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(self.pid, signal.SIGCONT)


class MilenaWorker(Worker):
    """The program `milena-connect`."""

    name = "milena-connect"
    ready_pause_seconds = 0.02

    def command(self) -> list[str]:
        return [binary(), "--config", str(self.properties_file)]


@functools.cache
def binary() -> str:
    """MILENA_CONNECT_BINARY, or else the release build, which is brought up to date."""
    if given := os.environ.get("MILENA_CONNECT_BINARY"):
        return os.path.abspath(given)
    return str(built(*RELEASE) / "release/milena-connect")


def example(name: str) -> pathlib.Path:
    """The debug build of an example of a connector, which is brought up to date."""
    # With the whole workspace, libraries have the same features as in `cargo test --workspace`, whose build is thus reused.
    return built("--workspace", "--example", name) / "debug/examples" / name


def built(*options: str) -> pathlib.Path:
    """Builds a part of the workspace, and returns its target directory."""
    processes.run(["cargo", "build", "--manifest-path", brokers.ROOT / "Cargo.toml", *options], seconds=3600)
    return pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or brokers.ROOT / "target").resolve()


class JavaWorker(Worker):
    """Kafka's `connect-distributed`. With `plugin.path=plugins` it has the connectors of plug_ins.py."""

    name = "Java worker"
    # Each question takes CPU time from the start.
    ready_pause_seconds = 0.2
    jvm: Sequence[str] = JVM

    def prepare(self) -> None:
        super().prepare()
        if not (self.directory / "plugins").exists():
            (self.directory / "plugins").symlink_to(plug_ins.directory())

    def command(self) -> list[str]:
        return kafka.java("org.apache.kafka.connect.cli.ConnectDistributed", self.properties_file, jvm=self.jvm)


class MirrorMaker(Worker):
    """Kafka's `connect-mirror-maker`. It uses inner classes of the worker, so all its jars have the version of the connectors."""

    name = "MirrorMaker"
    jvm: Sequence[str] = JVM

    def command(self) -> list[str]:
        main, jars = "org.apache.kafka.connect.mirror.MirrorMaker", plug_ins.class_path()
        return kafka.java(main, self.properties_file, jvm=self.jvm, classes=jars, version=plug_ins.KAFKA_VERSION)

    def is_ready(self) -> bool:
        """MirrorMaker has no REST API to ask: callers wait for its copies."""
        return True


@contextlib.contextmanager
def running(workers: Sequence[Worker]) -> Iterator[None]:
    """Starts workers at the same time, and ends them afterwards, also if one does not start."""
    with contextlib.ExitStack() as ending:
        for worker in workers:
            ending.push(worker)
            worker.launch()
        for worker in workers:
            worker.await_start()
        yield
