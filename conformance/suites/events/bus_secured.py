"""With logins and ACLs, a bus asks for the documented rights, and its worker needs no others."""

from typing import Any

from harness.rules import buses, scenes
from suites.events.rights import owners, revocation, routes, users


def run(world: Any) -> None:
    with users.secure(world.Node()) as node, buses.worker(node, users.admit_worker(node)) as worker:
        worker.rest = users.login(worker, "root")
        scenes.play(node, worker, routes, owners, revocation, kind=users.Secured)
