"""What TLS, access rules and quotas cost, and what clients without a name or above their quota cost others."""

import resource
import socket
import ssl
import statistics
import struct
import time
from collections.abc import Iterator

from harness import processes
from harness.clients import kcat, wire
from harness.clients.raw_client import API_VERSIONS, RawClient, text
from harness.costs import rounds
from harness.nodes import kafka, listeners
from harness.nodes.brokers import Node

LIST_OFFSETS, CREATE_ACLS = 2, 30
HANDSHAKES = 2_000
REQUESTS = 40_000
ACLS = 1_000
SILENT = 5_000
ROUNDS = 5
ROUND_REQUESTS = 4_000
QUOTA = 5_000_000
Figure = tuple[str, float, str]


def handshakes(kind: type[Node]) -> Iterator[Figure]:
    """CPU of the broker for new connections with TLS."""
    node = listeners.add(kind(), SECURE="SSL")
    certificate = listeners.add_certificate(node)
    with node:
        context = ssl.create_default_context(cafile=certificate)
        title = "CPU time for a new connection with TLS"
        cost = lambda _: processes.cpu_spent(node.pid, lambda: connect(node, context)) * 1000 / HANDSHAKES
        yield title, rounds.cheapest(f"{node.name}: {title}", cost), "ms"


def connect(node: Node, context: ssl.SSLContext) -> None:
    """New connections one after the other, each with a whole handshake and one request."""
    for _ in range(HANDSHAKES):
        with RawClient(node.ports["SECURE"], context=context) as client:
            client.ask(API_VERSIONS, 0, b"")


def acls(kind: type[Node]) -> Iterator[Figure]:
    """What 1,000 access rules add to a request of a client that may do what it asks.

    Two nodes take turns, one with a single rule: the speed of the machine changes from second to second.
    """
    few, many = (listeners.add_users(listeners.add(kind(), SECURE="SASL_PLAINTEXT"), "ann") for _ in range(2))
    with few, many:
        clients = [allowed(few, []), allowed(many, [(f"topic-{number}", f"user-{number}") for number in range(ACLS - 1)])]
        for client in clients:
            ask_offsets(client, REQUESTS)
        rounds = [
            [processes.cpu_spent(node.pid, lambda: ask_offsets(client, REQUESTS)) for node, client in zip((few, many), clients)]
            for _ in range(ROUNDS)
        ]
        per_request = 1e6 / REQUESTS
        yield "CPU time per request with 1 access rule", statistics.median(one for one, _ in rounds) * per_request, "µs"
        added = statistics.median(other - one for one, other in rounds)
        yield f"CPU time that {ACLS:,} access rules add to a request", added * per_request, "µs"


def allowed(node: Node, others: list[tuple[str, str]]) -> RawClient:
    """A client that may read one topic; the rules for it come after the others."""
    wire.create_topic(node.port, "t", 1, {})
    client = RawClient(node.ports["SECURE"], user="ann")
    with RawClient(node.port) as administrator:
        for rules in (others, [("t", "ann")]):
            add_rules(administrator, rules)
    processes.wait_until(lambda: offsets_error(client) == 0, 60, "the rule applies")
    return client


def add_rules(client: RawClient, rules: list[tuple[str, str]]) -> None:
    """Allows users to read topics (CreateAcls version 1)."""
    topic, literal, read, allow = 2, 3, 3, 3
    entries = [
        struct.pack(">b", topic)
        + text(name)
        + struct.pack(">b", literal)
        + text(f"User:{user}")
        + text("*")
        + bytes([read, allow])
        for name, user in rules
    ]
    client.ask(CREATE_ACLS, 1, struct.pack(">i", len(entries)) + b"".join(entries))


def offsets_body(topic: str) -> bytes:
    """ListOffsets version 1 of the end of one partition."""
    return struct.pack(">ii", -1, 1) + text(topic) + struct.pack(">iiq", 1, 0, -1)


def offsets_error(client: RawClient) -> int:
    """The error of a request for offsets."""
    return struct.unpack_from(">h", client.ask(LIST_OFFSETS, 1, offsets_body("t")), 4 + 2 + 1 + 4 + 4)[0]


