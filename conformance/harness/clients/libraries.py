"""The client programs of conformance/clients: how each is built into the cache, started, and what it cannot do."""

import fcntl
import pathlib
import shutil
import sys
import threading
import tomllib
from collections.abc import Callable

from harness import processes
from harness.checks import true
from harness.clients.programs import Program
from harness.nodes import kafka
from harness.security import client_logins

SOURCES = kafka.HERE / "clients"
CACHE = kafka.CACHES / "milena-clients"
SECONDS = 120
PYTHON = f"{sys.version_info.major}.{sys.version_info.minor}"
OWN_VERSION = tomllib.loads((kafka.HERE.parent / "Cargo.toml").read_text())["workspace"]["package"]["version"]


def build_if_changed(sources: pathlib.Path, built: pathlib.Path, make: Callable[[], None]) -> None:
    """Calls `make` if a source is newer than the last build. Suites that run at the same time wait for each other."""
    built.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{built}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        mark = built / "complete"
        newest = max(file.stat().st_mtime for file in sources.rglob("*") if file.is_file())
        if not mark.exists() or mark.stat().st_mtime < newest:
            built.mkdir(exist_ok=True)
            make()
            mark.touch()


class Client:
    """One client library's program.

    `eager` is the strategy that its members have where it need not be cooperative.
    `lacks` names what the library cannot do, with the reason: a codec, "idempotence", "cooperative", "static", a step
    of admin, or a whole scenario.
    """

    def __init__(self, name, version, lacks=None, eager="range"):
        self.name, self.version, self.lacks, self.eager = name, version, lacks or {}, eager

    @property
    def sources(self):
        return SOURCES / self.name

    @property
    def built(self):
        return CACHE / self.name

    def build(self):
        """Builds the program where its sources or its libraries changed since the last time."""
        build_if_changed(self.sources, self.built, self.make)

    def make(self):
        raise NotImplementedError

    def command(self):
        raise NotImplementedError

    environment: dict[str, str] = {}

    def start(self, verb, parameters):
        self.build()
        login = client_logins.of(parameters["bootstrap"])
        security = {} if login is None else {"security": login.security()}
        return Program(self.command(), verb, {**security, **parameters}, self.environment)

    def run(self, verb, parameters, seconds=SECONDS):
        """Runs a verb to its end and returns what was reported."""
        return self.start(verb, parameters).finish(seconds)


class Python(Client):
    """A program in Python with a virtual environment of its own.

    `requirements` is the file that names its libraries; other libraries than the usual ones go into another environment.
    `python` is the version of Python. If it is not that of the harness, micromamba installs it.
    """

    def __init__(self, name, version, lacks=None, requirements="requirements", python=PYTHON):
        super().__init__(name, version, lacks)
        self.requirements, self.python = requirements, python

    @property
    def built(self):
        return CACHE / f"{self.name}-{self.requirements}-python{self.python}"

    environment = {"PYTHONPATH": str(SOURCES / "python"), "PYTHONUNBUFFERED": "1"}

    def make(self):
        environment = self.built / "environment"
        shutil.rmtree(environment, ignore_errors=True)
        if self.python == PYTHON:
            processes.run([sys.executable, "-m", "venv", str(environment)], seconds=120)
        else:
            true(shutil.which("micromamba"), f"Python {self.python} is installed with micromamba, which is missing")
            packages = ["--channel", "conda-forge", f"python={self.python}", "pip"]
            processes.run(["micromamba", "create", "--yes", "--prefix", environment, *packages], seconds=900)
        needed = str(self.sources / f"{self.requirements}.txt")
        processes.run([str(environment / "bin/pip"), "install", "--quiet", "--no-deps", "-r", needed], seconds=600)

    def command(self):
        return [str(self.built / "environment/bin/python"), str(self.sources / "program.py")]


class Java(Client):
    """A program of some classes, compiled against Kafka's jars, whose client library is among them."""

    @property
    def built(self):
        return CACHE / f"{self.name}-{self.version}"

    def make(self):
        sources = sorted(map(str, self.sources.glob("*.java")))
        processes.run(["javac", "-cp", f"{kafka.jars()}/*", "-d", str(self.built), *sources], seconds=120)

    def command(self):
        return kafka.java("Program", classes=self.built)


class Go(Client):
    """A package of the Go module that the programs in Go share."""

    def __init__(self, name, version, package, lacks=None):
        super().__init__(name, version, lacks)
        self.package = package

    @property
    def sources(self):
        return SOURCES / "go"

    def make(self):
        command = ["go", "build", "-C", str(self.sources), "-o", str(self.built / "program"), f"./{self.package}"]
        processes.run(command, seconds=600)

    def command(self):
        return [str(self.built / "program")]


class Node(Client):
    """A program in JavaScript: its sources beside its libraries."""

    def make(self):
        for source in self.sources.iterdir():
            shutil.copy(source, self.built / source.name)
        processes.run(["npm", "ci", "--silent", "--ignore-scripts", "--prefix", str(self.built)], seconds=600)

    def command(self):
        return ["node", str(self.built / "program.js")]


