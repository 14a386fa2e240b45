"""Delegation tokens on one node, with Java's clients: the four APIs, logins and sessions."""

import struct
from typing import Any

from harness import results
from harness.checks import equal, true
from harness.clients import wire
from harness.clients.raw_client import API_VERSIONS
from harness.nodes import kafka, later_release
from harness.nodes.token_clusters import SECRET_KEY, TokenCluster, wait
from harness.scenes import chosen, play
from suites.security.parts import token_commands, token_logins, token_requests
from suites.security.parts.token_requests import HOUR, UNKNOWN_HMAC, VERBS


def run(world: Any) -> None:
    results.note_selection("delegation_tokens", "MILENA_SCENES")
    commands = token_commands.SCENES if world.target == "milena" else []
    if scenes := chosen(*token_requests.SCENES, *token_logins.SCENES, *commands, api_versions):
        with TokenCluster([world.target]) as cluster:
            play(scenes, cluster)
    play([sweep, disabled], world.target)


def advertised(port: int) -> dict[int, tuple[int, int]]:
    return {key: (low, high) for key, low, high in struct.iter_unpack(">hhh", wire.ask(port, API_VERSIONS, 0, b"")[6:])}


def api_versions(cluster: TokenCluster) -> None:
    """broker and controller list every API that Kafka's list, with the same versions"""
    changed = later_release.API_VERSIONS if kafka.VERSION != kafka.NEWEST else {}
    with TokenCluster(["oracle"]) as oracle:
        ours, theirs = cluster.broker(1), oracle.broker(1)
        for role, *ports in (("broker", ours.port, theirs.port), ("controller", ours.controller_port, theirs.controller_port)):
            found, expected = map(advertised, ports)
            true({38, 39, 40, 41} <= found.keys(), f"the {role} lists the APIs for tokens")
            equal([key for key in expected if key not in changed and found.get(key) != expected[key]], [], f"APIs of the {role}")


def sweep(kind: str) -> None:
    """tokens get the configured lifetimes, and the sweep removes only expired ones"""
    periods = {"expiry.check.interval": 500, "expiry.time": HOUR, "max.lifetime": 2**63 - 1}
    with TokenCluster([kind], more={f"delegation.token.{key}.ms": ms for key, ms in periods.items()}) as cluster:
        ann = cluster.user("ann")
        kept, swept = cluster.issue(ann), cluster.issue(ann)
        equal((kept.expiry - kept.issued, kept.latest), (HOUR, 2**63 - 1), "the period, and the latest expiry")
        ann.call("renew", hmac=swept.hmac, ms=1)
        wait(lambda: swept.id not in ann.tokens(), "the sweep")
        cluster.check_tokens([kept], [swept])


def disabled(kind: str) -> None:
    """without a secret, all four requests are refused"""
    cluster = TokenCluster([kind])
    del cluster.overrides[SECRET_KEY]
    with cluster:
        for verb in VERBS:
            cluster.user("root").is_refused("DelegationTokenDisabled", verb, hmac=UNKNOWN_HMAC)
            cluster.anonymous.is_refused("UnsupportedByAuthentication", verb, hmac=UNKNOWN_HMAC)