def ask_offsets(client: RawClient, times: int) -> list[float]:
    """Asks again and again; the seconds that each answer took."""
    request = client.request(LIST_OFFSETS, 1, offsets_body("t"))
    took = []
    for _ in range(times):
        begun = time.perf_counter()
        client.exchange(request)
        took.append(time.perf_counter() - begun)
    return took


def silent(kind: type[Node]) -> Iterator[Figure]:
    """5,000 connections to a listener with TLS and logins that send nothing, and others that only finish the handshake."""
    count = silent_connections()
    node = listeners.add_users(listeners.add(kind(), SECURE="SASL_SSL"), "ann")
    certificate = listeners.add_certificate(node)
    with node:
        wire.create_topic(node.port, "t", 1, {})
        with RawClient(node.port) as other:
            ask_offsets(other, ROUND_REQUESTS)
            alone = p99(other)
            context = ssl.create_default_context(cafile=certificate)
            for title, opened in (
                ("silent connection", plain),
                ("connection without a login after its handshake", context.wrap_socket),
            ):
                before = processes.resident_megabytes(node.pid)
                connections = [opened(dial(node), server_hostname="127.0.0.1") for _ in range(count)]
                ask_offsets(other, ROUND_REQUESTS)
                memory = processes.resident_megabytes(node.pid) - before
                yield f"memory for each {title}", memory * 1024 / count, "KB"
                beside = p99(other)
                yield f"p99 of a client beside {count:,} of them, divided by p99 alone ({title})", beside / alone, ""
                for connection in connections:
                    connection.close()


def silent_connections() -> int:
    """As many as are wanted, or as Milena accepts from clients: three sixteenths of the open files that a process may have."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    return min(SILENT, hard * 3 // 16 - 100)


def dial(node: Node) -> socket.socket:
    return socket.create_connection(("127.0.0.1", node.ports["SECURE"]), timeout=60)


def plain(connection: socket.socket, server_hostname: str) -> socket.socket:
    """A connection on which nothing is sent."""
    return connection


def p99(client: RawClient) -> float:
    """The median of the 99th percentiles of some rounds, in seconds."""
    return statistics.median(percentile(ask_offsets(client, ROUND_REQUESTS)) for _ in range(ROUNDS))


def percentile(took: list[float]) -> float:
    return sorted(took)[len(took) * 99 // 100]


def quota(kind: type[Node]) -> Iterator[Figure]:
    """A consumer that asks for far more than its quota, and what another client notices."""
    with kind() as node:
        wire.create_topic(node.port, "t", 1, {})
        kcat.produce(node, "t", [b"x" * 1000 for _ in range(20_000)])
        entity = ("--entity-type", "clients", "--entity-name", "busy", "--add-config", f"consumer_byte_rate={QUOTA}")
        kafka.tool("kafka-configs", "--bootstrap-server", node.bootstrap, "--alter", *entity)
        with RawClient(node.port) as other:
            ask_offsets(other, 10 * ROUND_REQUESTS)
            ratios = []
            for _ in range(ROUNDS):
                alone = percentile(ask_offsets(other, ROUND_REQUESTS))
                busy = processes.start(["python3", "-c", BUSY, str(node.port)], cwd=kafka.HERE)
                # It has used what is free after a pause, and asks for more.
                time.sleep(3)
                ratios.append(percentile(ask_offsets(other, ROUND_REQUESTS)) / alone)
                processes.kill(busy)
        yield "p99 of a client beside one above its quota, divided by p99 alone", statistics.median(ratios), ""


# Fetches the same megabytes as fast as it may, whatever it is told about waiting.
BUSY = """
import struct, sys
from harness.clients.raw_client import RawClient, text
with RawClient(int(sys.argv[1]), "busy") as client:
    partition = struct.pack(">iiqi", 1, 0, 0, 10_000_000)
    body = struct.pack(">iiiibi", -1, 0, 1, 10_000_000, 0, 1) + text("t") + partition
    while True:
        client.ask(1, 4, body)
"""
