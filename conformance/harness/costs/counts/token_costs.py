"""Measures the CPU time that delegation tokens cost, and prints a table in Markdown.

PYTHONPATH=conformance python3 -m harness.costs.counts.token_costs
"""

import base64
import contextlib
import statistics
import struct

from harness import processes
from harness.checks import equal
from harness.clients.raw_client import RawClient
from harness.commands.sample_files import sized
from harness.nodes.group_clusters import GroupCluster
from harness.nodes.token_clusters import TokenCluster
from harness.security import protection
from harness.security.token_sessions import METADATA, TokenSession

CREATE_TOKEN, RENEW_TOKEN = 38, 39
ROUNDS, REQUESTS = 21, 500
TAKEOVERS = 5


def request_seconds() -> dict[int, float]:
    """The median cost of a Metadata request, by the number of groups in the token. The connections take turns."""
    with GroupCluster(["milena"]) as cluster, contextlib.ExitStack() as stack:
        cluster.guard("orders")
        node = cluster.broker(1)
        sessions = {count: stack.enter_context(TokenSession(node.ports["USERS"])) for count in (0, 50)}
        for count, session in sessions.items():
            session.log_in(cluster.issue(cluster.member("ann", *(f"group-{it}" for it in range(count)))))

        def turn(session: TokenSession) -> float:
            before = processes.cpu_seconds(node.pid)
            for _ in range(REQUESTS):
                session.ask(METADATA, 1, struct.pack(">i", -1))
            return (processes.cpu_seconds(node.pid) - before) / REQUESTS

        rounds = [{count: turn(session) for count, session in sessions.items()} for _ in range(ROUNDS)]
        return {count: statistics.median(it[count] for it in rounds) for count in sessions}


def takeover_seconds(tokens: int) -> float:
    """The median cost for both remaining nodes, from the stop of the active controller until a renewal is answered."""
    with TokenCluster(["milena"] * 3, more=protection.logins("USERS", ["PLAIN"], {"raw": "raw"}), combined=3) as cluster:
        hmac = base64.b64decode(cluster.login("PLAIN", username="raw", password="raw").call("create")["hmac"])
        with RawClient(cluster.broker(1).ports["USERS"], user="raw") as client:
            for _ in range(tokens - 1):
                equal(client.ask(CREATE_TOKEN, 1, struct.pack(">iq", 0, -1))[:2], bytes(2), "the error")
        return statistics.median(takeover(cluster, hmac) for _ in range(TAKEOVERS))


def takeover(cluster: TokenCluster, hmac: bytes) -> float:
    active = cluster.broker(cluster.anonymous.call("active_controller"))
    others = [it for it in cluster.brokers if it is not active]
    spent = lambda: sum(processes.cpu_seconds(it.pid) for it in others)
    before = spent()
    with active.away(active.stop), RawClient(others[0].ports["USERS"], user="raw") as client:
        equal(client.ask(RENEW_TOKEN, 1, sized(hmac) + struct.pack(">q", -1))[:2], bytes(2), "the error")
        return spent() - before


def main() -> None:
    print("| work | CPU time |\n|---|---:|")
    for groups, seconds in request_seconds().items():
        print(f"| a Metadata request by a token with {groups} groups | {seconds * 1e6:.0f} µs |", flush=True)
    for tokens in (1, 10_000):
        print(f"| a change of the active controller, tokens: {tokens:,} | {takeover_seconds(tokens) * 1e3:.0f} ms |", flush=True)


if __name__ == "__main__":
    main()
