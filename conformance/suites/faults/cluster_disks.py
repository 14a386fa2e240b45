"""Disks that are lost and topics that are made again behind a broker's back: what is acknowledged is never replaced by less.

Three nodes of the kind under test, each with a network and a disk of its own. It needs root, and Debian's iproute2 and nftables.
"""

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.faults import apart, replicas
from harness.nodes import kafka
from harness.nodes.clusters import Member, compositions

RECORDS = 100
SECONDS = 60


def run(world):
    made = compositions(world.target)[-1]
    with case("the cluster starts, and all was tried"):
        with apart.Apart(made.brokers, made.controllers, overrides={"auto.create.topics.enable": "false"}) as cluster:
            empty_disk(cluster)
            made_again(cluster)
            judge = replicas.Judge(cluster)
            with case("all replicas are the same"):
                for topic in judge.topics():
                    print(f"       {topic}: {judge.equal(topic)} are the same", flush=True)
            # Kafka makes an empty log there, and serves it (docs/differences.md).
            if world.target == "milena":
                last_replica(cluster)


def sent(first: int) -> list[bytes]:
    return [b"%d" % number for number in range(first, first + RECORDS)]


def is_fenced(cluster: apart.Apart, node: Member) -> bool:
    return node.node_id not in cluster.described().brokers


def killed(cluster: apart.Apart, node: Member) -> None:
    """kill -9, and the cluster knows it."""
    node.kill()
    processes.wait_until(lambda: is_fenced(cluster, node), SECONDS, f"{node.name} is fenced", pause=0.1)


def empty_disk(cluster: apart.Apart) -> None:
    """A follower's disk is replaced by an empty one, and it cannot reach the leader when it comes back."""
    _, leader, follower = cluster.brokers
    cluster.create_topic("rejoined", [[leader.node_id, follower.node_id]], min_insync_replicas=1)
    kcat.produce(cluster, "rejoined", sent(0), "-X", "acks=all")
    killed(cluster, follower)
    kcat.produce(cluster, "rejoined", sent(RECORDS), "-X", "acks=all")
    cluster.disks[follower.node_id].replace()
    places = apart.place(leader), apart.place(follower)
    with cluster.cut([places, places[::-1]]):
        follower.start()
        with case("a replica on an empty disk is not in sync before it has everything"):
            equal([each.in_sync for each in cluster.partitions("rejoined")], [[leader.node_id]], "in-sync replicas")
        with case("a replica on an empty disk does not lead when the last one that is in sync dies"):
            killed(cluster, leader)
            equal([each.leader for each in cluster.partitions("rejoined")], [-1], "leader")
    leader.start()
    with case("a replica on an empty disk is filled from its leader, and in sync again"):
        cluster.await_replicas(SECONDS)
        equal(kcat.consume(cluster, "rejoined"), sent(0) + sent(RECORDS), "records")


def last_replica(cluster: apart.Apart) -> None:
    """The only replica that has everything loses its disk: the other one, which has less, must not take its place unasked."""
    _, behind, last = cluster.brokers
    cluster.create_topic("last", [[last.node_id, behind.node_id]], min_insync_replicas=1)
    kcat.produce(cluster, "last", sent(0), "-X", "acks=all")
    killed(cluster, behind)
    kcat.produce(cluster, "last", sent(RECORDS), "-X", "acks=all")
    killed(cluster, last)
    cluster.disks[last.node_id].replace()
    for node in (behind, last):
        node.start()
    with case("where the last replica in sync has lost its disk, nobody serves less than was acknowledged"):
        processes.wait_until(lambda: len(cluster.described().brokers) == 3, SECONDS, "all brokers are there", pause=0.1)
        ends = cluster.end_offsets("last", 1)
        true(ends == [-1], f"the high watermark is {ends[0]}, {2 * RECORDS} records were acknowledged")


def made_again(cluster: apart.Apart) -> None:
    """A topic is deleted and made again under its name while a follower is paused."""
    _, leader, follower = cluster.brokers
    cluster.create_topic("again", [[leader.node_id, follower.node_id]], min_insync_replicas=1)
    kcat.produce(cluster, "again", sent(0) + sent(RECORDS), "-X", "acks=all")
    follower.pause()
    try:
        processes.wait_until(lambda: is_fenced(cluster, follower), SECONDS, f"{follower.name} is fenced", pause=0.1)
        topics = ("kafka-topics", "--bootstrap-server", leader.bootstrap, "--topic", "again")
        kafka.tool(*topics, "--delete")
        places = f"{leader.node_id}:{follower.node_id}"
        kafka.tool(*topics, "--create", "--replica-assignment", places, "--config", "min.insync.replicas=1")
        kcat.produce(leader, "again", sent(2 * RECORDS), "-X", "acks=all", "-X", "enable.idempotence=true")
    finally:
        follower.resume()
    with case("a follower that slept while its topic was made again has the records of the second one"):
        cluster.await_replicas(SECONDS)
        equal(kcat.consume(cluster, "again"), sent(2 * RECORDS), "records")