class Rust(Client):
    """A cargo package outside the workspace; its build output is kept, for it compiles a C library."""

    def make(self, *how):
        manifest, target = str(self.sources / "Cargo.toml"), str(self.built / "target")
        where = ("--manifest-path", manifest, "--target-dir", target)
        processes.run(["cargo", "build", "--quiet", "--locked", *where, *how], seconds=1800)

    def optimised(self):
        """The command of the program as it is built for measurements."""
        self.make("--release")
        return [str(self.built / f"target/release/{self.name}-program")]

    def command(self):
        return [str(self.built / f"target/debug/{self.name}-program")]


class Own(Rust):
    """The program of our own library: cargo knows best whether the library changed."""

    def build(self):
        with self.building:
            self.built.mkdir(parents=True, exist_ok=True)
            if not self.ready:
                self.make()
                self.ready = True

    building, ready = threading.Lock(), False


class Kcat(Client):
    """kcat as it is installed, behind a program that speaks the protocol for it."""

    environment = Python.environment

    def make(self):
        processes.run(["kcat", "-V"])

    def command(self):
        return [sys.executable, str(self.sources / "program.py")]


SKIPPED = "after an error, the library skips the sequence numbers of failed records"
OF_LIBRDKAFKA = {
    **dict.fromkeys(["error code of fencing", "error code of overdue transactions"], "librdkafka uses its own error codes"),
    "continuing after an error": SKIPPED,
    "reading without a group": "the library looks for the coordinator of a group also if partitions are assigned",
}

CLIENTS = [
    Java("java", kafka.VERSION),
    Go(
        "franz-go",
        "1.22.6",
        "franzgo",
        lacks={
            "offsets without a member": "the library sends only the offsets of its own member",
        },
    ),
    Go(
        "sarama",
        "1.63.0",
        "sarama",
        lacks={
            "cooperative": "the library has no cooperative assignor",
            "consumer protocol": "the library does not support this protocol",
        },
    ),
    Rust(
        "rust-rdkafka",
        "0.39.0",
        lacks={
            **OF_LIBRDKAFKA,
            **dict.fromkeys(["group_offsets", "delete_offset"], "the library has no such call"),
            "errors of alter_config": "the library does not report them",
        },
    ),
    Own("milena", OWN_VERSION),
    Node(
        "kafkajs",
        "2.2.4",
        eager="roundrobin",
        lacks={
            "lz4": "needs a plug-in; the test uses the plug-in for snappy only",
            "zstd": "needs a plug-in; the test uses the plug-in for snappy only",
            "cooperative": "the library has no cooperative assignor",
            "static": "the library has no static members",
            "consumer protocol": "the library does not support this protocol",
            "order of headers": "the library stores headers by name",
            "reading without a group": "the library reads in groups only",
            "error codes of create_topic": "the library returns false if the topic exists",
            "times after the last record": "the library returns the end offset for them",
            "delete_offset": "the admin client has no such call",
            "offsets by isolation level": "the admin client cannot select the level",
            "group metadata": "the library sends the offsets of a transaction without the generation of the member",
        },
    ),
    Python(
        "aiokafka",
        "0.15.0",
        lacks={
            **dict.fromkeys(["error code of fencing", "error code of overdue transactions"], "the library does not report it"),
            "group metadata": "the library sends the offsets of a transaction without the generation of the member",
            "continuing after an error": SKIPPED,
            "consumer protocol": "the library does not support this protocol",
            "cooperative": "the library has no cooperative assignor",
            **dict.fromkeys(
                ["list_offset", "commit_offset", "delete_group", "delete_offset"], "the admin client has no such call"
            ),
        },
    ),
    Python(
        "kafka-python",
        "3.0.13",
        lacks={
            "errors of fenced members": "the library does not report them",
            "continuing after an error": SKIPPED,
            "consumer protocol": "the library does not support this protocol",
        },
    ),
    Kcat(
        "kcat",
        "1.7.1",
        lacks={
            "consumer protocol": "its librdkafka is older than this protocol",
            "transactions": "it always commits one transaction after its last record",
            **dict.fromkeys(["produce", "consume"], "tested by the suite kcat"),
            "admin": "it has no admin requests",
            "SCRAM": "its librdkafka repeats a wrong nonce, which Kafka refuses since CVE-2024-56128",
            "signed tokens": "it only makes tokens without a signature",
            "reports of commits": "it does not report them",
            "reading without commits": "in group mode, it commits even with enable.auto.commit=false",
        },
    ),
    Python("confluent-kafka", "2.16.2", lacks={**OF_LIBRDKAFKA, "delete_offset": "the library has no such call"}),
]


def client(name):
    """The client of that name."""
    return next(each for each in CLIENTS if each.name == name)
