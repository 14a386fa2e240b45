"""What one user sees and changes of another's."""

import json
import secrets

from harness.checks import equal, true
from harness.rules.scenes import refused, scene
from harness.rules.webhooks import Listener
from suites.events.rights.users import Secured


@scene("rules, letters, replays and sources of another user need Alter on the bus")
def owned(bus: Secured) -> None:
    ann, bob = bus.allow("ann", "read write"), bus.allow("bob", "read write")
    ann.put_rule("a", bus.listener(lambda _: 400).target())
    ann.call("PUT", "/sources/a", {"kind": "github"})
    bus.send(1, 2)
    ann.call("POST", "/replays", {"name": "slow", "rate": 0.001})
    bus.await_letters(3)
    requests = (
        ("POST", "/replays/slow/cancel", None),
        ("POST", "/replays", {"name": "b", "pattern": {"type": ["none"]}}),
        ("POST", "/dead-letters/discard", {}),
        *(("POST", f"/rules/a/{verb}", None) for verb in ("disable", "enable", "targets/1/rotate")),
        ("PUT", "/rules/a", {}),
        ("DELETE", "/rules/a", None),
        ("PUT", "/sources/a", {"kind": "github", "secret": secrets.token_hex(16)}),
        ("DELETE", "/sources/a", None),
    )
    for request in (*requests, ("POST", "/dead-letters/send-back", {})):
        refused(bob.ask(*request), 403, "another user")
    bus.allow("bob", "alter")
    equal([bob.ask(*request).status // 100 for request in requests], [2] * len(requests), "the answers with Alter")


@scene("another user sees only the host of a webhook, also in its errors, and cannot use its login")
def private(bus: Secured) -> None:
    ann, bob, closed, token = bus.allow("ann", "read"), bus.allow("bob", "read"), Listener(), secrets.token_hex(16)
    login = {"basic": {"user": token, "password": token}}
    ann.put_rule("a", closed.target(f"/{token}?{token}", headers={"x-key": token}, login=login, max_attempts=1))
    bus.send(1)
    seen = str([bob.await_letters(1), bob.call("GET", "/rules"), bob.call("GET", "/rules/a/preview"), bob.call("GET")])
    true(closed.url in seen and token not in seen, f"bob sees {seen}")
    equal(str(ann.rule("a")).count(token), 4, "what ann sees")
    redirected = json.dumps(ann.rule("a")["rule"]).replace(f"/{token}", "/other")
    refused(bus.allow("bob", "alter").ask("PUT", "/rules/a", redirected.encode()), 403, "secret again")
