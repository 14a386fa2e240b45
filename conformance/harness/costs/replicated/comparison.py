"""Milena and a warm Kafka take turns. Each turn has a new topic, and no other one exists: idle partitions slow Kafka down."""

import contextlib
import dataclasses
import itertools
import os
import statistics
import sys
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from typing import NamedTuple

from harness import processes
from harness.costs import cluster_costs, rounds
from harness.costs.registry_costs import COMPILER_SHARE_MAX
from harness.costs.replicated import loads
from harness.costs.replicated.loads import Topic
from harness.costs.throughput import RECORD_BYTES, Figure
from harness.faults.cluster_load import spread
from harness.nodes.clusters import Cluster
from harness.security import protection
from harness.security.certificates import Authority
from harness.services.apicurio import compiler_seconds

NAMES = {"milena": "milena", "oracle": "kafka"}
# So that the files of a turn are gone before the next one.
SETTINGS = {"log.segment.delete.delay.ms": 0}
HIGHEST_SECONDS, PACED_SECONDS, BEHIND_SECONDS = 4, 8, 5
# Longer turns warm a JVM sooner: less of the time goes into creating and deleting topics.
WARMING_TURN_SECONDS = 15
# With less, the producer's start would decide the rate. The first turn of a load has so much, and shows what the next one needs.
MEGABYTES_MIN = 100
# Before a turn, each partition gets about six batches, so that nearly every one has had its first write.
PRIMING_RECORDS = 96
# Three new nodes of Kafka warm up for --warm-seconds, and one for a third of that. Each later load gets this share.
LATER_WARMING_SHARE = 1 / 8
NUMBERS = itertools.count()
PACED_P99, MEMORY = f"p99 at {loads.PACE_MEGABYTES} MB/s", "peak memory of a node under load"


class Setup(NamedTuple):
    nodes: int = 3
    # For clients and for replication.
    has_tls: bool = False


@dataclasses.dataclass
class System:
    """A running cluster, and what its turns have shown."""

    name: str
    cluster: Cluster
    connection: tuple[object, ...]
    # The most that a turn writes.
    megabytes: float
    # How long a turn at the highest rate should last, and the rate of the last one.
    seconds: float = HIGHEST_SECONDS
    megabytes_per_second: float = 0.0
    # Of the CPU time of the nodes in the last turn.
    compiler_share: float = 0.0

    def paced_records(self, seconds: float) -> int:
        return loads.records_in(min(self.megabytes, loads.PACE_MEGABYTES * seconds))

    def costed[Outcome](self, work: Callable[[], Outcome]) -> tuple[Outcome, float]:
        """The result of `work`, and the CPU time of all nodes for it, without that of a JVM's compilers."""
        outcome, spent, compiling = clocked([node.pid for node in self.cluster.nodes], work)
        self.compiler_share = compiling / spent
        return outcome, spent - compiling


def clocked[Outcome](pids: Sequence[int], work: Callable[[], Outcome]) -> tuple[Outcome, float, float]:
    """The result of `work`, the CPU time of these processes meanwhile, and the part of it that their compilers took."""
    clocks = lambda: (sum(map(processes.cpu_seconds, pids)), sum(map(compiler_seconds, pids)))
    before = clocks()
    outcome = work()
    spent, compiling = (end - start for start, end in zip(before, clocks()))
    return outcome, spent, compiling


Turn = Callable[[System, Topic], Iterator[Figure]]


def highest(load: Callable[[Topic, int], float], record_bytes: int = RECORD_BYTES) -> Turn:
    def turn(system: System, topic: Topic) -> Iterator[Figure]:
        megabytes = min(system.megabytes, max(MEGABYTES_MIN, system.megabytes_per_second * system.seconds))
        seconds, cpu_seconds = system.costed(lambda: load(topic, loads.records_in(megabytes, record_bytes)))
        system.megabytes_per_second = megabytes / seconds
        yield "highest rate", system.megabytes_per_second, "MB/s"
        yield "CPU time per GB at the highest rate", cpu_seconds * 1000 / megabytes, "s"

    return turn


