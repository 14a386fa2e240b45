"""Milena's brokers with a server of S3 that goes away, slows down and lies, while they are killed and their leaders move.

MILENA_FAULT_MINUTES is how long that goes on, and MILENA_SEED repeats an order. It needs `weed` (harness/services/seaweed.py).
"""

import contextlib
import itertools
import os
import random
import subprocess
import time
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.faults import anomalies, cluster_faults
from harness.faults.anomalies import Polled
from harness.faults.cluster_load import recorded, spread
from harness.faults.store_proxy import FAULTS, StoreProxy
from harness.nodes import kafka, moves
from harness.nodes.tiers import SECONDS, Bucket, TieredCluster, await_value, local_segments, records
from harness.services.seaweed import Seaweed
from suites.faults.crash import Recorder
from suites.tiered_storage.cluster_tiered import filled, move

MILENA_ONLY = "tests how Milena reports and survives faults of an object store"
SETTINGS = {
    "remote.log.manager.task.retry.backoff.ms": 100,
    "remote.log.manager.task.retry.backoff.max.ms": 2000,
    "milena.tiering.sweep.interval.ms": 3000,
    "rsm.config.storage.s3.multipart.upload.part.size": 5 << 20,
}
PARTITIONS = 3
LINE = "%p %o %s\\n"
FAULT_SECONDS = (2, 5, 20)


def run(world: Any) -> None:
    minutes = float(os.environ.get("MILENA_FAULT_MINUTES") or world.amount(10, 1))
    seed = int(os.environ.get("MILENA_SEED") or random.randrange(1_000_000))
    print(f"       faults for {minutes:g} minutes by MILENA_SEED={seed}", flush=True)
    with Seaweed({"kafka": ["Read", "Write", "List"]}) as server, StoreProxy(server.ports["s3.port"]) as proxy:
        made = TieredCluster(["milena"] * 3, ("milena",), Bucket(server, proxy.url), SETTINGS)
        with case("the cluster starts, and all was tried"), made as cluster:
            causes(cluster, proxy)
            interrupted(cluster, proxy)
            one_topic_refused(cluster, proxy)
            prefetches(cluster, proxy)
            sweeps(cluster)
            endures(cluster, proxy, random.Random(seed), 60 * minutes)


def waits(cluster: TieredCluster, topic: str) -> dict[str, str]:
    """The evidence by the code of each wait."""
    (told,) = moves.milena(cluster, "topic", "tier", topic)
    return {wait["code"]: " ".join(wait["evidence"]) for wait in told["waits"]}


def await_wait(cluster: TieredCluster, topic: str, code: str, words: str = "") -> None:
    def look() -> object:
        found = waits(cluster, topic)
        return any(name == f"partition.tier-{code}" and words in seen for name, seen in found.items()) or found

    await_value(look, True, f"{code} with {words!r}")


