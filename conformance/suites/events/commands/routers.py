"""A router among the connectors, and two Connect clusters with the same buses."""

from harness.checks import case, equal, search
from harness.rules import buses
from suites.events.commands.shell import Shell


def play(shell: Shell) -> None:
    bus = shell.bus("routed")
    with case("a halted router shows its lag, is named by why, and lets no replay wait for ever"):
        bus.put_rule("copy", {"topic": "copied"})
        shell.run("connector stop bus-routed")
        shell.run("bus publish routed --type n", stdin="1 2 3")
        equal([(each["type"], each["lag"]) for each in shell.json("connector list routed")], [("router", 3)], "the connector")
        search("milena bus describe routed", shell.run("connector describe bus-routed"))
        shell.run("connector dead-letters bus-routed", 2, "milena rule dead-letters")
        equal(shell.await_wait("rule copy", "bus.router")["freed_by"], "milena connector resume bus-routed", "the remedy")
        shell.run("bus replay routed --from 1h --timeout 10s", 7, "is not cancelled")
    with case("bus create brings a deleted router back"):
        shell.both("connector delete bus-routed", 0, "is not routed until")
        search("milena bus create routed", shell.await_wait("bus routed", "bus.router")["freed_by"])
        shell.run("bus create routed")
        bus.await_idle()
    topics = {f"{kind}.storage.topic": f"other-{kind}" for kind in ("config", "offset", "status")}
    with (
        case("of two Connect clusters, the one with the router has a bus, and the router does not move"),
        buses.worker(shell.node, {"group.id": "other", **topics}) as other,
    ):
        both, own = f"--connect {other.id},{shell.worker.id}", f"http://{shell.worker.id}"
        equal([each["connect"] for each in shell.json(f"bus list {both}") if each["name"] == "routed"], [own], "the workers")
        equal(shell.json(f"rule describe copy {both}")["connect"], own, "the worker of the rule")
        shell.both(f"bus create new {both}", 2, "choose one with --connect")
        shell.both(f"connector move bus-routed --to {other.id}", 4, "it routes a bus")
