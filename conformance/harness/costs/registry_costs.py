"""What the schema registry costs: its requests and memory beside Apicurio's, its start, and an idle node with it."""

import contextlib
import http.client
import itertools
import json
import statistics
import sys
import time
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs import rounds
from harness.costs.throughput import Figure
from harness.nodes import brokers
from harness.nodes.gateways import Gateway
from harness.nodes.registries import Registry
from harness.services import apicurio

# The default number of schemas. With fewer, rounds are shorter, too.
SCHEMAS = 10_000
CONNECTIONS = 8
ROUND_SECONDS = 3
WARMING_ROUNDS_MAX, MEASURED_ROUNDS_MAX = 25, 7
# A JVM is warm when its compilers take less than this share of its CPU time.
COMPILER_SHARE_MAX = 0.05
STARTS = 5


class Request(NamedTuple):
    """A GET, or with a body a POST. `expected` is a part of the answer's text."""

    path: str
    body: bytes | None = None
    expected: str = ""


class Round(NamedTuple):
    requests: int
    # The CPU time of a request, without that of a JVM's compilers.
    microseconds: float
    compiler_share: float


class Server(NamedTuple):
    """A registry with Confluent's API below `base`."""

    name: str
    port: int
    pid: int
    base: str = ""

    def answers(self, requests: Iterable[Request], connections: int = CONNECTIONS) -> Iterator[Any]:
        """Sends one request on each connection, reads and checks their answers, and repeats that."""
        headers, rest = {"Content-Type": "application/vnd.schemaregistry.v1+json"}, iter(requests)
        with contextlib.ExitStack() as stack:
            connect = lambda: contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=120))
            opened = [stack.enter_context(connect()) for _ in range(connections)]
            while sent := list(zip(opened, rest)):
                for connection, request in sent:
                    connection.request("POST" if request.body else "GET", self.base + request.path, request.body, headers)
                for connection, request in sent:
                    response = connection.getresponse()
                    text = response.read().decode()
                    checks.true(response.status == 200 and request.expected in text, f"{self.name}: {request.path}: {text}")
                    yield json.loads(text)

    def round(self, requests: Iterator[Request], seconds: float) -> Round:
        end = time.monotonic() + seconds
        all_before, compilers_before = processes.cpu_seconds(self.pid), apicurio.compiler_seconds(self.pid)
        count = sum(1 for _ in self.answers(itertools.takewhile(lambda _: time.monotonic() < end, requests)))
        spent, compiling = processes.cpu_seconds(self.pid) - all_before, apicurio.compiler_seconds(self.pid) - compilers_before
        return Round(count, (spent - compiling) * 1e6 / count, compiling / spent)


def schema(number: int) -> str:
    """A record of Avro with ten fields, in about 400 bytes."""
    fields = [{"name": f"field_{at}", "type": ("long", "string")[at % 2]} for at in range(10)]
    return json.dumps({"type": "record", "name": f"Order{number}_", "namespace": "shop", "fields": fields}, separators=(",", ":"))


def of_milena(schemas: int) -> Iterator[Figure]:
    """The registry is inside a node, so that its figures include its storage, as those of Apicurio do."""
    registry = Registry()
    with brokers.Milena(overrides={"milena.registry.listener": registry.listener}) as node:
        yield from serving(Server(node.name, registry.port, node.pid), schemas)
    yield from start(10 * schemas)


def of_apicurio(schemas: int) -> Iterator[Figure]:
    port = processes.free_port()
    with apicurio.started(port) as pid:
        yield from serving(Server("apicurio", port, pid, apicurio.BASE), schemas)


def serving(server: Server, schemas: int) -> Iterator[Figure]:
    """Registers each schema under a subject of its own, and then asks for all of them in turn."""
    new = [Request(f"/subjects/t{at}-value/versions", json.dumps({"schema": schema(at)}).encode()) for at in range(schemas)]
    ids = [answer["id"] for answer in server.answers(new, connections=1)]
    checks.equal(len(set(ids)), schemas, "the number of ids")
    known = [request._replace(expected=f'"id":{id}') for request, id in zip(new, ids)]
    by_id = [Request(f"/schemas/ids/{id}", expected=f"Order{at}_") for at, id in enumerate(ids)]
    for title, requests in (("registering a known schema", known), ("GET by id", by_id)):
        yield from when_warm(server, title, itertools.cycle(requests), ROUND_SECONDS * max(0.1, schemas / SCHEMAS))
    yield f"memory with {schemas:,} schemas", processes.resident_megabytes(server.pid), "MB"


