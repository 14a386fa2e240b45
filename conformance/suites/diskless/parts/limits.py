"""One broker whose disk or buffer is too small for what producers send."""

import contextlib
import shutil

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.by_hand import Partition, batch
from harness.faults.store_proxy import StoreProxy
from harness.nodes import moves
from harness.nodes.diskless import DisklessCluster, pointers
from harness.nodes.tiers import SECONDS, Bucket, records
from suites.diskless.parts.outages import sending

# The budget of 256 MiB, the objects that are being written and filled, and the rest of the node.
MEGABYTES_MAX = 450


def with_small_disk(store: Bucket) -> DisklessCluster:
    cluster = DisklessCluster(1, store)
    moves.on_small_disk(cluster.broker(1))
    return cluster


def small_disk(store: Bucket, _: StoreProxy) -> None:
    """40 MB pass through a broker with a disk of 16 MB"""
    with with_small_disk(store) as cluster:
        cluster.diskless_topic("large", [[1]])
        kcat.produce(cluster, "large", records(0, 40_000), "-X", "enable.idempotence=true", seconds=2 * SECONDS)
        cluster.is_read("large", 0, 40_000)
        cluster.switch("large", "tiered")
        cluster.await_collection()
        cluster.check_logs()


def full_disk(store: Bucket, proxy: StoreProxy) -> None:
    """while the store is away, whole batches leave part of the disk free; producers go on when the store is back"""
    with with_small_disk(store) as cluster:
        node = cluster.broker(1)
        free = lambda: (it := shutil.disk_usage(f"/proc/{node.pid}/root{moves.second_disk(node)}")).free / it.total
        cluster.diskless_topic("full", [[1]])
        cluster.create_topic("local", [[1]])
        with contextlib.ExitStack() as afterwards, proxy.failing("away"):
            producer = afterwards.enter_context(sending(cluster, "full", 0, 18_000, "-X", "batch.size=200000"))
            processes.wait_until(lambda: free() < 0.15, SECONDS, "the disk fills", producer, 0.2)
            with Partition(node, "full") as partition:
                true(partition.produce(batch(b"too much"))[0][0] != 0, "a further batch is refused")
            cluster.send("local", 0, 3)
            true(free() > 0.1, f"{free():.0%} of the disk are free")
        cluster.is_read("full", 0, 18_000)
        cluster.check_logs()


def full_buffer(store: Bucket, proxy: StoreProxy) -> None:
    """a producer sends 700 MB faster than a slow store takes them: it is slowed, and the broker's memory stays bounded"""
    with DisklessCluster(1, store, {"milena.diskless.fallback.enable": "false"}) as cluster:
        node, peak = cluster.broker(1), 0.0
        cluster.diskless_topic("flood", [[1]])
        (file := cluster.scratch / "value").write_bytes(bytes(500_000))
        with proxy.failing("slow"):
            # Each file is a record. Without idempotence, kcat does not wait for answers.
            producer = kcat.start(cluster, "-P", "-t", "flood", "-X", "socket.timeout.ms=300000", *[file] * 1400)
            cluster.await_cause("flood", "diskless-buffer-full")

            def has_ended() -> bool:
                nonlocal peak
                peak = max(peak, processes.resident_megabytes(node.pid, "RssAnon"))
                return producer.poll() is not None

            processes.wait_until(has_ended, 5 * SECONDS, "the producer ends", pause=0.2)
        equal((producer.returncode, cluster.end_offsets("flood", 1)), (0, [1400]), "kcat's exit code, and the end")
        true(pointers(node, "flood"), "the log has pointers")
        print(f"       at most {peak:.0f} MiB", flush=True)
        true(peak < MEGABYTES_MAX, f"the broker took {peak:.0f} MiB")


SCENES = [small_disk, full_disk, full_buffer]
