"""The power fails for three nodes at once, again and again while clients work: nothing that was acknowledged is lost.

Each node has a disk of its own, which forgets what was not synced.
It needs root, and Debian's iproute2 and nftables.
"""

import contextlib
import itertools
import threading
from collections.abc import Iterator

from harness import processes
from harness.checks import Violation, case, guaranteed
from harness.clients import kcat
from harness.clients.by_hand import Partition, batch
from harness.faults import apart, replicas
from harness.faults.cluster_load import COMPACTED, READERS, Load, build
from harness.faults.networks import JOURNALLED
from harness.nodes import moves
from harness.nodes.clusters import Member, compositions

MILENA_ONLY = "Kafka does not sync records before it acknowledges them"
ROUNDS = 20
SECONDS = 120
WRITERS = 6
METADATA = "__cluster_metadata-0"
LARGE = b"x" * 500_000
RECORDS = [b"%d" % number for number in range(1000)]


def run(world):
    made = compositions(world.target)[-1]
    settings = {"auto.create.topics.enable": "false", "log.cleaner.backoff.ms": 1000}
    build(READERS)
    with case("the cluster starts, and all was tried"):
        with apart.Apart(made.brokers, made.controllers, overrides=settings, journal=JOURNALLED) as cluster:
            without_its_leader(cluster)
            for role in ("follower", "leader"):
                after_a_failed_sync(cluster, role)
            with case("the power fails during syncs, and each acknowledged record is on the disks of both replicas"):
                for number in range(world.amount(ROUNDS, 3)):
                    during_syncs(cluster, f"syncs-{number}")
            under_load(cluster, world.amount(ROUNDS, 3))
        with apart.Apart(made.brokers, [], journal=JOURNALLED, combined=3) as cluster:
            after_a_failed_sync_of_metadata(cluster)


def without_its_leader(cluster: apart.Apart) -> None:
    """One node does not come back: the others have everything, and the controller lets one of them lead (KIP-966)."""
    first, second, last = cluster.brokers
    cluster.create_topic("left", [[last.node_id, second.node_id, first.node_id]])
    kcat.produce(cluster, "left", RECORDS, "-X", "acks=all")
    cluster.cut_power()
    cluster.start_some([first, second])
    with case("after a power cut of all nodes, another replica leads if the leader does not come back"):
        cluster.await_partitions("left", lambda each: each.leader in (first.node_id, second.node_id), SECONDS, "led by another")
    with case("the other replica has every acknowledged record"):
        # A new leader knows soon after its election up to where it may serve.
        told = lambda: cluster.end_offsets("left", 1) == [len(RECORDS)]
        processes.wait_until(told, SECONDS, "the new leader serves them", pause=0.1)
        guaranteed(kcat.consume(second, "left"), RECORDS, "records")
    last.start()
    cluster.await_replicas(SECONDS)


def after_a_failed_sync(cluster: apart.Apart, role: str) -> None:
    """Linux keeps the pages that it could not write in its cache, as if they were written. A new process must not count them."""
    _, failing, other = cluster.brokers
    topic, ids = f"thin-{role}", [failing.node_id, other.node_id]
    cluster.create_topic(topic, [ids if role == "leader" else ids[::-1]], min_insync_replicas=2)
    # Enough for entries in the index, below the recovery point that the stop writes down.
    kcat.produce(cluster, topic, RECORDS, "-X", "acks=all", "-X", "batch.num.messages=10")
    failing.stop()
    failing.start()
    cluster.await_replicas(SECONDS)
    moves.milena(cluster, "partition", "elect", f"{topic}-0")
    cluster.await_partitions(topic, lambda it: it.leader == it.replicas[0], SECONDS, "led by the first replica")
    with failed_sync(cluster, failing, f"{topic}-0"):
        kcat.produce(cluster, topic, [LARGE], "-X", "acks=1")
    cluster.await_replicas(SECONDS)
    kcat.produce(cluster, topic, [b"last"], "-X", "acks=all")
    cluster.cut_power()
    with case(f"a {role} whose sync has failed before a restart has the committed records on its disk"):
        own, others = (batches(node, f"{topic}-0") for node in (failing, other))
        if own != others:
            raise Violation(f"the {role} has {own.count(b'x')} of {others.count(b'x')} bytes of the large record")
    cluster.start()
    cluster.await_replicas(SECONDS)


