"""Topics that refuse some records."""

from harness.checks import equal, true
from harness.rules.buses import BATCH, event
from harness.rules.scenes import Scene, ids, scene
from harness.rules.topics import Record


@scene("a compacted target refuses two events without keys; the others of their batch arrive once and in order")
def compacted(bus: Scene) -> None:
    bus.topics.create(bus.out, {"cleanup.policy": "compact"})
    bus.put_rule("all", bus.to(), bus.to("other"))
    with bus.paused():
        bus.publish(*(event(it, partitionkey=None if it in (17, 80) else str(it)) for it in range(100)))
    equal(ids(bus.routed()), [it for it in range(100) if it not in (17, 80)], "the events")
    equal([it["offset"] for it in bus.await_letters(2)], [17, 80], "the letters")
    equal(ids(bus.routed("other")), list(range(100)), "the events of the other target")


@scene("if a target refuses every third event, each event is in the topic or a letter")
def many(bus: Scene) -> None:
    bus.topics.create(bus.out, {"cleanup.policy": "compact"})
    bus.put_rule("all", bus.to())
    bus.publish(*(event(it, partitionkey=str(it) if it % 3 else None) for it in range(300)))
    equal(sorted(ids(bus.routed()) + ids(bus.topics.read("_bus.many.dead-letters"))), list(range(300)), "events and letters")


@scene("a target with small batches gets all small events, and a large one is a letter")
def narrow(bus: Scene) -> None:
    bus.topics.create(bus.out, {"max.message.bytes": 4000})
    bus.put_rule("all", bus.to())
    bus.publish(*(event(it, data="a" * (5000 if it == 50 else 500)) for it in range(100)))
    equal(ids(bus.routed()), [it for it in range(100) if it != 50], "the events")
    equal(bus.await_letters(1)[0]["offset"], 50, "the letter")


@scene("if a bus refuses an event of a batch, the answer says which events it has")
def refusing(bus: Scene) -> None:
    bus.topics.configure(bus.name, "cleanup.policy", "compact")
    events = [event(it, partitionkey=None if it == 5 else str(it)) for it in range(10)]
    answer = bus.ask("POST", "/events", events, {"content-type": BATCH})
    taken = [number for number, result in enumerate(answer.json()["events"]) if "offset" in result]
    true(answer.status == 400 and 5 not in taken, f"the answer is {answer}")
    bus.send("next", partitionkey="a")
    equal(ids(bus.topics.read(bus.name)), [*taken, "next"], "the events")


@scene("an event of 14 MiB reaches a webhook, and one of 16 MiB is a letter with only its place")
def huge(bus: Scene) -> None:
    hook = bus.listener()
    bus.topics.configure(bus.name, "max.message.bytes", 20 << 20)
    bus.put_rule("all", hook.target() | {"mode": "binary"})
    bus.topics.write(bus.name, [Record(b"a" * size, headers={"content-type": "text/plain"}) for size in (14 << 20, 16 << 20, 1)])
    equal(sorted(len(it.body) for it in hook.await_accepted(2)), [1, 14 << 20], "the sizes")
    equal([(it["partition"], it["offset"], it["event"]) for it in bus.await_letters(1)], [(0, 1, None)], "the letter")


@scene("a topic for dead letters gets a copy of each; one that it refuses makes no second letter")
def copied(bus: Scene) -> None:
    bus.topics.create(bus.out, {"cleanup.policy": "compact"})
    bus.put_rule("a", bus.to(dead_letter_topic="copied-letters"))
    bus.put_rule("b", bus.to(dead_letter_topic=bus.out))
    bus.send(1)
    equal(sorted(it["rule"] for it in bus.await_letters(2)), ["a", "b"], "the letters")
    equal(ids(bus.topics.await_records("copied-letters", 1)), [1], "the copies")
    true("copied-out has no copy" in bus.target("b")["dead_letter_error"], "the status is silent about the copy")
