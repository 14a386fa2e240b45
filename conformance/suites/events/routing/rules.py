"""Rules are saved, tried and changed."""

import json
from concurrent.futures import ThreadPoolExecutor

from harness.checks import equal, search
from harness.rules.buses import event
from harness.rules.scenes import Scene, ids, refused, scene

LARGE = {"type": ["order"], "data": {"total": [{"numeric": [">", 100]}]}}


@scene("patterns, their texts, conditions and EventBridge's view select events")
def selecting(bus: Scene) -> None:
    rules = {
        "all": ({}, [1, 2, 3]),
        "object": ({"pattern": LARGE}, [2]),
        "text": ({"pattern": json.dumps(LARGE)}, [2]),
        "condition": ({"pattern": {"type": ["order"]}, "condition": "event.data.total < 100"}, [1]),
        "view": ({"pattern": {"detail-type": ["order"], "detail": {"total": [20]}}, "view": "eventbridge"}, [1]),
    }
    for name, (members, _) in rules.items():
        bus.put_rule(name, bus.to(name, mode="original"), **members)
    bus.publish(event(1, data={"total": 20}), event(2, data={"total": 250}), event(3, "refund"))
    equal({name: ids(bus.routed(name)) for name in rules}, {name: it[1] for name, it in rules.items()}, "the matches")


@scene("POST creates a rule, PUT replaces it, and what GET shows can be saved again")
def saving(bus: Scene) -> None:
    rule = {"pattern": LARGE, "description": "große", "notes": {"team": [1]}, "targets": [bus.to(), bus.to(id="1")]}
    equal([bus.ask(method, "/rules/a", rule).status for method in ("POST", "POST", "PUT")], [201, 409, 200], "the answers")
    shown = bus.rule("a")["rule"]
    equal((shown["description"], shown["notes"], shown["enabled"]), ("große", {"team": [1]}, True), "the members")
    equal([it["id"] for it in shown["targets"]], ["2", "1"], "the ids of the targets")
    equal(bus.ask("PUT", "/rules/b", shown).status, 201, "the answer for a copy")
    equal([it["rule"] for it in bus.call("GET", "/rules")], [shown, shown], "the rules")
    equal([bus.ask(method, "/rules/a").status for method in ("DELETE", "DELETE", "GET")], [204, 404, 404], "the deletion")


@scene("a bad rule is refused with its place, and leaves nothing")
def bad_rules(bus: Scene) -> None:
    hook = bus.listener()
    for members, words in (
        ({"pattern": '{"type":\n"order"}'}, "line 2, column 1"),
        ({"pattern": {"a": ["b" * 4096]}}, "4,096"),
        ({"patern": {}}, "patern"),
        ({"condition": "event.a <"}, "condition"),
        ({"schedule": "rate(1 week)"}, "schedule"),
        ({"view": "aws"}, "aws"),
        ({"targets": [bus.to()] * 101}, "100 targets"),
        ({"targets": [bus.to(id="a")] * 2}, "two targets"),
    ):
        refused(bus.ask("PUT", "/rules/a", {"targets": [bus.to()], **members}), 400, words)
    for target, words in (
        ({}, "topic or a webhook"),
        ({"topic": "__consumer_offsets"}, "__consumer_offsets"),
        ({"topic": "_bus_rules"}, "_bus_rules"),
        ({"topic": bus.name}, "own bus"),
        (bus.to(mode="batch"), "batch"),
        (bus.to(mode="binary", input_path="$"), "only one"),
        (bus.to(template="<who>"), "who"),
        (hook.target() | {"mode": "original"}, "original"),
        (hook.target("/<who>"), "variable"),
        (hook.target(url="ftp://127.0.0.1/"), "url"),
        (hook.target(retries=3), "retries"),
        (hook.target(secret="whsec_"), "secret"),
        (hook.target(method="CONNECT"), "method"),
        (hook.target(headers={"Webhook-Id": "a"}), "Webhook-Id"),
        *((hook.target(**{name: 0}), name) for name in ("rate", "concurrency", "timeout_ms", "max_age_ms", "max_attempts")),
    ):
        refused(bus.ask("PUT", "/rules/a", {"targets": [bus.to(), target]}), 400, words)
    equal((bus.call("GET", "/rules"), bus.topics.names(bus.out)), ([], []), "rules and topics")


