"""Mosquitto and its clients on loopback, with a random password."""

import contextlib
import getpass
import pathlib
import secrets
from collections.abc import Callable, Iterable, Iterator

from harness import processes
from harness.nodes import brokers
from harness.services import debian

USER = "connect"


class Mosquitto(brokers.Node):
    """A server that logs each packet, and keeps its sessions over a stop. `overrides` are further lines of mosquitto.conf."""

    name = "Mosquitto"
    ready_pause_seconds = 0.05

    def __init__(self, overrides: dict[str, object] | None = None):
        super().__init__(overrides=overrides)
        self.password, self.uri = secrets.token_hex(16), f"tcp://{self.bootstrap}"
        self.login = {"mqtt.username": USER, "mqtt.password": self.password}
        self.sessions = self.scratch / "mosquitto.db"
        processes.run(program("bin/mosquitto_passwd", "-c", "-b", self.scratch / "users", USER, self.password))

    def command(self) -> list[str]:
        own = {"user": getpass.getuser(), "password_file": self.scratch / "users", "log_type": "all", "set_tcp_nodelay": "true"}
        own |= {"persistence": "true", "persistence_location": f"{self.scratch}/", "max_queued_messages": 1_000_000}
        lines = [*own.items(), ("listener", f"{self.port} 127.0.0.1"), *self.overrides.items()]
        (self.scratch / "mosquitto.conf").write_text("".join(f"{key} {value}\n" for key, value in lines))
        return program("sbin/mosquitto", "-c", self.scratch / "mosquitto.conf")

    def is_ready(self) -> bool:
        return processes.answers(self.port)

    @contextlib.contextmanager
    def logging(self, words: str, count: int = 1) -> Iterator[None]:
        """Waits at the end until the log has got `count` further lines with these words."""
        goal = len(self.said(words)) + count
        yield
        processes.wait_until(lambda: len(self.said(words)) >= goal, 120, words, pause=0.1)

    def publish(self, topic: str, payload: bytes, *options: object) -> None:
        """Sends one message with QoS 1, unless the options of mosquitto_pub say otherwise."""
        processes.run(self.client("pub", topic, "-s" if payload else "-n", *options), payload)

    def publish_lines(self, topic: str, lines: Iterable[object], *options: object) -> None:
        """Sends a message for each line."""
        processes.run(self.client("pub", topic, "-l", *options), "".join(f"{line}\n" for line in lines).encode())

    @contextlib.contextmanager
    def subscriber(self, topics: str, *options: object) -> Iterator[Callable[[], list[str]]]:
        """mosquitto_sub with a kept session. The function returns the whole lines that it has printed."""
        file = self.scratch / secrets.token_hex(8)
        with file.open("wb") as out, self.logging(f"SUBACK to {file.name}"):
            process = processes.start(self.client("sub", topics, "-c", "-i", file.name, *options), stdout=out)
        try:
            yield lambda: file.read_text().split("\n")[:-1]
        finally:
            processes.kill(process)

    def client(self, kind: str, topic: str, *options: object) -> list[str]:
        login = ("-h", "127.0.0.1", "-p", self.port, "-u", USER, "-P", self.password)
        return program(f"bin/mosquitto_{kind}", *login, "-t", topic, "-q", 1, *options)


def program(path: str, *arguments: object) -> list[str]:
    """The command for a program below `usr`."""
    return ["env", f"LD_LIBRARY_PATH={libraries()}", str(unpacked() / path), *map(str, arguments)]


def libraries() -> pathlib.Path:
    """The directory of the libraries, and of Mosquitto's plug-ins."""
    return next(unpacked().glob("lib/*-linux-*"))


def unpacked() -> pathlib.Path:
    return debian.unpacked("mosquitto", "mosquitto-clients")
