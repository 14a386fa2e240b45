"""What the HTTP API costs. It runs as `milena rest`, so that its figures do not include those of the broker."""

import base64
import contextlib
import functools
import resource
import socket
import time
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import wire
from harness.nodes import brokers, gateways

VALUE = b"x" * 1000
V2_RECORDS = 5000
STREAMS = 1000
Figure = tuple[str, float, str]


def measured(megabytes: int) -> Iterator[Figure]:
    """All figures."""
    with brokers.Milena() as node:
        yield from writing(node, max(1, megabytes * 1_000_000 // len(VALUE) // V2_RECORDS))
        yield "memory of an idle event stream, all on one topic", stream_kilobytes(node, ["shared"] * STREAMS), "KB"
        yield "the same, each on its own topic", stream_kilobytes(node, [f"own-{at}" for at in range(STREAMS // 4)]), "KB"


def writing(node: brokers.Milena, v2_requests: int) -> Iterator[Figure]:
    """The CPU time of each way to write, divided by that of `milena produce` for the same records."""
    records, file = v2_requests * V2_RECORDS, node.scratch / "body"
    wire.create_topic(node.port, "t", 1, {})
    file.write_bytes((VALUE + b"\n") * records)
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    processes.run([node.binary(), "produce", "t", "-b", node.bootstrap, file], seconds=600)
    of_command = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
    with gateways.alone("-b", node.bootstrap) as gateway:
        v3 = f"/v3/clusters/{gateway.curl('/v3/clusters')[0]['data'][0]['cluster_id']}"
        v2_body = b'{"records":[%s]}' % b",".join([b'{"value":"%s"}' % base64.b64encode(VALUE)] * V2_RECORDS)
        ways = [
            ("lines", "/topics/t/messages?lines=values", VALUE + b"\n", records, 1),
            ("NDJSON", "/topics/t/messages?lines=records", b'{"value":"%s"}\n' % VALUE, records, 1),
            ("v2 in Base64", "/topics/t", v2_body, 1, v2_requests),
            ("a stream of v3", f"{v3}/topics/t/records", b'{"value":{"type":"STRING","data":"%s"}}\n' % VALUE, records, 1),
        ]
        for rounds, (title, path, text, repeats, requests) in enumerate(ways, 2):
            file.write_bytes(text * repeats)
            send = functools.partial(gateway.curl, path, "-X", "POST", "-T", str(file))
            seconds = sum(processes.cpu_spent(gateway.pid, send) for _ in range(requests))
            checks.equal(node.end_offsets("t", 1), [rounds * records], f"the end of the topic after {title}")
            yield f"CPU time of {title} ÷ that of milena produce", seconds / of_command, "times"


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
