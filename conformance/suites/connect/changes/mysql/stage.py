"""A broker, a server of MySQL or MariaDB, and connectors that are named after their table and their topics."""

import contextlib
import itertools
from collections.abc import Iterator, Mapping
from typing import Any

from harness import processes
from harness.checks import search
from harness.connect import plug_ins
from harness.nodes.brokers import Node
from harness.services.mariadb import DATABASE, USER, MariaDb
from harness.services.mysql import MySql
from suites.connect.changes.stage import AnyStage
from suites.connect.parts import plain

ids = itertools.count(100)


class Stage(AnyStage):
    schema = DATABASE

    def __init__(self, node: Node, database: MariaDb, title: str):
        self.database, self.is_mysql = database, isinstance(database, MySql)
        self.has_gtids = not self.is_mysql or "gtid-mode" in database.overrides
        database.sql(f"drop database {DATABASE}; create database {DATABASE} charset utf8mb4")
        super().__init__(node, database.sql, title)

    def plugin_path(self) -> str:
        return str(plug_ins.of_project("debezium-mysql"))

    def numbers(self, first: int, last: int) -> str:
        digits = "(select 0 d" + "".join(f" union all select {digit}" for digit in range(1, 10)) + ")"
        places = range(len(str(last - first)))
        number, tables = " + ".join(f"d{at}.d * {10**at}" for at in places), ", ".join(f"{digits} d{at}" for at in places)
        return f"(select {first} + {number} n from {tables} having n <= {last}) numbers"

    def connector(self, name: str, more: Mapping[str, str] | None = None) -> dict[str, Any]:
        config = {
            **{"database.hostname": "127.0.0.1", "database.port": str(self.database.port), "database.server.id": str(next(ids))},
            **{"database.user": USER, "database.password": self.database.password, "errors.retry.delay.max.ms": "500"},
            **{"topic.prefix": name, "database.include.list": DATABASE, "table.include.list": f"{DATABASE}.{name}"},
            # MySQL requests the password of a new user, and has a certificate of its own.
            **({"database.ssl.mode": "required"} if self.is_mysql else {}),
            "schema.history.internal.kafka.topic": f"{name}-history",
            "schema.history.internal.kafka.bootstrap.servers": self.node.bootstrap,
        }
        kind = "mysql.MySqlConnector" if self.is_mysql else "mariadb.MariaDbConnector"
        return plain.connector(name, f"io.debezium.connector.{kind}", config | dict(more or {}))

    @contextlib.contextmanager
    def following(self, name: str, more: Mapping[str, str] | None = None) -> Iterator[None]:
        if not self.sql(f"show tables like '{name}'"):
            self.sql(f"create table {name} (id int primary key, item text); insert into {name} (id) values (1)")
        self.rest.call("POST", "/connectors", self.connector(name, more))
        try:
            yield
        finally:
            self.rest.delete(name)

    @contextlib.contextmanager
    def stopped(self, name: str) -> Iterator[None]:
        """At the end, the connector is told to resume; it may fail."""
        self.rest.stop_failed(name)
        yield
        self.rest.call("PUT", f"/connectors/{name}/resume")

    @contextlib.contextmanager
    def variable(self, name: str, value: str) -> Iterator[None]:
        """Sets a global variable of the server for a while."""
        self.sql(f"set global {name} = {value}")
        try:
            yield
        finally:
            self.sql(f"set global {name} = default")

    def accept(self, name: str, cause: str) -> None:
        """Waits until the task fails at changes that the binlog lacks, and lets it continue."""
        search(cause, self.rest.await_trace(name, "FAILED"))
        with self.stopped(name):
            self.rest.call("PATCH", f"/connectors/{name}/config", {"event.processing.failure.handling.mode": "warn"})

    def rows(self, name: str, count: int) -> list[Any]:
        """The new rows, as soon as there are `count` events."""
        self.story(name, count)
        return [event["after"] for event in self.events(name)]

    def purge(self) -> None:
        """Deletes all files of the binlog that have changes."""

        def is_purged() -> bool:
            last = self.sql("show binary logs")[-1].split("|")[0]
            return len(self.sql(f"purge binary logs to '{last}'; show binary logs")) == 1

        # A stream that has ended leaves the server when a write to it fails.
        self.sql("flush binary logs")
        processes.wait_until(is_purged, 60, "the purge", pause=0.3)
