"""Times, producers, transactions, queues and compaction. Broker 1 leads; the others are stand-ins."""

import contextlib
import time
from collections.abc import Iterator

from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.by_hand import Partition, batch
from harness.clients.libraries import client
from harness.clients.queues import Queue
from harness.clients.scenario import Scene, numbered
from harness.nodes.diskless import DisklessCluster, beside, client_id, pointers
from harness.nodes.tiers import await_value
from suites.diskless.parts.zones import at_stand_in, served_by

CORRUPT_MESSAGE, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH, INVALID_RECORD = 2, 45, 47, 87
DUPLICATE_SEQUENCE_NUMBER = 46
LATEST_TIME = -3


@contextlib.contextmanager
def librdkafka(cluster: DisklessCluster) -> Iterator[Scene]:
    """In the zone of broker 2."""
    with contextlib.closing(Scene(None, cluster, client("confluent-kafka"), "diskless")) as scene:
        scene.place["client_id"] = client_id(2)
        yield scene


def in_both_forms(cluster: DisklessCluster, topic: str) -> Iterator[str]:
    """The body of a loop runs while the topic has pointers, and when its records are in the tier."""
    true(pointers(cluster.broker(1), topic), "the topic has pointers")
    yield "with pointers"
    cluster.into_tier(topic)
    cluster.check_tier(topic)
    yield "in the tier"


def offset_at(cluster: DisklessCluster, topic: str, time_ms: int, broker: int) -> int:
    return int(kcat.run(cluster, "-Q", "-t", f"{topic}:0:{time_ms}", *beside(broker)).split()[-1])


def times(cluster: DisklessCluster) -> None:
    """a search by time finds a record inside a compressed batch, also at a new leader and at a stand-in"""
    cluster.diskless_topic("timed", [[3, 1, 2]])
    start = int(1000 * time.time()) - 1000
    stamped = [{**it, "timestamp": start + ms} for it, ms in zip(numbered(6), (0, 20, 10, 30, 50, 40))]
    with librdkafka(cluster) as scene:
        scene.produce(*({"topic": "timed", "codec": "zstd", "records": part} for part in (stamped[:3], stamped[3:])))
    cluster.move("timed", [[1, 2, 3]])
    for form in in_both_forms(cluster, "timed"):
        for broker in (2, 1):
            found = [offset_at(cluster, "timed", start + ms, broker) for ms in (0, 5, 21, 35, 51)]
            equal(found, [0, 1, 3, 4, -1], f"the offsets at broker {broker}, {form}")
        equal(cluster.offset("timed", LATEST_TIME), 4, f"the record with the latest time, {form}")


def append_times(cluster: DisklessCluster) -> None:
    """with LogAppendTime and the topic's own codec, all replicas serve the leader's times, with valid checksums"""
    cluster.diskless_topic("stamped", message_timestamp_type="LogAppendTime", compression_type="lz4")
    before = int(1000 * time.time())
    with librdkafka(cluster) as scene:
        scene.produce(*({"topic": "stamped", "records": [{**it, "timestamp": before - 60_000}]} for it in numbered(2)))
    read = lambda at: kcat.consume(cluster, "stamped", "-c", 2, "-X", "check.crcs=true", *beside(at), format="%T\\n")
    first, second = map(int, stamps := read(1))
    true(before <= first < second <= 1000 * time.time(), f"{stamps} are the times of the appends")
    for form in in_both_forms(cluster, "stamped"):
        equal([read(2), read(3)], [stamps] * 2, f"the times at the stand-ins, {form}")
        equal(offset_at(cluster, "stamped", first + 1, 2), 1, f"the offset by time, {form}")


def idempotence(cluster: DisklessCluster) -> None:
    """five requests in flight keep their order; repeated at any broker, they are not written again; gaps are refused"""
    cluster.diskless_topic("once")
    five = [batch(b"%d" % number, 7_000_000, 1, number) for number in range(5)]
    for broker in (2, 3, 1):
        with Partition(cluster.broker(broker), "once") as partition:
            equal(partition.produce(*five), [(0, offset) for offset in range(5)], f"the answers of broker {broker}")
    equal(cluster.writers("once"), dict.fromkeys(range(5), 2), "the writers")
    for form in in_both_forms(cluster, "once"):
        with Partition(cluster.broker(2), "once") as partition:
            answers = partition.produce(five[4], batch(b"gap", 7_000_000, 1, 6), batch(b"fenced", 7_000_000, 0, 5))
        equal(answers, [(0, 4), (OUT_OF_ORDER_SEQUENCE_NUMBER, -1), (INVALID_PRODUCER_EPOCH, -1)], f"the answers, {form}")
        equal(kcat.consume(cluster, "once"), b"0 1 2 3 4".split(), f"the records, {form}")


