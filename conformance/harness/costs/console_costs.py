"""What the console of a node costs, and how fast it is."""

import contextlib
import json
import statistics
import threading
import time
import urllib.request
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs import latency
from harness.nodes import brokers

TOPICS, GROUPS = 10_000, 1_000
RECORDS, RECORD_BYTES = 500_000, 1_000
# Rounds of a client's requests, with and without somebody who looks; each is longer than the pause between two samples.
ROUNDS, ROUND_SECONDS = 3, 20
Figure = tuple[str, float, str]


class Watched(brokers.Milena):
    """A node with a console."""

    def command(self) -> list[str]:
        return [*super().command(), "--override", "milena.console.listener=127.0.0.1:0"]

    def request(self, path: str, prefix: str = "") -> urllib.request.Request:
        """A request for a page of the cluster."""
        processes.wait_until(lambda: self.said("?token="), 10, "the link of the console")
        address, token = checks.search(r"(http://\S+)/\?token=(\w+)", self.said("?token=")[0]).groups()
        return urllib.request.Request(
            f"{address}{prefix}/clusters/{self.bootstrap}{path}", None, {"Authorization": f"Bearer {token}"}
        )


def read(request: urllib.request.Request) -> bytes:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=300) as response:
        return response.read()


def measured() -> Iterator[Figure]:
    """All figures."""
    with brokers.Milena() as plain, Watched() as node:
        yield "memory of the console while nobody looks", memory_above(node, plain), "MB"
        yield "search for a text, per second of the node's CPU time", search(node), "MB"
        yield "99th percentile of a client's waits while somebody looks", disturbance(node), "times"
    # New nodes, so that both have done the same work when their memory is compared.
    with brokers.Milena() as plain, Watched() as node:
        for each in (plain, node):
            wire.create_topic(each.port, "searched", 4, {})
            kcat.produce(each, "searched", [b"x" * RECORD_BYTES] * 1_000)
            fill(each)
        yield f"the same memory with {TOPICS:,} topics and {GROUPS:,} groups", memory_above(node, plain, 55), "MB"
        for title, path in (("first page", ""), ("list of topics", "/topics?topics-sort=-lag"), ("list of groups", "/groups")):
            yield f"{title} with {TOPICS:,} topics, slowest of 50", slowest(node.request(path)), "ms"
        yield f"the same percentile with {TOPICS:,} topics", disturbance(node), "times"


def memory_above(node: Watched, plain: brokers.Milena, seconds: int = 3) -> float:
    """The median difference of resident megabytes, after the console has taken a sample."""
    time.sleep(seconds)
    differences = []
    for _ in range(15):
        time.sleep(1)
        differences.append(processes.resident_megabytes(node.pid) - processes.resident_megabytes(plain.pid))
    return statistics.median(differences)


def search(node: Watched) -> float:
    """The node's CPU time includes that for serving the records."""
    fields = lambda number: {f"field-{at}": f"Customer {number * at} has ordered" for at in range(40)}
    wire.create_topic(node.port, "searched", 4, {})
    lines = [json.dumps(fields(number)).encode()[:RECORD_BYTES] for number in range(RECORDS // 50)]
    for _ in range(50):
        kcat.produce(node, "searched", lines)
    request = node.request("/topics/searched/events/search?text=customer+nobody")

    def run() -> None:
        if f"{RECORDS:,} read".encode() not in read(request):
            raise SystemExit("the search has not read all records")

    return RECORDS * RECORD_BYTES / 1e6 / min(processes.cpu_spent(node.pid, run) for _ in range(3))


def fill(node: brokers.Milena) -> None:
    for first in range(0, TOPICS, 500):
        names = [f"topic-{number}" for number in range(first, first + 500)]
        processes.run([node.binary(), "topic", "create", *names, "-b", node.bootstrap, "--timeout", "5m"], seconds=300)
    groups = [f"group-{number}" for number in range(GROUPS)]
    reset = ["group", "reset", *groups, "--topic", "topic-0", "--to-earliest", "--execute"]
    processes.run([node.binary(), *reset, "-b", node.bootstrap], seconds=300)


def slowest(request: urllib.request.Request) -> float:
    """Milliseconds, over several samples of the console."""
    times = []
    for _ in range(50):
        begun = time.monotonic()
        read(request)
        times.append(time.monotonic() - begun)
        time.sleep(0.2)
    return max(times) * 1000


@contextlib.contextmanager
def looking(node: Watched) -> Iterator[None]:
    """Somebody opens another page every second."""
    pages = [node.request(path) for path in ("", "/topics", "/topics/searched", "/topics/searched/records", "/groups")]
    ended = threading.Event()

    def look() -> None:
        while not ended.wait(1):
            pages.append(pages.pop(0))
            read(pages[-1])

    thread = threading.Thread(target=look)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def disturbance(node: Watched) -> float:
    """The ratio of the medians of the rounds, which take turns."""
    percentile = lambda: latency.slowest(node.bootstrap, "timed", ROUND_SECONDS)
    alone, watched = [], []
    for _ in range(ROUNDS):
        alone.append(percentile())
        with looking(node):
            watched.append(percentile())
    return statistics.median(watched) / statistics.median(alone)
