"""Authors and workers that lose a right."""

from harness.checks import equal, search
from harness.connect.rest import Rest
from harness.rules.buses import Bus, eventually
from harness.rules.scenes import ids, scene
from suites.connect.parts import plain
from suites.events.rights.users import PASSWORDS, Secured, change
from suites.events.routing.sources import BODY, signed


def await_state(bus: Secured, rule: str, state: str) -> None:
    eventually(lambda: bus.rule(rule)["state"], state, f"the state of {rule}")


@scene("while its author lacks Read or Write, the matches of a rule are dead letters")
def revoked(bus: Secured) -> None:
    hook, ann = bus.listener(), bus.allow("ann", "read")
    bus.allow("ann", "write", bus.out).put_rule("a", bus.to(), hook.target() | {"dead_letter_topic": bus.out})
    for number, right in enumerate((("read", bus.name), ("write", bus.out))):
        bus.revoke("ann", *right)
        await_state(bus, "a", "revoked")
        bus.send(number)
        search(f"(?i)ann.*{right[0]}", bus.await_letters(2)[0]["error"])
        equal((len(bus.routed()), len(hook.deliveries), bus.metric("milena_bus_stopped")), (number, number, 1), "what passes")
        bus.allow("ann", *right)
        await_state(bus, "a", "enabled")
        ann.settle("send-back")
        hook.await_accepted(number + 1)
    equal((ids(bus.routed()), ids(hook.deliveries)), ([0, 1], [0, 1]), "the events")


@scene("a rule that a super user has enabled still depends on the rights of its author")
def resumed(bus: Secured) -> None:
    bus.allow("ann", "read").put_rule("a", bus.listener().target())
    for verb in ("disable", "enable", "targets/1/rotate"):
        bus.call("POST", f"/rules/a/{verb}")
    equal(bus.rule("a")["author"], "ann", "the author")
    bus.revoke("ann", "read")
    await_state(bus, "a", "revoked")


@scene("the rule and the source of a deleted user stop, although the ACLs stay and the name is used again")
def deleted(bus: Secured) -> None:
    set_password = lambda: plain.milena(bus.node, "user", "set", "dora", stdin=f"{PASSWORDS['dora']}\n".encode())
    set_password()
    dora, target = bus.allow("dora", "read write"), bus.listener().target()
    dora.put_rule("a", target)
    secret = dora.call("PUT", "/sources/a", {"kind": "standard-webhooks"})["secret"]
    plain.milena(bus.node, "user", "delete", "dora")
    await_state(bus, "a", "revoked")
    search("dora was deleted", bus.rule("a")["error"])

    set_password()
    # The router checks all authors again when a rule is saved.
    bus.put_rule("witness", bus.to())
    bus.send(1)
    search("dora was deleted", bus.await_letters(1)[0]["error"])
    equal(Bus(Rest(bus.worker.port), bus.name).ask("POST", "/sources/a/events", BODY, signed(secret)).status, 403, "the source")
    dora.put_rule("a", target)
    await_state(bus, "a", "enabled")


@scene("the denial of a group stops a rule, because the groups of its author are unknown")
def denied(bus: Secured) -> None:
    bus.allow("ann", "read").put_rule("a", bus.listener().target())
    plain.milena(bus.node, "acl", "deny", "Group:guests", "read", "--topic", bus.name)
    await_state(bus, "a", "revoked")


@scene("the rule of an author with a token stops when its subject loses the permission")
def subject(bus: Secured) -> None:
    bus.allow("operator", "read")
    bus.with_token("operator").put_rule("a", bus.listener().target())
    bus.revoke("operator", "read")
    await_state(bus, "a", "revoked")


@scene("a revoked schedule does not tick, and a source, which needs no login, answers 403")
def stopped(bus: Secured) -> None:
    ann, sender = bus.allow("ann", "read write"), Bus(Rest(bus.worker.port), bus.name)
    secret = ann.call("PUT", "/sources/a", {"kind": "standard-webhooks"})["secret"]
    post = lambda: sender.ask("POST", "/sources/a/events", BODY, signed(secret)).status
    equal(post(), 202, "the answer of the source")
    ann.put_rule("own", schedule="rate(1 second)")
    bus.topics.await_records(bus.name, 2)
    bus.revoke("ann", "write")
    await_state(bus, "own", "revoked")
    eventually(post, 403, "the answer of the source")
    before = len(bus.topics.read(bus.name))
    bus.put_rule("witness", schedule="rate(1 second)")
    equal({it.key for it in bus.topics.await_records(bus.name, before + 3)[before:]}, {b"witness"}, "the rules that tick")


@scene("if the worker loses Write on a topic, only that target gets dead letters")
def barred(bus: Secured) -> None:
    hook = bus.listener()
    bus.put_rule("a", bus.to(), hook.target())
    bus.send(1)
    bus.await_idle()
    bus.revoke("connect", "write", bus.out)
    bus.send(2)
    search(bus.out, bus.await_letters(1)[0]["error"])
    bus.allow("connect", "write", bus.out)
    bus.settle("send-back")
    equal((ids(bus.routed()), ids(hook.await_accepted(2))), ([1, 2], [1, 2]), "the events")


@scene("a router needs no right on its second transactional id, which the ACLs for 0.1.0 lack")
def single(bus: Secured) -> None:
    bus.put_rule("a", bus.to())
    with bus.paused():
        change(bus.topics, "connect", "all", "transactional_id", f"connect-bus-{bus.name}:spare", effect="deny")
        bus.send(1)
    equal(ids(bus.routed()), [1], "the events")
    search(f"connect-bus-{bus.name}:spare", str(bus.worker.said("without Write on this transactional id")))
