"""A sync fails, the node starts again without a new mount of its disk, and then the power fails.

Linux keeps the pages that it could not write in its cache, as if they were written. A new process must not count them.
"""

import contextlib
import shutil
from collections.abc import Iterator
from typing import Literal

from harness import processes
from harness.checks import case, guaranteed, titled, true
from harness.clients import kcat
from harness.faults.apart import Apart
from harness.nodes import moves
from harness.nodes.clusters import Member

SECONDS = 120
METADATA = "__cluster_metadata"
LARGE = b"x" * 500_000
SMALL = [b"%d" % number for number in range(1000)]

Ending = Literal["killed", "stopped"]


def of_brokers(cluster: Apart) -> None:
    of_follower(cluster)
    of_leader(cluster)
    of_dropped_pages(cluster)
    before_kafka(cluster)
    for ending in ("killed", "stopped"):
        with titled(f"Kafka was {ending}"):
            before_kafka_and_power_cut(cluster, ending)


def of_follower(cluster: Apart) -> None:
    failing = failed_follower(cluster, "follower")
    check_disk(cluster, failing, "follower", "a follower whose sync has failed")


def of_leader(cluster: Apart) -> None:
    """The follower is away. If it took over, the leader would cut the record off, and copy it anew."""
    _, failing, follower = cluster.brokers
    create(cluster, "leader", [failing, follower], min_insync_replicas=1)
    follower.stop()
    with failed_sync(cluster, failing, "leader"):
        kcat.produce(cluster, "leader", [LARGE], "-X", "acks=1")
    failing.start()
    cluster.await_partitions("leader", lambda it: it.leader == failing.node_id, SECONDS, "led by the same broker")
    check_disk(cluster, failing, "leader", "a leader whose sync has failed")


def of_dropped_pages(cluster: Apart) -> None:
    """The lost pages leave the cache. They then read as zeros or with an error, depending on the kernel."""
    failing = failed_follower(cluster, "dropped")
    disk = cluster.disks[failing.node_id]
    disk.drop_cached()
    failing.start()
    if any(failing.log_of("dropped", 0).glob("*.unsynced")):
        true(failing.said("mount the disk again or reboot"), "the node names the remedy")
        failing.stop()
        disk.start_again()
    check_disk(cluster, failing, "dropped", "a follower whose lost pages have left the cache")


def before_kafka(cluster: Apart) -> None:
    failing = failed_follower(cluster, "kafka")
    # The form that a node without a free file descriptor leaves.
    for marker in list(failing.log_of("kafka", 0).glob("*.unsynced")):
        marker.unlink()
        marker.mkdir()
    run_kafka(cluster, failing, "kafka", "killed")
    check_disk(cluster, failing, "kafka", "a follower whose sync has failed before Kafka used its directory")


def before_kafka_and_power_cut(cluster: Apart, ending: Ending) -> None:
    """The lost pages are gone, and lie below Kafka's recovery point. Runs both remedies of docs/reliability.md."""
    topic = f"kafka-{ending}"
    failing = failed_follower(cluster, topic)
    run_kafka(cluster, failing, topic, ending)
    cluster.disks[failing.node_id].fail()
    cluster.disks[failing.node_id].start_again()
    with case("a log with lost batches below Kafka's recovery point is not served, also at a second start"):
        refusals = lambda: len(failing.said("a failed sync has lost batches"))
        for _ in range(2):
            before = refusals()
            failing.start()
            failing.stop()
            true(refusals() > before, "the node names the cause")
    with case("without its marker, the damaged log opens"):
        [marker] = failing.log_of(topic, 0).glob("*.unsynced")
        marker.unlink()
        failing.start()
        cluster.await_replicas(SECONDS)
    failing.stop()
    shutil.rmtree(failing.log_of(topic, 0))
    check_disk(cluster, failing, topic, "a follower whose damaged replica was removed")


def failed_follower(cluster: Apart, topic: str) -> Member:
    """Creates a topic, and returns its follower, which was killed after it failed to sync the large record."""
    _, failing, leader = cluster.brokers
    create(cluster, topic, [leader, failing])
    with failed_sync(cluster, failing, topic):
        kcat.produce(cluster, topic, [LARGE], "-X", "acks=1")
    return failing


