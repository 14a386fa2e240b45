"""Two clusters of Milena and a warm one of Kafka take turns. Only one has a topic at a time: idle partitions cost CPU time."""

import contextlib
import itertools
import os
import statistics
import sys
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from harness import processes
from harness.costs import cluster_costs, rounds
from harness.costs.registry_costs import COMPILER_SHARE_MAX
from harness.costs.replicated import counts, loads
from harness.costs.replicated.loads import Topic
from harness.costs.throughput import Figure
from harness.faults.cluster_load import spread
from harness.nodes.clusters import Cluster
from harness.services.apicurio import compiler_seconds

PARTITIONS = (6, 100, 1000)
PACE_MEGABYTES, PACED_SECONDS = 5, 10
CURVE_PARTITIONS, CURVE_MEGABYTES = 100, (5, 10, 15, 20)
WARMING_PARTITIONS, WARMING_MEGABYTES, WARMING_TURNS_MAX = 100, 400, 4
SETTINGS = {"log.segment.delete.delay.ms": 0, "group.initial.rebalance.delay.ms": 0}
NUMBERS = itertools.count()


class Column(NamedTuple):
    name: str
    cluster: Cluster
    topic_settings: dict[str, object]
    # It is so slow that one round tells enough.
    is_measured_once: bool = False


def measured(
    kinds: Sequence[str], sizes: Sequence[int], has_curve: bool, megabytes: float, round_count: int
) -> Iterator[tuple[str, Figure]]:
    """The column and the median of each figure, for each number of partitions; and the latencies at several rates."""
    has_counts = counts.is_available()
    if not has_counts:
        rounds.unsteady.append("nothing was counted: that needs perf, and root")
    with contextlib.ExitStack() as running:
        clusters = [started(kind, running) for kind in kinds]
        with topic_of(clusters[0][0], WARMING_PARTITIONS) as topic:
            # Without Kafka, nothing has warmed the producer yet.
            loads.java(topic, loads.records_in(WARMING_MEGABYTES))
        for partitions in sizes:
            of_size = lambda column, number, size=partitions: turn(column, size, megabytes, has_counts and number == 0)
            yield from medians([it for columns in clusters for it in columns], partitions, round_count, of_size)
        if has_curve:
            yield from medians([columns[0] for columns in clusters], CURVE_PARTITIONS, round_count, lambda it, _: curve(it))


