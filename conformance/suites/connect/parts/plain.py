"""Workers and connectors for records of plain text."""

import contextlib
import pathlib
import shutil
from collections.abc import Iterator, Mapping
from typing import Any

from harness import processes
from harness.clients import kcat
from harness.connect import workers
from harness.nodes.brokers import Milena, Node


def worker(node: Node, settings: Mapping[str, object] | None = None, **variables: str) -> workers.MilenaWorker:
    """Milena's worker, in the scratch directory of its broker."""
    return workers.MilenaWorker(properties(node, settings), node.scratch, variables)


def properties(node: Node, settings: Mapping[str, object] | None) -> str:
    """The file of that worker."""
    own = {"bootstrap.servers": node.bootstrap, "key.converter": "StringConverter", "value.converter": "StringConverter"}
    return "".join(f"{key}={value}\n" for key, value in {**own, **(settings or {})}.items())


def topics(group: str) -> dict[str, object]:
    """The settings for the three topics of a further group of workers, on a single broker."""
    settings: dict[str, object] = {"offset.storage.partitions": 1, "status.storage.partitions": 1}
    for kind in ("config", "offset", "status"):
        settings |= {f"{kind}.storage.topic": f"{group}-{kind}", f"{kind}.storage.replication.factor": 1}
    return settings


@contextlib.contextmanager
def losing_records(node: Node, topic: str) -> Iterator[None]:
    """At the end, the broker gets the first partition back as it was at the start, and so uses offsets again."""
    log, backup = node.data / f"{topic}-0", node.scratch / "backup"
    with node.away():
        shutil.copytree(log, backup)
    yield
    with node.away():
        shutil.rmtree(log)
        backup.rename(log)


def connector(name: str, class_name: str, config: Mapping[str, str]) -> dict[str, Any]:
    """The body of a request that creates a connector."""
    return {"name": name, "config": {"connector.class": class_name, **config}}


def milena(node: Node, *words: str, stdin: bytes | None = None) -> str:
    """What a command for this node prints. It must succeed."""
    return processes.run([Milena.binary(), *words, "-b", node.bootstrap], stdin, 360).decode()


def lines(file: pathlib.Path) -> list[str]:
    """The lines of a file; none if it is missing."""
    return file.read_text().splitlines() if file.exists() else []


def values(node: Node, topic: str, count: int) -> list[str]:
    """The committed values in a topic with one partition, as soon as there are at least `count`."""
    read = lambda: kcat.consume(node, topic, "-X", "fetch.wait.max.ms=10")
    processes.wait_until(
        lambda: node.end_offsets(topic, 1)[0] >= count and len(read()) >= count, 120, f"records in {topic}", pause=0.1
    )
    return [value.decode(errors="replace") for value in read()]
