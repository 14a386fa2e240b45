"""Dead letters, and what `milena why` says about targets."""

from harness.checks import case, equal, search, true
from harness.rules.buses import Bus, event
from harness.rules.webhooks import Listener
from suites.events.commands.shell import Shell


def play(shell: Shell) -> None:
    with Listener(lambda _: 400) as hook:
        letters(shell, shell.bus("post"), hook)
    with Listener(lambda _: 410) as hook:
        stuck(shell, shell.bus("stuck"), hook)


def letters(shell: Shell, bus: Bus, hook: Listener) -> None:
    with case("a list of dead letters that is cut says where it continues"):
        bus.put_rule("picky", hook.target("/1"), hook.target("/2"))
        bus.publish(*(event(number, data="\x1b\x9b") for number in range(110)))
        bus.await_report(dead_letters=220)
        first = shell.json("rule dead-letters picky --limit 210", 0, "has 210 of 220 letters; --from")
        rest = shell.json(f"rule dead-letters picky --from {first['next']}")
        equal((len({each["letter"] for each in first["letters"] + rest["letters"]}), rest["next"]), (220, None), "the letters")
        search("400", shell.run("rule dead-letters picky --target 2 -o wide"))
        shell.run("rule dead-letters picky --target 3", 3)
    with case("the command that why names sends back the letters of one target"):
        remedy = search("milena ([^,]+)", shell.await_wait("rule picky", "target.dead-letters")["freed_by"])[1]
        hook.answer = lambda _: 200
        equal(shell.both(remedy), "110 dead letters sent back\n", "the output")
        equal({got.path for got in hook.await_accepted(110)}, {"/2"}, "the targets")
        equal(shell.run(remedy), "0 dead letters sent back\n", "the second time")
    with case("the letters of a deleted rule are found, and discarded after a warning"):
        bus.await_idle()
        shell.both("rule delete picky", 0, "target 1 has not got 110 events")
        shell.await_wait("bus post", "bus.dead-letters")
        shell.run("rule send-back --all --bus post", 4, "disabled or removed")
        shell.both("rule discard --bus post", 2)
        equal(shell.both("rule discard picky --bus post", 0, "discards 110"), "110 dead letters discarded\n", "the output")
        search("nothing waits", shell.run("why bus post"))
    with case("letters that have expired do not count as sent back"):
        bus.put_rule("wrong", {"topic": "never"}, condition="event.none > 1")
        bus.publish(event("x"))
        search("none", shell.await_wait("rule wrong", "rule.dead-letters")["evidence"][0])
        shell.run("topic empty _bus.post.dead-letters")
        shell.run("rule dead-letters wrong", 0, "have expired")
        shell.run("rule send-back wrong", 1, "lacks 1 letter")


def stuck(shell: Shell, bus: Bus, hook: Listener) -> None:
    with case("why names the target that is stuck, for its rule, its bus and its router"):
        bus.put_rule("mixed", {"topic": "fine"}, {"id": "crm", **hook.target()})
        bus.publish(*map(event, range(8)))
        for subject in ("rule mixed", "bus stuck", "connector bus-stuck"):
            wait = shell.await_wait(subject, "target.paused")
            true(f"target crm of rule mixed ({hook.url}/)" in wait["cause"] and "410" in wait["evidence"][0], str(wait))
        hook.answer = lambda _: 503
        shell.run(search("milena ([^,]+)", wait["freed_by"])[1])
        search("503", shell.await_wait("rule mixed", "target.down")["evidence"][0])
        search("crm .* down", shell.run("rule describe mixed"))
        equal(shell.json("rule list --bus stuck")[0]["troubles"], 1, "the troubles")
    with case("a bus is deleted by force after a warning of the events that wait, and its topic stays"):
        shell.both("bus delete stuck --force", 0, "events that webhooks have not got yet")
        shell.run("bus describe stuck", 3)
        equal(shell.run("consume stuck -e -f %o"), "01234567", "the offsets")
