"""A leader restarts, `send-back` is killed, and the broker with the dead letters refuses them, is paused, or has a full disk."""

import base64
import pathlib
import re
import struct
import subprocess
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.clients.queues import SECONDS, Queue
from harness.clients.raw_client import RawClient, compact
from harness.nodes import moves
from harness.nodes.clusters import Cluster
from suites.share_groups.share_groups_operations import HAS_LETTERS, SETTINGS, play, with_letters

SHARE_FETCH, SHARE_ACKNOWLEDGE = 78, 79
SHARE_SESSION_NOT_FOUND = 122


def run(world: Any) -> None:
    play("one node", Cluster([world.target], (), overrides=SETTINGS), old_session, *[killed_send_back] * HAS_LETTERS)
    # Kafka gives up on a letter that it cannot write for some seconds, and ends if its disk is full.
    if world.target == "milena" and HAS_LETTERS:
        cluster = Cluster(["milena"] * 2, (), overrides={**SETTINGS, "offsets.topic.replication.factor": 1})
        moves.on_small_disk(cluster.broker(2))
        play("letters on another broker", cluster, place_coordinators, refused, paused, full_disk)


def old_session(cluster: Cluster) -> None:
    with case("a restarted leader refuses an acknowledgement of the old session, and delivers the record again"):
        queue, node = Queue(cluster, "restarted"), cluster.broker(1)
        queue.write("first")
        with queue.member() as worker:
            worker.does(["first"])
        queue.write("second")
        [topic_id] = re.findall(r"TopicId: (\S+)", queue.tool("kafka-topics", "--describe", "--topic", queue.name))
        none, one, no_tags = b"\1", b"\2", b"\0"
        member = no_tags + compact(queue.name.encode()) + compact(b"AAAAAAAAAAAAAAAAAAAAZA")
        partition = one + base64.urlsafe_b64decode(topic_id + "==") + one + struct.pack(">i", 0)
        fetch = member + struct.pack(">6i", 0, 30_000, 1, 1 << 20, 1, 1) + partition + none + no_tags * 2 + none + no_tags
        accept = member + struct.pack(">i", 1) + partition + one + struct.pack(">qq", 1, 1) + one + b"\1" + no_tags * 4
        with RawClient(node.port) as client:
            true(b"second" in client.ask(SHARE_FETCH, 1, fetch), "the record is delivered")
            node.stop()
        node.start()
        cluster.await_replicas()
        with RawClient(node.port) as client:
            _, _, error = struct.unpack_from(">bih", client.ask(SHARE_ACKNOWLEDGE, 1, accept))
        equal(error, SHARE_SESSION_NOT_FOUND, "the error")
        with queue.member() as worker:
            worker.does(["second"])


def queue_with_letters(cluster: Cluster, name: str, broker: int, **settings: object) -> Queue:
    """The queue is on the first broker, and its letters are on `broker`."""
    cluster.create_topic(f"dlq.{name}", [[broker]], errors_deadletterqueue_group_enable="true", **settings)
    return Queue(cluster, name, with_letters(f"dlq.{name}"))


def killed_send_back(cluster: Cluster) -> None:
    with case("send-back is killed whenever it has written more, and in the end each record has come back once"):
        queue, values = queue_with_letters(cluster, "killed", 1), [b"bad %d" % number for number in range(20_000)]
        kcat.produce(cluster, queue.name, values)
        with queue.member():
            is_rejected = lambda: cluster.end_offsets("dlq.killed", 1)[0] >= len(values)
            processes.wait_until(is_rejected, SECONDS, "all letters", pause=0.2)
        kills = 0
        while (code := send_some_back(queue)) < 0:
            kills += 1
        true(code == 0 and kills > 0, f"exit code {code} after {kills} kills")
        records = kcat.consume(cluster, queue.name, "-X", "isolation.level=read_uncommitted")
        equal(len(records), 2 * len(values), "the number of records")
        true(sorted(records) == sorted(values * 2), "each record is there twice")


def send_some_back(queue: Queue) -> int:
    """Kills a run as soon as the log grows, which is mostly before the receipt is written. Returns its exit code."""
    (segment,) = queue.cluster.broker(1).log_of(queue.name, 0).glob("*.log")
    size = segment.stat().st_size
    line, environment = moves.command(queue.cluster, "group", "send-back", queue.name, "--all")
    process = processes.start(line, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    processes.wait_until(lambda: segment.stat().st_size > size or process.poll() is not None, SECONDS, "a batch", pause=0.0001)
    processes.kill(process)
    return process.returncode


def place_coordinators(cluster: Cluster) -> None:
    cluster.create_topic("__consumer_offsets", [[1]], cleanup_policy="compact")
    cluster.create_topic("__share_group_state", [[1]])


def refused(cluster: Cluster) -> None:
    with case("a compacted topic rejects a letter without a key, whose record waits until the topic is corrected"):
        queue = queue_with_letters(cluster, "refused", 2, cleanup_policy="compact")
        kcat.produce(cluster, queue.name, [b"a:bad 1", b"bad 2", b"c:bad 3"], "-K", ":")
        with queue.member():
            processes.wait_until(lambda: cluster.broker(1).said("dead letters are rejected"), SECONDS, "a rejection", pause=0.2)
            queue.configure({"cleanup.policy": "delete"}, ("--topic", "dlq.refused"))
            queue.await_no_lag()
        equal(kcat.consume(cluster, "dlq.refused"), [b"bad 1", b"bad 2", b"bad 3"], "the letters")


def paused(cluster: Cluster) -> None:
    queue = queue_with_letters(cluster, "paused", 2)
    with case("while the broker is paused, the queue goes on; afterwards the letter is written"), queue.member() as member:
        queue.write("first")
        member.does(["first"])
        cluster.broker(2).pause()
        try:
            kcat.produce(cluster.broker(1), queue.name, [b"bad", b"good"])
            member.does(["first", "bad", "good"])
            await_retry(queue)
        finally:
            cluster.broker(2).resume()
        cluster.await_replicas()
        queue.await_no_lag()
        equal(set(kcat.consume(cluster, "dlq.paused")), {b"bad"}, "the letters")


def full_disk(cluster: Cluster) -> None:
    node, stored, queue = cluster.broker(2), Queue(cluster, "stored", broker=2), queue_with_letters(cluster, "full", 2)
    stored.write("a", "b")
    stone = pathlib.Path(f"/proc/{node.pid}/root{moves.second_disk(node)}/stone")
    processes.finish(["dd", "if=/dev/zero", f"of={stone}", "bs=4k"])
    with case("a queue whose records are on a full disk is worked off"), stored.member() as member:
        member.does("ab")
    with case("a letter for a full disk waits, and is written when there is room"), queue.member() as member:
        queue.write("bad", "good")
        member.does(["bad", "good"])
        await_retry(queue)
        stone.unlink()
        queue.await_no_lag()
        equal(set(kcat.consume(cluster, "dlq.full")), {b"bad"}, "the letters")


def await_retry(queue: Queue) -> None:
    """Waits until a write of the queue's letters has failed."""
    has_failed = lambda: queue.cluster.broker(1).said(f"dead letters are not written yet share_partition={queue.name}")
    processes.wait_until(has_failed, SECONDS, "a failed write", pause=0.2)
