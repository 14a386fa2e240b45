"""The adapters of the sources."""

import contextlib
from collections.abc import Iterable, Iterator
from typing import Any

from harness.clients import kcat, wire
from harness.nodes import brokers
from harness.services import mariadb, mosquitto, postgres
from suites.connect.kit.adapter import Config, Outage, Source, Sqlite, deaf
from suites.connect.kit.items import SCALE, Item, Row, unpacked
from suites.connect.parts import files, plain
from suites.connect.parts.web_services import Service
from suites.connect.sinks.pipe import TOLERANT
from suites.connect.sinks.search_documents import routed

BYTES = {"value.converter": "ByteArrayConverter"}


class Limited(Source):
    """The bad item is too large for Kafka."""

    strict = {"producer.override.max.request.size": "2000"}
    lax = TOLERANT | strict

    def feed_bad(self, id: int) -> None:
        self.feed([Item(id, "text", "x" * 3000)])


class Packed(Limited):
    """For a system that has only bytes or texts."""

    converter = BYTES

    def takes(self, item: Item) -> bool:
        return item.kind in ("text", "bytes")

    def arrived(self) -> list[Row]:
        return unpacked(self.values())


class FileSource(Packed):
    connector = "org.apache.kafka.connect.file.FileStreamSourceConnector"
    converter = {"value.converter": "StringConverter"}
    exempt = {"absent": "a file has no service"}

    def prepare(self) -> Config:
        self.recreate()
        return {"file": self.name, "topic": self.name}

    def takes(self, item: Item) -> bool:
        return super().takes(item) and b"\n" not in (line := item.packed()) and line.decode(errors="ignore").encode() == line

    def feed_unwanted(self, id: int) -> None:
        """A line that is not UTF-8."""
        self.feed([Item(id, "bytes", b"\xff")])

    def feed(self, items: Iterable[Item]) -> None:
        with self.path.open("ab") as file:
            file.writelines(item.packed() + b"\n" for item in items)

    def recreate(self) -> None:
        self.path.unlink(missing_ok=True)
        self.path.touch()


class Mirror(Packed):
    connector = "org.apache.kafka.connect.mirror.MirrorSourceConnector"
    server = brokers.Milena

    def prepare(self) -> Config:
        wire.create_topic(self.server.port, self.name, 1, {})
        source = {"source.cluster.alias": "east", "source.cluster.bootstrap.servers": self.server.bootstrap, "topics": self.name}
        return source | {"replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"}

    def feed(self, items: Iterable[Item]) -> None:
        kcat.run(self.server, "-P", "-t", self.name, "-D", "|", stdin=b"|".join(item.packed() for item in items))

    def recreate(self) -> None:
        plain.milena(self.server, "topic", "delete", self.name, "--yes")
        wire.create_topic(self.server.port, self.name, 1, {})

    def is_waiting(self) -> bool:
        """The cause is a notice, because other partitions can go on."""
        return "cannot be read" in str(self.rest.statuses(self.name))


class MqttSource(Packed):
    connector = "io.confluent.connect.mqtt.MqttSourceConnector"
    server = mosquitto.Mosquitto
    exempt = {"again": "the server keeps the position, in the session"}
    lax = TOLERANT | {"mqtt.message.max.bytes": "2000"}

    def start(self, more: Config) -> None:
        with self.server.logging(f"SUBACK to {self.name}"):
            super().start(more)

    def prepare(self) -> Config:
        names = dict.fromkeys(["mqtt.topics", "kafka.topic", "mqtt.client.id"], self.name)
        return {"mqtt.server.uri": self.server.uri} | self.server.login | names

    def feed(self, items: Iterable[Item]) -> None:
        for item in items:
            self.server.publish(self.name, item.packed())


class HttpSource(Limited):
    connector = "milena.HttpSourceConnector"
    exempt = {"again": "an answer does not tell which collection its offsets belong to"}

    def prepare(self) -> Config:
        self.service = self.ending.enter_context(Service())
        self.service.items = []
        pages = {"url": self.service.url + "/?after=${offset}", "http.response.data.json.pointer": "/data"}
        return pages | {"topic": self.name, "request.interval.ms": "100"}

    def feed(self, items: Iterable[Item]) -> None:
        self.service.items += [item.plain() for item in items]

    def away(self) -> Outage:
        return deaf(self.service)


class SqlSource(Sqlite, Limited):
    connector = "io.confluent.connect.jdbc.JdbcSourceConnector"

    def prepare(self) -> Config:
        self.recreate()
        polls = {"mode": "incrementing", "incrementing.column.name": "serial", "poll.interval.ms": "100"}
        return {"connection.url": f"jdbc:sqlite:{self.name}"} | polls

    def takes(self, item: Item) -> bool:
        """SQLite itself changes NaN and the negative zero."""
        return item.kind in ("long", "double", "text", "bytes", "flag") and repr(item.value) not in ("nan", "-0.0")

    def feed(self, items: Iterable[Item]) -> None:
        with self.database() as database:
            database.execute("begin immediate")
            for item in items:
                database.execute(f"insert into {self.name} (id, {item.kind}) values (?, ?)", (item.id, item.value))
            database.commit()

    def recreate(self) -> None:
        columns = "serial integer primary key not null, id int, long bigint, double double, text text, bytes blob, flag boolean"
        with self.database() as database:
            database.executescript(f"drop table if exists {self.name}; create table {self.name} ({columns})")


