"""Buses are created, reported and deleted."""

from harness.checks import equal, true
from harness.clients import wire
from harness.rules.buses import Bus, event, eventually
from harness.rules.scenes import Scene, ids, refused, scene
from harness.rules.topics import Record

DAY_MS = 86_400_000


@scene("a bus has the documented topics, a connector and a group", partitions=3, retention_ms=DAY_MS, description="Läden")
def parts(bus: Scene) -> None:
    bus.put_rule("all", {"id": "crm", **bus.listener().target()})
    bus.send(*range(5))
    bus.await_idle()
    (report,) = [it for it in bus.rest.call("GET", "/buses") if it["name"] == "parts"]
    equal((report["description"], report["router"]["state"], report["troubles"]), ("Läden", "RUNNING", 0), "the report")
    queue, letters, held, retries = bus.topics.names("_bus.parts.")
    equal((queue[:-8], letters, retries), ("_bus.parts.all.crm.", "_bus.parts.dead-letters", "_bus.parts.retries"), "the topics")
    days = [int(bus.topics.setting(topic, "retention.ms")) / DAY_MS for topic in ("parts", queue, letters, held, retries)]
    equal(days, [1, 7, 14, 14, 7], "the days of retention")
    equal(bus.topics.setting("parts", "message.timestamp.type"), "LogAppendTime", "the timestamps")
    equal([bus.topics.setting(topic, "cleanup.policy") for topic in ("_bus_rules", "_bus_status")], ["compact"] * 2, "policies")
    equal(wire.committed_offsets(bus.node.port, "connect-bus-parts", "parts", 3), bus.topics.ends("parts"), "the positions")


@scene("mistakes about buses are refused by name")
def mistaken(bus: Scene) -> None:
    for body, status, words in (
        ({"name": bus.name}, 409, "exists"),
        ({"name": "a b"}, 400, "name"),
        ({"name": "_bus_rules"}, 400, "_bus_rules"),
        ({"name": "new", "partition": 1}, 400, "`partition`"),
        ({"name": "new", "partitions": 0}, 400, "(?i)partitions"),
        (b"{", 400, "line 1"),
    ):
        refused(bus.rest.ask("POST", "/buses", body), status, words)
    for method, path in (("GET", ""), ("DELETE", ""), ("POST", "/events"), ("PUT", "/rules/a"), ("GET", "/dead-letters")):
        refused(Bus(bus.rest, "absent").ask(method, path, {}), 404, "absent")
    equal(bus.topics.names("absent"), [], "topics of the missing bus")


@scene("the bus default exists without being created")
def implicit(bus: Scene) -> None:
    default = Bus(bus.rest, "default")
    equal(default.call("GET", "/rules"), [], "its rules")
    refused(default.ask("PUT", "/rules/all", {"pattern": "{"}), 400, "pattern")
    refused(default.ask("PUT", "/rules/all", {"description": "a" * 900_000}), 400, "stored form")
    refused(default.ask("DELETE", "/rules/all"), 404, "all")
    equal((bus.topics.names("default"), default.call("GET")["router"]), ([], None), "what refused requests have created")
    default.put_rule("all", bus.to())
    default.publish(event(1))
    equal(ids(bus.topics.await_records(bus.out, 1)), [1], "the events")
    refused(default.ask("DELETE"), 400, "default")


@scene("a rule that is refused creates none of its topics")
def traceless(bus: Scene) -> None:
    refused(bus.ask("PUT", "/rules/all", {"targets": [bus.to()], "description": "a" * 900_000}), 400, "stored form")
    bus.topics.create("traceless-a.b")
    refused(bus.ask("PUT", "/rules/all", {"targets": [bus.to(), bus.to("a_b")]}), 400, "INVALID_TOPIC_EXCEPTION")
    equal(bus.topics.names(bus.out), [], "the topics")


