"""What Milena's costs grow by: each is measured at a usual size and at ten times that size."""

import asyncio
import pathlib
import time
from collections.abc import Callable, Iterator, Sequence

from harness import processes
from harness.clients import wire
from harness.clients.raw_client import API_VERSIONS
from harness.costs import group_load
from harness.costs.throughput import RECORD_BYTES, Figure, Load
from harness.nodes.brokers import Milena, Node
from harness.nodes.clusters import Cluster

IDLE_SECONDS = 10
PARTITIONS_OF_TOPIC = 10
# In clusters, with three replicas.
PARTITIONS_PER_NODE = 100
METADATA = 3


def measured() -> Iterator[Figure]:
    """The figures of all dimensions."""
    for measure, usual in ((partitions, 1_000), (connections, 300), (groups, 1_000), (nodes, 3), (megabytes, 300)):
        for size in (usual, 10 * usual):
            yield from ((f"{size:,} {measure.__name__}: {title}", figure, unit) for title, figure, unit in measure(size))


def partitions(count: int) -> Iterator[Figure]:
    """One node, whose topics are created one by one."""
    topics = [f"topic-{number}" for number in range(count // PARTITIONS_OF_TOPIC)]
    with Milena() as node:
        memory = own_megabytes(node)
        is_served = lambda: wire.partitions_served(node.port, topics[-1], PARTITIONS_OF_TOPIC) == PARTITIONS_OF_TOPIC

        def create() -> None:
            for topic in topics:
                wire.create_topic(node.port, topic, PARTITIONS_OF_TOPIC, {})
            processes.wait_until(is_served, 300, "all partitions served", pause=0.1)

        yield "CPU time to create them", spent([node], create), "ms"
        yield "share of one core when idle", idle_share([node]), "%"
        yield "memory", own_megabytes(node) - memory, "MB"
        describe = lambda: [wire.ask(node.port, METADATA, 1, b"\xff" * 4) for _ in range(20)]
        yield "CPU time for the metadata of all", spent([node], describe) / 20, "ms"
        yield "restart after kill -9", restarted(node, node.kill, is_served), "ms"


def connections(count: int) -> Iterator[Figure]:
    """Connections that take turns with small requests."""
    requests = 30_000
    with Milena() as node, asyncio.Runner() as runner:
        memory = own_megabytes(node)
        members = runner.run(group_load.connected(node.port, [""] * count))

        async def ask() -> None:
            for number in range(requests):
                await members[number % count].ask(API_VERSIONS, 0, b"")

        yield "CPU time for a request", spent([node], lambda: runner.run(ask())) * 1000 / requests, "µs"
        yield "memory", own_megabytes(node) - memory, "MB"
        group_load.close(members)


def groups(count: int) -> Iterator[Figure]:
    """Groups of one member, on 100 connections."""
    with Milena(overrides={"group.initial.rebalance.delay.ms": 0}) as node, asyncio.Runner() as runner:
        (first,) = runner.run(group_load.connected(node.port, ["first"]))
        runner.run(group_load.coordinator_ready(first))
        runner.run(group_load.stable([first]))
        memory, members = own_megabytes(node), [first]
        form = lambda: members.extend(runner.run(group_load.sharing(node.port, count, 100)))
        yield "CPU time to form them", spent([node], form), "ms"
        beat = lambda: group_load.beat(members, interval=3, rounds=2)
        yield "CPU time for a heartbeat", spent([node], beat) * 1000 / (2 * len(members)), "µs"
        yield "memory", own_megabytes(node) - memory, "MB"
        group_load.close(members)


def nodes(count: int) -> Iterator[Figure]:
    """Brokers that each have the same number of replicas, and one controller."""
    with Cluster(("milena",) * count, controllers=("milena",)) as cluster:
        wire.create_topic(cluster.port, "spread", count * PARTITIONS_PER_NODE, {}, seconds=300, replicas=3)
        is_served = lambda: min(cluster.end_offsets("spread", count * PARTITIONS_PER_NODE)) >= 0
        processes.wait_until(is_served, 300, "all partitions served", pause=0.5)
        cluster.await_replicas(300)
        yield "share of one core of the idle controller", idle_share(cluster.controllers), "%"
        yield "share of one core of an idle broker", idle_share(cluster.brokers) / count, "%"
        yield "memory of the controller", own_megabytes(cluster.controllers[0]), "MB"
        yield "memory of a broker", sum(map(own_megabytes, cluster.brokers)) / count, "MB"
        yield "sockets of a broker", sum(map(sockets, cluster.brokers)) / count, ""


def megabytes(count: int) -> Iterator[Figure]:
    """One partition with segments of 100 MB."""
    with Milena() as node:
        wire.create_topic(node.port, "large", 1, {"segment.bytes": 100_000_000})

        def fill() -> None:
            for _ in range(count // 100):
                Load(node).fill("large", 0, 100_000_000 // RECORD_BYTES)

        yield "CPU time to receive them", spent([node], fill), "ms"
        is_served = lambda: wire.partitions_served(node.port, "large", 1) == 1
        yield "restart after a clean stop", restarted(node, node.stop, is_served), "ms"
        yield "memory of the restarted node", own_megabytes(node), "MB"


def restarted(node: Node, end: Callable[[], None], is_served: Callable[[], bool]) -> float:
    """Milliseconds from the next start until the node serves."""
    end()
    begun = time.monotonic()
    node.launch()
    processes.wait_until(is_served, 300, "all partitions served", alive=node.process)
    return (time.monotonic() - begun) * 1000


def spent(measured_nodes: Sequence[Node], work: Callable[[], object]) -> float:
    """CPU-milliseconds of the nodes during the work."""
    used = lambda: sum(processes.cpu_seconds(node.pid) for node in measured_nodes)
    before = used()
    work()
    return (used() - before) * 1000


def idle_share(measured_nodes: Sequence[Node]) -> float:
    """Percent of one core that the nodes use together while nobody asks them."""
    return spent(measured_nodes, lambda: time.sleep(IDLE_SECONDS)) / 10 / IDLE_SECONDS


def own_megabytes(node: Node) -> float:
    """Resident memory without the pages of the program."""
    return processes.resident_megabytes(node.pid, "RssAnon")


def sockets(node: Node) -> int:
    """The open sockets of a node."""
    return sum(descriptor.is_socket() for descriptor in pathlib.Path(f"/proc/{node.pid}/fd").iterdir())
