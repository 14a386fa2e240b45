"""The power fails for three nodes at once, again and again while clients work: nothing that was acknowledged is lost.

Each node has a disk of its own, which forgets what was not synced.
It needs root, and Debian's iproute2, nftables and xfsprogs.
"""

import contextlib
import itertools
import shutil
import threading

from harness import processes
from harness.checks import case, guaranteed, titled, true
from harness.clients import kcat
from harness.clients.by_hand import Partition, batch
from harness.faults import apart, failed_syncs, replicas
from harness.faults.cluster_load import COMPACTED, READERS, Load, build
from harness.faults.networks import JOURNALLED, XFS
from harness.nodes.brokers import SMALL_WRITE_BUFFER
from harness.nodes.clusters import compositions

MILENA_ONLY = "Kafka does not sync records before it acknowledges them"
ROUNDS = 20
SECONDS = 120
WRITERS = 6
RECORDS = [b"%d" % number for number in range(1000)]


def run(world):
    made = compositions(world.target)[-1]
    settings = {"auto.create.topics.enable": "false", "log.cleaner.backoff.ms": 1000, **SMALL_WRITE_BUFFER}
    build(READERS)
    with case("the cluster starts, and all was tried"):
        true(shutil.which("mkfs.xfs"), "Debian's xfsprogs is installed")
        with apart.Apart(made.brokers, made.controllers, overrides=settings, mkfs=JOURNALLED) as cluster:
            without_its_leader(cluster)
            failed_syncs.of_brokers(cluster)
            with case("the power fails during syncs, and each acknowledged record is on the disks of both replicas"):
                for number in range(world.amount(ROUNDS, 3)):
                    during_syncs(cluster, f"syncs-{number}")
            under_load(cluster, world.amount(ROUNDS, 3))
        with apart.Apart(made.brokers, [], mkfs=JOURNALLED, combined=3) as cluster:
            failed_syncs.of_controller(cluster, "standby")
            failed_syncs.of_controller(cluster, "active")
        with titled("XFS"), apart.Apart(made.brokers, made.controllers, mkfs=XFS) as cluster:
            failed_syncs.of_brokers(cluster)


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
    for node in (leader, follower) if leader.kind == "milena" else ():
        node.replay_journal()
    lost = [
        (node.name, at, value)
        for node in (leader, follower)
        for at, value in acknowledged
        if value not in node.batches(topic, at)
    ]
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
