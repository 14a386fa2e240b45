"""What three brokers in three zones spend on a local, a tiered and a diskless topic. The server of S3 is on the same machine."""

import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat
from harness.costs.cluster_costs import Figure
from harness.faults.cluster_load import spread
from harness.faults.store_proxy import StoreProxy
from harness.nodes import moves
from harness.nodes.diskless import MODES, USERS, DisklessCluster, beside, client_id, pointers, zone
from harness.nodes.tiers import SECONDS, Bucket
from harness.security import protection
from harness.services.seaweed import Seaweed

ZONES = (1, 2, 3)
ROUNDS = 3
TOPIC, PARTITIONS = "measured", 12
BYTES_PER_SECOND, RECORD_BYTES, BATCH_BYTES = 20_000_000, 1000, 256 << 10
DELAYS = {"PUT": 0.1, "GET": 0.05}
MANY_PARTITIONS = 1000


def measured(megabytes: int) -> Iterator[tuple[str, Figure]]:
    """Modes with their figures. The modes take turns, each time with a new cluster; a figure is the median of the rounds."""
    found: dict[tuple[str, str, str], list[float]] = {}
    for _ in range(ROUNDS):
        for mode in MODES:
            with made(3) as cluster:
                for title, figure, unit in steady(cluster, mode, megabytes):
                    print(f"{mode}: a round: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
                    found.setdefault((mode, title, unit), []).append(figure)
    for (mode, title, unit), figures in found.items():
        yield mode, (title, statistics.median(figures), unit)


def joining(megabytes: int) -> Iterator[Figure]:
    """The figures of a new broker. They come before the logs are removed, which can take minutes."""
    with made(4) as cluster:
        yield from new_broker(cluster, megabytes)
        remove_logs(cluster)


def remove_logs(cluster: DisklessCluster) -> None:
    """A file system with `discard` may wait for its disk at each file, and brokers that still run would keep that disk busy."""
    for node in cluster.nodes:
        node.kill()
    if not os.environ.get("MILENA_KEEP"):
        with ThreadPoolExecutor(16) as at_once:
            list(at_once.map(shutil.rmtree, [log for node in cluster.nodes for log in node.data.glob(f"{TOPIC}-*")]))


@contextlib.contextmanager
def made(size: int) -> Iterator[DisklessCluster]:
    """The first three brokers run. They replicate no whole batches of diskless topics."""
    with Seaweed(USERS) as server, StoreProxy(server.ports["s3.port"]) as proxy:
        proxy.delays = DELAYS
        settings = {"milena.diskless.fallback.enable": "false"}
        with contextlib.closing(DisklessCluster(size, Bucket(server, proxy.url), settings)) as cluster:
            cluster.start_some(cluster.brokers[:3])
            yield cluster


def producers(cluster: DisklessCluster, count: int, batch_bytes: int) -> list[subprocess.Popen]:
    """One in each zone, which sends `count` records."""
    started = []
    for broker in ZONES:
        file = protection.write(cluster.scratch / f"{broker}.properties", {"client.id": client_id(broker)})
        load = ("-c", count, "-s", RECORD_BYTES, "-r", BYTES_PER_SECOND // RECORD_BYTES // len(ZONES))
        batches = ("--batch-size", batch_bytes, "--linger", "100ms", "--command-config", file)
        line, environment = moves.command(cluster, "perf", "produce", TOPIC, *load, *batches)
        started.append(processes.start(line, env=environment, stdout=subprocess.DEVNULL))
    return started


def steady(cluster: DisklessCluster, mode: str, megabytes: int) -> Iterator[Figure]:
    """Each record is written once and read once. The CPU time includes the copy of all segments to the tier."""
    count = megabytes * 1_000_000 // RECORD_BYTES // len(ZONES)
    total = count * len(ZONES)
    cluster.create_topic(TOPIC, spread(PARTITIONS, 3), **MODES[mode])
    used = lambda: sum(processes.cpu_seconds(node.pid) for node in cluster.brokers)
    before, began, peak = used(), time.monotonic(), 0.0
    consumer = kcat.start(cluster, "-C", "-q", "-t", TOPIC, "-c", total, "-f", "", *beside(1))
    clients = [consumer, *producers(cluster, count, BATCH_BYTES)]

    def have_ended() -> bool:
        nonlocal peak
        peak = max(peak, *(processes.resident_megabytes(node.pid) for node in cluster.brokers))
        return all(it.poll() is not None for it in clients)

    processes.wait_until(have_ended, SECONDS + megabytes, "the clients end", pause=0.1)
    seconds, in_load = time.monotonic() - began, used() - before
    equal([it.returncode for it in clients], [0] * len(clients), "the exit codes of the clients")
    equal({it.writer for it in pointers(cluster.broker(1), TOPIC)}, set(ZONES if mode == "diskless" else ()), "the writers")
    if mode != "local":
        cluster.configure(TOPIC, **{"segment_ms" if mode == "diskless" else "local_retention_ms": 1})
        copied = lambda: sum(it["earliest_local"] for it in moves.milena(cluster, "topic", "tier", TOPIC)[0]["partitions"])
        processes.wait_until(lambda: have_ended() and copied() == total, 5 * SECONDS, "all is in the tier", pause=0.5)
    gigabytes = total * RECORD_BYTES / 1e9
    yield "rate from the first record written to the last one read", 1000 * gigabytes / seconds, "MB/s"
    yield "CPU time of three brokers per GB, before the copy to the tier", in_load / gigabytes, "s"
    yield "CPU time of three brokers per GB", (used() - before) / gigabytes, "s"
    yield "most memory of a broker", peak, "MB"


def new_broker(cluster: DisklessCluster, megabytes: int) -> Iterator[Figure]:
    """The fourth broker joins the first zone. It takes every other replica there, and leads a quarter of the partitions."""
    node, before = cluster.broker(4), spread(MANY_PARTITIONS, 3)
    node.settings["broker.rack"] = zone(1)
    cluster.diskless_topic(TOPIC, before)
    for producer in producers(cluster, megabytes * 1_000_000 // RECORD_BYTES // len(ZONES), 16 << 10):
        equal(producer.wait(SECONDS + megabytes), 0, "the exit code of a producer")
    # No partition is left without a record.
    keyed = [b"%d:x" % key for key in range(20 * MANY_PARTITIONS)]
    kcat.produce(cluster, TOPIC, keyed, "-K", ":", "-X", "linger.ms=500")
    after = [{0: [4, 2, 3], 2: [2, 3, 4]}.get(index % 4, replicas) for index, replicas in enumerate(before)]
    began = time.monotonic()
    node.start()
    cluster.move(TOPIC, after)
    yield (
        f"from the start of a new broker until it has its share of {MANY_PARTITIONS:,} partitions",
        time.monotonic() - began,
        "s",
    )
    last = ("-o", -1, "-c", MANY_PARTITIONS, "-X", "fetch.wait.max.ms=50", *beside(1))
    equal(len(set(kcat.consume(cluster, TOPIC, *last, format="%p\\n"))), MANY_PARTITIONS, "the partitions that were read")
    seconds = time.monotonic() - began
    true(cluster.served(TOPIC)[4] > 0, "the new broker has served records")
    yield "the same until a consumer in its zone has the last record of each", seconds, "s"
