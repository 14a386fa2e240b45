"""The request for an event, and its signatures."""

import urllib.parse

from harness.checks import equal, true
from harness.rules.buses import STRUCTURED, event
from harness.rules.scenes import Scene, scene
from harness.rules.webhooks import new_secret


@scene("a webhook gets a signed CloudEvent, and only the first answer has its secret")
def signed(bus: Scene) -> None:
    hook, sent = bus.listener(), event(1, datacontenttype="application/json", data={"to": "Zoë"})
    hook.secret = bus.put_rule("all", {"webhook": {"url": f"{hook.url}/in?a=b"}})["1"]
    equal(bus.put_rule("all", {"webhook": {"url": f"{hook.url}/in?a=b"}}), {}, "the secrets of the second answer")
    bus.publish(sent)
    (got,) = hook.await_accepted(1)
    equal((got.method, got.path, got.json()), ("POST", "/in?a=b", sent), "the request")
    equal((got.headers["content-type"], got.headers["milena-hops"]), (STRUCTURED, "1"), "the headers")
    true("." not in got.id and not got.is_signed_with(new_secret()), "the id has a dot, or any secret fits")
    true(hook.secret[6:] not in str(bus.call("GET", "/rules")) + bus.worker.log.read_text(), "the secret is shown")


@scene("each method is sent, and each target has its own webhook-id")
def methods(bus: Scene) -> None:
    hook, bodies = bus.listener(), {"PUT": True, "PATCH": True, "DELETE": True, "OPTIONS": True, "GET": False, "HEAD": False}
    bus.put_rule("all", *(hook.target(method=method) for method in bodies))
    bus.send(1)
    bus.await_idle()
    equal({it.method: bool(it.body) for it in hook.deliveries}, bodies, "which requests have bodies")
    equal(list(hook.attempts.values()), [1] * len(bodies), "the attempts of each id")


@scene("an event's text stays text in the path, the query and a header")
def escaped(bus: Scene) -> None:
    hook, text = bus.listener(), "../a?b=c&d#e+%2F <who>\r\nx-admin: ü"
    bus.put_rule("all", hook.target("/to/<who>/in?who=<who>", headers={"x-who": "<who>"}) | {"variables": {"who": "$.data"}})
    bus.publish(event(1, data=".."), event(2, data=""), event(3), event(4, data=text))
    equal(sorted(it["offset"] for it in bus.await_letters(3)), [0, 1, 2], "the events that would change the path")
    (got,) = hook.await_accepted(1)
    url = urllib.parse.urlsplit(got.path)
    equal(list(map(urllib.parse.unquote, url.path.split("/"))), ["", "to", text, "in"], "the segments")
    equal(urllib.parse.parse_qsl(url.query), [("who", text)], "the parameters")
    equal((urllib.parse.unquote(got.headers["x-who"]), got.headers.get("x-admin")), (text, None), "the headers")


@scene("after a rotation or another secret, the last two secrets sign")
def rotated(bus: Scene) -> None:
    hook = bus.listener()
    first, third = hook.secret, new_secret()
    bus.put_rule("all", hook.target())
    hook.secret = bus.call("POST", "/rules/all/targets/1/rotate")["secrets"]["1"]
    bus.send(1)
    hook.await_accepted(1)
    bus.put_rule("all", hook.target(secret=third))
    bus.send(2)
    signers = [[it.is_signed_with(secret) for secret in (first, hook.secret, third)] for it in hook.await_accepted(2)]
    equal(signers, [[True, True, False], [False, True, True]], "the secrets that sign")


@scene("waiting events get the newest URL and transform of their webhook")
def newest(bus: Scene) -> None:
    hook = bus.listener(lambda it: 410 if it.path == "/old" else 200)
    bus.put_rule("all", hook.target("/old") | {"id": "crm"})
    bus.send(1, data=5)
    bus.await_target("all", state="paused", lag=1)
    bus.put_rule("all", {"id": "crm", "webhook": {"url": f"{hook.url}/new"}, "input_path": "$.data"})
    equal([(it.path, it.body, it.attempt) for it in hook.await_accepted(1)], [("/new", b"5", 2)], "the request")


@scene("a webhook without an id keeps its secret and its queue when an earlier target is removed")
def shifted(bus: Scene) -> None:
    first, second = ({"webhook": {"url": bus.listener().url}} for _ in range(2))
    bus.put_rule("all", first, second)
    before = bus.target("all", 1)["queue"]
    equal((bus.put_rule("all", second), bus.target("all")["queue"]), ({}, before), "the new secrets, and the queue")
