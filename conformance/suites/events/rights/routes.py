"""The right that each request needs."""

from harness.checks import equal, true
from harness.connect.rest import Rest
from harness.rules.buses import Bus, event, eventually
from harness.rules.scenes import ids, refused, scene
from suites.events.rights.users import Secured


@scene("each route needs a login, and Describe, Read or Write on the bus")
def table(bus: Secured) -> None:
    users = {"describe": bus.allow("ann", "describe"), "read": bus.allow("bob", "read"), "write": bus.allow("carl", "write")}
    strangers = (Bus(Rest(bus.worker.port), bus.name), bus.of("unknown"), bus.of("dora"))
    rule = {"pattern": {"type": ["none"]}, "targets": [bus.listener().target()]}
    for method, path, body, right, status in (
        ("GET", "", None, "describe", 200),
        ("GET", "/sources", None, "describe", 200),
        ("POST", "/events", event(1), "write", 202),
        ("POST", "/rules/a", rule, "read", 201),
        *(("GET", it, None, "read", 200) for it in ("/rules", "/rules/a", "/rules/a/preview", "/dead-letters", "/replays")),
        *(("POST", f"/rules/a/{verb}", event(1), "read", 200) for verb in ("test", "disable", "enable", "targets/1/rotate")),
        ("POST", "/preview", {}, "read", 200),
        ("POST", "/replays", {"name": "a"}, "read", 202),
        ("GET", "/replays/a", None, "read", 200),
        ("POST", "/replays/absent/cancel", None, "read", 404),
        *(("POST", f"/dead-letters/{verb}", {}, "read", 409) for verb in ("send-back", "discard")),
        ("DELETE", "/rules/a", None, "read", 204),
        ("PUT", "/sources/a", {"kind": "github"}, "write", 200),
        ("DELETE", "/sources/a", None, "write", 204),
        ("DELETE", "?force=true", None, "alter", 204),
    ):
        expected = [401, 401, 403, *(status if right in (own, "describe") else 403 for own in users)]
        equal([user.ask(method, path, body).status for user in (*strangers, *users.values())], expected, f"{method} {path}")
    equal(["table" in str(bus.of(user).rest.call("GET", "/buses")) for user in ("ann", "dora")], [True, False], "who lists it")


@scene("a new bus needs Alter on the cluster, Describe and Create; the worker creates the bus default")
def creating(bus: Secured) -> None:
    bus.allow("connect", "read write describe_configs", "created")
    refused(bus.allow("ann", "all", "created").rest.ask("POST", "/buses", {"name": "created"}), 403, "Alter")
    refused(bus.of("operator").rest.ask("POST", "/buses", {"name": "created"}), 403, "created")
    refused(bus.allow("operator", "describe", "created").rest.ask("POST", "/buses", {"name": "created"}), 403, "created")
    created = Bus(bus.allow("operator", "create", "created").rest, "created").create()
    equal(created.ask("DELETE").status, 204, "the deletion")
    Bus(bus.allow("ann", "write", "default").rest, "default").publish(event(1))
    equal(ids(bus.topics.read("default")), [1], "the events")


@scene("a rule needs Write on its topics, and on the bus for a schedule, by ACLs for all hosts")
def needing(bus: Secured) -> None:
    ann = bus.allow("ann", "read")
    refused(ann.ask("PUT", "/rules/a", {"targets": [bus.to()]}), 403, "Write.*needing-out")
    refused(ann.ask("PUT", "/rules/a", {"schedule": "rate(1 day)"}), 403, "Write.*needing$")
    ann.put_rule("off", bus.to(), enabled=False)
    refused(ann.ask("POST", "/rules/off/enable"), 403, "Write")
    refused(bus.allow("bob", "read", host="127.0.0.1").ask("PUT", "/rules/a", {}), 403, "all hosts")
    for user in ("ann", "connect"):
        bus.allow(user, "write", "needing-new")
    refused(ann.ask("PUT", "/rules/a", {"targets": [bus.to("new")]}), 403, "needing-new")
    equal(
        bus.allow("ann", "create", "needing-new").ask("PUT", "/rules/a", {"targets": [bus.to("new")]}).status, 201, "with Create"
    )


@scene("the worker's documented rights suffice for topics, retries, letters, replays, metrics and deletion")
def sufficient(bus: Secured) -> None:
    hook, ann = bus.listener(lambda it: {1: 500, 2: 400}.get(it.attempt, 200)), bus.allow("ann", "read write")
    bus.allow("ann", "write", bus.out).put_rule("all", bus.to(), hook.target())
    ann.publish(event(1))
    ann.await_letters(1)
    ann.settle("send-back")
    equal(hook.await_accepted(1)[0].attempt, 3, "the attempts")
    ann.call("POST", "/replays", {"name": "again"})
    equal(ids(bus.topics.await_records(bus.out, 2)), [1, 1], "the events")
    true(b'topic="sufficient"}' in bus.rest.ask("GET", "/metrics").body, "the retention is not reported")
    bus.call("DELETE", "?force=true")
    eventually(lambda: bus.topics.names("_bus.sufficient."), ["_bus.sufficient.dead-letters"], "the router's topics")


@scene("with logins, loopback is forbidden by default", is_alone=True)
def guarded(bus: Secured) -> None:
    with bus.worker.away():
        bus.worker.properties = bus.worker.properties.replace("milena.bus.allowed.addresses", "#")
    refused(bus.ask("PUT", "/rules/a", {"targets": [bus.listener().target()]}), 400, "no public address")


@scene("a user with a token publishes with Write, but saves rules only with Alter on the cluster")
def tokens(bus: Secured) -> None:
    for user in ("ann", "operator"):
        bus.allow(user, "read write")
    ann, operator = bus.with_token("ann"), bus.with_token("operator")
    refused(ann.ask("PUT", "/rules/a", {}), 403, "authenticate as a user who has ACLs")
    hook = bus.listener()
    operator.put_rule("a", hook.target())
    ann.publish(event(1))
    equal(ids(hook.await_accepted(1)), [1], "the events")
