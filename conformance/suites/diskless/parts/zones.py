"""Which broker takes and serves a client's records. Broker 1 leads; the others are stand-ins for clients in their zones."""

import contextlib
import json
from collections.abc import Iterator

from harness.checks import equal, search, true
from harness.clients import kcat
from harness.clients.by_hand import Partition
from harness.faults.replicas import batches_in
from harness.nodes import kafka
from harness.nodes.diskless import DisklessCluster, beside, client_id, pointers, zone
from harness.nodes.tiers import Bucket, records
from harness.security import protection

OFFSET_OUT_OF_RANGE, NOT_LEADER_OR_FOLLOWER = 1, 6
POINTER_BYTES = 104


@contextlib.contextmanager
def served_by(cluster: DisklessCluster, topic: str, broker: int) -> Iterator[None]:
    before = cluster.served(topic)
    yield
    equal([it for it, sent in cluster.served(topic).items() if sent > before[it]], [broker], "the brokers that sent records")


def leader_for(cluster: DisklessCluster, topic: str, name: str) -> int:
    told = json.loads(kcat.run(cluster, "-L", "-J", "-t", topic, "-X", f"client.id={name}"))
    return told["topics"][0]["partitions"][0]["leader"]


def at_stand_in(cluster: DisklessCluster, tool: str, *words: object) -> str:
    """One of Kafka's commands, in the zone of broker 2."""
    file = protection.write(cluster.scratch / "zone.properties", {"client.id": client_id(2)})
    return kafka.tool(tool, "--bootstrap-server", cluster.bootstrap, "--command-config", file, *words)


def with_java(cluster: DisklessCluster, topic: str, first: int, name: str, rack: str = "") -> None:
    """Writes three records, and reads all."""
    place = ("--bootstrap-server", cluster.bootstrap, "--topic", topic, "--command-property", f"client.id={name}")
    kafka.tool("kafka-console-producer", *place, stdin=b"\n".join(records(first, first + 3)))
    start = ("--partition", 0, "--offset", 0, "--max-messages", first + 3, "--command-property", f"client.rack={rack}")
    equal(kafka.tool("kafka-console-consumer", *place, *start).encode().split(), records(0, first + 3), "the records")


def leaders(cluster: DisklessCluster) -> None:
    """Metadata names the replica in the client's zone, in each spelling, and only for diskless topics"""
    cluster.diskless_topic("named", [[1, 2]])
    cluster.tiered_topic("tiered", [[1, 2]])
    expected = {f"a,{key}={zone(2)}": 2 for key in ("milena_zone", "diskless_az", "automq_az", "ws_az")}
    expected |= {f"{client_id(2)}-StreamThread-1": 2, client_id(None): 1, client_id(3): 1, client_id(22): 1, "milena_zone=": 1}
    equal({name: leader_for(cluster, "named", name) for name in expected}, expected, "the leaders")
    equal(leader_for(cluster, "tiered", client_id(2)), 1, "the leader of a tiered topic")


def librdkafka(cluster: DisklessCluster) -> None:
    """librdkafka writes and reads in its zone, by client.id and by client.rack; the disks have only pointers"""
    cluster.diskless_topic("kcat")
    for offset, broker in enumerate((None, 1, 2, 3)):
        cluster.send("kcat", offset, offset + 1, broker)
        with served_by(cluster, "kcat", broker or 1):
            cluster.is_read("kcat", 0, offset + 1, "-c", offset + 1, "-X", "check.crcs=true", *beside(broker))
    with served_by(cluster, "kcat", 3):
        cluster.is_read("kcat", 0, 4, "-X", f"client.rack={zone(3)}")
    for node in cluster.brokers:
        equal(cluster.writers("kcat", node.node_id), {0: 1, 1: 1, 2: 2, 3: 3}, "the writers")
        equal(sum(it.stat().st_size for it in node.log_of("kcat", 0).glob("*.log")), 4 * POINTER_BYTES, "the bytes of the log")