def after_a_failed_sync_of_metadata(cluster: apart.Apart) -> None:
    """The same for the active controller and the metadata log."""
    failing = cluster.broker(moves.milena(cluster, "cluster", "quorum")["leader"])
    values = [",".join([f"{number}:1"] * 7000) for number in range(8)]
    cluster.create_topic("large", [[cluster.others(failing)[0].node_id]])
    with failed_sync(cluster, failing, METADATA):
        for value in values:
            commit_setting(cluster, value)
    # Without another voter, a commit needs this one.
    cluster.others(failing)[1].stop()
    commit_setting(cluster, "*")
    cluster.cut_power()
    with case("a controller whose sync has failed before a restart has the committed metadata on its disk"):
        log = batches(failing, METADATA)
        guaranteed([value[:3] for value in values if value.encode() not in log], [], "settings that the disk lacks")
    cluster.start()
    cluster.await_replicas(SECONDS)


def commit_setting(cluster: apart.Apart, value: str) -> None:
    """Repeats the command, because a node that stops answers NOT_CONTROLLER."""
    line, environment = moves.command(
        cluster, "config", "set", "topic", "large", f"leader.replication.throttled.replicas={value}"
    )
    is_set = lambda: processes.finish(line, seconds=SECONDS, environment=environment).returncode == 0
    processes.wait_until(is_set, SECONDS, "the setting is committed", pause=0.1)


@contextlib.contextmanager
def failed_sync(cluster: apart.Apart, node: Member, partition: str) -> Iterator[None]:
    """A node cannot sync what is written to a partition in the block. It starts again, without a new mount of its disk."""
    disk = cluster.disks[node.node_id]
    disk.make_thin()
    with disk.exhausted():
        yield
        processes.wait_until(lambda: any(node.data.glob(f"{partition}/*.unsynced")), SECONDS, "the sync fails", pause=0.1)
        node.kill()
    node.start()


def batches(node: Member, partition: str) -> bytes:
    return b"".join(file.read_bytes() for file in sorted(node.data.glob(f"{partition}/*.log")))


def during_syncs(cluster: apart.Apart, topic: str) -> None:
    """Writers without a pause keep syncs under way. The disks are read before a restart could copy what one of them lacks."""
    leader, _, follower = cluster.brokers
    cluster.create_topic(topic, [[leader.node_id, follower.node_id]] * WRITERS, min_insync_replicas=2)
    acknowledged: list[tuple[int, bytes]] = []

    def write(partition: int) -> None:
        with contextlib.suppress(OSError), Partition(leader, topic, has_zone=False, index=partition) as client:
            for number in itertools.count():
                value = b"<record %d>" % number
                [(error, _offset)] = client.produce(batch(value))
                if error == 0:
                    acknowledged.append((partition, value))

    writers = [threading.Thread(target=write, args=[partition], daemon=True) for partition in range(WRITERS)]
    for writer in writers:
        writer.start()
    processes.wait_until(lambda: len(acknowledged) > 200, SECONDS, "records are acknowledged")
    cluster.cut_power()
    for writer in writers:
        writer.join()
    read = lambda node, partition: batches(node, f"{topic}-{partition}")
    lost = [(node.name, at, value) for node in (leader, follower) for at, value in acknowledged if value not in read(node, at)]
    try:
        cluster.start()
        cluster.await_replicas(SECONDS)
    finally:
        # A failed restart must not hide a loss.
        guaranteed(lost, [], "acknowledged records that a disk lacks")


def under_load(cluster: apart.Apart, rounds: int) -> None:
    """Producers, groups and transactions go on after each power cut; what they were told is compared with what is there."""
    load = Load(cluster, READERS)
    try:
        with case("clients of every kind work"):
            load.await_start()
        with case(f"the power fails {rounds} times for all nodes at once, and all replicas are in sync again each time"):
            for _ in range(rounds):
                load.progress()
                cluster.cut_power()
                cluster.start()
                cluster.await_replicas(SECONDS)
        load.finish()
        load.check()
    finally:
        load.close()
    cluster.await_replicas(SECONDS)
    judge = replicas.Judge(cluster, [COMPACTED])
    cluster.stop_brokers()
    with case("all replicas are the same"):
        for topic in judge.topics():
            print(f"       {topic}: {judge.equal(topic)} are the same", flush=True)
