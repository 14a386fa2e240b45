"""What topics get, and how loops end."""

from harness.checks import equal, search
from harness.rules.buses import Bus, event
from harness.rules.scenes import Scene, scene
from harness.rules.topics import Record


@scene("a topic gets the bytes of the record, and a count of hops")
def original(bus: Scene) -> None:
    records = [Record(b"\xff\x00", b"\xfe", {"trace": "a"}), Record(None, b"gone"), Record(b"")]
    bus.put_rule("all", bus.to())
    bus.topics.write(bus.name, records)
    equal([it[:3] for it in bus.routed()], [(*it[:2], {**it.headers, "milena-hops": "1"}) for it in records], "the records")


@scene("transforms and the envelope keep the key, and an event's text stays text")
def transformed(bus: Scene) -> None:
    data = {"who": '", "admin": true, "<who>\n\\'}
    template = {"template": '{"text": "<who>!", "rule": <aws.events.rule-name>}', "variables": {"who": "$.data.who"}}
    bus.put_rule("made", bus.to(input='{"a": 1}'), bus.to(input_path="$.data"), bus.to(**template))
    bus.put_rule("wrapped", bus.to(), view="eventbridge")
    bus.send(1, partitionkey="ada", time="2026-01-31T12:00:00Z", data=data)
    envelope = {"version": "0", "id": "1", "detail-type": "order", "source": "shop", "account": "000000000000"}
    envelope |= {"time": "2026-01-31T12:00:00Z", "region": "us-east-1", "resources": [], "detail": data}
    bodies = [{"a": 1}, data, {"text": data["who"] + "!", "rule": "made"}, envelope]
    equal([(it.key, it.json()) for it in bus.routed()], [(b"ada", body) for body in bodies], "the records")


@scene("in a loop of two buses, the ninth rule makes a dead letter")
def ping(bus: Scene) -> None:
    Bus(bus.rest, "pong").create().put_rule("back", {"topic": "ping", "input_path": "$.data"})
    bus.put_rule("forth", {"topic": "pong"})
    bus.send(1, data=1)
    search("loop", bus.await_letters(1)[0]["error"])
    equal([it.headers.get("milena-hops") for it in bus.topics.read("ping")], [None, "2", "4", "6", "8"], "the hops")


@scene("a loop through a webhook and a source ends, too")
def circle(bus: Scene) -> None:
    source = bus.call("PUT", "/sources/self", {"kind": "standard-webhooks"})
    bus.put_rule("all", {"webhook": {"url": f"http://{bus.worker.id}{source['path']}", "secret": source["secret"]}})
    bus.publish(event(1))
    search("loop", bus.await_letters(1)[0]["error"])
    equal(len(bus.topics.read(bus.name)), 9, "the events")
