"""What brokers hold for their clients: buffered batches and locks. Broker 1 leads, and 2 is a stand-in."""

import base64
import re
import struct
import time

from harness import processes
from harness.checks import equal
from harness.clients.by_hand import Partition, batch
from harness.clients.queues import Queue
from harness.clients.raw_client import RawClient, compact
from harness.nodes.diskless import DISKLESS_KEY, DisklessCluster, client_id
from harness.nodes.tiers import SECONDS, records

SHARE_FETCH, SHARE_ACKNOWLEDGE = 78, 79
LINGER_SECONDS = 10
LOCK_SECONDS = 60


def switches_in_time(cluster: DisklessCluster, broker: int, end: int) -> bool:
    """Switches a new topic after three batches. False if that took so long that they may have left the buffer."""
    cluster.diskless_topic(topic := f"buffered{time.monotonic_ns()}")
    batches, deadline = [batch(it) for it in records(0, end)], time.monotonic() + LINGER_SECONDS
    is_late = lambda: time.monotonic() >= deadline
    is_named = lambda: cluster.has_cause(topic, "diskless-buffered")
    with Partition(cluster.broker(broker), topic) as partition:
        partition.send(*batches[:3])
        processes.wait_until(lambda: is_late() or is_named(), SECONDS, "why names the batches", pause=0.2)
        cluster.configure(topic, **{DISKLESS_KEY: "false"})
        partition.send(*batches[3:])
        if is_late():
            return False
        equal(partition.produced(end), [(0, it) for it in range(end)], f"the answers of broker {broker}")
    equal(cluster.writers(topic), {}, "the pointers")
    cluster.await_mode(topic, "tiered")
    cluster.is_read(topic, 0, end)
    return True


def buffered_switch(cluster: DisklessCluster) -> None:
    """batches that are buffered during a switch are named by `milena why`, appended whole, and not overtaken"""
    change = ("kafka-configs", "--alter", "--broker-defaults")
    cluster.tool(*change, "--add-config", f"milena.diskless.linger.ms={1000 * LINGER_SECONDS}")
    try:
        # Only the leader takes further batches after the switch.
        for broker, end in ((1, 6), (2, 3)):
            what = f"why names the batches of broker {broker}, and the topic switches before their upload"
            processes.wait_until(lambda: switches_in_time(cluster, broker, end), 2 * SECONDS, what)
    finally:
        cluster.tool(*change, "--delete-config", "milena.diskless.linger.ms")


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


SCENES = [buffered_switch, closed_session]