def old_duplicate(cluster: DisklessCluster) -> None:
    """a batch that is repeated after five later ones is called a duplicate, unless it was never written or the topic is local"""
    six = [batch(b"%d" % number, 7_000_001, 0, number) for number in range(6)]
    cluster.create_topic("repeated-local", [[1, 2, 3]])
    cluster.diskless_topic("repeated")
    for topic, broker, error in (("repeated-local", 1, OUT_OF_ORDER_SEQUENCE_NUMBER), ("repeated", 2, DUPLICATE_SEQUENCE_NUMBER)):
        with Partition(cluster.broker(broker), topic) as partition:
            equal(partition.produce(*six), [(0, offset) for offset in range(6)], f"the answers for {topic}")
            equal(partition.produce(six[0]), [(error, -1)], f"the answer to the first batch again, for {topic}")
        equal(cluster.end_offsets(topic, 1), [6], f"the end of {topic}")
    # An unknown producer may begin at any sequence. Java would take the error for an acknowledgement.
    skipped, *later = (batch(b"%d" % number, 7_000_002, 0, number) for number in range(7))
    with Partition(cluster.broker(2), "repeated") as partition:
        equal(partition.produce(*later), [(0, offset) for offset in range(6, 12)], "the answers to the later batches")
        equal(partition.produce(skipped), [(OUT_OF_ORDER_SEQUENCE_NUMBER, -1)], "the answer to a batch that was never written")


def forged(cluster: DisklessCluster) -> None:
    """a producer that sends a pointer is refused, by leaders and stand-ins, and for local topics"""
    cluster.diskless_topic("source")
    cluster.diskless_topic("target")
    cluster.create_topic("plain", [[1, 2, 3]])
    kcat.produce(cluster, "source", [b"of another topic"])
    equal(cluster.writers("source"), {0: 1}, "the writers")
    pointer = (cluster.broker(1).log_of("source", 0) / f"{0:020}.log").read_bytes()
    for topic, broker, end in (("target", 1, 0), ("target", 2, 1), ("plain", 1, 0)):
        with Partition(cluster.broker(broker), topic) as partition:
            ((error, _),) = partition.produce(pointer)
            true(error in (CORRUPT_MESSAGE, INVALID_RECORD), f"the error {error} of broker {broker} for {topic}")
            equal(partition.produce(batch(b"honest")), [(0, end)], "the answer to the next batch")


def transactions(cluster: DisklessCluster) -> None:
    """at stand-ins, aborted and open transactions are hidden, and kafka-transactions aborts an open one"""
    cluster.diskless_topic("ledger")
    sends = lambda first: ({"do": "begin"}, {"do": "send", "topic": "ledger", "records": numbered(2, first=first)})
    read = lambda level: b"".join(kcat.consume(cluster, "ledger", "-X", f"isolation.level=read_{level}", *beside(3)))
    with librdkafka(cluster) as scene:
        writer = scene.transactor("writer", 600_000)
        writer.do({"do": "init"}, *sends(0), {"do": "commit"}, *sends(2), {"do": "abort"}, *sends(4))
    kcat.produce(cluster, "ledger", [b"6"], *beside(2))
    equal(cluster.writers("ledger"), dict.fromkeys((0, 1, 3, 4, 6, 7, 8), 2), "the writers; markers are no pointers")
    await_value(lambda: read("uncommitted"), b"0123456", "all records")
    equal(read("committed"), b"01", "the records before the open transaction")
    at_stand_in(cluster, "kafka-transactions", "abort", "--topic", "ledger", "--partition", 0, "--start-offset", 6)
    for form in in_both_forms(cluster, "ledger"):
        await_value(lambda: read("committed"), b"016", f"the committed records, {form}")


def queues(cluster: DisklessCluster) -> None:
    """members of a share group get each record once at their stand-ins, also from the tier; rejected ones are dead letters"""
    cluster.diskless_topic("dlq.jobs", errors_deadletterqueue_group_enable="true")
    queue = Queue(
        cluster, "jobs", {"errors.deadletterqueue.topic.name": "dlq.jobs", "errors.deadletterqueue.copy.record.enable": "true"}
    )
    cluster.move("jobs", [[1, 2, 3]])
    cluster.switch("jobs", "diskless")
    with served_by(cluster, "jobs", 2), queue.member({"client.id": client_id(2)}) as member:
        queue.write("a", "bad", "c")
        member.does(["a", "bad", "c"])
    equal(kcat.consume(cluster, "dlq.jobs", "-c", 1), [b"bad"], "the dead letter")
    queue.write("d", "e")
    equal(list(cluster.writers("jobs")), list(range(5)), "the offsets with pointers")
    cluster.into_tier("jobs")
    with served_by(cluster, "jobs", 3), queue.member({"client.id": client_id(3)}) as member:
        member.does(["d", "e"])
        queue.await_no_lag()
        cluster.move("jobs", [[2, 1, 3]])
        queue.write("f")
        member.does(["d", "e", "f"])
    queue.await_no_lag()


