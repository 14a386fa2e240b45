"""A broker, a database, and connectors that are named after their slot and their topics."""

import contextlib
from collections.abc import Iterator, Mapping
from typing import Any

from harness import processes
from harness.connect import rest
from harness.nodes.brokers import Node
from harness.services.postgres import DATABASE, USER, Postgres
from suites.connect.changes.stage import AnyStage
from suites.connect.parts import plain


def filtered(publication: str) -> dict[str, str]:
    """The settings for a publication of only the captured tables."""
    return {"publication.name": publication, "publication.autocreate.mode": "filtered"}


class Stage(AnyStage):
    schema = "public"

    def __init__(self, node: Node, database: Postgres):
        self.database = database
        super().__init__(node, database.sql, "PostgreSQL")

    def plugin_path(self) -> str:
        return "plugins"

    def numbers(self, first: int, last: int) -> str:
        return f"generate_series({first}, {last}) n"

    def connector(self, name: str, more: Mapping[str, str] | None = None) -> dict[str, Any]:
        """The connector for the table `name`."""
        config = {
            **{"database.hostname": "127.0.0.1", "database.port": str(self.database.port), "database.dbname": DATABASE},
            **{"database.user": USER, "database.password": self.database.password, "plugin.name": "pgoutput"},
            **{"topic.prefix": name, "slot.name": name, "table.include.list": f"public.{name}"},
            **{"status.update.interval.ms": "500", "errors.retry.delay.max.ms": "500"},
        }
        return plain.connector(name, "io.debezium.connector.postgresql.PostgresConnector", config | dict(more or {}))

    @contextlib.contextmanager
    def following(self, name: str, more: Mapping[str, str] | None = None) -> Iterator[None]:
        """A connector in our worker. Unless its table exists, it gets one with the row 1."""
        if self.sql(f"select to_regclass('{name}') is null") == ["t"]:
            self.sql(f"create table {name} (id int primary key, item text); insert into {name} values (1)")
        self.rest.call("POST", "/connectors", self.connector(name, more))
        try:
            yield
        finally:
            self.rest.delete(name)
            self.drop_slot(name)

    def version(self) -> int:
        """The major version of the server."""
        return int(self.sql("show server_version_num")[0]) // 10000

    def await_sql(self, condition: str) -> None:
        processes.wait_until(lambda: self.sql(f"select {condition}") == ["t"], rest.SECONDS, condition, pause=0.3)

    def drop_slot(self, name: str) -> None:
        slot = f"from pg_replication_slots where slot_name = '{name}'"
        self.await_sql(f"not exists (select {slot} and active)")
        self.sql(f"select pg_drop_replication_slot(slot_name) {slot}")