def when_warm(server: Server, title: str, requests: Iterator[Request], seconds: float) -> Iterator[Figure]:
    """The cost of a request, and the evidence that the server was warm. Steady costs alone are none: a JVM compiles steadily."""
    what, done = f"{server.name}: {title}", list[Round]()

    def cost(_: int) -> float:
        done.append(server.round(requests, seconds))
        return done[-1].microseconds

    for number in range(WARMING_ROUNDS_MAX):
        print(f"{what}: warming: {cost(number):.0f} µs, compilers {done[-1].compiler_share:.0%}", file=sys.stderr, flush=True)
        if number > 0 and all(it.compiler_share < COMPILER_SHARE_MAX for it in done[-2:]):
            break
    warming = len(done)
    yield f"CPU time of {title}", rounds.cheapest(what, cost, MEASURED_ROUNDS_MAX), "µs"
    if apicurio.compiler_seconds(server.pid):
        share = statistics.median(it.compiler_share for it in done[warming:])
        yield f"{title}: warmed with", sum(it.requests for it in done[:warming]), "requests"
        yield f"{title}: share of the compilers afterwards", share * 100, "%"
        if share >= COMPILER_SHARE_MAX:
            rounds.unsteady.append(f"{what}: not warm, its compilers still take {share:.0%}")


def start(schemas: int) -> Iterator[Figure]:
    """From the exec of `milena registry` to its answer with the last schema of a topic that kcat has filled."""
    with brokers.Milena() as node:
        wire.create_topic(node.port, "_schemas", 1, {"cleanup.policy": "compact"})
        kcat.produce(node, "_schemas", map(record, range(1, schemas + 1)), "-K", "|")
        starts = []
        for _ in range(STARTS):
            registry, begun = Registry(), time.monotonic()
            with registry.alone({}, "-b", node.bootstrap):
                pid = processes.running[-1].pid
                checks.equal(registry.call("GET", f"/schemas/ids/{schemas}")["schema"], schema(schemas), "the last schema")
                starts.append((processes.cpu_seconds(pid), time.monotonic() - begun, processes.resident_megabytes(pid)))
    cpu, seconds, megabytes = map(statistics.median, zip(*starts))
    yield f"CPU time until ready with {schemas:,} schemas", cpu, "s"
    yield f"time until ready with {schemas:,} schemas", seconds, "s"
    yield f"memory when ready with {schemas:,} schemas", megabytes, "MB"


def record(number: int) -> bytes:
    """The key and the value of a schema in `_schemas`."""
    version = {"subject": f"t{number}-value", "version": 1}
    parts = {"keytype": "SCHEMA", **version, "magic": 1}, {**version, "id": number, "schema": schema(number), "deleted": False}
    return "|".join(json.dumps(part, separators=(",", ":")) for part in parts).encode()


def idle() -> Iterator[Figure]:
    """Nodes with and without the registry and the HTTP API, all at the same time. No request arrives before the measurement."""
    seconds = 10
    with contextlib.ExitStack() as stack:
        ports = [(processes.free_port(), processes.free_port()) for _ in range(3)]
        both = [{"milena.registry.listener": f"127.0.0.1:{a}", "milena.rest.listener": f"127.0.0.1:{b}"} for a, b in ports]
        kinds = {
            "an idle node": [stack.enter_context(brokers.Milena()).pid for _ in both],
            "an idle node with both services": [stack.enter_context(brokers.Milena(overrides=it)).pid for it in both],
        }
        time.sleep(seconds)
        before = {pid: processes.cpu_seconds(pid) for pids in kinds.values() for pid in pids}
        time.sleep(seconds)
        for title, pids in kinds.items():
            median = lambda figure: statistics.median(map(figure, pids))
            yield f"share of one core of {title}", median(lambda it: processes.cpu_seconds(it) - before[it]) / seconds * 100, "%"
            yield f"memory of {title}", median(processes.resident_megabytes), "MB"
            yield f"memory of {title}, less pages of files", median(lambda it: processes.resident_megabytes(it, "RssAnon")), "MB"
        for (registry, rest), pid in zip(ports, kinds["an idle node with both services"]):
            checks.equal(Registry(registry).call("GET", "/subjects"), [], "the subjects")
            Gateway(rest, pid).curl("/topics")
