"""What thousands of partitions cost three nodes that are all brokers and controllers: to create them, to keep them, and to lose
a node."""

import time
from collections.abc import Iterator

from harness import processes
from harness.clients import kcat, wire
from harness.costs.cluster_costs import Figure, made, unused
from harness.costs.failovers import DEFAULTS
from harness.nodes.clusters import Cluster

# A request may not create 10,000 at once.
TOPICS, PARTITIONS_EACH, REPLICAS = 10, 1000, 3
PARTITIONS = TOPICS * PARTITIONS_EACH
TIMEOUT_SECONDS = 600


def measured(kind: str) -> Iterator[Figure]:
    """Figures of one cluster, in the order of what happens to it."""
    with made(kind, DEFAULTS, controllers=3) as cluster:
        begun = time.monotonic()
        for topic in topics():
            wire.create_topic(cluster.port, topic, PARTITIONS_EACH, {}, seconds=TIMEOUT_SECONDS, replicas=REPLICAS)
        cluster.await_replicas(TIMEOUT_SECONDS)
        await_served(cluster)
        yield f"time until {PARTITIONS:,} new partitions are served", time.monotonic() - begun, "s"
        for topic in topics():
            kcat.produce(cluster, topic, [b"%d" % number for number in range(3 * PARTITIONS_EACH)], "-p", -1)
        yield from unused(cluster, PARTITIONS)
        for node in reversed(cluster.nodes):
            begun = time.monotonic()
            node.kill()
            await_served(cluster)
            yield (
                f"time until {PARTITIONS:,} partitions are served after node {node.node_id} was killed",
                time.monotonic() - begun,
                "s",
            )
            node.start()
            cluster.await_replicas(TIMEOUT_SECONDS)


def topics() -> list[str]:
    """The names of all topics."""
    return [f"many-{number}" for number in range(TOPICS)]


def await_served(cluster: Cluster) -> None:
    """Returns when the leader of every partition answers."""
    served = lambda: all(min(cluster.end_offsets(topic, PARTITIONS_EACH)) >= 0 for topic in topics())
    processes.wait_until(served, TIMEOUT_SECONDS, "every partition has a leader that answers", pause=0.02)
