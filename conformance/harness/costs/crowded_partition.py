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
    """Medians of rounds with and without the crowd, which take turns."""
    with broker() as node, ExitStack() as stack:
        for topic in ("crowded", "quiet"):
            wire.create_topic(node.port, topic, 1, {})
        kcat.produce(node, "crowded", [b"x" * 100])
        batch = (node.data / f"crowded-0/{0:020}.log").read_bytes()
        body = struct.pack(">hhii", -1, 1, 30_000, 1) + text("crowded") + struct.pack(">iii", 1, 0, len(batch)) + batch
        clients = [stack.enter_context(RawClient(node.port)) for _ in range(CONNECTIONS)]
        pool = stack.enter_context(ThreadPoolExecutor(1))

        def beside_crowd(seconds: int) -> tuple[float, float]:
            slowest = pool.submit(latency.slowest, node.bootstrap, "quiet", seconds)
            rate = crowd(clients, clients[0].request(PRODUCE, 3, body), slowest.done)
            return slowest.result(), rate

        beside_crowd(WARM_UP_SECONDS)
        found = [(latency.slowest(node.bootstrap, "quiet", ROUND_SECONDS), *beside_crowd(ROUND_SECONDS)) for _ in range(ROUNDS)]
        print(f"{node.name}: alone, beside the crowd, and its rate: {found}", file=sys.stderr, flush=True)
        alone, beside, rate = map(statistics.median, zip(*found))
        yield "latency of a producer alone, 99th percentile", alone, "ms"
        yield f"the same while {CONNECTIONS} connections fill another partition", beside, "ms"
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
