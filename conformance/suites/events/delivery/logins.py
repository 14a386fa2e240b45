"""Logins at a target, and https."""

import base64
import json
import secrets
import urllib.parse

from harness.checks import equal, search, true
from harness.rules.scenes import Scene, refused, scene
from harness.rules.webhooks import Delivery, Reply
from harness.security.authority import Authority


def basic(user: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


@scene("a password and a key are sent, never shown, and kept only for the same host and user")
def hidden(bus: Scene) -> None:
    hook, password = bus.listener(), secrets.token_hex(16)
    logins = {"basic": {"user": "ada", "password": password}, "header": {"name": "X-Key", "value": password}}
    bus.put_rule("all", *(hook.target(f"/{kind}", login={kind: login}) for kind, login in logins.items()))
    shown = json.dumps(bus.rule("all")["rule"])
    equal((shown.count("[hidden]"), password in shown), (2, False), "what is hidden")
    for changed in (shown.replace(hook.url, bus.listener().url), shown.replace("ada", "bob")):
        refused(bus.ask("PUT", "/rules/all", changed.encode()), 400, "secret again")
    bus.call("PUT", "/rules/all", shown.encode())
    bus.send(1)
    got = {it.path: it.headers for it in hook.await_accepted(2)}
    equal((got["/basic"]["authorization"], got["/header"]["x-key"]), (basic("ada", password), password), "the logins")


@scene("a token of OAuth serves many requests, and is renewed after a 401 and a failure of its issuer")
def oauth(bus: Scene) -> None:
    valid, secret = [secrets.token_hex(16)], secrets.token_hex(16)

    def grant(request: Delivery) -> Reply:
        granted = json.dumps({"access_token": valid[0], "expires_in": 3600}).encode()
        return Reply(500) if request.attempt == 2 else Reply(body=granted)

    hook = bus.listener(lambda it: 200 if it.headers["authorization"] == f"Bearer {valid[0]}" else 401)
    issuer = bus.listener(grant)
    issuer.secret = None
    login = {"url": f"{issuer.url}/token", "client_id": "shop", "client_secret": secret, "parameters": {"scope": "a&b c"}}
    bus.put_rule("all", hook.target(login={"oauth": login}))
    bus.send(*range(20))
    hook.await_accepted(20)
    (asked,) = issuer.deliveries
    equal((asked.path, asked.headers["authorization"]), ("/token", basic("shop", secret)), "the request for a token")
    equal(dict(urllib.parse.parse_qsl(asked.body.decode())), {"grant_type": "client_credentials", "scope": "a&b c"}, "its form")
    valid[0] = secrets.token_hex(16)
    bus.send(20)
    equal((hook.await_accepted(21)[-1].attempt, len(issuer.deliveries)), (2, 3), "the requests to the target and the issuer")
    true(secret not in str(bus.rule("all")), "the secret is shown")


@scene("https needs a trusted certificate with the name of the host")
def https(bus: Scene) -> None:
    unknown = Authority(bus.node.scratch, "unknown").issue("right", "subjectAltName=IP:127.0.0.1")
    stores = (bus.node.scratch / "trusted/right.pem", bus.node.scratch / "trusted/misnamed.pem", unknown)
    hooks = [bus.listener(store=store) for store in stores]
    bus.put_rule("all", *(hook.target(max_attempts=1) for hook in hooks))
    bus.send(1)
    bus.await_idle()
    for letter in bus.await_letters(2):
        search("certificate", letter["error"])
    equal([len(hook.deliveries) for hook in hooks], [1, 0, 0], "the requests")
