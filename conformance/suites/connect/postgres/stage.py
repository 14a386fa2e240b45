"""What the cases share: a broker, a database, and connectors that are named after their slot and their topics."""

import contextlib
import json
from collections.abc import Iterator, Mapping
from typing import Any

from harness import processes
from harness.clients import kcat
from harness.connect import rest, workers
from harness.nodes.brokers import Node
from harness.services.postgres import DATABASE, USER, Postgres
from suites.connect.parts import plain

JSON = "org.apache.kafka.connect.json.JsonConverter"
# A connector with its own converters has their default, which is to write schemas.
SCHEMAS = {"key.converter": JSON, "value.converter": JSON}


def filtered(publication: str) -> dict[str, str]:
    """The settings for a publication of only the captured tables."""
    return {"publication.name": publication, "publication.autocreate.mode": "filtered"}


class Stage:
    def __init__(self, node: Node, database: Postgres):
        self.node, self.database, self.sql = node, database, database.sql
        self.worker = self.new_worker("ours")
        self.rest = self.worker.rest

    def new_worker(self, group: str, more: Mapping[str, object] | None = None) -> workers.Worker:
        """A worker with exactly once; Java's for the group `java`."""
        settings: dict[str, object] = {"group.id": group, "exactly.once.source.support": "enabled", **(more or {})}
        for side in ("key", "value"):
            settings |= {f"{side}.converter": JSON, f"{side}.converter.schemas.enable": "false"}
        settings |= plain.topics(group)
        if group != "java":
            return plain.worker(self.node, settings)
        settings |= {"plugin.path": "plugins", "plugin.discovery": "service_load"}
        return workers.JavaWorker(plain.properties(self.node, settings), self.node.scratch, {"TZ": "UTC"})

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

    def set_batches(self, api: rest.Rest, name: str, records: int) -> None:
        """Small batches make a connector slow enough to be interrupted."""
        api.change(name, "stop")
        api.call("PATCH", rest.path_of(name, "config"), {"max.batch.size": str(records)})
        api.change(name, "resume")

    def version(self) -> int:
        """The major version of the server."""
        return int(self.sql("show server_version_num")[0]) // 10000

    def await_notice(self, name: str, text: str) -> None:
        lines = lambda: (line for each in self.rest.statuses(name) for line in each.get("notices", []))
        self.rest.wait_until(name, lambda: any(text in line for line in lines()), text)

    def await_sql(self, condition: str) -> None:
        processes.wait_until(lambda: self.sql(f"select {condition}") == ["t"], rest.SECONDS, condition, pause=0.3)

    def drop_slot(self, name: str) -> None:
        slot = f"from pg_replication_slots where slot_name = '{name}'"
        self.await_sql(f"not exists (select {slot} and active)")
        self.sql(f"select pg_drop_replication_slot(slot_name) {slot}")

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
        return [json.loads(line) for line in self.read(f"{name}.public.{name}") if line != b"NULL"]

    def story(self, name: str, count: int) -> str:
        """Operations and ids, such as `r1 c2`, as soon as there are `count` events."""
        self.rest.wait_until(name, lambda: len(self.events(name)) >= count, f"{count} events")
        return " ".join(f"{each['op']}{(each['after'] or each['before'])['id']}" for each in self.events(name))