def paced(system: System, topic: Topic) -> Iterator[Figure]:
    records = system.paced_records(PACED_SECONDS)
    p99_ms, cpu_seconds = system.costed(lambda: loads.paced(topic, records))
    yield f"CPU time per GB at {loads.PACE_MEGABYTES} MB/s", cpu_seconds * 1e9 / (records * RECORD_BYTES), "s"
    yield PACED_P99, p99_ms, "ms"


def behind(system: System, topic: Topic) -> Iterator[Figure]:
    """The backlog is new in each turn: a second consumer would find it in the page cache."""
    backlog, records = loads.records_in(system.megabytes), system.paced_records(BEHIND_SECONDS)
    loads.plain(topic, backlog)
    os.sync()
    yield "the producer's p99 without it", loads.paced(topic, records), "ms"
    (seconds, p99_ms), _ = system.costed(lambda: loads.catching_up(topic, backlog, records))
    yield "the producer's p99 with it", p99_ms, "ms"
    yield "rate of catching up", system.megabytes / seconds, "MB/s"


class Load(NamedTuple):
    # The measurement that runs it, without "replicated-".
    part: str
    title: str
    turn: Turn
    partitions: int = 100
    setup: Setup = Setup()


# Loads with the same setup follow each other, and share their clusters. The 1,000 partitions are the last load of theirs.
LOADS = [
    Load("100", "100 partitions", highest(loads.plain)),
    Load("100", "100 partitions", paced),
    Load("6", "6 partitions", highest(loads.plain), partitions=6),
    Load("group", "with a consumer group", highest(loads.with_group)),
    Load("keyed", "keyed records of 100 bytes", highest(loads.keyed, loads.KEYED_BYTES)),
    Load("lz4", "lz4", highest(loads.lz4)),
    Load("transactions", "transactions", highest(loads.transactions)),
    Load("librdkafka", "librdkafka", highest(loads.librdkafka)),
    Load("behind", "a lagging consumer", behind),
    Load("1000", "1,000 partitions", highest(loads.plain), partitions=1000),
    Load("tls", "TLS", highest(loads.plain), setup=Setup(has_tls=True)),
    Load("single", "one node", highest(loads.plain), setup=Setup(nodes=1)),
]
PARTS = list(dict.fromkeys(f"replicated-{load.part}" for load in LOADS))


def measured(
    kinds: Sequence[str], parts: Collection[str], megabytes: float, round_count: int, warm_seconds: float
) -> Iterator[tuple[str, Figure]]:
    """Each figure of these parts with the name of its system, and at last the peak memory of any node."""
    memory = dict.fromkeys((NAMES[kind] for kind in kinds), 0.0)
    chosen = [load for load in LOADS if f"replicated-{load.part}" in parts]
    for setup, sharing in itertools.groupby(chosen, lambda load: load.setup):
        with contextlib.ExitStack() as running:
            systems = [running.enter_context(started(kind, setup, megabytes)) for kind in kinds]
            for number, load in enumerate(sharing):
                # Kafka is the last, if it takes part. The warm-up of that system also warms the producer.
                is_cold = number == 0 and "oracle" in kinds
                warm(systems[-1], load, warm_seconds * (setup.nodes / 3 if is_cold else LATER_WARMING_SHARE))
                for system in systems[:-1]:
                    warm(system, load, 0)
                yield from medians(systems, load, round_count)
                for system in systems:
                    peak = max(processes.resident_megabytes(node.pid, "VmHWM") for node in system.cluster.nodes)
                    memory[system.name] = max(memory[system.name], peak)
                    tell(system, "so far", (MEMORY, peak, "MB"))
    yield from ((name, (MEMORY, peak, "MB")) for name, peak in memory.items())


@contextlib.contextmanager
def started(kind: str, setup: Setup, megabytes: float) -> Iterator[System]:
    cluster = Cluster((kind,) * setup.nodes, controllers=(), overrides=SETTINGS)
    for node in cluster.nodes:
        # The CPU time of a compiler's thread can be read only while it lives.
        node.jvm = [*cluster_costs.JVM, "-XX:-UseDynamicNumberOfCompilerThreads"]
    connection = add_tls(cluster) if setup.has_tls else ("--bootstrap-server", cluster.bootstrap)
    with cluster:
        yield System(NAMES[kind], cluster, connection, megabytes)


