"""Earlier events meet today's rules."""

import time

from harness.checks import equal, true
from harness.rules.buses import event
from harness.rules.scenes import Scene, ids, refused, scene
from harness.rules.topics import Record


def start(bus: Scene, name: str, **members: object) -> None:
    bus.call("POST", "/replays", {"name": name, "from_ms": 0, **members})


@scene("a replay selects by time, rules and pattern")
def replayed(bus: Scene) -> None:
    times = []
    for first in (0, 10, 20):
        bus.publish(event(first), event(first + 1, "refund"), event(first + 2))
        times.append(bus.topics.read(bus.name)[-3].timestamp_ms)
    bus.put_rule("a", bus.to("a"))
    bus.put_rule("b", bus.to("b"))
    start(bus, "middle", from_ms=times[1], to_ms=times[2], rules=["a"])
    ended = bus.await_replay("middle")
    equal([ended[name] for name in ("events", "remaining", "lost", "begins_late")], [3, 0, 0, False], "the counts")
    start(bus, "refunds", pattern={"detail-type": ["refund"]}, view="eventbridge")
    bus.await_replay("refunds")
    start(bus, "future", from_ms=times[2] + 3_600_000)
    equal(bus.await_replay("future")["events"], 0, "the events of the future")
    equal([ids(bus.routed(topic)) for topic in "ab"], [[10, 11, 12, 1, 11, 21], [1, 11, 21]], "the events")
    equal([it["name"] for it in bus.call("GET", "/replays")], ["future", "middle", "refunds"], "the list")


@scene("a replayed event has the name of its replay, and a new webhook-id")
def named(bus: Scene) -> None:
    hook = bus.listener()
    bus.put_rule("all", bus.to(), hook.target())
    bus.put_rule("wrapped", bus.to("wrapped"), view="eventbridge")
    bus.send(1)
    bus.topics.write(bus.name, [Record(b"2")])
    hook.await_accepted(2)
    start(bus, "again")
    bus.await_replay("again")
    names, records = [None, None, "again", "again"], bus.routed()
    equal([it.json().get("replayname") for it in hook.await_accepted(4)], names, "the attributes")
    equal([it.json().get("replay-name") for it in bus.routed("wrapped")], names, "the members")
    equal((records[2].headers["ce_replayname"], records[3].headers["replay-name"]), ("again", "again"), "the headers")
    equal(len(hook.attempts), 4, "the different ids")


@scene("a replay keeps its rate, and continues once after a restart of its router")
def paced(bus: Scene) -> None:
    bus.send(*range(101))
    bus.put_rule("all", bus.to())
    begun = time.monotonic()
    start(bus, "slow", rate=20)
    bus.await_replay("slow", "running")
    with bus.paused():
        true(bus.call("GET", "/replays/slow")["remaining"] > 0, "the replay has ended before the pause")
    equal(bus.await_replay("slow")["events"], 101, "the count")
    true(time.monotonic() - begun > 4.9, "100 events took less than five seconds")
    equal(ids(bus.routed()), list(range(101)), "the events")


@scene("ten replays run beside new events, and can be cancelled")
def cancelled(bus: Scene) -> None:
    bus.send(*range(500))
    bus.put_rule("all", bus.to())
    for number in range(10):
        start(bus, str(number), rate=2)
    for members, status, words in (
        ({}, 400, "10 replays"),
        ({"name": "0"}, 409, "exists"),
        ({"rules": ["absent"]}, 404, "absent"),
        ({"from_ms": 5, "to_ms": 5}, 400, "before its end"),
    ):
        refused(bus.ask("POST", "/replays", {"name": "more", **members}), status, words)
    bus.send("during")
    true("during" in ids(bus.routed()), "a new event waits")
    equal({bus.call("POST", f"/replays/{number}/cancel")["state"] for number in range(10)}, {"cancelled"}, "the states")
    bus.send("after")
    bus.await_idle()
    start(bus, "last", rate=1, pattern={"id": ["0", "1", "2"]})
    bus.await_replay("last")
    equal(ids(bus.routed())[-4:], ["after", 0, 1, 2], "the last events")


@scene("a replay says what retention has taken before and after its start")
def late(bus: Scene) -> None:
    bus.put_rule("all", bus.to())
    bus.send(1, 2, 3)
    bus.await_idle()
    with bus.paused():
        start(bus, "overtaken")
        bus.topics.empty(bus.name)
        bus.send(4)
        start(bus, "late")
    ended = [bus.await_replay(name) for name in ("overtaken", "late")]
    equal([(it["events"], it["lost"], it["begins_late"]) for it in ended], [(0, 3, False), (1, 0, True)], "the counts")
