"""The way from diskless topics back to Apache Kafka, and the features that keep Kafka's nodes away from pointers."""

import json
from typing import Any

from harness import processes, results
from harness.checks import equal, search, true
from harness.clients import kcat
from harness.nodes import brokers, kafka, moves
from harness.nodes.clusters import Member
from harness.nodes.diskless import FEATURES, DisklessCluster, pointers
from harness.nodes.tiers import SECONDS, await_value, committed
from harness.scenes import play

MILENA_ONLY = "Kafka has no diskless topics; it takes over in the same run"
LEDGER = "__remote_log_metadata"
SETTINGS = {"rlmm.config.remote.log.metadata.topic.num.partitions": 1}
RAISE = ("feature", "set", *(f"{name}=1" for name in FEATURES))
LOWER = ("feature", "set", "--downgrade", *(f"{name}=0" for name in FEATURES))
# Each has four events in the ledger when it is deleted.
OUTDATED_SEGMENTS = 120


def run(world: Any) -> None:
    results.note_selection("diskless_way_back", "MILENA_SCENES")
    play([way_back, from_format, absent_node, absent_node_with_store, java_broker, java_controller])


def without_features(size: int, controller: str) -> DisklessCluster:
    cluster = DisklessCluster(size, overrides=SETTINGS, controllers=[controller])
    cluster.features = ()
    return cluster


def is_fine(item: str, *options: object) -> bool:
    """What `milena doctor` says about one item."""
    done = processes.finish([brokers.Milena.binary(), "doctor", "--all", "-o", "json", *map(str, options)])
    return [it["state"] for it in json.loads(done.stdout) if it["name"] == item] == ["fine"]


def suits_kafka(node: Member) -> bool:
    return is_fine("kafka-files", "--offline", "--data-dir", node.data)


def lower(cluster: DisklessCluster) -> None:
    """Lowers the features, and waits until `milena doctor` says that Kafka can take over."""
    is_ready = lambda: is_fine("kafka", "-b", cluster.asked[0].bootstrap)
    true(not is_ready() and not suits_kafka(cluster.controllers[0]), "doctor says that Kafka cannot take over yet")
    moves.milena(cluster, *LOWER)
    processes.wait_until(is_ready, SECONDS, "doctor says that Kafka can take over", pause=0.5)


def hand_over(cluster: DisklessCluster) -> None:
    """Kafka takes the place of every node."""
    lower(cluster)
    for node in reversed(cluster.nodes):
        node.stop()
        true(suits_kafka(node), f"doctor says that Kafka can open the files of {node.name}")
        equal(pointers(node, "*"), [], f"the pointers of {node.name}")
        node.kind = "oracle"
    cluster.check_logs()
    cluster.start().await_replicas(SECONDS)


def content(cluster: DisklessCluster, topic: str) -> list[bytes]:
    """Until Kafka has read its ledger, it answers with errors that end kcat."""
    words = ("-C", "-q", "-e", "-Z", "-t", topic, "-X", "check.crcs=true", "-f", "%o %T %k %s\\n")
    return processes.finish(kcat.command(cluster, words), seconds=SECONDS).stdout.splitlines()


def fill(cluster: DisklessCluster) -> dict[str, str]:
    """Diskless topics with records in the tier and with pointers. Returns the mode in which each goes to Kafka."""
    for topic in ("tiered", "local"):
        cluster.diskless_topic(topic, [[1, 2]], internal_segment_bytes=2500, local_retention_bytes=1)
        cluster.send(topic, 0, 7, 2)
    cluster.diskless_topic("transacted", [[2, 1]], local_retention_bytes=1)
    cluster.transact("transacted", 5)
    cluster.diskless_topic("compacted", [[2, 1]], cleanup_policy="compact", min_cleanable_dirty_ratio=0, segment_ms=1000)
    kcat.produce(cluster, "compacted", [b"a=1", b"b=1", b"c=1", b"a=2", b"b="], "-K", "=", "-Z")
    await_value(lambda: len(content(cluster, "compacted")), 3, "the records that compaction leaves")
    cluster.configure("compacted", segment_ms=3_600_000)
    kcat.produce(cluster, "compacted", [b"d=1"], "-K", "=")
    return {"tiered": "tiered", "local": "local", "transacted": "tiered", "compacted": "local"}


def delete_head_of_ledger(cluster: DisklessCluster) -> None:
    cluster.await_segments("tiered", [0, 2, 4])
    cluster.tiered_topic("outdated", [[1]])
    cluster.write("outdated", 0, OUTDATED_SEGMENTS + 1)
    cluster.await_segments("outdated", range(OUTDATED_SEGMENTS))
    cluster.delete_records("outdated", OUTDATED_SEGMENTS)
    processes.wait_until(lambda: cluster.offset(LEDGER, -2) > 0, SECONDS, "the head of the ledger is deleted", pause=1)


