"""The waits of a producer while hundreds of connections send single records to another partition."""

import statistics
import struct
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from harness.clients import kcat, wire
from harness.clients.raw_client import RawClient, text
from harness.costs import latency
from harness.costs.throughput import Figure
from harness.nodes.brokers import Node

CONNECTIONS = 200
WARM_UP_SECONDS, ROUNDS, ROUND_SECONDS = 20, 5, 3
PRODUCE = 0


def measured(broker: type[Node]) -> Iterator[Figure]:
    """Medians of rounds that take turns: without the crowd, with it, and with the crowd at another node.

    The other node shares only the machine, so its figure is the part of the wait that the producer's broker does not cause.
    """
    with broker() as node, broker() as other, ExitStack() as stack:
        wire.create_topic(node.port, "crowded", 1, {})
        for each in (node, other):
            wire.create_topic(each.port, "quiet", 1, {})
        kcat.produce(node, "crowded", [b"x" * 100])
        batch = (node.data / f"crowded-0/{0:020}.log").read_bytes()
        body = struct.pack(">hhii", -1, 1, 30_000, 1) + text("crowded") + struct.pack(">iii", 1, 0, len(batch)) + batch
        clients = [stack.enter_context(RawClient(node.port)) for _ in range(CONNECTIONS)]
        pool = stack.enter_context(ThreadPoolExecutor(1))

        def beside_crowd(target: Node, seconds: int = ROUND_SECONDS) -> tuple[float, float]:
            slowest = pool.submit(latency.slowest, target.bootstrap, "quiet", seconds)
            rate = crowd(clients, clients[0].request(PRODUCE, 3, body), slowest.done)
            return slowest.result(), rate

        for each in (other, node):
            beside_crowd(each, WARM_UP_SECONDS)
        without_crowd = lambda: latency.slowest(node.bootstrap, "quiet", ROUND_SECONDS)
        found = [(without_crowd(), beside_crowd(other)[0], *beside_crowd(node)) for _ in range(ROUNDS)]
        print(f"{node.name}: alone, at another node, beside the crowd, and its rate: {found}", file=sys.stderr, flush=True)
        alone, apart, beside, rate = map(statistics.median, zip(*found))
        yield "latency of a producer alone, 99th percentile", alone, "ms"
        yield f"the same while {CONNECTIONS} connections fill another partition", beside, "ms"
        yield "the same while they fill a partition of another node on this machine", apart, "ms"
        yield "records of these connections", rate, "per second"


def crowd(clients: list[RawClient], request: bytes, is_over: Callable[[], bool]) -> float:
    """Keeps one request under way on each connection. Returns the requests per second."""
    begun, count = time.monotonic(), 0
    for client in clients:
        client.socket.sendall(request)
    is_last = False
    while not is_last:
        is_last = is_over()
        for client in clients:
            # The answer ends with the error, the offset, the time of the append, and the throttle time.
            if client.answer()[-22:-20] != b"\0\0":
                raise SystemExit("a record of the crowd was refused")
            if not is_last:
                client.socket.sendall(request)
        count += len(clients)
    return count / (time.monotonic() - begun)