@scene("100 rules may lack an exact value, also if they are saved at the same time")
def costly(bus: Scene) -> None:
    save = lambda number: bus.ask("PUT", f"/rules/{number}", {"pattern": {"data": [{"numeric": [">", number]}]}}).status
    with ThreadPoolExecutor(4) as pool:
        equal(sorted(pool.map(save, range(103))), [201] * 100 + [400] * 3, "the answers")
    equal(bus.ask("PUT", "/rules/cheap", {"pattern": LARGE}).status, 201, "the answer for a rule with a value")


@scene("an event meets the version of its own time, also if the router is behind", partitions=2)
def versions(bus: Scene) -> None:
    changes = (
        lambda: None,
        lambda: bus.put_rule("r", bus.to("a")),
        lambda: bus.put_rule("r", bus.to("b")),
        lambda: bus.call("POST", "/rules/r/disable"),
        lambda: bus.call("POST", "/rules/r/enable"),
        lambda: bus.put_rule("r", bus.to("b"), pattern={"type": ["refund"]}),
        lambda: bus.call("DELETE", "/rules/r"),
        lambda: bus.put_rule("r", bus.to("a")),
        lambda: bus.call("DELETE", "/rules/r"),
    )
    with bus.paused():
        for number, change in enumerate(changes):
            change()
            bus.send(number, partitionkey=str(number))
        equal(bus.call("GET")["lag"], len(changes), "the lag")
    equal([sorted(ids(bus.routed(topic))) for topic in "ab"], [[1, 7], [2, 4]], "the events")


@scene("a test and a preview give verdicts, reasons and bodies, and send nothing")
def trying(bus: Scene) -> None:
    events = [event(total, data={"total": total}) for total in range(80, 103)]
    bus.publish(*events)
    bus.put_rule("large", bus.to(input_path="$.data.total"), pattern=LARGE)
    small, large = (bus.call("POST", "/rules/large/test", events[at]) for at in (0, -1))
    equal((small["matches"], large["matches"], large["targets"][0]["body"]), (False, True, "102"), "the tests")
    search("data.total is 80", small["reasons"][0])
    equal([it["matches"] for it in bus.call("GET", "/rules/large/preview")["events"]], [True] * 2 + [False] * 18, "the preview")
    unsaved = bus.call("POST", "/preview?limit=2", {"pattern": {"id": ["101"]}})["events"]
    equal([(it["offset"], it["matches"]) for it in unsaved], [(22, False), (21, True)], "the preview of a new rule")
    equal((bus.routed(), bus.call("GET")["rules"]), ([], 1), "records and rules")


@scene("an attribute that is a number stays one, for the router and in a test")
def agreeing(bus: Scene) -> None:
    for name, value in (("number", 5), ("text", "5")):
        bus.put_rule(name, bus.to(name), pattern={"priority": [value]})
        bus.send(1, priority=5)
        tested = bus.call("POST", f"/rules/{name}/test", event(1, priority=5))["matches"]
        equal([tested, bool(bus.routed(name))], [name == "number"] * 2, name)


@scene("an event that a condition cannot judge is a dead letter, which the mended rule gets back")
def undecided(bus: Scene) -> None:
    bus.put_rule("paid", bus.to(), condition="event.data.paid")
    bus.put_rule("other", bus.to("other"))
    bus.publish(event(1, data={}), event(2, data={"paid": True}))
    search("condition.*paid", bus.await_letters(1, rule="paid")[0]["error"])
    bus.put_rule("paid", bus.to(), condition="!has(event.data.paid) || event.data.paid")
    bus.settle("send-back")
    equal((ids(bus.routed()), ids(bus.routed("other")), bus.letters()), ([2, 1], [1, 2], []), "events and letters")