def medians(
    columns: Sequence[Column], partitions: int, round_count: int, figures_of: Callable[[Column, int], Iterator[Figure]]
) -> Iterator[tuple[str, Figure]]:
    """Every other round has the reverse order."""
    found: dict[tuple[str, str, str], list[float]] = {}
    for number in range(round_count):
        for column in [it for it in columns if number == 0 or not it.is_measured_once][:: -1 if number % 2 else 1]:
            for title, figure, unit in figures_of(column, number):
                print(f"{column.name}: {partitions} partitions: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
                found.setdefault((column.name, title, unit), []).append(figure)
    for (name, title, unit), figures in found.items():
        yield name, (f"{partitions:,} partitions, {title}", statistics.median(figures), unit)


def started(kind: str, running: contextlib.ExitStack) -> list[Column]:
    if kind == "milena":
        made = lambda durability: cluster_costs.made(kind, SETTINGS | {"milena.replica.durability": durability})
        return [Column(f"milena, {it}", running.enter_context(made(it)), {}) for it in ("synced", "page-cache")]
    cluster = cluster_costs.made(kind, SETTINGS)
    for node in cluster.nodes:
        node.jvm = [*node.jvm, "-XX:-UseDynamicNumberOfCompilerThreads"]
    plain = Column("kafka", running.enter_context(cluster), {})
    warm(plain)
    return [plain, Column("kafka, flush.messages=1", cluster, {"flush.messages": 1}, is_measured_once=True)]


def warm(column: Column) -> None:
    """Each kind of load makes the JVM compile again, so whole turns warm it."""
    known = len(rounds.unsteady)
    for _ in range(WARMING_TURNS_MAX):
        list(turn(column, WARMING_PARTITIONS, WARMING_MEGABYTES, is_counted=False))
        if len(rounds.unsteady) == known:
            return
        del rounds.unsteady[known:]


@contextlib.contextmanager
def topic_of(column: Column, partitions: int) -> Iterator[Topic]:
    topic = Topic(column.cluster, f"turn{next(NUMBERS)}", partitions)
    topic.cluster.create_topic(topic.name, spread(partitions, cluster_costs.REPLICAS), **column.topic_settings)
    is_led = lambda: min(topic.cluster.end_offsets(topic.name, partitions)) == 0
    processes.wait_until(is_led, 300, "the leaders of a turn", pause=0.2)
    yield topic
    cluster_costs.delete(topic.cluster, topic.name)
    is_gone = lambda: not any(any(node.data.glob(f"{topic.name}-*")) for node in topic.cluster.nodes)
    processes.wait_until(is_gone, 300, "the files of a turn", pause=0.2)


def turn(column: Column, partitions: int, megabytes: float, is_counted: bool) -> Iterator[Figure]:
    records, paced = loads.records_in(megabytes), loads.records_in(PACE_MEGABYTES * PACED_SECONDS)
    pace = f"at {PACE_MEGABYTES} MB/s"
    with topic_of(column, partitions) as topic:
        highest = lambda: loads.java(topic, records)
        evenly = lambda: loads.java(topic, paced, PACE_MEGABYTES)
        with_group = lambda: loads.end_to_end_p99_ms(topic, paced, PACE_MEGABYTES)
        yield from costed(column, f"{pace} with a group", "p99 end to end", "ms", paced, with_group)
        before = loads.producer_seconds()
        yield from costed(column, "highest rate", "rate", "MB/s", records, lambda: highest().megabytes_per_second)
        yield "highest rate: the producer's CPU time per GB", (loads.producer_seconds() - before) * 1000 / megabytes, "s"
        yield from costed(column, pace, "p99", "ms", paced, lambda: evenly().p99_ms)
        yield from costed(column, "highest rate of kcat", "rate", "MB/s", records, lambda: loads.librdkafka(topic, records))
        yield "memory of a node", max(processes.resident_megabytes(node.pid) for node in topic.cluster.nodes), "MB"
        # Counting slows the nodes down, so it has loads of its own.
        for load, work in (("highest rate", highest), (pace, evenly)) if is_counted else ():
            yield from ((f"{load}: {name} for a batch", count, "") for name, count in counts.per_batch(topic, work).items())


def curve(column: Column) -> Iterator[Figure]:
    with topic_of(column, CURVE_PARTITIONS) as topic:
        for rate in CURVE_MEGABYTES:
            yield f"curve: p99 at {rate} MB/s", loads.java(topic, loads.records_in(rate * PACED_SECONDS), rate).p99_ms, "ms"


def costed(column: Column, load: str, title: str, unit: str, records: int, work: Callable[[], float]) -> Iterator[Figure]:
    """The result of `work`, and the CPU time of all brokers for a gigabyte, without that of a JVM's compilers."""
    clocks = lambda: (cluster_costs.spent(column.cluster), sum(compiler_seconds(node.pid) for node in column.cluster.nodes))
    # Else the syncs of this load would wait for the pages of earlier ones.
    os.sync()
    before = clocks()
    result = work()
    spent, compiling = (end - start for start, end in zip(before, clocks()))
    if compiling / spent >= COMPILER_SHARE_MAX:
        rounds.unsteady.append(f"{column.name}: {load}: not warm, its compilers still take {compiling / spent:.0%}")
    yield f"{load}: {title}", result, unit
    yield f"{load}: CPU time per GB", (spent - compiling) / (records * loads.RECORD_BYTES / 1e9), "s"