def way_back() -> None:
    """Kafka's controller and brokers take over former diskless topics, and a ledger without its head, and serve every record"""
    with without_features(2, "milena") as cluster:
        moves.milena(cluster, *RAISE)
        modes = fill(cluster)
        warnings = [line for node in cluster.brokers for line in node.said("remote storage fails") if "Ledger" in line]
        equal(warnings, [], "the warnings about the new ledger")
        delete_head_of_ledger(cluster)
        before = {topic: content(cluster, topic) for topic in modes}
        equal(list(map(len, before.values())), [7, 7, len(committed(5)), 4], "the numbers of records")
        for topic, mode in modes.items():
            true(pointers(cluster.broker(1), topic), f"{topic} has pointers")
            search("uses it", cluster.refusal(*LOWER))
            cluster.switch(topic, mode)
        hand_over(cluster)
        true(cluster.offset(LEDGER, -2) > 0, "Kafka's ledger has no head")
        for replicas in ([1, 2], [2, 1]):
            for topic, expected in before.items():
                cluster.move(topic, [replicas])
                await_value(lambda: content(cluster, topic), expected, f"{topic} at Kafka's broker {replicas[0]}")
        cluster.write("tiered", 7, 12)
        await_value(lambda: cluster.offset("tiered", -4) > 7, True, "whether Kafka has moved a segment to the store")
        cluster.is_read("tiered", 0, 12)
        for node in reversed(cluster.nodes):
            node.stop()
            node.kind = "milena"
        cluster.start().await_replicas(SECONDS)
        cluster.is_read("tiered", 0, 12)


def from_format() -> None:
    """Kafka takes over a combined node that was formatted with the features"""
    with DisklessCluster(1, overrides=SETTINGS) as cluster:
        cluster.diskless_topic("orders", [[1]])
        cluster.send("orders", 0, 3)
        true(pointers(cluster.broker(1), "orders"), "the topic has pointers")
        cluster.switch("orders", "local")
        hand_over(cluster)
        cluster.write("orders", 3, 5)
        cluster.is_read("orders", 0, 5)


def absent_node(keeps_store: bool = False) -> None:
    """a broker that was away during the way back replaces its pointers with records, and forgets the features"""
    with without_features(2, "milena") as cluster:
        moves.milena(cluster, *RAISE)
        cluster.diskless_topic("orders", [[1, 2]])
        cluster.send("orders", 0, 3)
        node, is_ready = cluster.broker(2), lambda: is_fine("kafka", "-b", cluster.broker(1).bootstrap)
        with node.away():
            cluster.begin_switch("orders", "local")
            cluster.await_cause("orders", "switch-needs-replicas")
            moves.milena(cluster, "partition", "reassign", "orders-0=1")
            cluster.await_mode("orders", "local")
            moves.milena(cluster, *LOWER)
            moves.milena(cluster, "partition", "reassign", "orders-0=1,2")
            true(pointers(node, "orders"), "the absent broker has pointers")
            true(not is_ready() and not suits_kafka(node), "doctor says that Kafka cannot take over yet")
            node.settings["remote.log.storage.system.enable"] = str(keeps_store).lower()
        cluster.await_replicas(SECONDS)
        equal(pointers(node, "orders"), [], "the pointers after its return")
        processes.wait_until(lambda: is_ready() and suits_kafka(node), SECONDS, "Kafka can take over", pause=0.5)
        cluster.move("orders", [[2, 1]])
        cluster.is_read("orders", 0, 3)
        cluster.check_logs()


def absent_node_with_store() -> None:
    """a broker that was away during the way back also replaces its pointers if it still has its store"""
    absent_node(keeps_store=True)


def java_broker() -> None:
    """the features cannot be raised beside a Java broker, which cannot join while they are on, and can afterwards"""
    cluster = without_features(2, "milena")
    (java := cluster.broker(2)).kind = "oracle"
    with cluster:
        search(r"(?i)broker 2", cluster.refusal(*RAISE))
        java.stop()
        moves.milena(cluster, "node", "unregister", 2)
        moves.milena(cluster, *RAISE)
        java.settings["initial.broker.registration.timeout.ms"] = 20_000
        java.launch()
        true(java.process.wait(2 * SECONDS) != 0, "the Java broker gives up")
        true(java.said("unable to register"), f"it could not register:\n{java.last_words()}")
        equal(cluster.described().brokers, [1], "the brokers")
        lower(cluster)
        del java.settings["initial.broker.registration.timeout.ms"]
        cluster.start().create_topic("joined", [[2, 1]])
        cluster.write("joined", 0, 3)
        cluster.is_read("joined", 0, 3)


def java_controller() -> None:
    """the features cannot be raised beside a Java controller, whether it is active or not"""
    with without_features(1, "oracle") as cluster:
        search(r"(?i)controller 101", cluster.refusal(*RAISE))
    with without_features(1, "milena") as cluster:
        cluster.later_controller("oracle")
        listing = ("list-endpoints", "--bootstrap-controller", cluster.controllers[0].bootstrap)
        is_known = lambda: "\n102 " in kafka.tool("kafka-cluster", *listing)
        processes.wait_until(is_known, SECONDS, "the Java controller is registered", pause=0.5)
        search(r"(?i)controller 102", cluster.refusal(*RAISE))