def run_kafka(cluster: Apart, node: Member, topic: str, ending: Ending) -> None:
    """Kafka ignores the marker, and moves the recovery point past the lost pages."""
    node.kind = "oracle"
    node.settings = {
        "log.flush.interval.messages": 1,
        "log.flush.offset.checkpoint.interval.ms": 200,
        "log.initial.task.delay.ms": 200,
    }
    node.start()
    write_small(cluster, topic)
    checkpoint, entry = node.data / "recovery-point-offset-checkpoint", f"{topic} 0 {2 * len(SMALL) + 1}"
    processes.wait_until(lambda: entry in checkpoint.read_text(), SECONDS, "Kafka moves the recovery point", pause=0.1)
    if ending == "killed":
        node.kill()
    else:
        node.stop()
    node.kind, node.settings = "milena", {}


def of_controller(cluster: Apart, role: Literal["standby", "active"]) -> None:
    """Needs three voters. Only the standby has to write its records again: the active controller may cut them off instead."""
    active = cluster.broker(moves.milena(cluster, "cluster", "quorum")["leader"])
    failing, numbers = (active, range(8)) if role == "active" else (cluster.others(active)[0], range(8, 16))
    values = [",".join([f"{number}:1"] * 6000) for number in numbers]
    cluster.create_topic(role, [[cluster.others(failing)[0].node_id]])
    with failed_sync(cluster, failing, METADATA):
        for value in values:
            commit_setting(cluster, role, value)
    failing.start()
    # Without another voter, a commit needs this one.
    cluster.others(failing)[1].stop()
    commit_setting(cluster, role, "*")
    cluster.cut_power()
    with case(f"the {role} controller whose sync has failed has the committed metadata on its disk"):
        log = failing.batches(METADATA, 0)
        guaranteed([value[:3] for value in values if value.encode() not in log], [], "settings that the disk lacks")
    cluster.start().await_replicas(SECONDS)


def commit_setting(cluster: Apart, topic: str, value: str) -> None:
    moves.milena(cluster, "config", "set", "topic", topic, f"leader.replication.throttled.replicas={value}")


def create(cluster: Apart, topic: str, replicas: list[Member], min_insync_replicas: int = 2) -> None:
    cluster.create_topic(topic, [[it.node_id for it in replicas]], min_insync_replicas=min_insync_replicas)
    write_small(cluster, topic)


def write_small(cluster: Apart, topic: str) -> None:
    """Commits enough batches on both replicas for entries in the index."""
    cluster.await_replicas(SECONDS)
    kcat.produce(cluster, topic, SMALL, "-X", "acks=all", "-X", "batch.num.messages=10")


@contextlib.contextmanager
def failed_sync(cluster: Apart, node: Member, topic: str) -> Iterator[None]:
    """A node cannot sync what is written to the first partition in the block, and is killed."""
    disk = cluster.disks[node.node_id]
    disk.make_thin()
    with disk.exhausted():
        yield
        processes.wait_until(lambda: any(node.log_of(topic, 0).glob("*.unsynced")), SECONDS, "the sync fails", pause=0.1)
        node.kill()
    disk.keep_cached(max(node.log_of(topic, 0).glob("*.log")))


def check_disk(cluster: Apart, node: Member, topic: str, who: str) -> None:
    """Starts the stopped brokers, commits more, and reads the node's disk after a power cut."""
    cluster.start_some([it for it in cluster.brokers if not it.runs])
    write_small(cluster, topic)
    is_committed = LARGE in kcat.consume(cluster, topic)
    cluster.cut_power()
    with case(f"{who} has the committed records on its disk"):
        true(is_committed, "the large record is committed")
        for stopped in (node, cluster.brokers[-1]):
            stopped.replay_journal()
        own, others = (it.batches(topic, 0) for it in (node, cluster.brokers[-1]))
        guaranteed(LARGE in own and own == others, True, "whether both disks have the same batches, with the large record")
    cluster.start().await_replicas(SECONDS)
