"""Brokers of Kafka and of Milena with one store: each writes, reads, rebuilds and deletes what the other has written.

It needs `weed` (harness/services/seaweed.py).
"""

from collections.abc import Mapping
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.faults import anomalies, cluster_faults
from harness.faults.anomalies import Polled
from harness.faults.cluster_load import recorded
from harness.nodes import brokers, kafka
from harness.nodes.tiers import OF_KAFKAS_TESTS, SECONDS, Bucket, TieredCluster, await_value, committed, local_segments
from harness.services.seaweed import Seaweed
from suites.faults.crash import Recorder
from suites.tiered_storage.cluster_tiered import filled, move

COMPRESSED = {"rsm.config.compression.enabled": "true"}


def run(world: Any) -> None:
    made = lambda overrides, store=None: TieredCluster([world.target, "oracle"], store=store, overrides=overrides)
    for title, overrides, is_encrypted in (
        ("Aiven's directory", {}, False),
        ("compressed and encrypted", COMPRESSED, True),
        ("the plug-in of Kafka's tests", OF_KAFKAS_TESTS, False),
    ):
        in_cluster(title, made(overrides), is_encrypted)
    with Seaweed({"kafka": ["Read", "Write", "List"]}) as server:
        fields = {"rsm.config.custom.metadata.fields.include": "REMOTE_SIZE,OBJECT_PREFIX", "rsm.config.key.prefix": "a/b/"}
        in_cluster("S3", made({**fields, "rsm.config.storage.s3.multipart.upload.part.size": 5 << 20}, Bucket(server)), False)


def in_cluster(title: str, cluster: TieredCluster, is_encrypted: bool) -> None:
    if is_encrypted:
        cluster.overrides |= encryption(cluster)
    with titled(title), case("the cluster starts, and all was tried"), cluster:
        for writer, other in ((1, 2), (2, 1)):
            with titled(f"{cluster.broker(writer).name} writes"):
                exchanges(cluster, writer, other)
        while_leaders_move(cluster)
        with case("the ledger is read by Kafka's kafka-dump-log, and no broker complains of it"):
            logs = ",".join(map(str, cluster.broker(1).data.glob("__remote_log_metadata-*/*.log")))
            dump = ("--remote-log-metadata-decoder", "--files", logs)
            for node in reversed(cluster.brokers):
                node.stop()
            told = kafka.tool("kafka-dump-log", *dump)
            if cluster.broker(1).kind == "milena":
                equal(processes.run([brokers.Milena.binary(), "kafka", "dump-log", *dump]).decode(), told, "what Milena's prints")
            true("COPY_SEGMENT_FINISHED" in told and "DELETE_SEGMENT_FINISHED" in told and "Error" not in told, told[:2000])
            equal(cluster.broker(1).said("unknown records"), [], "what is skipped")


def encryption(cluster: TieredCluster) -> Mapping[str, object]:
    """The settings for a new pair of keys."""
    private, public = cluster.scratch / "private.pem", cluster.scratch / "public.pem"
    processes.run(["openssl", "genpkey", "-algorithm", "RSA", "-out", str(private)])
    processes.run(["openssl", "pkey", "-in", str(private), "-pubout", "-out", str(public)])
    own = {"enabled": "true", "key.pair.id": "k", "key.pairs": "k"}
    own |= {"key.pairs.k.public.key.file": public, "key.pairs.k.private.key.file": private}
    return {f"rsm.config.encryption.{key}": value for key, value in own.items()}


