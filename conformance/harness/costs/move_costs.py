"""What moves cost: CPU time of the brokers, and the waits of a producer meanwhile."""

import pathlib
import statistics
import sys
from collections.abc import Iterator

from harness import processes
from harness.costs import latency, rounds
from harness.costs.cluster_costs import Figure, Produce, made, spent
from harness.nodes import kafka, moves
from harness.nodes.clusters import Cluster

ROUNDS_MAX = 8
PACED_ROUNDS, PACED_SECONDS = 3, 15


def measured(kind: str, records: int, gigabytes: float, produce: Produce) -> Iterator[Figure]:
    """One partition moves to and fro; the waits are those of a producer that writes to all three brokers."""
    with moves.with_two_disks(made(kind, {"log.segment.delete.delay.ms": 0})) as cluster:
        cluster.create_topic("moved", [[2]], min_insync_replicas=1)
        produce(cluster, "moved", records)

        def cost(node: int, directory: pathlib.Path | str) -> float:
            before = spent(cluster)
            reassign(cluster, node, directory, "--execute")
            await_arrival(cluster, node, directory)
            return (spent(cluster) - before) / gigabytes

        def to_other_disk(_: int) -> float:
            (node,) = (cluster.broker(each.leader) for each in cluster.partitions("moved"))
            return cost(node.node_id, moves.second_disk(node) if "moved-0" in moves.logs_in(node.data) else node.data)

        other_broker = lambda: 5 - cluster.partitions("moved")[0].leader
        for title, round_of in (
            ("CPU time of all nodes per GB moved to another broker", lambda _: cost(other_broker(), "any")),
            ("CPU time of all nodes per GB moved to another directory", to_other_disk),
        ):
            yield title, rounds.cheapest(f"{kind}: {title}", round_of, ROUNDS_MAX), "s"
        cluster.create_topic("paced", [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
        slowest = lambda: latency.slowest(cluster.bootstrap, "paced", PACED_SECONDS)
        slowest()
        # The move outlasts the producer.
        rate = int(gigabytes * 1e9 / (2 * PACED_SECONDS))
        without, during = [], []
        for _ in range(PACED_ROUNDS):
            without.append(slowest())
            reassign(cluster, target := other_broker(), "any", "--execute", "--throttle", rate)
            during.append(slowest())
            if len(cluster.partitions("moved")[0].replicas) == 1:
                raise SystemExit("the move has ended before the producer")
            await_arrival(cluster, target, "any")
            reassign(cluster, target, "any", "--verify")
        print(f"{kind}: 99th percentiles without a move {without}, and during one {during}", file=sys.stderr, flush=True)
        yield "latency of a producer before a move, 99th percentile", statistics.median(without), "ms"
        yield f"the same during a move with a throttle of {rate / 1e6:.0f} MB/s", statistics.median(during), "ms"


def reassign(cluster: Cluster, node: int, directory: object, *options: object) -> None:
    plan = moves.plan(cluster, "moved", node, directory)
    kafka.tool("kafka-reassign-partitions", "--bootstrap-server", cluster.bootstrap, *plan, *options)


def await_arrival(cluster: Cluster, node: int, directory: pathlib.Path | str) -> None:
    cluster.await_partitions("moved", lambda each: each.replicas == [node], 600, "moved")
    if directory != "any":
        processes.wait_until(lambda: "moved-0" in moves.logs_in(pathlib.Path(directory)), 600, "the log has moved", pause=0.1)
