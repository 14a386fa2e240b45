"""Events with a registered schema."""

import json
import struct

from harness.checks import equal, search
from harness.nodes.registries import Registry
from harness.rules.buses import eventually
from harness.rules.scenes import Scene, scene
from harness.rules.topics import Record
from suites.connect.parts import plain

REGISTRY = Registry()
AVRO = json.dumps({"type": "record", "name": "Order", "fields": [{"name": "total", "type": "int"}]})
# For each type a schema, and the bytes of a total below 64.
TYPES = {
    "AVRO": (AVRO, lambda total: bytes([total * 2])),
    "PROTOBUF": ('syntax = "proto3"; message Order { int32 total = 1; }', lambda total: bytes([0, 8, total])),
    "JSON": ('{"type": "object"}', lambda total: b'{"total":%d}' % total),
}


def order(subject: str, kind: str, total: int) -> Record:
    schema, encoded = TYPES[kind]
    registered = REGISTRY.call("POST", f"/subjects/{subject}/versions", {"schemaType": kind, "schema": schema})
    return Record(struct.pack(">bi", 0, registered["id"]) + encoded(total))


@scene("a bus waits for its registry; then rules and webhooks see JSON, and topics get the bytes")
def decoded(bus: Scene) -> None:
    with REGISTRY.alone({}, "-b", bus.node.bootstrap):
        records = [order(kind, kind, total) for kind in TYPES for total in (5, 50)]
    hook = bus.listener()
    bus.put_rule("large", bus.to(), hook.target(), pattern={"data": {"total": [50]}})
    bus.topics.write(bus.name, [*records, Record(struct.pack(">bib", 0, 9999, 1))])
    eventually(lambda: "schema registry" in str(bus.call("GET")["router"]), True, "whether the router names its fault")
    bus.await_report(lag=7, dead_letters=0)
    with REGISTRY.alone({}, "-b", bus.node.bootstrap):
        equal([it.value for it in bus.routed()], [it.value for it in records[1::2]], "the records")
        equal([it.json()["data"] for it in hook.await_accepted(3)], [{"total": 50}] * 3, "the data")
        search("9999", bus.await_letters(1)[0]["error"])
        equal(
            [it["offset"] for it in bus.call("GET", "/rules/large/preview")["events"] if it["matches"]], [5, 3, 1], "the preview"
        )


@scene("while one partition and a replay wait for the registry, all else is delivered once", is_alone=True, partitions=2)
def stalled(bus: Scene) -> None:
    hook = bus.listener()
    bus.put_rule("all", hook.target())
    bus.topics.write(bus.name, [Record(value, partition=0) for value in (b"1", struct.pack(">bib", 0, 9998, 1), b"3")])
    bus.call("POST", "/replays", {"name": "again"})
    eventually(lambda: "schema registry" in str(bus.call("GET")["router"]), True, "whether the router names its fault")
    bus.topics.write(bus.name, [Record(b"2", partition=1)])
    equal(sorted(it.json()["data"] for it in hook.await_accepted(3)), [1, 1, 2], "the events and the replayed ones")
    bus.await_report(lag=2, waiting=0)
    with REGISTRY.alone({}, "-b", bus.node.bootstrap):
        equal(bus.await_replay("again")["events"], 3, "the events of the replay")
        bus.await_report(lag=0, waiting=0, dead_letters=2)
    equal(sorted(it.json()["data"] for it in hook.deliveries), [1, 1, 2, 3, 3], "all requests")
    eventually(lambda: bus.call("GET")["router"]["trace"], None, "the trace afterwards")


@scene("an event that the pattern of a replay cannot judge becomes a dead letter", is_alone=True, partitions=1)
def undecodable(bus: Scene) -> None:
    with REGISTRY.alone({}, "-b", bus.node.bootstrap):
        records = [order("AVRO", "AVRO", 5), Record(struct.pack(">bib", 0, 9997, 1)), order("AVRO", "AVRO", 50)]
        bus.topics.write(bus.name, records)
        bus.await_idle()
        bus.put_rule("all", bus.to())
        bus.call("POST", "/replays", {"name": "again", "pattern": {"data": {"total": [50]}}})
        equal(bus.await_replay("again")["events"], 2, "the events of the replay")
        search("9997", bus.await_letters(1, rule="all")[0]["error"])
        equal([it.value for it in bus.routed()], [records[2].value], "the records")


@scene("an int64 of Protobuf matches as a number and as a string, and a string only as a string", is_alone=True, partitions=1)
def wide(bus: Scene) -> None:
    schema = {"schemaType": "PROTOBUF", "schema": 'syntax = "proto3"; message Order { int64 total = 1; string code = 2; }'}
    large = {"total": [{"numeric": [">", 10]}]}
    with REGISTRY.alone({}, "-b", bus.node.bootstrap):
        head = struct.pack(">bib", 0, REGISTRY.call("POST", "/subjects/wide/versions", schema)["id"], 0)
        bus.put_rule("number", bus.to(input_path="$.data.total"), pattern={"data": large})
        bus.put_rule("aws", bus.to(input_path="$.detail.total"), pattern={"detail": large}, view="eventbridge")
        bus.put_rule("text", bus.to(input_path="$.data.total"), pattern={"data": {"total": ["50"]}})
        bus.put_rule("code", bus.to(input="0"), pattern={"data": {"code": [7]}})
        bus.topics.write(bus.name, [Record(head + bytes([8, total, 18, 1]) + b"7") for total in (5, 50)])
        bus.call("POST", "/replays", {"name": "again", "pattern": {"data": large}})
        equal(bus.await_replay("again")["events"], 1, "the events of the replay")
        equal([it.json() for it in bus.routed()], ["50"] * 6, "the results")
        equal([it["matches"] for it in bus.call("GET", "/rules/number/preview")["events"]], [True, False], "the preview")
        consume = ["consume", bus.name, "-e", "--registry", REGISTRY.url, "-f", "%o", "--pattern", json.dumps({"data": large})]
        equal([plain.milena(bus.node, *consume, *more) for more in ([], ["--decode"])], ["1", "1"], "what milena consume selects")
