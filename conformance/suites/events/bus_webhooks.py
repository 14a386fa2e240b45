"""Webhooks are called as docs/event-bus-reference.md says. All targets are listeners of the suite on loopback."""

from typing import Any

from harness.rules import buses, scenes
from harness.security.authority import Authority
from suites.events.delivery import answers, guards, letters, logins, pace, proxies, requests


def run(world: Any) -> None:
    with world.Node() as node:
        authority = Authority(node.scratch, "trusted")
        authority.issue("right", "subjectAltName=IP:127.0.0.1")
        authority.issue("misnamed", "subjectAltName=DNS:other.invalid")
        trust = {"milena.bus.ssl.truststore.type": "PEM", "milena.bus.ssl.truststore.location": authority.path}
        with buses.worker(node, trust) as worker:
            scenes.play(node, worker, requests, logins, answers, pace, letters, proxies, guards)