@scene("a change for another revision is refused, and errors have their kinds")
def revised(bus: Scene) -> None:
    bus.put_rule("all")
    old = f"/rules/all?revision={bus.rule('all')['revision']}"
    bus.call("PUT", old, {"description": "first"})
    kind = lambda method, path: bus.ask(method, path, {}).json()["kind"]
    equal([kind("PUT", old), kind("DELETE", old), kind("POST", "/rules/all")], ["raced", "raced", "exists"], "the kinds")
    equal(bus.rule("all")["rule"]["description"], "first", "the rule")
    bus.call("DELETE", "/rules/all")
    equal(kind("PUT", old), "not-found", "the kind for a deleted rule")


@scene("a topic becomes a bus, whose earlier records only a replay routes, by their own timestamps")
def adopting(bus: Scene) -> None:
    bus.topics.create("adopted", {"retention.ms": -1})
    bus.topics.write("adopted", [Record(b"%d" % ms, timestamp_ms=ms) for ms in (1000, 3000, 5000, 1500, 2000)])
    refused(bus.rest.ask("POST", "/buses", {"name": "adopted", "partitions": 2}), 409, "partitions")
    adopted = Bus(bus.rest, "adopted").create()
    adopted.put_rule("all", bus.to())
    adopted.call("POST", "/replays", {"name": "old", "from_ms": 2000, "to_ms": 5000})
    adopted.await_replay("old")
    equal([it.json() for it in bus.routed()], [3000, 2000], "the records")


@scene("a bus with rules or waiting events is not deleted; its topic and its dead letters stay")
def deleted(bus: Scene) -> None:
    bus.put_rule("all", bus.listener(lambda _: 410).target())
    bus.send(1, 2)
    bus.await_target("all", state="paused", lag=2)
    refused(bus.ask("DELETE"), 409, "rules")
    with bus.paused():
        bus.call("DELETE", "/rules/all")
        refused(bus.ask("DELETE"), 409, "wait")
    bus.await_letters(2)
    bus.call("DELETE")
    eventually(lambda: bus.topics.names("_bus.deleted."), ["_bus.deleted.dead-letters"], "the router's topics")
    equal([ids(bus.topics.read(topic)) for topic in ("deleted", "_bus.deleted.dead-letters")], [[1, 2]] * 2, "what stays")
    true(bus.connector not in bus.rest.call("GET", "/connectors"), "the connector stays")


@scene("after a forced deletion, a bus of the same name begins with nothing")
def forced(bus: Scene) -> None:
    bus.put_rule("all", bus.to(), bus.listener(lambda _: 400).target(), bus.listener(lambda _: 410).target())
    bus.call("PUT", "/sources/git", {"kind": "github"})
    bus.send(1)
    bus.await_report(dead_letters=1, waiting=1, troubles=1)
    bus.call("DELETE", "?force=true")
    eventually(lambda: bus.topics.names("_bus.forced."), ["_bus.forced.dead-letters"], "the router's topics")
    bus.create().await_report(rules=0, sources=0, dead_letters=0, waiting=0, troubles=0, lost=0)
    bus.put_rule("all", bus.to(), bus.listener(lambda _: 400).target())
    bus.send(2)
    equal(ids(bus.routed()), [1, 2], "the events")
    equal(bus.await_letters(1)[0]["offset"], 1, "the event of the only letter")


@scene("without its offsets, a router routes what the bus still has again")
def forgotten(bus: Scene) -> None:
    bus.put_rule("all", bus.to())
    bus.send(1, 2)
    bus.await_idle()
    with bus.paused():
        (deletion,) = bus.topics.admin.delete_consumer_groups(["connect-bus-forgotten"]).values()
        deletion.result()
    equal(ids(bus.routed()), [1, 2, 1, 2], "the events")


@scene("a bus has at most 2,000 webhooks and 1,000 sources", is_alone=True)
def full(bus: Scene) -> None:
    target = bus.listener().target()
    # A running router would create all queues.
    bus.rest.change(bus.connector, "pause")
    for number in range(20):
        bus.put_rule(str(number), *[target] * 100)
    refused(bus.ask("PUT", "/rules/more", {"targets": [target]}), 400, "2000 webhooks")
    for number in range(1000):
        bus.call("PUT", f"/sources/{number}", {"kind": "github"})
    refused(bus.ask("PUT", "/sources/more", {"kind": "github"}), 400, "1000 sources")
