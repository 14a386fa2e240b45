"""Signed webhooks of other services."""

import datetime
import hmac
import secrets
import urllib.parse

from harness.checks import equal, true
from harness.rules.packages import library
from harness.rules.scenes import Scene, refused, scene
from harness.rules.webhooks import new_secret

BODY = '{"type": "invoice.paid", "to": "Zoë + Ada"}'.encode()


def signed(secret: str, age_seconds: int = 0) -> dict[str, str]:
    """The headers of Standard Webhooks for BODY."""
    time = datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age_seconds)
    signature = library("standardwebhooks").Webhook(secret).sign("msg_1", time, BODY)
    return {"webhook-id": "msg_1", "webhook-timestamp": str(int(time.timestamp())), "webhook-signature": signature}


def taken(bus: Scene) -> list[tuple[object, ...]]:
    return [(it.id, it.headers["ce_source"], it.headers["ce_type"], it.value) for it in bus.topics.read(bus.name)]


@scene("a source takes what standardwebhooks has signed, and nothing else")
def standard(bus: Scene) -> None:
    secret, path = bus.call("PUT", "/sources/billing", {"kind": "standard-webhooks"})["secret"], "/sources/billing/events"
    equal([bus.ask("POST", path, BODY, signed(secret)).status for _ in range(2)], [202] * 2, "a request and its repetition")
    for headers in ({}, signed(new_secret()), signed(secret, 400), signed(secret, -400), signed(secret) | {"webhook-id": "2"}):
        refused(bus.ask("POST", path, BODY, headers), 403, "webhook-")
    refused(bus.ask("POST", path, BODY + b" ", signed(secret)), 403, "signature")
    listed = bus.call("GET", "/sources")
    true([it["name"] for it in listed] == ["billing"] and secret not in str(listed), f"the list is {listed}")
    bus.call("DELETE", "/sources/billing")
    refused(bus.ask("POST", path, BODY, signed(secret)), 404, "billing")
    equal(taken(bus), [("msg_1", "billing", "invoice.paid", BODY)] * 2, "the events")


@scene("a source takes GitHub's JSON and its forms, until its secret is replaced")
def github(bus: Scene) -> None:
    secret = secrets.token_hex(16)

    def push(body: bytes) -> int:
        signature = "sha256=" + hmac.new(secret.encode(), body, "sha256").hexdigest()
        headers = {"X-GitHub-Event": "push", "X-GitHub-Delivery": "d-1", "X-Hub-Signature-256": signature}
        return bus.ask("POST", "/sources/git/events", body, headers).status

    equal(bus.call("PUT", "/sources/git", {"kind": "github", "secret": secret})["secret"], None, "the secret in the answer")
    equal([push(BODY), push(urllib.parse.urlencode({"payload": BODY}).encode())], [202, 202], "the answers")
    bus.call("PUT", "/sources/git", {"kind": "github", "secret": secrets.token_hex(16)})
    equal(push(BODY), 403, "the answer for the former secret")
    refused(bus.ask("PUT", "/sources/other", {"kind": "gitlab"}), 400, "gitlab")
    equal(taken(bus), [("d-1", "git", "com.github.push", BODY)] * 2, "the events")
