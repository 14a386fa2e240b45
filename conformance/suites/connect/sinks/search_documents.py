"""What records become in OpenSearch: ids, versions, mappings and data streams."""

from harness.checks import case, equal, search, true
from harness.services.opensearch import OpenSearch
from suites.connect.parts import plain
from suites.connect.sinks.pipe import TOLERANT, Bench, of_page

AIVEN = {"connector.class": "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector"}
APPENDING = {"key.ignore": "true", "behavior.on.null.values": "ignore"}
TYPED = {"value.converter.schemas.enable": "true"}
LOGICAL = "org.apache.kafka.connect.data."
TEXT = {"type": "text", "fields": {"keyword": {"type": "keyword", "ignore_above": 256}}}
INT, INTEGER = {"type": "int32"}, {"type": "integer"}
# The schema of a field, its value in Kafka and in the document, and its mapping.
FIELDS: dict[str, tuple[dict, object, object, dict]] = {
    "byte": ({"type": "int8"}, -128, -128, {"type": "byte"}),
    "short": ({"type": "int16", "optional": True, "default": 3}, None, 3, {"type": "short"}),
    "long": ({"type": "int64"}, 2**63 - 1, 2**63 - 1, {"type": "long"}),
    "float": ({"type": "float"}, 0.5, 0.5, {"type": "float"}),
    "flag": ({"type": "boolean"}, True, True, {"type": "boolean"}),
    "text": ({"type": "string"}, "a\n😀", "a\n😀", TEXT),
    "bytes": ({"type": "bytes"}, "AP8=", "AP8=", {"type": "binary"}),
    "price": ({"type": "bytes", "name": LOGICAL + "Decimal", "parameters": {"scale": "2"}}, "AJY=", 1.5, {"type": "double"}),
    "at": ({"type": "int64", "name": LOGICAL + "Timestamp"}, 10**12, 10**12, {"type": "date"}),
    "day": (INT | {"name": LOGICAL + "Date"}, 20000, 20000, INTEGER),
    "rows": (
        {"type": "array", "items": {"type": "struct", "fields": [INT | {"field": "n"}]}},
        [{"n": 1}],
        [{"n": 1}],
        {"properties": {"n": INTEGER}},
    ),
    "named": (
        {"type": "map", "keys": {"type": "string"}, "values": INT},
        {"a": 1},
        {"a": 1},
        {"properties": {"a": {"type": "long"}}},
    ),
    "pairs": (
        {"type": "map", "keys": INT, "values": INT},
        [[1, 2]],
        [{"key": 1, "value": 2}],
        {"properties": {"key": INTEGER, "value": INTEGER}},
    ),
}
ROW = {
    "schema": {"type": "struct", "fields": [field[0] | {"field": name} for name, field in FIELDS.items()]},
    "payload": {name: field[1] for name, field in FIELDS.items()},
}


def confluent(server: OpenSearch) -> dict[str, str]:
    """The connector of the page."""
    return of_page("connect-search.md", "products-search", {"http://localhost:9200": server.url})


def routed(topic: str) -> dict[str, str]:
    """A transform that renames the topic."""
    return {
        "transforms": "to",
        "transforms.to.type": "RegexRouter",
        "transforms.to.regex": ".+",
        "transforms.to.replacement": topic,
    }


def play(bench: Bench, server: OpenSearch) -> None:
    ids(bench, server, confluent(server))
    moved_keys(bench, server, confluent(server))
    mappings(bench, server, confluent(server))
    streams(bench, server, confluent(server) | APPENDING)
    recreated(bench, server, confluent(server) | TOLERANT)


