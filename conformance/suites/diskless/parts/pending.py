"""What brokers hold for their clients: buffered batches, relayed requests and locks. Broker 1 leads, and 2 is a stand-in."""

import base64
import concurrent.futures
import contextlib
import re
import struct

from harness import processes
from harness.checks import equal
from harness.clients.queues import Queue
from harness.clients.raw_client import RawClient, compact
from harness.nodes.diskless import DISKLESS_KEY, DisklessCluster, client_id
from harness.nodes.tiers import records
from suites.diskless.parts.by_hand import Partition, batch

SHARE_FETCH, SHARE_ACKNOWLEDGE = 78, 79
RELAYS_MAX = 64
LOCK_SECONDS = 60


def buffered_switch(cluster: DisklessCluster) -> None:
    """batches that are buffered during a switch are named by `milena why`, appended whole, and not overtaken"""
    change, batches = ("kafka-configs", "--alter", "--broker-defaults"), [batch(it) for it in records(0, 6)]
    cluster.tool(*change, "--add-config", "milena.diskless.linger.ms=10000")
    try:
        # Only the leader takes further batches after the switch.
        for broker, end in ((1, 6), (2, 3)):
            cluster.diskless_topic(topic := f"buffered{broker}")
            with Partition(cluster.broker(broker), topic) as partition:
                partition.send(*batches[:3])
                cluster.await_cause(topic, "diskless-buffered")
                cluster.configure(topic, **{DISKLESS_KEY: "false"})
                partition.send(*batches[3:end])
                equal(partition.produced(end), [(0, it) for it in range(end)], f"the answers of broker {broker}")
            equal(cluster.writers(topic), {}, "the pointers")
            cluster.await_mode(topic, "tiered")
            cluster.is_read(topic, 0, end)
    finally:
        cluster.tool(*change, "--delete-config", "milena.diskless.linger.ms")


def many_relays(cluster: DisklessCluster) -> None:
    """a stand-in answers more clients than it may relay for at a time"""
    cluster.diskless_topic("relayed")
    cluster.send("relayed", 0, 3, 2)
    count = 3 * RELAYS_MAX
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(count) as pool:
        clients = [stack.enter_context(Partition(cluster.broker(2), "relayed")) for _ in range(count)]
        equal(set(pool.map(lambda it: it.end_of_epoch(0), clients)), {(0, 3)}, "the answers")


def closed_session(cluster: DisklessCluster) -> None:
    """a share session that is closed at a stand-in releases its records before their locks expire"""
    queue = Queue(cluster, "closed", {"share.record.lock.duration.ms": 1000 * LOCK_SECONDS})
    cluster.move("closed", [[1, 2, 3]])
    cluster.switch("closed", "diskless")
    queue.write("first")
    with queue.member() as worker:
        worker.does(["first"])
    queue.write("second")
    [topic_id] = re.findall(r"TopicId: (\S+)", cluster.tool("kafka-topics", "--describe", "--topic", "closed"))
    none, one, no_tags = b"\1", b"\2", b"\0"
    member = lambda name: no_tags + compact(b"closed") + compact(name)
    topics = one + base64.urlsafe_b64decode(topic_id + "==") + one + struct.pack(">i", 0) + none + no_tags * 2
    fetch = struct.pack(">6i", 0, 2000, 1, 1 << 20, 1, 1) + topics + none + no_tags
    gets = lambda client, name: b"second" in client.ask(SHARE_FETCH, 1, member(name) + fetch)
    with RawClient(cluster.broker(2).port, client_id(2)) as stand_in, RawClient(cluster.broker(1).port) as leader:
        processes.wait_until(lambda: gets(stand_in, b"a"), LOCK_SECONDS, "the record is delivered", pause=0.2)
        equal(gets(leader, b"b"), False, "whether another member gets the locked record")
        answer = stand_in.ask(SHARE_ACKNOWLEDGE, 1, member(b"a") + struct.pack(">i", -1) + none + no_tags)
        equal(struct.unpack_from(">bih", answer)[2], 0, "the error of the close")
        processes.wait_until(lambda: gets(leader, b"b"), LOCK_SECONDS / 2, "the record is released", pause=0.2)


SCENES = [buffered_switch, many_relays, closed_session]