def add_tls(cluster: Cluster) -> tuple[object, ...]:
    """Adds a listener with TLS for replication and for the producer, and returns the producer's options."""
    authority = Authority(cluster.scratch / "certificates")
    cluster.overrides |= protection.tls(authority, authority.identity("node"))
    cluster.overrides["inter.broker.listener.name"] = "SSL"
    cluster.overrides["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"
    addresses = [f"127.0.0.1:{processes.free_port()}" for _ in cluster.nodes]
    for node, address in zip(cluster.nodes, addresses):
        node.settings["listeners"] = f"{cluster.settings_of(node)['listeners']},SSL://{address}"
    file = protection.write(cluster.scratch / "client.properties", {"security.protocol": "SSL", **protection.tls(authority)})
    return "--command-config", file, "--command-property", f"bootstrap.servers={','.join(addresses)}"


def warm(system: System, load: Load, seconds: float) -> None:
    """Each kind of load makes a JVM compile again. Turns repeat for so long, or until the nodes and the producer hardly do."""
    deadline = time.monotonic() + seconds
    warming = dataclasses.replace(system, megabytes=min(system.megabytes, MEGABYTES_MIN))
    turn = lambda: take_turn(warming, load, "warm-up")
    turn()
    while (left := deadline - time.monotonic()) > 0:
        warming.megabytes, warming.seconds = system.megabytes, min(left, WARMING_TURN_SECONDS)
        _, spent, compiling = clocked([loads.PRODUCER.process.pid], turn)
        if max(warming.compiler_share, compiling / spent) < COMPILER_SHARE_MAX:
            break
    system.megabytes_per_second = warming.megabytes_per_second


def medians(systems: Sequence[System], load: Load, round_count: int) -> Iterator[tuple[str, Figure]]:
    """Every other round has the reverse order."""
    found: dict[tuple[str, str, str], list[float]] = {}
    shares: dict[str, list[float]] = {}
    for number in range(round_count):
        for system in systems[:: -1 if number % 2 else 1]:
            for title, figure, unit in take_turn(system, load, f"round {number + 1}"):
                found.setdefault((system.name, title, unit), []).append(figure)
            shares.setdefault(system.name, []).append(system.compiler_share)
    for (name, title, unit), figures in found.items():
        yield name, (f"{load.title}: {title}", statistics.median(figures), unit)
        if title == PACED_P99:
            yield name, (f"{load.title}: {title} in the worst round", max(figures), unit)
    for name, share in zip(shares, map(statistics.median, shares.values())):
        if share >= COMPILER_SHARE_MAX:
            rounds.unsteady.append(f"{name}: {load.title}: not warm, its compilers still take {share:.0%}")


def take_turn(system: System, load: Load, occasion: str) -> list[Figure]:
    cluster, figures = system.cluster, []
    topic = Topic(cluster, f"turn{next(NUMBERS)}", load.partitions, system.connection)
    cluster.create_topic(topic.name, spread(load.partitions, len(cluster.brokers), len(cluster.brokers)))
    is_led = lambda: min(cluster.end_offsets(topic.name, load.partitions)) == 0
    processes.wait_until(is_led, 300, "the leaders of a turn", pause=0.2)
    loads.plain(topic, max(PRIMING_RECORDS * load.partitions, 2 * loads.OUTPUT_BUFFER_BYTES))
    # Else the syncs of this turn would wait for the pages of earlier ones.
    os.sync()
    for figure in load.turn(system, topic):
        tell(system, f"{occasion}: {load.title}", figure)
        figures.append(figure)
    cluster_costs.delete(cluster, topic.name)
    is_gone = lambda: not any(any(node.data.glob(f"{topic.name}-*")) for node in cluster.nodes)
    processes.wait_until(is_gone, 300, "the files of a turn", pause=0.2)
    return figures


def tell(system: System, occasion: str, figure: Figure) -> None:
    title, number, unit = figure
    print(f"{system.name}: {occasion}: {title}: {number:.1f} {unit}", file=sys.stderr, flush=True)
