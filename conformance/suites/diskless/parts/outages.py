"""A store that is slow or away, and a zone that is lost. Broker 1 leads; producers are in the zone of broker 2."""

import contextlib
import subprocess
import time
from collections.abc import Iterator

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat
from harness.faults.store_proxy import SLOW_SECONDS, STALE, StoreProxy
from harness.nodes.diskless import DisklessCluster, beside, pointers
from harness.nodes.tiers import SECONDS, await_value, records


@contextlib.contextmanager
def sending(cluster: DisklessCluster, topic: str, first: int, end: int, *options: object) -> Iterator[subprocess.Popen]:
    """A producer, which has to deliver these `records` after the block at the latest."""
    (file := cluster.scratch / "lines").write_bytes(b"\n".join(records(first, end)))
    words = ("-P", "-E", "-q", "-t", topic, "-X", "enable.idempotence=true", *options, "-l", file)
    producer = kcat.start(cluster, *words, stderr=subprocess.DEVNULL)
    try:
        yield producer
        equal(producer.wait(SECONDS), 0, "the exit code of the producer")
    finally:
        processes.kill(producer)


def recovers(cluster: DisklessCluster, topic: str, end: int) -> None:
    """Writes further records until one becomes a pointer, and reads all in another zone."""

    def is_pointer() -> bool:
        nonlocal end
        cluster.send(topic, end, end := end + 1, 2)
        return cluster.writers(topic).get(end - 1) == 2

    processes.wait_until(is_pointer, SECONDS, "a batch becomes a pointer again", pause=0.5)
    cluster.is_read(topic, 0, end, *beside(3))


def await_collector(proxy: StoreProxy) -> None:
    """Returns after some whole rounds of the collector."""
    wanted = proxy.shared_listings + 4
    processes.wait_until(lambda: proxy.shared_listings >= wanted, SECONDS, "the shared objects are listed", pause=0.2)


