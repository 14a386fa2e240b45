"""`milena amqp` and Artemis as processes. They start, stop, die and keep their logs and ports as nodes do."""

import contextlib
import json
import os
import pathlib
import subprocess
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from harness import processes
from harness.clients.maven import Project
from harness.connect import workers
from harness.nodes import brokers

PROJECT = Project("clients/jms")
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Server(brokers.Node):
    """`milena amqp` at a cluster. It is ready when it is active, or a standby."""

    name = "AMQP server"
    ready_pause_seconds = 0.02

    def __init__(self, cluster: str, overrides: Mapping[str, object] | None = None):
        super().__init__(overrides=overrides)
        self.cluster, self.api_port = cluster, processes.free_port()
        self.url, self.api = f"amqp://127.0.0.1:{self.port}", f"http://127.0.0.1:{self.api_port}"

    def command(self) -> list[str]:
        settings = {"api.listener": self.api_port} | self.overrides
        words = [word for key, value in settings.items() for word in ("--override", f"{key}={value}")]
        path = f"PATH={pathlib.Path(workers.binary()).parent}:{os.environ['PATH']}"
        return ["env", path, brokers.Milena.binary(), "amqp", "-b", self.cluster, "--listener", str(self.port), *words]

    def get(self, path: str) -> str:
        with DIRECT.open(self.api + path, timeout=20) as answer:
            return str(answer.read().decode())

    def state(self) -> str:
        try:
            return str(json.loads(self.get("/health"))["state"])
        except OSError:
            return "starting"

    def is_ready(self) -> bool:
        return self.state() != "starting"

    def subscription(self, name: str) -> Any:
        """What the server reports about `queue.TOPIC` or `subscription.CLIENT.NAME`."""
        destinations = json.loads(self.get("/destinations"))["destinations"]
        return next((it for destination in destinations for it in destination["subscriptions"] if it["id"] == name), None)

    def records(self, topic: str) -> list[Any]:
        """What kcat reads in a topic."""
        lines = processes.run(["kcat", "-b", self.cluster, "-C", "-e", "-q", "-J", "-t", topic]).decode(errors="replace")
        return [json.loads(line) for line in lines.replace("\x7f", "").split("\n") if line]

    def jms(self, *words: object) -> subprocess.CompletedProcess[bytes]:
        """How a verb of `milena jms` ends."""
        return processes.finish([brokers.Milena.binary(), "jms", *map(str, words), "-b", self.cluster, "--amqp", self.api])

    def milena(self, *words: object, stdin: bytes | None = None) -> str:
        """The output of a command at its cluster."""
        return str(processes.run([brokers.Milena.binary(), *map(str, words), "-b", self.cluster], stdin).decode())


class Artemis(brokers.Node):
    """The oracle for JMS. `jvm` has further options."""

    name = "Artemis"
    ready_pause_seconds = 0.2

    def __init__(self, jvm: tuple[str, ...] = ()):
        super().__init__()
        self.url, self.jvm = f"amqp://127.0.0.1:{self.port}", jvm

    def command(self) -> list[str]:
        PROJECT.build()
        return list(PROJECT.java("Artemis", self.port, self.data, jvm=("-Xmx1G", *self.jvm)))

    def is_ready(self) -> bool:
        return bool(self.said("Artemis is ready"))


@contextlib.contextmanager
def served(kind: type[brokers.Node], settings: Mapping[str, object] | None = None) -> Iterator[tuple[Any, Server]]:
    """A node, and a server at it."""
    with kind() as node, Server(node.bootstrap, settings) as server:
        yield node, server


def until(condition: Callable[[], object], what: str) -> None:
    processes.wait_until(condition, 60, what, pause=0.1)