def recreated(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    numbers = lambda index: sorted(each["n"] for each in server.documents(index).values())
    kinds = {"versioned": {}, "numbered": APPENDING, "streamed": AIVEN | APPENDING | {"data.stream.enabled": "true"}}
    for name, config in kinds.items():
        with case(f"a topic that is created again needs a new index: {name}"), bench.pipe(name, base | config) as pipe:
            pipe.deliver(("a", {"n": 1}), ("b", {"n": 2}))
            pipe.recreate()
            pipe.send(("b", {"n": 3}))
            pipe.fails("has records of an earlier topic.*help: write to a new index")
            pipe.restart(routed(f"new-{name}"))
            pipe.deliver()
            equal((numbers(name), numbers(f"new-{name}")), ([1, 2], [3]), "the documents")


def ids(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    with (
        case("the connector of the page keeps the last value of each key, also in a replay"),
        bench.pipe("Products", base) as pipe,
    ):
        pipe.deliver(("a", {"n": 1}), ("b", {"n": 2}), ("a", {"m": 3}), ("b", None), ("c", None), ('../"ä', {}))
        expected = {"a": (2, {"m": 3}), '../"ä': (5, {})}
        found = lambda: {hit["_id"]: (hit["_version"], hit["_source"]) for hit in server.hits("products")}
        equal(found(), expected, "the documents")
        pipe.replay()
        equal(found(), expected, "the documents after the replay")

    config = base | {"write.method": "UPSERT", "connection.compression": "true", "type.name": "_doc"}
    with case("upserts merge fields, and tombstones delete; with gzip"), bench.pipe("merged", config) as pipe:
        pipe.deliver(("b", {"n": 1}), ("b", None), ("a", {"n": 1}), ("a", {"m": 2}))
        equal(server.documents("merged"), {"a": {"n": 1, "m": 2}}, "the documents")

    config = base | TOLERANT | {"external.version.header": "v", "behavior.on.version.conflict": "report"}
    with case("a header gives the version, and a conflict can be a dead letter"), bench.pipe("versions", config) as pipe:
        pipe.send(("a", {"n": 1}), header="v=70")
        pipe.send(("a", {"n": 2}), header="v=69")
        pipe.deliver(("b", {"n": 3}), header="v=x")
        equal((server.documents("versions"), pipe.dead_keys()), ({"a": {"n": 1}}, ["a", "b"]), "documents and dead letters")

    config = (
        base
        | AIVEN
        | APPENDING
        | {"key.ignore.id.strategy": "none", "routing.type": "value", "routing.type.record.value.path": "/a/b"}
    )
    with case("Aiven's keys: generated ids, and routing by a field"), bench.pipe("sharded", config) as pipe:
        pipe.deliver(("k", {"a": {"b": 7}}), ("k", {"a": {"b": 7}}))
        equal([(hit["_routing"], "+" in hit["_id"]) for hit in server.hits("sharded")], [("7", False)] * 2, "the documents")


def moved_keys(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    of_value = {"transforms": "key,id", "transforms.key.type": "ValueToKey", "transforms.key.fields": "id"}
    of_value |= {"transforms.id.type": "ExtractField$Key", "transforms.id.field": "id"}
    with (
        case("a key that moves to lower offsets is a bad record, but a replay has none"),
        bench.pipe("moving", base | of_value, 2) as pipe,
    ):
        pipe.deliver(*((n, {"id": n % 600, "n": n}) for n in range(1200)))
        pipe.replay()
        pipe.send(("moved", {"id": 0, "n": -1}), partition=1)
        pipe.fails("offset 0 .*if keys have moved, write to a new index")
        # Now this partition has the version of the document as an offset, too.
        pipe.send(*(("other", {"id": 600, "n": n}) for n in range(700)), partition=1)
        pipe.restart(TOLERANT | {"errors.deadletterqueue.topic.name": "moving-dead"})
        pipe.deliver()
        found = server.documents("moving")
        equal((pipe.dead_keys(), found["0"]["n"], found["600"]["n"]), (["moved"], 600, 699), "dead letters and documents")

    with (
        case("a repeated record is not bad if Kafka deletes it and its successor while it waits"),
        bench.pipe("aged", base) as pipe,
    ):
        block = lambda value: server.rest.call("PUT", "/aged/_settings", {"index.blocks.read_only_allow_delete": value})
        pipe.deliver(("a", {"n": 1}), ("a", {"n": 2}))
        block(True)
        pipe.restart({"consumer.override.group.id": "aged-again"})
        pipe.waits("429")
        plain.milena(bench.node, "topic", "empty", "aged")
        block(None)
        pipe.deliver()
        equal(server.documents("aged"), {"a": {"n": 2}}, "the documents")


def mappings(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    with case("a schema gives the mapping, also after a tombstone"), bench.pipe("typed", base | TYPED) as pipe:
        pipe.deliver(("a", None), ("a", ROW))
        equal(server.documents("typed"), {"a": {name: field[2] for name, field in FIELDS.items()}}, "the documents")
        equal(mapping(server, "typed"), {name: field[3] for name, field in FIELDS.items()}, "the mapping")

    config = base | TYPED | {"external.resource.usage": "ALIAS_INDEX", "topic.to.external.resource.mapping": "aliased:alias"}
    with case("an external resource is not created, and keeps its mapping"), bench.pipe("aliased", config) as pipe:
        pipe.send(("a", ROW))
        pipe.fails("has no index, alias or data stream alias")
        server.rest.call("PUT", "/own", {"aliases": {"alias": {}}, "mappings": {"properties": {"text": {"type": "keyword"}}}})
        pipe.restart()
        pipe.deliver()
        equal((list(server.documents("own")), mapping(server, "own")["text"]), (["a"], {"type": "keyword"}), "the index")


def streams(bench: Bench, server: OpenSearch, base: dict[str, str]) -> None:
    config = base | {"data.stream.type": "logs", "data.stream.dataset": "shop", "data.stream.timestamp.field": "at"}
    with case("Confluent's data stream needs a template, and a replay adds nothing"), bench.pipe("clicks", config) as pipe:
        pipe.send(("", {"at": 10**12}))
        pipe.fails("no matching index template.*help: create")
        server.rest.call("PUT", "/_index_template/logs", {"index_patterns": ["logs-*-*"], "data_stream": {}})
        pipe.restart()
        pipe.deliver()
        pipe.replay()
        equal(server.documents("logs-shop-clicks"), {"clicks+0+0": {"at": 10**12, "@timestamp": 10**12}}, "the documents")
        search("the id of a record is already in use.*clicks-0", bench.worker.log.read_text())

    with (
        case("a second event of a key in a data stream is a bad record, but the same event is not"),
        bench.pipe("keyed", config | {"key.ignore": "false"}) as pipe,
    ):
        pipe.deliver(("a", {"n": 1}), ("b", {"n": 0.1}))
        pipe.replay()
        pipe.send(("a", {"n": 2}))
        pipe.fails("offset 2 .*set key.ignore=true")
        pipe.restart(TOLERANT | {"errors.deadletterqueue.topic.name": "keyed-dead"})
        pipe.deliver()
        equal(pipe.dead_keys(), ["a"], "the dead letters")

    config = base | AIVEN | {"data.stream.enabled": "true", "data.streams.existing.index.template.name": "missing"}
    with case("each data stream gets a template if the named one is missing"):
        for name in ("first", "second"):
            with bench.pipe(name, config) as pipe:
                pipe.deliver(("", {}))
                equal([hit["_index"] for hit in server.hits(name)], [f".ds-{name}-000001"], "the indexes of the documents")

    config = base | TYPED | {"connector.class": "OpenSearchSink", "data.stream.enabled": "true", "data.stream.prefix": "all"}
    with (
        case("Aiven's data stream gets a template, a mapping and times"),
        bench.pipe("views", config | {"data.stream.timestamp.field": "seen"}) as pipe,
    ):
        pipe.deliver(("", ROW))
        true(server.documents("all-views")["views+0+0"]["seen"] > 10**12, "the time of the record")
        equal([mapping(server, "all-views")[name]["type"] for name in ("seen", "byte")], ["date", "byte"], "the mapping")

    with case("a data stream in the place of an index is no bad record"), bench.pipe("all-views", base | TOLERANT) as pipe:
        pipe.send(("", {}))
        pipe.fails("only write ops")
        equal(pipe.dead_keys(), [], "the dead letters")


def mapping(server: OpenSearch, index: str) -> dict[str, dict]:
    (found,) = server.rest.call("GET", f"/{index}/_mapping").values()
    return found["mappings"]["properties"]
