"""The adapters of the sinks for files, services and databases."""

from harness.services import mosquitto, opensearch, redis
from suites.connect.kit.adapter import Config, Outage, Sink, Sqlite, deaf
from suites.connect.kit.items import Item, Row, parsed, unpacked
from suites.connect.lake.site import typed
from suites.connect.parts.web_services import Service
from suites.connect.sinks import redis_sink
from suites.connect.sinks.pipe import TOLERANT
from suites.connect.sql import site


class KeepsAll(Sink):
    """No setting of the class skips a record, so the unwanted one is a bad one."""

    lax = TOLERANT | {"errors.deadletterqueue.topic.name": ""}

    def feed_unwanted(self, id: int) -> None:
        self.feed_bad(id)


class FileSink(KeepsAll):
    connector = "org.apache.kafka.connect.file.FileStreamSinkConnector"
    exempt = {"absent": "a file has no service"}
    bad = "no JSON"

    def prepare(self) -> Config:
        self.path.touch()
        return {"file": self.name}

    def takes(self, item: Item) -> bool:
        return item.kind == "text"

    def value(self, item: Item) -> object:
        return typed({"type": "string"}, item.packed().decode())

    def arrived(self) -> list[Row]:
        return unpacked(self.path.read_bytes())


class HttpSink(Sink):
    connector = "io.confluent.connect.http.HttpSinkConnector"
    bad = Item(2, "text", "bad").typed()
    strict = {"batch.max.size": "50"}
    lax = {"behavior.on.null.values": "ignore"}

    def prepare(self) -> Config:
        self.service = self.ending.enter_context(Service())
        return {"http.api.url": self.service.url, "request.body.format": "json"}

    def arrived(self) -> list[Row]:
        """As at a service that ignores a request whose `Idempotency-Key` it knows."""
        bodies = {key: body for _, key, body in reversed(self.service.taken)}
        return [row for body in bodies.values() for row in parsed(body)]

    def away(self) -> Outage:
        return deaf(self.service)


class SqlSink(Sqlite, KeepsAll):
    connector = "io.confluent.connect.jdbc.JdbcSinkConnector"
    own = site.CREATE
    bad = typed({"type": "string"}, "no struct")

    def prepare(self) -> Config:
        return {"connection.url": f"jdbc:sqlite:{self.name}"} | self.own

    def arrived(self) -> list[Row]:
        has_table = self.select(f"select name from sqlite_master where name = '{self.name}'")
        return has_table and self.select(f"select * from {self.name}")


class AivenSqlSink(SqlSink):
    connector = "io.aiven.connect.jdbc.JdbcSinkConnector"
    own = site.CREATE | site.EXACT


class DebeziumSqlSink(SqlSink):
    connector = "io.debezium.connector.jdbc.JdbcSinkConnector"
    own = {"schema.evolution": "basic"}
    lax = {"delete.enabled": "false"}
    feed_unwanted = Sink.feed_unwanted


class PlugInSink(Sqlite, KeepsAll):
    connector = "example.ReadingsSink"
    bad = typed(None, {"sensor": "2", "value": 2**63})

    def prepare(self) -> Config:
        return {"database": self.name}

    def takes(self, item: Item) -> bool:
        return item.kind == "long"

    def value(self, item: Item) -> object:
        return typed(None, {"sensor": str(item.id), "value": item.value})

    def arrived(self) -> list[Row]:
        return self.select("select cast(sensor as integer) as id, value as long from readings")


class Redis(KeepsAll):
    connector = "com.redis.kafka.connect.RedisSinkConnector"
    server = redis.Redis

    def prepare(self) -> Config:
        self.server.call("FLUSHALL")
        marks = {"dedupe.id": "offset"}
        return {"redis.uri": f"{self.server.url}/1", "redis.type": "STRING", "redis.keyspace": ""} | marks

    def feed_bad(self, id: int) -> None:
        self.keyless_id = id
        self.pipe.send(("", Item(id).typed()))

    def dead_ids(self) -> set[int]:
        return {int(key or self.keyless_id) for key in self.pipe.dead_keys()}

    def arrived(self) -> list[Row]:
        keys = self.server.call("KEYS", "[0-9]*", database=1)
        return keys and list(map(parsed, self.server.printed("-n", 1, "--raw", "MGET", *keys).splitlines()))


class CustenborderRedis(Redis):
    connector = redis_sink.CUSTENBORDER

    def prepare(self) -> Config:
        self.server.call("FLUSHALL")
        return redis_sink.of_custenborder(self.server)


class MqttSink(KeepsAll):
    connector = "io.confluent.connect.mqtt.MqttSinkConnector"
    server = mosquitto.Mosquitto
    bad = Item(2, "text", "x" * 1000).typed()

    def prepare(self) -> Config:
        self.printed = self.ending.enter_context(self.server.subscriber(self.name))
        return {"mqtt.server.uri": self.server.uri, "mqtt.message.max.bytes": "1000"} | self.server.login

    def arrived(self) -> list[Row]:
        return list(map(parsed, self.printed()))


class Elasticsearch(Sink):
    connector = "io.confluent.connect.elasticsearch.ElasticsearchSinkConnector"
    server = opensearch.OpenSearch
    bad = typed(None, {"id": "no number"})

    def prepare(self) -> Config:
        return {"connection.url": self.server.url}

    def arrived(self) -> list[Row]:
        self.server.rest.ask("POST", f"/{self.name}/_refresh")
        answer = self.server.rest.ask("GET", f"/{self.name}/_search?size=1000")
        return [hit["_source"] for hit in parsed(answer.body)["hits"]["hits"]] if answer.status == 200 else []


class OpenSearch(Elasticsearch):
    connector = "io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector"


class FormerOpenSearch(Elasticsearch):
    connector = "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector"


ADAPTERS = [FileSink, HttpSink, SqlSink, AivenSqlSink, DebeziumSqlSink, PlugInSink]
ADAPTERS += [Redis, CustenborderRedis, MqttSink, Elasticsearch, OpenSearch, FormerOpenSearch]
