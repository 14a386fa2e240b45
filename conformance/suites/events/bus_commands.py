"""docs/event-bus.md, and every verb of `milena bus` and `milena rule`. The REST API and listeners judge the effects."""

from typing import Any

from harness.rules import buses
from suites.events.commands import events, failures, page, routers, rules, secured
from suites.events.commands.shell import Shell
from suites.events.rights import users

MILENA_ONLY = "tests Milena's commands"


def run(world: Any) -> None:
    with world.Node() as node:
        page.play(node)
    with world.Node() as node, buses.worker(node) as worker:
        for part in (rules, events, failures, routers):
            part.play(Shell(node, worker))
    with users.secure(world.Node()) as node, buses.worker(node, users.admit_worker(node)) as worker:
        secured.play(Shell(node, worker))
