"""What the HTTP API costs. It runs as `milena rest`, so that its figures do not include those of the broker."""

import base64
import contextlib
import functools
import json
import resource
import socket
import statistics
import time
from collections.abc import Callable, Iterator

from harness import checks, processes
from harness.clients import wire
from harness.costs import rounds
from harness.nodes import brokers, gateways

LETTERS = b"x" * 1000
ITEM = {"sku": "A-1042-XL", "name": "Blue shirt, long sleeves", "count": 2, "price": 19.5, "gift": False}
# 1,000 bytes with 54 fields.
ORDER = json.dumps({"id": 1234567, "coupon": None, "items": [ITEM] * 10, "note": "n" * 52}, separators=(",", ":")).encode()
V2_RECORDS = 5000
ROUNDS = 4
STREAMS = 1000
COMMAND = "milena produce"
Figure = tuple[str, float, str]


def measured(round_megabytes: float) -> Iterator[Figure]:
    """All figures."""
    for title, value in (("letters", LETTERS), ("JSON", ORDER)):
        records = max(1, round(round_megabytes * 1e6 / len(value) / V2_RECORDS)) * V2_RECORDS
        with brokers.Milena() as node, gateways.alone("-b", node.bootstrap) as gateway:
            wire.create_topic(node.port, "t", 1, {})
            seconds = rounds.in_turns(ways(node, gateway, value, records), ROUNDS)
            checks.equal(node.end_offsets("t", 1), [len(seconds) * (ROUNDS + 1) * records], "the end of the topic")
        for way, spent in seconds.items():
            yield f"{title}: CPU time for 1 GB, {way}", statistics.median(spent) * 1e9 / records / len(value), "s"
            if way != COMMAND:
                yield f"{title}: {way} ÷ {COMMAND}", statistics.median(a / b for a, b in zip(spent, seconds[COMMAND])), "times"
    with brokers.Milena() as node:
        yield "memory of an idle event stream, all on one topic", stream_kilobytes(node, ["shared"] * STREAMS), "KB"
        yield "the same, each on its own topic", stream_kilobytes(node, [f"own-{at}" for at in range(STREAMS // 4)]), "KB"


def ways(node: brokers.Milena, gateway: gateways.Gateway, value: bytes, records: int) -> dict[str, Callable[[], float]]:
    """Functions that write the same records to the topic `t`, and return the CPU-seconds of the command or the HTTP API."""

    def by_command() -> float:
        before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        processes.run([node.binary(), "produce", "t", "-b", node.bootstrap, node.scratch / "lines"], seconds=600)
        return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before

    def by_http(way: str, path: str, body: bytes, *options: str, requests: int = 1) -> dict[str, Callable[[], float]]:
        (node.scratch / way).write_bytes(body)
        send = functools.partial(gateway.curl, path, "-X", "POST", "-T", str(node.scratch / way), "-o", "/dev/null", *options)
        return {way: lambda: sum(processes.cpu_spent(gateway.pid, send) for _ in range(requests))}

    if value == ORDER:
        data, v2_data, v2_format, v3_type = value, value, "json", b"JSON"
    else:
        data, v2_data, v2_format, v3_type = b'"%s"' % value, b'"%s"' % base64.b64encode(value), "binary", b"STRING"
    v2_body = b'{"records":[%s]}' % b",".join([b'{"value":%s}' % v2_data] * V2_RECORDS)
    v2_type = f"Content-Type: application/vnd.kafka.{v2_format}.v2+json"
    v3 = f"/v3/clusters/{gateway.curl('/v3/clusters')[0]['data'][0]['cluster_id']}"
    return {
        COMMAND: by_command,
        **by_http("lines", "/topics/t/messages?lines=values", (value + b"\n") * records),
        **by_http("NDJSON", "/topics/t/messages?lines=records", b'{"value":%s}\n' % data * records),
        **by_http("v2", "/topics/t", v2_body, "-H", v2_type, requests=records // V2_RECORDS),
        **by_http("v3", f"{v3}/topics/t/records", b'{"value":{"type":"%s","data":%s}}\n' % (v3_type, data) * records),
    }


def stream_kilobytes(node: brokers.Milena, topics: list[str]) -> float:
    """The growth of resident memory for each stream after the first one. A stream shares its consumer after a quiet second."""
    for topic in set(topics):
        wire.create_topic(node.port, topic, 3, {})
    with gateways.alone("-b", node.bootstrap) as gateway, contextlib.ExitStack() as connections:
        megabytes = []
        for some in (topics[:1], topics[1:]):
            for topic in some:
                connection = connections.enter_context(socket.create_connection(("127.0.0.1", gateway.port), 60))
                head = f"GET /topics/{topic}/messages HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n"
                connection.sendall(head.encode())
                checks.equal(connection.recv(12), b"HTTP/1.1 200", "the status of a stream")
            time.sleep(3)
            megabytes.append(processes.resident_megabytes(gateway.pid, "RssAnon"))
    return (megabytes[1] - megabytes[0]) * 1024 / (len(topics) - 1)