def queue_quota(cluster: DisklessCluster) -> None:
    """records of a share group that a stand-in sends beyond the member's quota count against it"""
    queue, values = Queue(cluster, "metered"), [letter * 7000 for letter in "ab"]
    cluster.move("metered", [[1, 2, 3]])
    cluster.switch("metered", "diskless")
    name = f"metered-{client_id(2)}"
    cluster.tool("kafka-configs", "--alter", "--client", name, "--add-config", "consumer_byte_rate=1000")
    with queue.member({"client.id": name}) as member:
        for count, value in enumerate(values, 1):
            queue.write(value)
            member.does(values[:count])
        rate = cluster.metric(f'fetch_byte_rate{{client_id="{name}"}}')[2]
        true(rate > 1000, f"the rate of {rate} bytes a second has both records")


def compaction(cluster: DisklessCluster) -> None:
    """diskless and tiered topics are compacted in the tier: old values leave the bucket, and tombstones after their time"""
    cleaned = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": 0, "segment_ms": 1000}
    cluster.diskless_topic("keeps", **cleaned)
    cluster.diskless_topic("drops", **cleaned, delete_retention_ms=1000)
    cluster.tiered_topic("tiered-drops", [[1, 2, 3]], **cleaned, delete_retention_ms=1000, local_retention_ms=1)
    for topic in ("keeps", "drops", "tiered-drops"):
        write = lambda *lines: kcat.produce(cluster, topic, lines, "-K", "=", "-Z", *beside(2))
        read = lambda: [it for it in kcat.consume(cluster, topic, "-Z", *beside(3), format="%o %k=%s\\n") if b"tick" not in it]
        write(b"a=outdated", b"b=outdated", b"c=kept")
        await_value(lambda: cluster.segments(topic)[:1], [0], "the first segment in the store")
        write(b"a=new", b"b=")
        expected = [b"2 c=kept", b"3 a=new", *([b"4 b=NULL"] if topic == "keeps" else [])]
        # As in Kafka, only new records cause the cleaning that removes a tombstone.
        await_value(lambda: write(b"tick=1") or read(), expected, f"the records of {topic}")
        await_value(lambda: has_bytes(cluster, topic, b"outdated"), False, "whether the store has an old value")
        cluster.move(topic, [[2, 3, 1]])
        cluster.switch(topic, "local")
        cluster.await_empty(topic)
        equal(read(), expected, f"the records of {topic} on the disk of another leader")


def late_replica(cluster: DisklessCluster) -> None:
    """a replica has copied a compacted log, and so lacks leader epochs: the topic becomes diskless, whichever replica leads"""
    cleaned = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": 0, "segment_ms": 1, "min_insync_replicas": 1}
    for topic, replicas in (("late-follower", [1, 3]), ("late-leader", [3, 1])):
        write = lambda *lines: [kcat.produce(cluster, topic, [line], "-K", "=") for line in lines]
        read = lambda: b" ".join(kcat.consume(cluster, topic, format="%o:%k\\n"))
        cluster.create_topic(topic, [[1, 2]], **cleaned)
        write(b"a=0")
        cluster.move(topic, [[2, 1]])
        write(b"a=1", b"b=2")
        cluster.move(topic, [[1, 2]])
        write(b"a=3", b"a=4", b"c=5")
        await_value(read, b"2:b 4:a 5:c", "the records without the first one of each epoch")
        cluster.move(topic, [replicas])
        cluster.switch(topic, "diskless")
        write(b"d=6")
        cluster.into_tier(topic)
        cluster.move(topic, [replicas[::-1]])
        equal(read(), b"2:b 4:a 5:c 6:d", f"the records of {topic} in the tier")
        cluster.switch(topic, "local")
        equal(read(), b"2:b 4:a 5:c 6:d", f"the records of {topic} on the disk")


def has_bytes(cluster: DisklessCluster, topic: str, content: bytes) -> bool | None:
    """None if an object was deleted during the search."""
    with contextlib.suppress(OSError):
        return any(content in cluster.store.get(key) for key in cluster.objects(topic))


SCENES = [times, append_times, idempotence, old_duplicate, forged, transactions, queues, queue_quota, compaction, late_replica]