class AivenSqlSource(SqlSource):
    connector = "io.aiven.connect.jdbc.JdbcSourceConnector"


class Postgres(Limited):
    connector = "io.debezium.connector.postgresql.PostgresConnector"
    server: Any = postgres.Postgres
    converter = Limited.converter | {"key.converter": "JsonConverter"}

    def prepare(self) -> Config:
        self.recreate()
        place = {"hostname": "127.0.0.1", "port": str(self.server.port), "dbname": postgres.DATABASE}
        login = {"user": postgres.USER, "password": self.server.password}
        config = {f"database.{key}": value for key, value in (place | login).items()}
        config |= dict.fromkeys(["topic.prefix", "slot.name", "publication.name"], self.name)
        return config | {"plugin.name": "pgoutput", "table.include.list": f"public.{self.name}"} | routed(self.name)

    def takes(self, item: Item) -> bool:
        return item.kind != "text" or "\0" not in item.value

    def feed(self, items: Iterable[Item]) -> None:
        text = lambda value: rf"\x{value.hex()}" if isinstance(value, bytes) else value
        insert = lambda item: f'insert into {self.name} (id, "{item.kind}") values ({item.id}, $v${text(item.value)}$v$);'
        self.server.sql("".join(map(insert, items)))

    def arrived(self) -> list[Row]:
        return [event["after"] for event in super().arrived()]

    def recreate(self) -> None:
        columns = f'id int primary key, long bigint, double float8, "decimal" numeric(60, {SCALE}), text text, bytes bytea, '
        columns += 'flag boolean, "day" date, instant timestamptz'
        self.server.sql(f"drop table if exists {self.name}; create table {self.name} ({columns})")

    @contextlib.contextmanager
    def away(self) -> Iterator[None]:
        self.server.stop()
        try:
            yield
        finally:
            self.server.start()


class BinlogServer(mariadb.MariaDb):
    def __init__(self) -> None:
        super().__init__(mariadb.BINLOG)


class MySql(Postgres):
    connector = "io.debezium.connector.mysql.MySqlConnector"
    server: Any = BinlogServer

    def prepare(self) -> Config:
        self.recreate()
        login = {"hostname": "127.0.0.1", "port": str(self.server.port), "user": mariadb.USER, "password": self.server.password}
        config = {f"database.{key}": value for key, value in login.items()} | {"enable.time.adjuster": "false"}
        config |= {
            "topic.prefix": self.name,
            "table.include.list": f"{mariadb.DATABASE}.{self.name}",
            "include.schema.changes": "false",
        }
        return config | {"time.precision.mode": "connect"} | routed(self.name)

    def takes(self, item: Item) -> bool:
        """The server has no NaN, infinity or negative zero."""
        return item.kind != "double" or repr(item.value) not in ("nan", "inf", "-inf", "-0.0")

    def feed(self, items: Iterable[Item]) -> None:
        def constant(value: object) -> str:
            if isinstance(value, str | bytes):
                return f"x'{(value.encode() if isinstance(value, str) else value).hex()}'"
            return str(value) if isinstance(value, bool) else f"'{str(value).removesuffix('+00:00')}'"

        self.server.sql(
            "".join(f'insert into {self.name} (id, "{it.kind}") values ({it.id}, {constant(it.value)});' for it in items)
        )

    def recreate(self) -> None:
        columns = (
            f'id int primary key, "long" bigint, "double" double, "decimal" decimal(60, {SCALE}), text longtext, bytes longblob, '
        )
        columns += "flag bit, day date, instant datetime(3)"
        self.server.sql(f"drop table if exists {self.name}; create table {self.name} ({columns}) charset utf8mb4")


class MariaDb(MySql):
    connector = "io.debezium.connector.mariadb.MariaDbConnector"


class PlugInSource(Source):
    """A reading is only a number, so an item is two readings: its id and its value."""

    connector = "example.ReadingsSource"

    def prepare(self) -> Config:
        self.path.mkdir()
        self.file = self.path / "hall.readings"
        self.recreate()
        return {"directory": self.name, "topic": self.name}

    def takes(self, item: Item) -> bool:
        return item.kind == "long"

    def feed(self, items: Iterable[Item]) -> None:
        files.append(self.file, [f"{item.id}\n{item.value}" for item in items])

    def feed_bad(self, id: int) -> None:
        files.append(self.file, [str(2**63)])

    def arrived(self) -> list[Row]:
        numbers = [reading["value"] for reading in super().arrived()]
        return [{"id": id, "long": value} for id, value in zip(numbers[::2], numbers[1::2])]

    def recreate(self) -> None:
        self.file.write_text("")

    @contextlib.contextmanager
    def away(self) -> Iterator[None]:
        """A directory takes the place of the file, so that the plan keeps its task."""
        moved = self.file.rename(self.path / "away")
        self.file.mkdir()
        yield
        self.file.rmdir()
        moved.rename(self.file)


ADAPTERS = [FileSource, Mirror, MqttSource, HttpSource, SqlSource, AivenSqlSource, Postgres, MySql, MariaDb, PlugInSource]
