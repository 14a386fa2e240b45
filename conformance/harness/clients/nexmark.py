"""Nexmark's queries in Rust and in Java (clients/nexmark), and their input."""

import functools
import json
import os
import tempfile
from collections.abc import Callable, Mapping
from typing import NamedTuple

from harness import processes, results
from harness.clients import kcat, maven, streams_rust, wire
from harness.clients.programs import Program
from harness.nodes import brokers, kafka

PROJECT = maven.Project("clients/nexmark/java")
SECONDS = 600
# Short heartbeats keep the waits of the protocol out of the times. The events are years old, and have to stay.
OVERRIDES = {
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.assignment.interval.ms": 0,
    "group.streams.min.heartbeat.interval.ms": 100,
    "group.streams.heartbeat.interval.ms": 100,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "log.retention.ms": -1,
    "log.cleaner.backoff.ms": 3_600_000,
}
# With the default of 30 s, a run would end before its first commit. Java gets the larger batches that are Rust's default.
SETTINGS = {"group.protocol": "streams", "processing.guarantee": "at_least_once", "commit.interval.ms": 1000, "batch.size": 65536}
JAVA_SETTINGS = {"enable.transactional.statestores": "true"}


class Query(NamedTuple):
    title: str
    sources: tuple[str, ...]
    # Such a query has a repartition topic, and its caches decide which updates it writes before the last one of each key.
    is_aggregate: bool = False


QUERIES = {
    "q0": Query("pass through", ("bids",)),
    "q1": Query("currency conversion", ("bids",)),
    "q2": Query("selection", ("bids",)),
    "q3": Query("local item suggestion", ("persons", "sales")),
    "q4": Query("average price for a category", ("auctions", "bids"), is_aggregate=True),
    "q5": Query("hot items", ("bids",), is_aggregate=True),
    "q7": Query("highest bid", ("bids",), is_aggregate=True),
    "q8": Query("new sellers", ("persons", "sales")),
    "q11": Query("user sessions", ("bids",), is_aggregate=True),
    "q20": Query("bids with auctions", ("auctions", "bids")),
}


@functools.cache
def command(language: str) -> list[str]:
    """Builds the program of `rust` or `java`. MILENA_NEXMARK_BINARY names one of Rust that is already built."""
    if language == "java":
        PROJECT.build()
        # The options of the tools would switch off the optimising compiler. Its threads stay, so that their time can be read.
        jvm = ["-XX:-UseDynamicNumberOfCompilerThreads", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
        return [word for word in PROJECT.java("Nexmark", jvm=jvm) if word not in kafka.TOOL_JVM]
    if given := os.environ.get("MILENA_NEXMARK_BINARY"):
        return [given]
    manifest, target = kafka.HERE / "clients/nexmark/rust/Cargo.toml", results.DIRECTORY.parent / "nexmark"
    where = (f"--manifest-path={manifest}", f"--target-dir={target}")
    processes.run(["cargo", "build", "--quiet", "--locked", "--release", *where], seconds=3600)
    return [str(target / "release/nexmark")]


class Runner(Program):
    """A process that runs one application at a time."""

    def __init__(self, language: str, node: brokers.Node):
        self.language, self.node, self.commands = language, node, 1
        # A killed JVM would leave its copy of RocksDB's library behind.
        environment = {"ROCKSDB_SHAREDLIB_DIR": tempfile.mkdtemp(dir=node.scratch)}
        super().__init__(command(language), node.bootstrap, {"do": "status"}, environment)

    def __enter__(self) -> Runner:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def do(self, verb: str, **arguments: object) -> Runner:
        """Does not wait for the answer."""
        self.commands += 1
        self.tell(json.dumps({"do": verb, **arguments}))
        return self

    def answer(self) -> dict[str, bool]:
        """Waits until the last command is done."""
        return self.wait(lambda reports: reports[self.commands - 1 :], SECONDS, "an answer")[0]

    def start(self, query: str, name: str, settings: Mapping[str, object] | None = None) -> Runner:
        """Starts the application `name` with an empty state directory."""
        own = JAVA_SETTINGS if self.language == "java" else {}
        every = {**SETTINGS, **own, "state.dir": tempfile.mkdtemp(dir=self.node.scratch), **(settings or {})}
        return self.do("start", query=query, name=name, settings={key: str(value) for key, value in every.items()})

    def await_end(self, query: str, name: str) -> None:
        """Waits until all input is committed, and then all that the application has sent to itself."""
        topics = [*QUERIES[query].sources, *[f"{name}-regrouped-repartition"] * QUERIES[query].is_aggregate]
        is_done = lambda topic: wire.committed_offsets(self.node.port, name, topic, 1).get(0) == end(self.node, topic)
        self.until(lambda: all(map(is_done, topics)), f"the end of {query}", pause=0.05)

    def until(self, condition: Callable[[], bool], what: str, pause: float = 0.005) -> None:
        try:
            processes.wait_until(condition, SECONDS, what, self.process, pause)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}: {self.last_words()}") from None


def write(node: brokers.Node, topic: str, count: int, partitions: int = 1) -> int:
    """Creates a topic with its share of so many events, or with so many keys. Returns the number of its records."""
    streams_rust.create_topics(node, {topic: partitions})
    with Runner("rust", node) as writer:
        writer.do("write", topic=topic, count=count).answer()
    return sum(node.end_offsets(topic, partitions))


def end(node: brokers.Node, topic: str) -> int:
    return node.end_offsets(topic, 1)[0]


def read(node: brokers.Node, topic: str) -> list[list[bytes]]:
    """The key, the value and the time of each record. A tombstone has an empty value."""
    printed = kcat.run(node, "-C", "-e", "-q", "-t", topic, "-f", "%k<field>%s<field>%T<record>", seconds=SECONDS)
    return [record.split(b"<field>") for record in printed.split(b"<record>")[:-1]]