def java(cluster: DisklessCluster) -> None:
    """Java's client does the same"""
    cluster.diskless_topic("java")
    for first, broker, rack, server in ((0, None, "", 1), (3, 2, "", 2), (6, None, zone(3), 3)):
        with served_by(cluster, "java", server):
            with_java(cluster, "java", first, client_id(broker), rack)
    equal(list(cluster.writers("java").values()), [1, 1, 1, 2, 2, 2, 1, 1, 1], "the writers")


def addresses(store: Bucket) -> None:
    """an address rule gives unchanged clients a zone, and a zone in client.id has precedence"""
    rules = f"{zone(3)}=192.0.2.0/24,{zone(2)}=127.0.0.0/8"
    with DisklessCluster(3, store, {"milena.diskless.zones": rules}) as cluster:
        cluster.diskless_topic("ruled")
        with served_by(cluster, "ruled", 2):
            with_java(cluster, "ruled", 0, "unchanged")
            cluster.send("ruled", 3, 4)
            cluster.send("ruled", 4, 5, 3)
            cluster.is_read("ruled", 0, 5, "-c", 5)
        equal(list(cluster.writers("ruled").values()), [2, 2, 2, 2, 3], "the writers")
        equal(leader_for(cluster, "ruled", "milena_zone=none"), 1, "the leader for a client that declines its zone")
        cluster.switch("ruled", "local")
        cluster.is_read("ruled", 0, 5)


def fetches(cluster: DisklessCluster) -> None:
    """a stand-in answers the oldest Fetch and OffsetForLeaderEpoch as the leader does, but not to clients without its zone"""
    cluster.diskless_topic("fetched", [[3, 1, 2]])
    cluster.send("fetched", 0, 2, 2)
    cluster.move("fetched", [[1, 2, 3]])
    cluster.send("fetched", 2, 3, 2)
    for broker in (1, 2):
        cluster.is_read("fetched", 0, 3, "-c", 3, *beside(broker))
    with Partition(cluster.broker(1), "fetched") as leader, Partition(cluster.broker(2), "fetched") as stand_in:
        equal(stand_in.fetch(0), leader.fetch(0), "the batches")
        equal([it.epoch for it in batches_in(stand_in.fetch(0)[1])], [0, 0, 1], "their epochs")
        equal([stand_in.fetch(3, 10), stand_in.fetch(4)], [(0, b""), (OFFSET_OUT_OF_RANGE, b"")], "at the end, and beyond it")
        equal(stand_in.end_of_epoch(0), (0, 2), "the end of the first epoch")
    with Partition(cluster.broker(2), "fetched", has_zone=False) as follower:
        equal([follower.fetch(0)[0], follower.end_of_epoch(0)[0]], [NOT_LEADER_OR_FOLLOWER] * 2, "the errors without a zone")


def deletions(cluster: DisklessCluster) -> None:
    """kafka-delete-records and kafka-transactions describe-producers work at a stand-in"""
    cluster.diskless_topic("cut")
    cluster.send("cut", 0, 6, 2)
    told = at_stand_in(cluster, "kafka-transactions", "describe-producers", "--topic", "cut", "--partition", 0)
    equal(dict(zip(*map(str.split, told.splitlines())))["LastSequence"], "5", "the producer's last sequence")
    file = cluster.scratch / "deletion.json"
    file.write_text(json.dumps({"version": 1, "partitions": [{"topic": "cut", "partition": 0, "offset": 4}]}))
    search("low_watermark: 4", at_stand_in(cluster, "kafka-delete-records", "--offset-json-file", file))
    true(pointers(cluster.broker(2), "cut"), "the log has pointers")
    cluster.is_read("cut", 4, 6, *beside(2))
    cluster.into_tier("cut")
    cluster.is_read("cut", 4, 6, *beside(2))


SCENES = [leaders, librdkafka, java, fetches, deletions]
