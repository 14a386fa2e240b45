"""A store that returns wrong bytes, or has lost an acknowledged object. Broker 1 leads."""

import contextlib
import subprocess
from collections.abc import Iterator

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.by_hand import Partition
from harness.faults.replicas import batches_in
from harness.faults.store_proxy import StoreProxy
from harness.nodes import kafka, moves
from harness.nodes.diskless import DisklessCluster, beside, pointers
from harness.nodes.tiers import SECONDS, await_value, records


def three_objects(cluster: DisklessCluster, topic: str, replicas: list[int]) -> list[str]:
    """The keys of the objects of a new topic. The leader has written one for each of three records."""
    cluster.diskless_topic(topic, [replicas], min_insync_replicas=1)
    for offset in range(3):
        cluster.send(topic, offset, offset + 1)
    return [cluster.object_of(it) for it in pointers(cluster.broker(1), topic)]


def await_cause(cluster: DisklessCluster, topic: str, words: str = "") -> None:
    def look() -> object:
        line, environment = moves.command(cluster, "why", "partition", f"{topic}-0", "-o", "json")
        told = processes.finish(line, environment=environment).stdout.decode()
        return "partition.diskless-fill-fails" in told and words in told or told

    await_value(look, True, f"the failed fill, with {words!r}")


@contextlib.contextmanager
def reading(cluster: DisklessCluster, topic: str, expected: list[bytes]) -> Iterator[None]:
    """A consumer, which has to get exactly these values after the block at the latest."""
    # kcat would end at UNKNOWN_SERVER_ERROR, which is also the answer for a damaged segment in the tier.
    place = ("--bootstrap-server", cluster.bootstrap, "--topic", topic, "--partition", 0, "--offset", 0)
    options = ("--max-messages", len(expected), "--command-property", "check.crcs=false")
    command = kafka.java(kafka.TOOLS["kafka-console-consumer"], *place, *options)
    reader = processes.start(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    try:
        yield
        equal(reader.communicate(timeout=SECONDS)[0].splitlines(), expected, "the records")
    finally:
        processes.kill(reader)


def check_served(cluster: DisklessCluster, topic: str) -> None:
    """A fetch of each offset gets the right batches, or none."""
    with Partition(cluster.broker(1), topic) as partition:
        for offset in range(3):
            for it in batches_in(partition.fetch(offset, 1000)[1]):
                true(records(0, 3)[it.base] in it.data, f"the batch with {it} has its value")


def wrong_downloads(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """downloads have a flipped bit, are cut or fail, and no broker has the object: consumers wait, and get no wrong record"""
    for fault in ("flipped", "cut", "away"):
        three_objects(cluster, topic := f"read-{fault}", [1])
        with contextlib.ExitStack() as afterwards, proxy.failing(fault):
            cluster.broker(1).stop()
            cluster.start().await_replicas(SECONDS)
            afterwards.enter_context(reading(cluster, topic, records(0, 3)))
            await_cause(cluster, topic)
            check_served(cluster, topic)


def held_download(cluster: DisklessCluster, proxy: StoreProxy) -> None:
    """while the store delays a download, `milena why` names it, and the consumer waits"""
    first, *_ = three_objects(cluster, "held", [1])
    with contextlib.ExitStack() as afterwards, proxy.holding(first.rpartition("/")[2]):
        cluster.broker(1).stop()
        cluster.start().await_replicas(SECONDS)
        afterwards.enter_context(reading(cluster, "held", records(0, 3)))
        cluster.await_cause("held", "diskless-fill")


def other_bytes(cluster: DisklessCluster, _: StoreProxy) -> None:
    """an object has the valid batch of another one: that is never served"""
    first, second, _ = three_objects(cluster, "swapped", [1])
    right = cluster.store.get(second)
    with cluster.broker(1).away():
        cluster.store.ask("PUT", second, cluster.store.get(first))
    with reading(cluster, "swapped", records(0, 3)):
        await_cause(cluster, "swapped", "offsets 1 to 1")
        check_served(cluster, "swapped")
        cluster.store.ask("PUT", second, right)


def written_again(cluster: DisklessCluster, _: StoreProxy) -> None:
    """the store loses one object and damages another: their writer puts both again"""
    keys = three_objects(cluster, "mended", [1, 2, 3])
    contents = list(map(cluster.store.get, keys))
    cluster.store.ask("DELETE", keys[0])
    cluster.store.ask("PUT", keys[1], contents[2])
    cluster.is_read("mended", 0, 3, *beside(3))
    true(list(map(cluster.store.get, keys)) == contents, "the objects are as before")


def lost(cluster: DisklessCluster, _: StoreProxy) -> None:
    """an object is lost for good: why and doctor name the offsets, and only an operator's setting skips them"""
    keys = three_objects(cluster, "lost", [1])
    with cluster.broker(1).away():
        cluster.store.ask("DELETE", keys[1])
    await_cause(cluster, "lost", "offsets 1 to 1")
    true("partition.diskless-fill-fails" in cluster.refusal("doctor"), "doctor names it")
    cluster.send("lost", 3, 4)
    cluster.is_read("lost", 0, 1, "-c", 1)
    cluster.is_read("lost", 2, 4, "-o", 2)
    with Partition(cluster.broker(1), "lost") as partition:
        equal(partition.fetch(1)[1], b"", "what a fetch of the lost offset gets")
        cluster.configure("lost", milena_diskless_skip_lost_generation=int(keys[1].split("/")[-2]))
        # The setting takes effect with the broker's next attempt to read the object.
        await_value(lambda: partition.fetch(1)[0], 0, "the error at the lost offset")
    others = records(0, 1) + records(2, 4)
    equal(kcat.consume(cluster, "lost"), others, "the records")
    cluster.into_tier("lost")
    cluster.await_collection()
    equal(kcat.consume(cluster, "lost"), others, "the records in the tier")


SCENES = [wrong_downloads, held_download, other_bytes, written_again, lost]
