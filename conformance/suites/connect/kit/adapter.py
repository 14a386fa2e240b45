"""What the rules need of a class of connectors, and what all sinks and all sources have in common."""

import abc
import contextlib
import json
import re
import socketserver
import sqlite3
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any
from unittest import mock

from harness.clients import kcat, wire
from harness.rules.buses import eventually
from suites.connect.kit.items import Item, Row, parsed
from suites.connect.sinks.pipe import IMPATIENT, JSON, TOLERANT, Bench, Pipe

Config = dict[str, str]
Outage = contextlib.AbstractContextManager[object]


class Adapter(abc.ABC):
    """One connector for one rule. Its topic, and its table or file, have its name."""

    connector: str
    # Starts a further server or installs packages, so that CI leaves the adapter out. In an instance it is what has started.
    server: Any = None
    # The functions of rules.py that cannot apply, each with the reason.
    exempt: Mapping[str, str] = {}
    # The settings with which `feed_bad` gives a bad item, and those with which the connector skips that of `feed_unwanted`.
    strict: Config = {}
    lax: Config = TOLERANT

    def __init__(self, bench: Bench, name: str, server: Any, ending: contextlib.ExitStack):
        self.node, self.worker, self.rest, self.pipe = bench.node, bench.worker, bench.worker.rest, Pipe(bench, name)
        self.name, self.server, self.ending, self.path = name, server, ending, bench.node.scratch / name

    @abc.abstractmethod
    def prepare(self) -> Config:
        """Sets the other system up, and returns the settings of the class."""

    @abc.abstractmethod
    def feed(self, items: Iterable[Item]) -> None:
        """Puts items where the connector reads."""

    @abc.abstractmethod
    def arrived(self) -> list[Row]:
        """What the connector has written."""

    def takes(self, item: Item) -> bool:
        """Whether the input can have this value."""
        return True

    def feed_bad(self, id: int) -> None:
        """Feeds an item that the connector or its target refuses."""
        raise NotImplementedError

    def feed_unwanted(self, id: int) -> None:
        self.feed_bad(id)

    def recreate(self) -> None:
        """Replaces the input with an empty one of the same name."""
        raise NotImplementedError

    def away(self) -> Outage:
        return self.server.away()

    def start(self, more: Config) -> None:
        wire.create_topic(self.node.port, self.name, 1, {})
        config = {"connector.class": self.connector} | IMPATIENT | self.prepare() | more
        self.ending.callback(self.rest.decide, "DELETE", f"/connectors/{self.name}")
        self.rest.create({"name": self.name, "config": config})

    def traces(self, state: str) -> str:
        return "".join(each.get("trace", "") for each in self.rest.statuses(self.name) if each["state"] == state)

    def is_waiting(self) -> bool:
        return "keeps trying" in self.traces("RUNNING")

    def dropped(self) -> int:
        """The sum of the counts in the status."""
        return sum(map(int, re.findall(r"dropped (\d+):", json.dumps(self.rest.statuses(self.name)))))

    def await_refusals(self, missing: Callable[[], set[int]]) -> None:
        """Waits until a person can see that each missing item was refused."""
        eventually(lambda: len(missing()) - self.dropped(), 0, "the missing items that the status does not count")

    def ids(self) -> set[int]:
        return {row["id"] for row in self.arrived()}

    def await_items(self, items: Iterable[Item]) -> None:
        wanted = {item.id for item in items}
        self.rest.wait_until(self.name, lambda: wanted <= self.ids(), f"the items {sorted(wanted)}")


class Sink(Adapter):
    """Gets structs with schemas, whose keys are their ids. The unwanted record is a tombstone."""

    bad: object = None
    lax = {"behavior.on.null.values": "ignore"}

    def start(self, more: Config) -> None:
        letters = {"errors.deadletterqueue.topic.name": f"{self.name}-dead"} if "errors.tolerance" in more else {}
        super().start({"topics": self.name, "value.converter": "JsonConverter"} | letters | more)

    def value(self, item: Item) -> object:
        return item.typed()

    def feed(self, items: Iterable[Item]) -> None:
        self.pipe.send(*((item.id, self.value(item)) for item in items))

    def feed_bad(self, id: int) -> None:
        self.pipe.send((id, self.bad))

    def feed_unwanted(self, id: int) -> None:
        self.pipe.send((id, None))

    def recreate(self) -> None:
        self.pipe.recreate()

    def await_refusals(self, missing: Callable[[], set[int]]) -> None:
        eventually(lambda: missing() ^ self.dead_ids(), set(), "missing or a dead letter, but not both")

    def dead_ids(self) -> set[int]:
        return set(map(int, self.pipe.dead_keys()))


class Source(Adapter):
    """Writes plain JSON, unless it has another `converter`."""

    converter = JSON | {"value.converter.decimal.format": "NUMERIC"}

    def start(self, more: Config) -> None:
        super().start(self.converter | more)

    def values(self) -> bytes:
        """Each has a line feed behind it."""
        return kcat.run(self.node, "-C", "-q", "-e", "-t", self.name, "-X", "fetch.wait.max.ms=10")

    def arrived(self) -> list[Row]:
        return list(map(parsed, self.values().splitlines()))


class Sqlite:
    """For an adapter whose `path` is a database."""

    def database(self) -> contextlib.closing[sqlite3.Connection]:
        connection = sqlite3.connect(self.path, timeout=60, isolation_level=None)
        connection.row_factory = sqlite3.Row
        return contextlib.closing(connection)

    def select(self, query: str) -> list[Row]:
        """No rows before the first table exists."""
        with self.database() as database:
            return database.execute("select * from sqlite_master").fetchall() and list(map(dict, database.execute(query)))

    @contextlib.contextmanager
    def away(self) -> Iterator[None]:
        with self.database() as database:
            database.execute("begin exclusive")
            yield


def deaf(server: socketserver.BaseServer) -> Outage:
    """Meanwhile, a mock of HTTP/1.0 closes each connection without an answer."""
    return mock.patch.object(server, "verify_request", return_value=False)
