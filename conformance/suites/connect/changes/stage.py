"""What all databases share: a broker, a database, and connectors that are named after their table and their topics."""

import abc
import contextlib
import json
from collections.abc import Callable, Mapping
from typing import Any

from harness import checks, processes
from harness.clients import kcat
from harness.connect import rest, workers
from harness.nodes.brokers import Node
from suites.connect.parts import plain

JSON = "org.apache.kafka.connect.json.JsonConverter"
# A connector with its own converters has their default, which is to write schemas.
SCHEMAS = {"key.converter": JSON, "value.converter": JSON}


class AnyStage(abc.ABC):
    # The schema or the database of the tables.
    schema: str

    def __init__(self, node: Node, sql: Callable[[str], list[str]], title: str):
        self.node, self.sql, self.title = node, sql, title
        self.worker = self.new_worker("ours")
        self.rest = self.worker.rest

    @abc.abstractmethod
    def plugin_path(self) -> str:
        """For Java's worker."""

    @abc.abstractmethod
    def connector(self, name: str, more: Mapping[str, str] | None = None) -> dict[str, Any]:
        """The connector for the table `name`."""

    @abc.abstractmethod
    def following(self, name: str, more: Mapping[str, str] | None = None) -> contextlib.AbstractContextManager[None]:
        """A connector in our worker. Unless its table exists, it gets one with the row 1."""

    @abc.abstractmethod
    def numbers(self, first: int, last: int) -> str:
        """A table with these numbers in the column `n`, for a query."""

    def case(self, title: str) -> contextlib.AbstractContextManager[None]:
        return checks.case(f"{self.title}: {title}")

    def new_worker(self, group: str, more: Mapping[str, object] | None = None) -> workers.Worker:
        """A worker with exactly once; Java's for the group `java`."""
        settings: dict[str, object] = {"group.id": group, "exactly.once.source.support": "enabled", **(more or {})}
        for side in ("key", "value"):
            settings |= {f"{side}.converter": JSON, f"{side}.converter.schemas.enable": "false"}
        settings |= plain.topics(group)
        if group != "java":
            return plain.worker(self.node, settings)
        settings |= {"plugin.path": self.plugin_path(), "plugin.discovery": "service_load"}
        return workers.JavaWorker(plain.properties(self.node, settings), self.node.scratch, {"TZ": "UTC"})

    def set_batches(self, api: rest.Rest, name: str, records: int) -> None:
        """Small batches make a connector slow enough to be interrupted."""
        api.change(name, "stop")
        api.call("PATCH", rest.path_of(name, "config"), {"max.batch.size": str(records)})
        api.change(name, "resume")

    def await_notice(self, name: str, text: str) -> None:
        lines = lambda: (line for each in self.rest.statuses(name) for line in each.get("notices", []))
        self.rest.wait_until(name, lambda: any(text in line for line in lines()), text)

    def read(self, topic: str, *options: str, form: str = "%s\\n") -> list[bytes]:
        """The committed records of a topic, which need not exist."""
        if self.node.end_offsets(topic, 1)[0] <= 0:
            return []
        return kcat.consume(self.node, topic, "-Z", "-X", "fetch.wait.max.ms=10", *options, format=form)

    def await_text(self, api: rest.Rest, name: str, topic: str, text: str) -> None:
        """Waits until one of the last records has a text."""
        api.wait_until(name, lambda: text.encode() in b"".join(self.read(topic, "-o", "-8")), text)

    def await_more(self, topic: str, count: int) -> None:
        """Returns soon after a topic has grown by `count` offsets."""
        end = lambda: self.node.end_offsets(topic, 1)[0]
        goal = end() + count
        processes.wait_until(lambda: end() >= goal, rest.SECONDS, f"further records in {topic}", pause=0.02)

    def events(self, name: str) -> list[Any]:
        """The values for the table `name`, without tombstones."""
        return [json.loads(line) for line in self.read(f"{name}.{self.schema}.{name}") if line != b"NULL"]

    def story(self, name: str, count: int) -> str:
        """Operations and ids, such as `r1 c2`, as soon as there are `count` events."""
        self.rest.wait_until(name, lambda: len(self.events(name)) >= count, f"{count} events")
        return " ".join(f"{each['op']}{(each['after'] or each['before'])['id']}" for each in self.events(name))
