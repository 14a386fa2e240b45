"""The records that requests become."""

import json

from harness.checks import equal
from harness.rules.buses import BATCH, STRUCTURED, event
from harness.rules.scenes import Scene, ids, refused, scene
from harness.rules.topics import Record


@scene("each form of a CloudEvent becomes a record in binary mode, which keeps the types of JSON")
def forms(bus: Scene) -> None:
    whole = event(1, subject="Grüße 100%", partitionkey="ada", priority=5, urgent=True, data={"total": 1})
    texts = event(1, subject="Grüße 100%", partitionkey="ada", priority="5", urgent="true")
    binary = {f"ce-{name}": value for name, value in texts.items()} | {"ce-subject": "Gr%C3%BC%C3%9Fe%20100%25"}
    requests = [(whole, {"content-type": STRUCTURED}), (whole, {}), ([whole], {"content-type": BATCH}), (whole["data"], binary)]
    for offset, (body, headers) in enumerate(requests):
        answer = bus.ask("POST", "/events", body, headers)
        equal((answer.status, answer.json()), (202, {"events": [{"partition": 0, "offset": offset}]}), "the answer")
    headers = {f"ce_{name}": value for name, value in texts.items()} | {"content-type": "application/json"}
    typed = headers | {"milena-typed": "priority,urgent"}
    expected = [(b'{"total": 1}', b"ada", it) for it in (typed, typed, typed, headers)]
    equal([it[:3] for it in bus.topics.read(bus.name)], expected, "the records")


@scene("other bodies and records are events with the name of the bus as source and type")
def plain(bus: Scene) -> None:
    bus.put_rule("all", bus.to(mode="structured"), pattern={"source": ["plain"], "type": ["plain"]})
    for body, kind in ((b'{"a":1}', "application/x-www-form-urlencoded"), (b"12", "text/plain"), (b"\xff", "image/png")):
        bus.call("POST", "/events", body, {"content-type": kind})
    bus.topics.write(bus.name, [Record(None, b"gone"), Record(b"{", b"\xff")])
    events = [it.json() for it in bus.routed()]
    equal([it["id"] for it in events], [f"plain-0-{offset}" for offset in range(5)], "the ids")
    equal([it.get("data", it.get("data_base64")) for it in events], [{"a": 1}, "12", "/w==", None, "{"], "the data")


@scene("an invalid event fails its whole request")
def invalid(bus: Scene) -> None:
    for body, headers, words in (
        (event(""), {}, "attribute id"),
        (event(1, specversion="0.3"), {}, "specversion"),
        (event(1, time="noon"), {}, "time"),
        (event(1, Bad_Name="a"), {}, "Bad_Name"),
        (event(1, nested={}), {}, "nested"),
        (event(1, data=1, data_base64="AA=="), {}, "both"),
        (b"", {}, "no body"),
        (b"\xff", {"content-type": STRUCTURED}, "UTF-8"),
        (b"a", {"content-type": "application/cloudevents+avro"}, "avro"),
        (b"a", {"ce-id": "1"}, "specversion"),
        ([event(1), event(2, type="")], {"content-type": BATCH}, "event 2.*type"),
        ([event(1)] * 10_001, {"content-type": BATCH}, "10000"),
    ):
        refused(bus.ask("POST", "/events", body, headers), 400, words)
    equal(bus.topics.read(bus.name), [], "the records")


@scene("an event that is too large for the topic fails alone")
def oversized(bus: Scene) -> None:
    answer = bus.ask("POST", "/events", [event(1), event(2, data="a" * 1_100_000), event(3)], {"content-type": BATCH})
    equal((answer.status, [it.get("offset") for it in answer.json()["events"]]), (400, [0, None, 1]), "the results")
    equal(ids(bus.topics.read(bus.name)), [1, 3], "the records")


@scene("a batch of 10,000 events reaches a topic once, with each key in order", partitions=3)
def batch(bus: Scene) -> None:
    bus.put_rule("all", bus.to())
    places = bus.publish(*(event(number, partitionkey=str(number % 10)) for number in range(10_000)))
    equal(len(set(map(json.dumps, places))), 10_000, "the different places")
    by_key = lambda numbers: sorted(numbers, key=lambda number: number % 10)
    equal(by_key(ids(bus.routed())), by_key(range(10_000)), "the events")
