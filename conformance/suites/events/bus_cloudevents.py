"""Four SDKs of CloudEvents write JSON, text and bytes in each of their modes, and read them in each mode of a target."""

import datetime
import json
from typing import Any

from harness.checks import case, equal
from harness.rules import buses
from harness.rules.scenes import Scene
from harness.rules.sdks import Message, convert
from harness.rules.topics import Record
from harness.rules.webhooks import Listener

LANGUAGES = ("Python", "JavaScript", "Go", "Java")
# The other SDKs have no batches.
WRITES_BATCHES, READS_BATCHES = ("Go",), ("Go", "JavaScript")
DATA = {
    "application/json": '{"to":"Zoë","total":250.5,"items":[null,true]}'.encode(),
    "text/plain": 'Grüße, "Ada"\n'.encode(),
    "application/octet-stream": bytes(range(256)),
}
ATTRIBUTES = {"subject": "orders/1?a=b", "time": "2026-01-31T12:00:01.250Z", "dataschema": "urn:order:1", "tenant": "a+b"}


def run(world: Any) -> None:
    with world.Node() as node, buses.worker(node) as worker, Listener() as hook:
        bus = Scene(node, worker, "shop")
        topics, webhooks = ("original", "binary", "structured"), ("binary", "structured", "batch")
        targets = [bus.to(mode, mode=mode) for mode in topics] + [hook.target(f"/{mode}") | {"mode": mode} for mode in webhooks]
        bus.create().put_rule("all", *targets, pattern={name: [ATTRIBUTES[name]] for name in ("subject", "tenant")})
        bus.put_rule("data", bus.to("data", mode="binary"), pattern={"data": {"to": ["Zoë"]}})
        sent = [event for language in LANGUAGES for event in write(bus, language)]
        with case("a pattern sees the JSON in the data of each"):
            expected = {it.headers["id"] for it in sent if it.headers["datacontenttype"] == "application/json"}
            equal({it.id for it in bus.routed("data")} ^ expected, set(), "the events with a wrong verdict")
        bus.await_idle()
        outputs = {("kafka", mode): [Message(it.headers, it.value) for it in bus.routed(mode)] for mode in topics}
        for mode in webhooks:
            outputs["http", mode] = [Message(it.headers, it.body) for it in hook.deliveries if it.path == f"/{mode}"]
        for language in LANGUAGES:
            for (binding, mode), messages in outputs.items():
                if mode != "batch" or language in READS_BATCHES:
                    with case(f"{language} reads all events from {binding} in the mode {mode}"):
                        compare(convert(language, [(binding, "read", it) for it in messages]), sent)
        with case("Python, the only SDK that escapes headers, gets any text back"):
            event = Message(buses.event('ü "100%"\n', datacontenttype="text/plain", **ATTRIBUTES), b"a")
            ((headers, body),), before = convert("Python", [("http", "binary", event)]), len(hook.deliveries)
            bus.call("POST", "/events", body, headers)
            got = [Message(it.headers, it.body) for it in hook.await_accepted(before + 3)[before:] if it.path != "/batch"]
            compare(convert("Python", [("http", "read", it) for it in got]), [event] * 2)


def write(bus: Scene, language: str) -> list[Message]:
    ways = [(binding, mode) for binding in ("http", "kafka") for mode in ("binary", "structured")]
    sent = []
    for binding, mode in ways + [("http", "batch")] * (language in WRITES_BATCHES):
        with case(f"{language} writes to {binding} in the mode {mode}"):
            named = lambda kind: buses.event(f"{language}/{binding}/{mode}/{kind}", datacontenttype=kind, **ATTRIBUTES)
            events = [Message(named(kind), data) for kind, data in DATA.items()]
            for headers, body in convert(language, [(binding, mode, event) for event in events]):
                if binding == "http":
                    bus.call("POST", "/events", body, headers)
                else:
                    bus.topics.write(bus.name, [Record(body, headers=headers)])
            sent += events
            equal([it.id for it in bus.routed("binary")[-len(DATA) :]], [it.headers["id"] for it in events], "the routed events")
    return sent


def compare(found: list[Message], sent: list[Message]) -> None:
    def meaning(event: Message) -> tuple[object, ...]:
        attributes = {**event.headers, "time": datetime.datetime.fromisoformat(event.headers["time"])}
        return sorted(attributes.items()), json.loads(event.body) if "json" in attributes["datacontenttype"] else event.body

    equal(len(found), len(sent), "the number of events")
    for got, expected in zip(*(sorted(events, key=lambda it: it.headers["id"]) for events in (found, sent))):
        equal(meaning(got), meaning(expected), expected.headers["id"])