def exchanges(cluster: TieredCluster, writer: int, other: int) -> None:
    topic, transacted, large = (f"{name}{writer}" for name in ("small", "transacted", "large"))
    with case("the other builds its replica from the store, and serves all records and their times"):
        filled(cluster, topic, [writer])
        times = [int(line) for line in kcat.consume(cluster, topic, format="%T\\n")]
        move(cluster, topic, [other])
        equal(local_segments(cluster.broker(other), topic), [5], "its segments")
        cluster.await_offsets(topic, 0, 5, 4, 6)
        cluster.is_read(topic, 0, 6)
        equal([cluster.offset(topic, at) for at in times], [times.index(at) for at in times], "the offsets by time")
    with case("the other copies on, and deletes segments of both"):
        cluster.write(topic, 6, 9)
        cluster.await_segments(topic, range(8))
        cluster.delete_records(topic, 7)
        cluster.await_segments(topic, [7])
        move(cluster, topic, [writer])
        cluster.await_offsets(topic, 7, 8, 7, 9)
        cluster.is_read(topic, 7, 9)
    with case("the other hides aborted transactions"):
        hides_aborted(cluster, transacted, writer, other)
    if cluster.broker(other).kind == "milena":
        with case("the other hides an aborted transaction of which only the marker is on the disk"):
            hides_divided(cluster, f"divided{writer}", writer, other)
    with case("the other reads segments of many chunks and parts, also from their middle"):
        size = 12_000 if isinstance(cluster.store, Bucket) else 300
        cluster.tiered_topic(large, [[writer]], internal_segment_bytes=size * 1000, local_retention_ms=1)
        kcat.produce(cluster, large, (values := [b"%01000d" % number for number in range(2 * size)]), "-X", "batch.size=30000")
        cluster.await_offsets(large, 0, 2 * size, 2 * size - 1, 2 * size)
        move(cluster, large, [other])
        for first in (0, size // 2):
            true(kcat.consume(cluster, large, "-o", first) == values[first:], f"the records from {first} on are the same")
    with case("the other deletes the topics"):
        for name in (transacted, large):
            cluster.delete_topic(name)
            cluster.await_empty(name)


def hides_aborted(cluster: TieredCluster, topic: str, writer: int, other: int) -> None:
    """Twelve transactions are in the store, and three on the disk. None is in both places: see `hides_divided`."""
    cluster.tiered_topic(topic, [[writer]], internal_segment_bytes=400)
    cluster.transact(topic, 12)
    await_value(lambda: cluster.offset(topic, -1), 48, "the end after the last marker")
    # This record is too large to share a segment with the marker.
    kcat.produce(cluster, topic, [border := b"-" * 300])
    await_value(lambda: cluster.offset(topic, -4), 48, "the first offset on the disk")
    cluster.configure(topic, internal_segment_bytes=100_000)
    kafka.await_changes(("--bootstrap-server", cluster.bootstrap))
    cluster.transact(topic, 3)
    move(cluster, topic, [other])
    equal(kcat.consume(cluster, topic), [*committed(12), border, *committed(3)], "the records")


def hides_divided(cluster: TieredCluster, topic: str, writer: int, other: int) -> None:
    """Only the producer snapshot in the store tells the new replica where the transaction has begun.

    A new replica of Kafka 4.4.0 serves the aborted records, also if Kafka has written them.
    """
    cluster.tiered_topic(topic, [[writer]], internal_segment_bytes=150)
    cluster.transact(topic, 2)
    await_value(lambda: cluster.offset(topic, -4), 7, "the first offset on the disk")
    move(cluster, topic, [other])
    equal(kcat.consume(cluster, topic), committed(2), "the records")
    cluster.delete_topic(topic)
    cluster.await_empty(topic)


def while_leaders_move(cluster: TieredCluster) -> None:
    with case("while leaders change between both, every acknowledged record stays where it is"):
        cluster.tiered_topic("busy", [[1, 2], [2, 1]], internal_segment_bytes=4000)
        producer = Recorder(cluster, "busy", True, 2, 300)
        try:
            for _ in range(6):
                before = len(cluster.segments("busy"))
                processes.wait_until(lambda: len(cluster.segments("busy")) > before + 2, SECONDS, "copies", pause=0.1)
                cluster_faults.leaders_moved(cluster, ["busy"])
            producer.finish()
        finally:
            processes.kill(producer.process)
        cluster.configure("busy", local_retention_ms=1)
        for partition in (0, 1):
            is_moved = lambda: (found := cluster.offsets("busy", partition)).local_start == found.end
            await_value(is_moved, True, "whether all is in the store")
        for _ in cluster.brokers:
            lines = (map(int, line.split()) for line in kcat.consume(cluster, "busy", format="%p %o %s\\n"))
            anomalies.check(recorded(producer), [Polled("kcat", "busy", *line) for line in lines], "kcat")
            cluster_faults.leaders_moved(cluster, ["busy"])
