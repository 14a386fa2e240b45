"""Brokers that are paused, were long away, or lack their store. Each scene has its own cluster, whose controller is broker 1."""

import contextlib
import pathlib
import struct

from harness import processes
from harness.checks import equal, search, true
from harness.clients import kcat, wire
from harness.clients.by_hand import Partition, batch
from harness.clients.raw_client import compact
from harness.nodes import moves
from harness.nodes.clusters import Member
from harness.nodes.diskless import DisklessCluster
from harness.nodes.tiers import SECONDS, Bucket, await_value, records

RELAYS_MAX = 64
# Replication and the ledger may connect at any time, too.
OTHER_CONNECTIONS_MAX = 4
NEVER_FENCED = {"broker.session.timeout.ms": 600_000}
WHY, OF_STORAGE = 22000, 5
ESTABLISHED = "01"


def connections(node: Member) -> dict[str, int]:
    """The bytes that a broker has not read yet, by the address of each peer."""
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines())
    own = (row for row in rows if row[1].endswith(f":{node.port:04X}") and row[3] == ESTABLISHED)
    return {row[2]: int(row[4].partition(":")[2], 16) for row in own}


def many_relays(store: Bucket) -> None:
    """a stand-in relays for 64 clients at a time, and answers all the others afterwards"""
    # Each relay has a connection, which waits in the backlog of the paused leader.
    settings = {**NEVER_FENCED, "socket.listen.backlog.size": 4 * RELAYS_MAX}
    with DisklessCluster(2, store, settings) as cluster, contextlib.ExitStack() as stack:
        stand_in, leader = cluster.brokers
        cluster.diskless_topic("relayed", [[2, 1]])
        cluster.send("relayed", 0, 3, 1)
        clients = [stack.enter_context(Partition(stand_in, "relayed")) for _ in range(3 * RELAYS_MAX)]
        leader.pause()
        before = connections(leader).keys()
        relays = lambda: len(connections(leader).keys() - before)
        for client in clients:
            client.ask_for_end(0)
        is_full = lambda: not any(connections(stand_in).values()) and relays() >= RELAYS_MAX
        processes.wait_until(is_full, SECONDS, "all requests are read, and the first are relayed")
        equal(wire.brokers_known(stand_in.port), 2, "the brokers in the answer to a later request")
        true(relays() <= RELAYS_MAX + OTHER_CONNECTIONS_MAX, f"the leader has {relays()} new connections")
        leader.resume()
        equal({it.told_end() for it in clients}, {(0, 3)}, "the answers")


def late_append(store: Bucket) -> None:
    """a stand-in reports a batch that waits for its leader, until that has appended it"""
    with DisklessCluster(2, store, NEVER_FENCED) as cluster, Partition(cluster.broker(1), "late") as partition:
        stand_in, leader = cluster.brokers
        cluster.diskless_topic("late", [[2, 1]])
        cluster.send("late", 0, 1, 1)
        # `milena why` would wait for the leader, too.
        question = bytes([0, OF_STORAGE]) + compact(b"late") + struct.pack(">ib", 0, 0)
        is_named = lambda: b"partition.diskless-leader" in wire.ask(stand_in.port, WHY, 0, question, SECONDS)
        leader.pause()
        partition.send(batch(b"late"))
        await_value(is_named, True, "whether the cause is named")
        leader.resume()
        equal(partition.produced(1), [(0, 1)], "the answer")
        await_value(is_named, False, "whether the cause is still named")


def silent_leader(store: Bucket) -> None:
    """`milena topic tier` warns once of a leader that does not answer, and shows the topic"""
    with DisklessCluster(2, store, NEVER_FENCED) as cluster:
        cluster.tiered_topic("silent", [[2], [2], [1]])
        cluster.broker(2).pause()
        line, environment = moves.command(cluster, "topic", "tier", "silent", "--timeout", "2s")
        done = processes.finish(line, seconds=SECONDS, environment=environment)
        search(rb"the report of the leader of silent-0 is missing", done.stderr)
        true(b"silent-1" not in done.stderr, f"the leader is asked once: {done.stderr.decode()}")
        search(rb"silent", done.stdout)


def without_store(store: Bucket) -> None:
    """a leader without a store appends whole batches when its topic becomes diskless"""
    with DisklessCluster(2, store) as cluster:
        cluster.create_topic("bare", [[2]])
        with (node := cluster.broker(2)).away():
            # The controller refuses this once it knows that the broker has no store.
            cluster.begin_switch("bare", "tiered")
            node.settings["remote.log.storage.system.enable"] = "false"
        cluster.send("bare", 0, 1)
        cluster.begin_switch("bare", "diskless")
        cluster.await_mode("bare", "diskless")
        with Partition(node, "bare") as partition:
            equal(partition.produce(*map(batch, records(1, 3))), [(0, 1), (0, 2)], "the answers")
        equal(cluster.writers("bare", 2), {}, "the pointers")
        cluster.is_read("bare", 0, 3)


def long_away(store: Bucket) -> None:
    """a broker has missed a tombstone of a local topic: if its replica is moved before its start, the value stays deleted"""
    with DisklessCluster(3, store, {"log.cleaner.backoff.ms": 200}) as cluster:
        eager = {"delete_retention_ms": 1, "segment_ms": 100, "min_cleanable_dirty_ratio": 0}
        cluster.create_topic("keys", [[1, 2]], cleanup_policy="compact", min_insync_replicas=1, **eager)
        write = lambda *lines: kcat.produce(cluster, "keys", lines, "-K", ":", "-Z", "-X", "acks=all")

        def keys() -> set[bytes]:
            # The cleaner leaves the newest segment alone.
            write(b"newest:1")
            return set(kcat.consume(cluster, "keys", format="%k\\n")) - {b"newest"}

        write(b"kept:1", b"deleted:1")
        with (node := cluster.broker(2)).away():
            true(any(b"deleted" in it.read_bytes() for it in node.log_of("keys", 0).glob("*.log")), "the broker has the value")
            write(b"deleted:")
            # The tombstone stays while the broker has a replica.
            cluster.move("keys", [[1, 3]])
            await_value(keys, {b"kept"}, "the keys when the tombstone is gone")
        cluster.move("keys", [[2, 1]])
        equal(keys(), {b"kept"}, "the keys when the broker leads")


SCENES = [many_relays, late_append, silent_leader, without_store, long_away]
