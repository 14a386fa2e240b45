"""What the cases share: a broker, a worker, the four databases, and records with schemas."""

import contextlib
import json
import signal
import sqlite3
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

from harness.clients import kcat, wire
from harness.connect.rest import Rest
from harness.nodes.brokers import Node
from harness.services.mariadb import MariaDb
from harness.services.mysql import MySql
from harness.services.postgres import Postgres
from suites.connect.changes.stage import JSON
from suites.connect.parts import plain
from suites.connect.sinks.pipe import IMPATIENT, Bench, Pipe

SINK = {"connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "value.converter": JSON}
SOURCE = {"connector.class": "io.confluent.connect.jdbc.JdbcSourceConnector", "value.converter": JSON, "poll.interval.ms": "300"}
CREATE = {"auto.create": "true"}
EXACT = {"milena.offsets.table": "kafka_offsets"}


class Database(NamedTuple):
    name: str
    url: str
    # How a fault names it.
    address: str
    # Returns the rows, with `|` between columns, and an empty text for null.
    sql: Callable[[str], list[str]]
    away: Callable[[], contextlib.AbstractContextManager[None]]

    @property
    def zone(self) -> str:
        return "UTC" if self.name == "sqlite" else "Europe/Prague"

    def pick(self, postgres: Any, mysql: Any, sqlite: Any) -> Any:
        return {"postgres": postgres, "mariadb": mysql, "mysql": mysql, "sqlite": sqlite}[self.name]


def database_of(server: MariaDb) -> Database:
    url = f"jdbc:mysql://{server.bootstrap}/shop?user=shop&password={server.password}"
    if isinstance(server, MySql):
        # After each start, it requests the password itself.
        url += "&sslMode=PREFERRED"
    return Database(server.name.lower(), url, server.bootstrap, server.sql, lambda: server.away(server.kill))


class Site:
    def __init__(self, node: Node, postgres: Postgres, mariadb: MariaDb, mysql: MySql):
        self.node, self.postgres, self.mariadb = node, postgres, mariadb
        self.worker = plain.worker(node, {"offset.flush.interval.ms": 300})
        self.rest, self.bench = self.worker.rest, Bench(node, self.worker)
        # The number of records in the topics of each source of changes.
        self.captured: dict[str, int] = {}
        first = f"127.0.0.1:{postgres.port}"
        self.databases = [
            Database(
                "postgres",
                f"jdbc:postgresql://{first}/postgres?user=postgres&password={postgres.password}",
                first,
                postgres.sql,
                self.without_postgres,
            ),
            database_of(mariadb),
            database_of(mysql),
            Database("sqlite", "jdbc:sqlite:shop.db", "shop.db", self.sqlite, self.without_sqlite),
        ]

    def sink(self, database: Database, table: str, more: Mapping[str, str]) -> contextlib.AbstractContextManager[Pipe]:
        config = SINK | {"connection.url": database.url, "table.name.format": table, **more}
        return self.bench.pipe(f"{database.name}-to-{table}", config)

    @contextlib.contextmanager
    def source(self, database: Database, table: str, more: Mapping[str, str]) -> Iterator[Poller]:
        """The source for a table or a query. It has the name of its topic."""
        name = f"{database.name}-from-{table}"
        own = {"topic.prefix": name} if "query" in more else {"topic.prefix": f"{database.name}-from-", "table.whitelist": table}
        wire.create_topic(self.node.port, name, 1, {})
        self.rest.call(
            "POST", "/connectors", {"name": name, "config": SOURCE | IMPATIENT | own | {"connection.url": database.url, **more}}
        )
        try:
            yield Poller(self.node, self.rest, name)
        finally:
            self.rest.delete(name)

    def tells(self, name: str, *parts: str) -> None:
        """Waits until the notices of a connector contain all parts."""
        notices = lambda: "\n".join(line for each in self.rest.statuses(name) for line in each.get("notices", []))
        self.rest.wait_until(name, lambda: all(part in notices() for part in parts), f"the notices {parts}")

    def file(self) -> contextlib.closing[sqlite3.Connection]:
        return contextlib.closing(sqlite3.connect(self.node.scratch / "shop.db", timeout=60, isolation_level=None))

    def sqlite(self, statements: str) -> list[str]:
        with self.file() as file:
            rows = file.execute(statements) if statements.startswith("select") else file.executescript(statements)
            return ["|".join("" if cell is None else str(cell) for cell in row) for row in rows]

    @contextlib.contextmanager
    def without_postgres(self) -> Iterator[None]:
        self.postgres.stop(signal.SIGQUIT)
        try:
            yield
        finally:
            self.postgres.start()

    @contextlib.contextmanager
    def without_sqlite(self) -> Iterator[None]:
        with self.file() as file:
            file.execute("begin exclusive")
            yield


class Poller(NamedTuple):
    """A source, and its topic."""

    node: Node
    rest: Rest
    name: str

    def records(self, count: int, topic: str = "") -> list[Any]:
        """The committed values with their schemas, as soon as there are `count`."""
        topic = topic or self.name
        read = lambda: kcat.consume(self.node, topic, "-X", "fetch.wait.max.ms=10")
        has_enough = lambda: self.node.end_offsets(topic, 1)[0] >= count and len(read()) >= count
        self.rest.wait_until(self.name, has_enough, f"{count} records")
        return [json.loads(value) for value in read()]

    def ids(self, count: int, topic: str = "") -> list[int]:
        return [record["payload"]["id"] for record in self.records(count, topic)]


@contextlib.contextmanager
def running(node: Node) -> Iterator[Site]:
    """The servers have settings on which the connectors must not depend."""
    lax: dict[str, object] = {"sql-mode": "NO_BACKSLASH_ESCAPES", "default-time-zone": "+05:30", "max-allowed-packet": "256K"}
    with (
        Postgres(timezone="Asia/Kolkata", datestyle="German", max_prepared_transactions=1) as postgres,
        MariaDb(lax) as mariadb,
        MySql(lax) as mysql,
    ):
        yield Site(node, postgres, mariadb, mysql)


def struct(schemas: Mapping[str, Mapping[str, Any]], payload: Mapping[str, Any]) -> dict[str, Any]:
    """A value for `JsonConverter`, with optional fields."""
    fields = [{"field": name, "optional": True, **schema} for name, schema in schemas.items()]
    return {"schema": {"type": "struct", "fields": fields}, "payload": payload}


def row(id: int, **texts: str | None) -> tuple[int, dict[str, Any]]:
    """A key and a value."""
    return id, struct({"id": {"type": "int32"}} | {name: {"type": "string"} for name in texts}, {"id": id, **texts})