def slow(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """a slow store: the acknowledgement waits for the put, and a single slow put is doubled"""
    cluster.diskless_topic("slow")
    cluster.send("slow", 0, 1, 2)
    with proxy.failing("slow", key="shared", times=1):
        cluster.send("slow", 1, 2, 2)
    content = cluster.store.get(cluster.object_of(pointers(cluster.broker(1), "slow")[-1]))
    await_value(lambda: [cluster.store.get(key) for key in cluster.shared_objects()].count(content), 2, "the object's copies")
    with proxy.failing("slow"):
        began = time.monotonic()
        cluster.send("slow", 2, 3, 2)
        true(time.monotonic() - began >= SLOW_SECONDS, "the producer has waited")
        cluster.is_read("slow", 0, 3, *beside(3))
    equal(cluster.writers("slow"), dict.fromkeys(range(3), 2), "the writers")
    puts, doubled = (cluster.metric(f"diskless_{name}_total")[2] for name in ("puts", "doubled_puts"))
    true(1 <= doubled <= puts - 3, f"{doubled} of {puts} puts are counted as doubled")
    for name in ("gets_total", "downloaded_bytes_total", "buffer_limit_bytes"):
        true(any(cluster.metric(f"diskless_{name}").values()), f"{name} is above 0")
    await_value(lambda: cluster.metric("diskless_buffered_bytes")[2], 0, "the buffered bytes")


def away(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """the store is away or refuses: whole batches are replicated, fills ask the writer, and pointers return afterwards"""
    for fault in ("away", "denied"):
        cluster.diskless_topic(fault)
        cluster.send(fault, 0, 3, 2)
        with proxy.failing(fault):
            cluster.send(fault, 3, 6, 2)
            for node in cluster.brokers:
                equal(list(cluster.writers(fault, node.node_id)), [0, 1, 2], "the offsets with pointers")
                cluster.is_read(fault, 0, 6, *beside(node.node_id))
        recovers(cluster, fault, 6)
        cluster.into_tier(fault)
        cluster.check_tier(fault)
        cluster.is_read(fault, 0, 6, "-c", 6)
    true(cluster.metric("diskless_failed_puts_total")[2] > 0, "failed puts are counted")


def stalled_switch(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """the store refuses: `milena why` says what the collector and a switch wait for, and the switch ends afterwards"""
    cluster.diskless_topic("stalled")
    cluster.send("stalled", 0, 3, 2)
    with proxy.failing("denied"):
        cluster.await_cause("stalled", "diskless-collection-fails")
        cluster.begin_switch("stalled", "tiered")
        cluster.await_cause("stalled", "switch-pointers-left")
    cluster.await_mode("stalled", "tiered")
    with proxy.failing("denied"):
        cluster.begin_switch("stalled", "local")
        cluster.await_cause("stalled", "switch-not-recalled")
    cluster.await_mode("stalled", "local")
    cluster.is_read("stalled", 0, 3)


def backs_off(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """the store answers 503: the number of puts does not grow with the number of partitions or batches"""
    cluster.diskless_topic("refused", [[1, 2, 3]] * 10)
    with proxy.failing("slow down"):
        cluster.send("refused", 0, 1, 2)
        before, began = proxy.counts["PUT"], time.monotonic()
        for partition in range(1, 10):
            kcat.produce(cluster, "refused", records(0, 30), "-p", partition, "-X", "batch.num.messages=1", *beside(2))
        puts, seconds = proxy.counts["PUT"] - before, time.monotonic() - began
        true(puts <= 10 + 4 * seconds, f"{puts} puts in {seconds:.1f} s")
    recovers(cluster, "refused", 1)


def no_fallback(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """without the fallback, producers get a retriable error while the store is away, and then write each record once"""
    change = ("kafka-configs", "--alter", "--broker-defaults")
    cluster.diskless_topic("strict")
    cluster.tool(*change, "--add-config", "milena.diskless.fallback.enable=false")
    try:
        with contextlib.ExitStack() as afterwards, proxy.failing("away"):
            afterwards.enter_context(sending(cluster, "strict", 0, 12, "-X", "batch.num.messages=1", *beside(2)))
            once = processes.finish(kcat.command(cluster, ("-P", "-t", "strict", "-X", "retries=0", *beside(2))), b"refused\n")
            true(b"Not enough in-sync replicas" in once.stderr, f"the error: {once.stderr!r}")
            equal(cluster.end_offsets("strict", 1), [0], "the end")
    finally:
        cluster.tool(*change, "--delete-config", "milena.diskless.fallback.enable")
    equal(cluster.writers("strict"), dict.fromkeys(range(12), 2), "the writers")
    cluster.is_read("strict", 0, 12)


def unanswered(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """a put succeeds without an answer, or after the death of its broker: no record is doubled, and the object is collected"""
    cluster.await_collection()
    cluster.diskless_topic("unanswered")
    with proxy.failing("unanswered", key="shared", times=1):
        cluster.send("unanswered", 0, 1, 2)
        equal(proxy.faults_left, 0, "the faults that hit no put")
    cluster.is_read("unanswered", 0, 1)
    before = set(cluster.shared_objects())
    with contextlib.ExitStack() as afterwards, proxy.holding("shared"):
        afterwards.enter_context(sending(cluster, "unanswered", 1, 2, *beside(2)))
        true(proxy.holds.wait(SECONDS), "a put begins")
        cluster.await_cause("unanswered", "diskless-put")
        cluster.broker(2).kill()
    cluster.start().await_replicas(SECONDS)
    used = {cluster.object_of(it) for it in pointers(cluster.broker(1), "unanswered")}
    true(set(cluster.shared_objects()) - before - used, "the store has an object without a pointer")
    cluster.into_tier("unanswered")
    cluster.await_collection()
    cluster.is_read("unanswered", 0, 2)


def stale_listing(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """objects that listings leave out are collected later"""
    cluster.diskless_topic("listed")
    cluster.send("listed", 0, 3, 2)
    with proxy.failing(STALE, key="shared"):
        cluster.into_tier("listed")
        cluster.pass_generations()
        await_collector(proxy)
        true(cluster.shared_objects(), "the objects are still there")
    await_value(cluster.shared_objects, [], "the shared objects")


def lost_zone(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """a zone is lost: its clients use the leader, and the objects of its replica stay until that is back"""
    cluster.diskless_topic("zoned")
    cluster.send("zoned", 0, 3, 2)
    with cluster.down(cluster.broker(2)):
        cluster.await_partitions("zoned", lambda it: 2 not in it.in_sync, SECONDS, "without broker 2")
        cluster.send("zoned", 3, 6, 2)
        equal(list(cluster.writers("zoned").values()), [2, 2, 2, 1, 1, 1], "the writers")
        cluster.is_read("zoned", 0, 6, *beside(2))
        cluster.into_tier("zoned")
        cluster.pass_generations()
        await_collector(proxy)
        needed = pointers(cluster.broker(2), "zoned")
        equal([cluster.object_of(it) is not None for it in needed], [True] * 3, "whether the dead replica's objects exist")
    cluster.await_replicas(SECONDS)
    cluster.await_collection()
    cluster.is_read("zoned", 0, 6, *beside(2))


SCENES = [slow, away, stalled_switch, backs_off, no_fallback, unanswered, stale_listing, lost_zone]