def causes(cluster: TieredCluster, proxy: StoreProxy) -> None:
    filled(cluster, "t", [1, 2], end := 6)
    with case("milena topic tier tells what lies where, and no tool shows the secret"):
        await_value(lambda: moves.milena(cluster, "topic", "tier")[0]["remote_bytes"], 5 * 1070, "the bytes in the store")
        (told,) = moves.milena(cluster, "topic", "tier")
        equal(
            [told["partitions"][0][key] for key in ("earliest", "earliest_local", "latest_tiered", "end")],
            [0, 5, 4, 6],
            "offsets",
        )
        true(told["monthly_cost"] > 0, f"the cost in {told}")
        shown = kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--describe", "--broker", 1, "--all")
        true(cluster.store.server.secret not in shown and not cluster.broker(1).said(cluster.store.server.secret), "it is hidden")
    for fault, words in (
        ("away", "not available"),
        ("slow down", "SlowDown"),
        ("denied", "AccessDenied"),
        ("expired", "credentials"),
        ("skewed", "clock"),
        ("full", "QuotaExceeded"),
        ("unanswered", "not available"),
    ):
        with case(f"{fault}: records are taken and kept, the cause is named, and copies catch up and leave nothing else"):
            with proxy.failing(fault):
                cluster.write("t", end, end := end + 3)
                await_wait(cluster, "t", "copy-fails", words)
                equal(local_segments(cluster.broker(1), "t"), list(range(end - 4, end)), "the segments on the disk")
            cluster.await_offsets("t", 0, end - 1, end - 2, end)
            await_value(lambda: len(cluster.objects("t")), 3 * (end - 1), "the number of objects")
    with case("while the store is away, requests are few, records outlive their retention, and milena doctor fails"):
        cluster.tiered_topic("many", [[1]] * 30, retention_bytes=1)
        with proxy.failing("away"):
            for partition in range(30):
                cluster.write("many", 0, 3, partition)
            await_wait(cluster, "many", "outlives-retention")
            # Each partition makes one attempt of its own.
            codes = lambda: [wait["code"] for wait in moves.milena(cluster, "topic", "tier", "many")[0]["waits"]]
            await_value(lambda: codes().count("partition.tier-copy-fails"), 30, "the partitions that have failed")
            before = proxy.counts.total()
            began = time.monotonic()
            time.sleep(6)
            # About 5 are usual. Without a shared pause, the copies alone would be 15, and as many deletions would follow.
            rate = (proxy.counts.total() - before) / (time.monotonic() - began)
            true(rate < 15, f"{rate:.1f} requests a second")
            line, environment = moves.command(cluster, "doctor")
            done = processes.finish(line, environment=environment)
            true(done.returncode != 0 and b"partition.tier-copy-fails" in done.stdout, done.stdout.decode())
        cluster.delete_topic("many")
        cluster.await_empty("many")
    for fault in ("cut", "flipped", "away"):
        with case(f"{fault}: a consumer gets no wrong record, others are not held up, and it goes on afterwards"):
            filled(cluster, fault, [2])
            with proxy.failing(fault):
                # kcat would end at UNKNOWN_SERVER_ERROR, which is what Kafka answers, too.
                place = ("--bootstrap-server", cluster.bootstrap, "--topic", fault, "--partition", 0, "--offset", 0)
                command = kafka.java(kafka.TOOLS["kafka-console-consumer"], *place, "--max-messages", 6)
                reader = processes.start(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
                await_wait(cluster, fault, "read-fails")
                cluster.is_read(fault, 5, 6, "-o", 5)
            equal(reader.communicate(timeout=SECONDS)[0].splitlines(), records(0, 6), "the records")


def interrupted(cluster: TieredCluster, proxy: StoreProxy) -> None:
    """Each happens between two parts of an upload."""
    values = records(0, 13_000)

    def killed(_: str) -> None:
        cluster.broker(1).kill()
        cluster.broker(1).start()

    for topic, event in (
        ("moved", lambda topic: move(cluster, topic, [2, 1])),
        ("killed", killed),
        ("deleted", cluster.delete_topic),
    ):
        with case(f"in the middle of a copy, the leader or its topic is {topic}: no double, no gap, no orphan"):
            cluster.tiered_topic(topic, [[1, 2]], internal_segment_bytes=12 << 20)
            with proxy.holding():
                kcat.produce(cluster, topic, values)
                true(proxy.holds.wait(SECONDS), "a copy begins")
                event(topic)
            if topic != "deleted":
                cluster.await_replicas()
                processes.wait_until(lambda: cluster.offset(topic, -4) > 0, SECONDS, "the segment is moved", pause=0.1)
                true(kcat.consume(cluster, topic) == values, "the records are the same")
            await_value(lambda: len(cluster.objects(topic)), 0 if topic == "deleted" else 3, "the number of objects")
            await_value(lambda: [key for key in cluster.store.keys() if ".uploads" in key], [], "the parts of uploads")


def one_topic_refused(cluster: TieredCluster, proxy: StoreProxy) -> None:
    with case("while the store refuses the objects of one topic, those of another are copied, read and deleted"):
        filled(cluster, "refused", [1])
        with proxy.failing("denied", key="refused-"):
            cluster.write("refused", 6, 9)
            await_wait(cluster, "refused", "copy-fails")
            cluster.delete_records("refused", 2)
            filled(cluster, "served", [1])
            cluster.is_read("served", 0, 6)
            cluster.delete_topic("served")
            cluster.await_empty("served")
            equal(len(cluster.objects("refused")), 3 * 5, "the objects of the refused topic")
        cluster.await_offsets("refused", 2, 8, 7, 9)
        cluster.is_read("refused", 2, 9)


def prefetches(cluster: TieredCluster, proxy: StoreProxy) -> None:
    """A fast reader's windows have 1, 2, 4 and 8 MiB. The ranges after them are prefetched."""
    values = records(0, 42_000)
    for fault in ("denied", "cut", "flipped"):
        with case(f"{fault}, once and far into a segment: a fast reader gets every record"):
            cluster.tiered_topic(topic := f"long-{fault}", [[1]], internal_segment_bytes=36 << 20)
            kcat.produce(cluster, topic, values)
            processes.wait_until(lambda: cluster.offset(topic, -4) > 0, SECONDS, "the segment is moved", pause=0.1)
            with proxy.failing(fault, first_byte=14 << 20, times=1):
                true(kcat.consume(cluster, topic) == values, "the records are the same")
                equal(proxy.faults_left, 0, "the faults that hit no download")
            cluster.delete_topic(topic)
            cluster.await_empty(topic)


def sweeps(cluster: TieredCluster) -> None:
    with case("objects that the ledger does not know, and those that are missing, are reported; nothing is deleted"):
        filled(cluster, "swept", [3])
        first = next(key for key in cluster.objects("swept") if key.endswith(".log"))
        cluster.store.ask("PUT", stray := f"{first[:-26]}{'B' * 21}A.log", b"stray")
        cluster.store.ask("DELETE", first)
        await_wait(cluster, "swept", "stray-objects", "5 bytes")
        await_wait(cluster, "swept", "objects-missing", "1 segments")
        true(stray in cluster.objects("swept"), "the unknown object stays")
        cluster.delete_records("swept", 1)
        cluster.store.ask("DELETE", stray)
        await_value(lambda: waits(cluster, "swept"), {}, "the waits")
        cluster.is_read("swept", 1, 6)


def endures(cluster: TieredCluster, proxy: StoreProxy, chance: random.Random, seconds: float) -> None:
    cluster.tiered_topic("load", spread(PARTITIONS, 3), internal_segment_bytes=100_000, min_insync_replicas=2)
    producer = Recorder(cluster, "load", True, PARTITIONS, 150)
    read: set[bytes] = set()

    def progress(seconds: int = 2) -> None:
        wanted = producer.acknowledged() + 150 * seconds
        processes.wait_until(lambda: producer.acknowledged() >= wanted, SECONDS, "records are taken", producer.process, 0.2)

    def leaders_move(*_: object) -> None:
        cluster_faults.leaders_moved(cluster, ["load"])

    events = (cluster_faults.killed, cluster_faults.paused, cluster_faults.stopped, leaders_move)
    end = time.monotonic() + seconds
    try:
        for number in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(1)):
            fault, event, node = chance.choice(FAULTS), chance.choice(events), chance.choice(cluster.brokers)
            with case(f"fault {number}: {fault}, then {node.name}: {event.__name__.replace('_', ' ')}"):
                first = chance.randrange(max(1, producer.acknowledged() // PARTITIONS // 2))
                place = ("-p", chance.randrange(PARTITIONS), "-o", first, "-c", 100 + min(first, 5000))
                options = (*place, "-X", "auto.offset.reset=error")
                with proxy.failing(fault), open(cluster.scratch / "read", "wb") as file:
                    words = ("-C", "-q", "-u", "-t", "load", *options, "-f", LINE)
                    reader = kcat.start(cluster, *words, stdout=file, stderr=subprocess.DEVNULL)
                    progress(chance.choice(FAULT_SECONDS))
                    processes.kill(reader)
                read.update((cluster.scratch / "read").read_bytes().split(b"\n")[:-1])
                # A replica that is behind its leader's disk needs the store to catch up.
                with proxy.failing("slow") if chance.random() < 0.5 else contextlib.nullcontext():
                    event(cluster, node, progress)
                read.update(kcat.consume(cluster, "load", *options, format=LINE))
        producer.finish()
    finally:
        processes.kill(producer.process)
    with case("every acknowledged record is where it was acknowledged, and every consumer has seen the same"):
        lines = kcat.consume(cluster, "load", format=LINE, seconds=600)
        anomalies.check(recorded(producer), [Polled("kcat", "load", *map(int, line.split())) for line in lines], "kcat")
        equal(read - set(lines), set(), "records that only the consumers saw")
        print(f"       {len(lines)} records, {len(cluster.segments('load'))} segments, {dict(proxy.counts)}", flush=True)
    with case("the bucket has what the ledger has, and nothing when the topic is deleted"):
        why = lambda index: moves.milena(cluster, "why", "partition", f"load-{index}")["facts"].get("remote_segments", 0)
        await_value(lambda: len(cluster.objects("load")) - 3 * sum(map(why, range(PARTITIONS))), 0, "objects beyond the ledger's")
        await_value(lambda: waits(cluster, "load"), {}, "the waits")
        cluster.delete_topic("load")
        cluster.await_empty("load")
