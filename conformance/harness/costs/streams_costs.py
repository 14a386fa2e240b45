"""What `milena-streams` costs beside Kafka Streams with RocksDB. Each part has a new node of Milena, and new processes."""

import functools
import itertools
import pathlib
import statistics
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from harness import processes
from harness.checks import equal
from harness.clients import nexmark
from harness.clients.nexmark import Runner, end
from harness.clients.streams_rust import create_topics
from harness.costs.throughput import Figure
from harness.nodes import brokers

LANGUAGES = {"milena": "rust", "oracle": "java"}
EXACTLY_ONCE = {"processing.guarantee": "exactly_once_v2", "commit.interval.ms": 100}
RESTORED_PARTITIONS = 4
PROBES = 100
STARTS = 3
MOVES = 7
CALLS = 6400


class Amounts(NamedTuple):
    events: int = 500_000
    keys: int = 10_000_000
    # For so long Java repeats a query before its last round begins.
    warm_seconds: int = 120


def measured(part: str, language: str, amounts: Amounts) -> Iterator[Figure]:
    nexmark.command(language)
    with brokers.Milena(overrides=nexmark.OVERRIDES | {"group.streams.num.standby.replicas": 1}) as node:
        yield from PARTS[part](node, language, amounts)


def costs(query: str, settings: Mapping[str, object], node: brokers.Node, language: str, amounts: Amounts) -> Iterator[Figure]:
    """Each round is a new application in the same process. The memory is the peak of the first round."""
    sources = nexmark.QUERIES[query].sources
    # Only 8 % of the events are no bids.
    records = sum(nexmark.write(node, topic, amounts.events * (1 if "bids" in sources else 5)) for topic in sources)
    title = f"{query}{', exactly once' if settings else ''}"
    with Runner(language, node) as runner:
        pid, seconds, peaks = runner.process.pid, [], []
        warm_at = time.monotonic() + (amounts.warm_seconds if language == "java" else 4)
        for name in (f"round-{number}" for number in itertools.count(1)):
            is_last = time.monotonic() >= warm_at
            create_topics(node, {name: 1})
            before = working_seconds(pid)
            runner.start(query, name, settings).await_end(query, name)
            seconds.append(working_seconds(pid) - before)
            peaks.append(processes.resident_megabytes(pid, "VmHWM"))
            print(f"{language}: {title}: {name}: {seconds[-1]:.2f} s, {peaks[-1]:.0f} MB", file=sys.stderr, flush=True)
            if is_last:
                break
            runner.do("stop").answer()
    yield f"{title}: CPU time for a record", min(seconds) / records * 1e6, "µs"
    yield f"{title}: peak memory", peaks[0], "MB"


def working_seconds(pid: int) -> float:
    """The CPU time of a process without that of a JVM's compilers, which ends some day."""
    compiling_ns = 0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        try:
            if "CompilerThre" in (thread / "comm").read_text():
                compiling_ns += int((thread / "schedstat").read_text().split()[0])
        except OSError:
            if thread.exists():
                raise
    return processes.cpu_seconds(pid) - compiling_ns / 1e9


def start(node: brokers.Node, language: str, _: Amounts) -> Iterator[Figure]:
    """From exec to the first result in the broker, for a new application."""

    def seconds(query: str, name: str) -> float:
        create_topics(node, {name: 1})
        began = time.monotonic()
        with Runner(language, node) as runner:
            runner.start(query, name).until(lambda: end(node, name) > 0, "the first result")
            return time.monotonic() - began

    for topic in ("auctions", "bids"):
        nexmark.write(node, topic, 10_000)
    for query in ("q1", "q20"):
        yield f"{query}: cold start", statistics.median(seconds(query, f"{query}-{it}") for it in range(STARTS)) * 1000, "ms"


def restore(node: brokers.Node, language: str, amounts: Amounts) -> Iterator[Figure]:
    """From the start of an application until all tasks have answered from their state. A smaller restore warms the process."""
    nexmark.write(node, "keys", PROBES, RESTORED_PARTITIONS)
    with Runner(language, node) as runner:

        def spent(name: str, keys: int) -> tuple[float, float]:
            nexmark.write(node, f"{name}-counts-changelog", max(keys, PROBES), RESTORED_PARTITIONS)
            create_topics(node, {name: 1})
            began, before = time.monotonic(), working_seconds(runner.process.pid)
            runner.start("count", name).until(lambda: end(node, name) >= PROBES, "the restore", pause=0.05)
            times = time.monotonic() - began, working_seconds(runner.process.pid) - before
            equal([int.from_bytes(it[1], "big") for it in nexmark.read(node, name)], [2] * PROBES, "the counts")
            return times

        spent("small", amounts.keys // 5)
        runner.do("stop").answer()
        seconds, cpu_seconds = spent("large", amounts.keys)
        yield f"restore of {amounts.keys:,} keys", seconds, "s"
        yield "restore: CPU time", cpu_seconds, "s"
        yield "restore: peak memory", processes.resident_megabytes(runner.process.pid, "VmHWM"), "MB"


def move(node: brokers.Node, language: str, _: Amounts) -> Iterator[Figure]:
    """The longest gap in a steady output while the instance with the task stops, and that with the standby takes over."""
    create_topics(node, {"keys": 1, "moving": 1})
    settings, pauses = {"linger.ms": 0}, []
    with Runner("rust", node) as writer, Runner(language, node) as active, Runner(language, node) as standby:
        writer.do("write", topic="keys", count=10**9, pause_ms=2)
        active.start("count", "moving", settings)
        longest_gap(active)
        # The first move to each process warms it.
        for _move in range(2 + MOVES):
            await_standby(standby.start("count", "moving", settings))
            longest_gap(active)
            active.do("stop")
            pauses.append(longest_gap(standby))
            active.answer()
            active, standby = standby, active
    print(f"{language}: pauses: {' '.join(f'{it:.3f}' for it in pauses)}", file=sys.stderr, flush=True)
    yield "pause of a moved task", statistics.median(pauses[2:]) * 1000, "ms"


def await_standby(runner: Runner) -> None:
    runner.until(lambda: runner.do("status").answer()["has_standby"], "a standby", pause=0.05)


def longest_gap(runner: Runner) -> float:
    """Watches the output until it has grown 100 times."""
    seen: dict[int, float] = {}

    def has_grown() -> bool:
        seen.setdefault(end(runner.node, "moving"), time.monotonic())
        return len(seen) > 100

    runner.until(has_grown, "steady output", pause=0.003)
    return max(later - earlier for earlier, later in itertools.pairwise(seen.values()))


def calls(node: brokers.Node, language: str, _: Amounts) -> Iterator[Figure]:
    """64 calls of 50 ms at once allow 1,280 records a second. Java has no async operators."""
    if language == "rust":
        nexmark.write(node, "keys", CALLS)
        create_topics(node, {"called": 1})
        with Runner(language, node) as runner:
            runner.start("calls", "called").until(lambda: end(node, "called") > 0, "the first result")
            began, before = time.monotonic(), end(node, "called")
            runner.until(lambda: end(node, "called") >= CALLS, "the last result")
            yield "async calls of one partition", (CALLS - before) / (time.monotonic() - began), "records/s"


PARTS: dict[str, Callable[[brokers.Node, str, Amounts], Iterator[Figure]]] = {
    **{f"streams-{query}": functools.partial(costs, query, {}) for query in nexmark.QUERIES},
    **{f"streams-{query}-once": functools.partial(costs, query, EXACTLY_ONCE) for query in ("q1", "q20")},
    **{f"streams-{part.__name__}": part for part in (start, restore, move, calls)},
}
