"""Seeded mutations of valid requests to the registry and the HTTP API, and of the registry's answers to commands.

The fuzz targets reach only pure crates. This suite reaches paths, queries, cursors, receipts and bodies through the real program.
A debug build also notices arithmetic overflows.
"""

import collections
import concurrent.futures
import contextlib
import http.client
import http.server
import json
import pathlib
import random
import re
import threading
import urllib.parse
from typing import Any, NamedTuple

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers
from harness.nodes.gateways import Gateway
from harness.nodes.registries import Registry

MILENA_ONLY = "Kafka has no schema registry and no HTTP API"
MEMORY_MB_MAX = 500
TOKEN = re.compile(rb'"(?:[^"\\]|\\.)*"|-?\d+|\w+|.', re.DOTALL)
NUMBERS = [b"%d" % (sign * (2**bits - less)) for bits in (0, 31, 32, 63, 64) for less in (0, 1) for sign in (1, -1)]
WORDS = [*rb'null true [] {} "" "\ud800" "\u0000" 1e999 0.5 % %ff %00 :. :*: \ ,'.split(), b"", b"\xff", "é😀".encode()]
LONG = [b"[" * 5000, b'{"a":' * 5000, b"[" * 5000 + b"]" * 5000, b"x" * 40_000, b'"%s"' % (b"x" * 40_000)]


class Request(NamedTuple):
    method: str
    media_type: str
    target: bytes
    body: bytes


def mutated(text: bytes, dice: random.Random) -> bytes:
    """Changes one token, most often a number, because extreme numbers pass the parsers and reach the arithmetic."""
    tokens = TOKEN.findall(text)
    numbers = [at for at, token in enumerate(tokens) if token[-1:].isdigit()]
    if numbers and dice.random() < 0.3:
        tokens[dice.choice(numbers)] = dice.choice(NUMBERS)
    else:
        (at,) = dice.choices(range(len(tokens)), [min(len(token), 5) for token in tokens])
        tokens[at] = dice.choice(dice.choice([NUMBERS, WORDS, WORDS, LONG, tokens]))
    return b"".join(tokens)


def status_of(port: int, request: Request, seconds: float) -> int | None:
    """The status, or None if the request still waits: a mutation can ask for a long poll."""
    target = urllib.parse.quote(request.target, safe="/?&=:,%*")
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=seconds)) as connection:
        try:
            connection.request(request.method, target, request.body, {"Content-Type": f"application/{request.media_type}"})
            response = connection.getresponse()
        except TimeoutError:
            return None
        with contextlib.suppress(TimeoutError, http.client.IncompleteRead, ConnectionError):
            response.read(1 << 16)
        return response.status


def seeds(section: str, words: dict[str, str]) -> list[Request]:
    text = pathlib.Path(__file__).with_suffix(".txt").read_text().split(f"[{section}]\n")[1].split("\n\n")[0]
    for word, meaning in words.items():
        text = text.replace(word, meaning)
    lines = (f"{line} ".split(" ", 3) for line in text.splitlines())
    return [Request(method, media_type, target.encode(), body.strip().encode()) for method, media_type, target, body in lines]


def send_mutations(node: brokers.Milena, port: int, valid: list[Request], count: int) -> None:
    def send(seed: int) -> int | None:
        dice = random.Random(seed)
        request = dice.choice(valid)
        if request.body and dice.random() < 0.7:
            request = request._replace(body=mutated(request.body, dice))
        else:
            request = request._replace(target=b"/" + mutated(request.target[1:], dice))
        return status_of(port, request, 2)

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        statuses = collections.Counter(pool.map(send, range(count)))
    print(f"    statuses: {dict(statuses.most_common())}", flush=True)
    equal({*re.findall("panicked.*\n.*", node.log.read_text(errors="replace"))}, set(), "the panics")
    true(statuses[200] > 0 and statuses[400] > 0, "some mutations are served, and some are refused")
    peak = processes.resident_megabytes(node.pid, "VmHWM")
    true(peak < MEMORY_MB_MAX, f"the node took {peak} MB")


def answer_with_mutations(node: brokers.Milena, registry: Registry, count: int) -> None:
    dice = random.Random(0)

    class Proxy(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, answer = registry.ask("GET", self.path)
            body = json.dumps(answer).encode()
            body = mutated(body, dice) if dice.random() < 0.25 else body
            with contextlib.suppress(ConnectionError):
                self.wfile.write(b"HTTP/1.0 %d \r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    commands = [
        "schema list --versions",
        "schema get orders-value",
        "schema diff orders-value 1 2",
        f"consume orders -b {node.bootstrap} --from-beginning --decode --exit-at-end",
    ]
    codes = set()
    with http.server.HTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        for command in commands * (count // len(commands)):
            done = processes.finish([node.binary(), *command.split(), "--registry", f"http://127.0.0.1:{proxy.server_port}"])
            true(done.returncode >= 0 and b"panicked" not in done.stderr, f"it ended with {done}")
            true(done.returncode == 0 or bool(done.stderr), f"{command} fails with a message")
            codes.add((command, done.returncode == 0))
        proxy.shutdown()
    equal(codes, {(command, is_good) for command in commands for is_good in (True, False)}, "successes and failures")


def run(world: Any) -> None:
    registry, port, count = Registry(), processes.free_port(), 6000 if world.quick else 60_000
    settings = {"milena.registry.listener": registry.listener, "milena.rest.listener": f"127.0.0.1:{port}"}
    # Some requests have old timestamps, which a topic with a retention rejects.
    with brokers.Milena(overrides=settings | {"log.retention.ms": -1}) as node:
        rest = Gateway(port, node.pid).ready()
        rest.curl("/topics/t/messages", body=b"1")
        words = {
            "$V3": f"/v3/clusters/{rest.curl('/v3/clusters')[0]['data'][0]['cluster_id']}",
            "$CURSOR": rest.curl("/topics/t/messages")[-1]["next"],
        }
        services = {"the HTTP API": (port, seeds("rest", words)), "the registry": (registry.port, seeds("registry", words))}
        with case("the requests are valid before they are mutated"):
            for at, valid in reversed(services.values()):
                equal([it for it in valid if status_of(at, it, 90) not in (200, 201, 204, 409)], [], "the refused requests")
        with case("commands end with a result or a message, whatever the registry answers"):
            answer_with_mutations(node, registry, count // 30)
        for name, (at, valid) in services.items():
            with case(f"mutated requests to {name} cause no panic, and take bounded memory"):
                send_mutations(node, at, valid, count)
        with case("both services work afterwards"):
            registry.call("POST", "/subjects/afterwards-value/versions", {"schema": '"long"'})
            rest.curl("/topics/afterwards/messages?schema=encode", body=b"7")
            equal(rest.curl("/topics/afterwards/messages?schema=decode")[0]["value"], 7, "the value")
