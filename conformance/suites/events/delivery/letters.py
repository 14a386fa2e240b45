"""Dead letters, and their way back."""

import json

from harness.checks import equal, search, true
from harness.rules.buses import eventually
from harness.rules.scenes import Scene, ids, refused, scene
from harness.rules.webhooks import Reply


@scene("a dead letter has the event, its route, the status and the attempts, but nothing of the answer's body")
def content(bus: Scene) -> None:
    hook = bus.listener(lambda _: Reply(500, body=b"internals"))
    bus.put_rule("all", hook.target(max_attempts=3) | {"id": "crm"})
    bus.send(1, partitionkey="ada", data=5)
    (letter,), (record,) = bus.await_letters(1), bus.topics.read("_bus.content.dead-letters")
    equal([letter[name] for name in ("rule", "target", "status", "attempts")], ["all", "crm", 500, 3], "the letter")
    equal(hook.attempts, {letter["webhook_id"]: 3}, "the requests")
    equal((record.id, record.key, record.value), ("1", b"ada", b"5"), "the record")
    search(r'"all".*"crm".*"attempts": 3.*"error".*"status": 500', json.dumps(json.loads(record.headers["milena-bus"])))
    true("internals" not in f"{letter} {record} {bus.rule('all')}", "the body is kept")
    equal(bus.metric("milena_bus_dead_letters"), 1, "the metric")


@scene("letters are listed in pages, and by rule and target")
def pages(bus: Scene) -> None:
    hook = bus.listener(lambda _: 400)
    bus.put_rule("a", hook.target(), hook.target())
    bus.put_rule("b", hook.target())
    bus.send(*range(40))
    bus.await_report(dead_letters=120)
    counts = [len(bus.letters(**query)) for query in ({}, {"rule": "a"}, {"rule": "a", "target": "2"}, {"limit": 7})]
    equal(counts, [100, 80, 40, 7], "the lengths of the lists")
    first = bus.call("GET", "/dead-letters")
    second = bus.call("GET", f"/dead-letters?from={first['next']}")
    equal(sorted(it["webhook_id"] for it in first["letters"] + second["letters"]), sorted(hook.attempts), "both pages")
    equal(second["next"], None, "what follows")
    refused(bus.ask("GET", "/dead-letters?rule=c"), 404, "rule c")


@scene("a send-back reaches only its target, once, and with the same webhook-id; a discard reaches none")
def returned(bus: Scene) -> None:
    chosen, other = (bus.listener(lambda it: 422 if it.attempt < 3 else 200) for _ in range(2))
    bus.put_rule("all", chosen.target(), other.target(), bus.to())
    bus.send(1, 2, 3)
    bus.await_letters(6)
    equal(bus.settle("send-back", rule="all", target="1", rate=5)["events"], 3, "the count")
    chosen.await_requests(6)
    bus.await_report(dead_letters=6, waiting=0)
    with bus.paused():
        twice = [bus.call("POST", "/dead-letters/send-back", {"rule": "all", "target": "1"})["name"] for _ in range(2)]
    equal(sum(bus.await_replay(name)["events"] for name in twice), 3, "the count of two send-backs at once")
    bus.settle("discard")
    bus.await_report(dead_letters=0, waiting=0)
    equal((list(chosen.attempts.values()), len(other.deliveries), ids(bus.routed())), ([3] * 3, 3, [1, 2, 3]), "the deliveries")
    refused(bus.ask("POST", "/dead-letters/send-back", {}), 409, "no dead letters")


@scene("the events that wait for a removed webhook become dead letters, and its queue is deleted")
def removed(bus: Scene) -> None:
    hook = bus.listener(lambda _: 500)
    # The pause would repeat an event that has passed another.
    bus.put_rule("all", hook.target(concurrency=1))
    bus.send(*range(20))
    bus.await_target("all", state="down")
    with bus.paused():
        bus.send(20)
        bus.put_rule("all")
    equal({it["error"] for it in bus.await_letters(21)}, {"the target was removed"}, "the errors")
    eventually(lambda: bus.topics.names("_bus.removed.all."), [], "the queues")
    refused(bus.ask("POST", "/dead-letters/send-back", {}), 409, "removed")
    hook.answer = lambda _: 200
    bus.put_rule("all", hook.target())
    bus.settle("send-back")
    equal(sorted(ids(hook.await_accepted(21))), list(range(21)), "the events")


@scene("expired letters are counted until they are settled")
def expired(bus: Scene) -> None:
    bus.put_rule("all", bus.listener(lambda _: 400).target())
    for verb in ("send-back", "discard"):
        bus.send(1, 2)
        bus.await_letters(2)
        bus.topics.empty("_bus.expired.dead-letters")
        equal((bus.letters(), bus.call("GET")["dead_letters"]), ([], 2), "the list and the count")
        bus.settle(verb)
        bus.await_report(dead_letters=0)
