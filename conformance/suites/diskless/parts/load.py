"""Load from every zone while topics switch, replicas move, brokers die and the store fails."""

import contextlib
import itertools
import os
import random
import time

from harness import processes
from harness.checks import equal
from harness.faults import cluster_faults
from harness.faults.cluster_load import spread
from harness.faults.store_proxy import FAULTS, StoreProxy
from harness.faults.zoned_load import ZonedLoad
from harness.nodes.diskless import MODES, DisklessCluster, pointers
from harness.nodes.tiers import SECONDS

STEADY, SWITCHED, COMPACTED = "steady", "switched", "compacted"
CLEANED = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": 0.1, "delete_retention_ms": 10_000}


def loaded(cluster: DisklessCluster, segment_ms: int) -> ZonedLoad:
    """Two of the topics have two replicas, so they can move, and a zone is without a replica."""
    cluster.diskless_topic(STEADY, spread(3, 3), segment_ms=3 * segment_ms)
    small = {"segment_ms": segment_ms, "local_retention_bytes": 1, "min_insync_replicas": 1}
    cluster.diskless_topic(SWITCHED, spread(2, 2), **small)
    cluster.diskless_topic(COMPACTED, [[3, 1]], **small, **CLEANED)
    return ZonedLoad(cluster, [STEADY, SWITCHED], COMPACTED)


def await_pointers(cluster: DisklessCluster, topic: str) -> None:
    """Returns when the topic has a new pointer: the load does not live on whole batches."""
    look = lambda: {it for node in cluster.brokers for it in pointers(node, topic)}
    before = look()
    processes.wait_until(lambda: look() - before, SECONDS, f"{topic} gets pointers", pause=0.5)


def comes_to_rest(cluster: DisklessCluster, load: ZonedLoad) -> None:
    load.finish()
    load.check(1)
    for topic in (STEADY, SWITCHED, COMPACTED):
        cluster.into_tier(topic)
    cluster.await_collection()
    cluster.check_tier(STEADY)
    load.check(None)


def switches(cluster: DisklessCluster) -> None:
    """milena topic storage switches in all six directions under load: every record is kept, and no shared object is left"""
    with loaded(cluster, 4000) as load:
        for topic in (SWITCHED, COMPACTED):
            await_pointers(cluster, topic)
        for mode in ("tiered", "local", "diskless", "local", "tiered", "diskless"):
            for topic in (SWITCHED, COMPACTED):
                cluster.switch(topic, mode)
                if mode == "diskless":
                    await_pointers(cluster, topic)
                elif mode == "local":
                    cluster.await_empty(topic)
            load.progress(40)
        # An operator changes their mind.
        cluster.begin_switch(SWITCHED, "local")
        cluster.switch(SWITCHED, "diskless")
        await_pointers(cluster, SWITCHED)
        comes_to_rest(cluster, load)


def endures(cluster: DisklessCluster, proxy: StoreProxy, minutes: float) -> None:
    """load with kills, switches, moves and faults of the store: nothing is lost, doubled or reordered, no object is left"""
    seed = int(os.environ.get("MILENA_SEED") or random.randrange(1_000_000))
    print(f"       faults for {minutes:g} minutes by MILENA_SEED={seed}", flush=True)
    chance, modes = random.Random(seed), dict.fromkeys((SWITCHED, COMPACTED), "diskless")
    events = (cluster_faults.killed,) * 4 + (cluster_faults.paused, cluster_faults.stopped)
    with loaded(cluster, 20_000) as load:
        load.progress()
        end = time.monotonic() + 60 * minutes
        for number in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(1)):
            fault, event, node = chance.choice(FAULTS), chance.choice(events), chance.choice(cluster.brokers)
            topic, moved = chance.choice(list(modes)), chance.choice([STEADY, *modes])
            modes[topic] = mode = chance.choice([it for it in (*MODES, "diskless") if it != modes[topic]])
            plan = f"store: {fault}; {topic} to {mode}; broker {node.node_id} {event.__name__}; {moved} moves"
            print(f"       {time.strftime('%T')} round {number}: {plan}", flush=True)
            with proxy.failing(fault):
                load.progress()
                cluster.begin_switch(topic, mode)
            if chance.random() < 0.5:
                await_pointers(cluster, STEADY)
            with proxy.failing("slow") if chance.random() < 0.25 else contextlib.nullcontext():
                event(cluster, node, load.progress)
            cluster.move(moved, [chance.sample((1, 2, 3), len(it.replicas)) for it in cluster.partitions(moved)])
            cluster.await_mode(topic, mode)
            cluster.pass_generations()
            await_pointers(cluster, STEADY)
            load.progress(64)
            load.await_consumers()
            equal([it.name for it in cluster.nodes if not it.runs], [], "the nodes that have ended")
        comes_to_rest(cluster, load)
    print(f"       requests to the store: {dict(proxy.counts)}", flush=True)
