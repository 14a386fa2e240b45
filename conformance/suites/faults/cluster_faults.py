"""Nodes of the kind under test, each with a network and a disk of its own, under faults of every kind while clients work.

Kills, pauses, cuts in one and in both directions between nodes and between nodes and clients, lost packets, slow links, disks
that become full or fail. A seed draws their order: MILENA_SEED repeats one. MILENA_FAULT_MINUTES is how long they go on, and
MILENA_NODES how many nodes there are: three, of which one is the controller, or five and more, of which three are controllers. It
needs root, and Debian's iproute2 and nftables.
"""

import itertools
import os
import random
import time
from collections.abc import Iterator

from harness.checks import case
from harness.faults import apart, cluster_faults, replicas
from harness.faults.cluster_load import COMPACTED, READERS, Load, build
from harness.nodes.brokers import SMALL_WRITE_BUFFER
from harness.nodes.clusters import Member, compositions

FAULTS = (
    cluster_faults.killed,
    cluster_faults.paused,
    apart.alone,
    apart.unheard,
    apart.deaf,
    apart.without_clients,
    apart.unacknowledged,
    apart.lossy,
    apart.slow,
    apart.full,
    apart.everybody,
)
SECONDS_UNTIL_WHOLE = 30
MEMBERS = (*READERS, ("franz-go", "cooperative"))
# Those that need somebody who elects leaders meanwhile.
LED = (apart.broken, apart.two_in_turn)


def run(world):
    minutes = float(os.environ.get("MILENA_FAULT_MINUTES") or world.amount(10, 1))
    seed = int(os.environ.get("MILENA_SEED") or random.randrange(1_000_000))
    print(f"       faults for {minutes:g} minutes by MILENA_SEED={seed}", flush=True)
    nodes = int(os.environ.get("MILENA_NODES") or 3)
    made = compositions(world.target)[-1]
    settings = {"auto.create.topics.enable": "false", "log.cleaner.backoff.ms": 1000, **SMALL_WRITE_BUFFER}
    build(MEMBERS)
    with case("the cluster starts, and all was tried"):
        combined = 1 if nodes < 5 else 3
        with apart.Apart(made.brokers[:1] * nodes, made.controllers, overrides=settings, combined=combined) as cluster:
            play(cluster, drawn(cluster, random.Random(seed)), 60 * minutes)


def drawn(cluster: apart.Apart, chance: random.Random) -> Iterator[tuple[cluster_faults.Fault, Member]]:
    """Every fault at some node, then every fault again, in an order by chance."""
    while True:
        for fault in chance.sample(FAULTS + LED, len(FAULTS + LED)):
            yield fault, chance.choice([node for node in cluster.brokers if may_befall(cluster, fault, node)])


def may_befall(cluster: apart.Apart, fault: cluster_faults.Fault, node: Member) -> bool:
    """Whether the cluster has to survive a fault of this node."""
    if fault is apart.broken:
        # A controller with an empty disk is another voter: see cluster-voters.
        return node not in cluster.controllers
    return fault not in LED or cluster.is_led_without(node)


def play(cluster: apart.Apart, faults: Iterator[tuple[cluster_faults.Fault, Member]], seconds: float) -> None:
    load = Load(cluster, MEMBERS)
    try:
        with case("clients of every kind work"):
            load.await_start()
        end = time.monotonic() + seconds
        for number, (fault, node) in enumerate(itertools.takewhile(lambda _: time.monotonic() < end, faults)):
            with case(f"fault {number + 1}: {node.name}: {fault.__name__.replace('_', ' ')}"):
                fault(cluster, node, load.progress)
        with case(f"{SECONDS_UNTIL_WHOLE} s after the last fault, producers go on and no group has a lag"):
            load.progress()
            load.await_groups(SECONDS_UNTIL_WHOLE)
        load.finish()
        load.check()
    finally:
        load.close()
    cluster.await_replicas(cluster_faults.SECONDS)
    judge = replicas.Judge(cluster, [COMPACTED])
    cluster.stop_brokers()
    with case("all replicas are the same"):
        for topic in judge.topics():
            print(f"       {topic}: {judge.equal(topic)} are the same", flush=True)
