"""Forbidden addresses. Only loopback is tried here; the unit tests of `web` have the other ranges."""

from harness.checks import equal, search
from harness.rules.scenes import Scene, refused, scene

ALLOWED = "milena.bus.allowed.addresses"


def allow(bus: Scene, addresses: str) -> None:
    with bus.worker.away():
        bus.worker.properties += f"{ALLOWED}={addresses}\n"


@scene("a forbidden address is refused in a new rule, and not called for an old rule or by a name", is_alone=True)
def forbidden(bus: Scene) -> None:
    hook = bus.listener()
    bus.put_rule("old", hook.target(max_attempts=1), hook.target(url=f"http://localhost:{hook.port}/", max_attempts=1))
    allow(bus, "")
    for host in ("127.0.0.1", "[::ffff:127.0.0.1]"):
        refused(bus.ask("PUT", "/rules/new", {"targets": [hook.target(url=f"http://{host}:{hook.port}/")]}), 400, ALLOWED)
    bus.send(1)
    for letter in bus.await_letters(2):
        search(ALLOWED, letter["error"])
    equal(hook.deliveries, [], "the requests")
    equal(bus.ask("POST", "/rules/old/disable").status, 200, "the answer for disabling the old rule")
    allow(bus, "127.0.0.1")
    bus.call("POST", "/rules/old/enable")
    bus.settle("send-back", rule="old", target="1")
    equal(len(hook.await_accepted(1)), 1, "the requests to the listed address")
