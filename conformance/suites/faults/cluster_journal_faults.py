"""A journal on a full disk, a log that refuses the replay, and what the commands say about both.

Three nodes, each with a network and a disk of its own. It needs root, and Debian's iproute2 and nftables.
"""

import json
import os
import pathlib
import re
import shutil
import urllib.request
from collections.abc import Callable

from harness import processes
from harness.checks import case, equal, guaranteed, search, true
from harness.clients import kcat
from harness.faults.apart import Apart, place
from harness.nodes import brokers
from harness.nodes.clusters import Cluster, Member

MILENA_ONLY = "Kafka has no journal"
SECONDS = 120
# In the network of a node.
METRICS_PORT = 9404
TOPICS = ("first", "second")
Records = dict[str, list[bytes]]
NOBODY = 65534
# Less than a journal grows by.
ROOM_BYTES = 256 << 10
# What happens to the log of a stopped node. Its last records are only in the journal.
DAMAGES: dict[str, Callable[[pathlib.Path], object]] = {
    "without-its-directory": shutil.rmtree,
    "without-its-segments": lambda log: [file.unlink() for file in log.glob("0*")],
    "with-half-a-journal": lambda log: os.truncate(log.parent / "milena-journal-0", 8192),
    "without-its-directory-and-replayed": lambda log: (
        shutil.rmtree(log),
        search(rb"gone.*-replayed-0", processes.finish([brokers.Milena.binary(), "storage", "replay", log.parent]).stdout),
    ),
}


def run(world):
    with case("the cluster starts, and all was tried"), Apart(("milena",) * 3, ()) as cluster:
        records: Records = {topic: [] for topic in TOPICS}
        for topic in TOPICS:
            cluster.create_topic(topic, [[2, 1, 3]])
        node = cluster.broker(2)
        full_disk(cluster, node, records)
        commands(cluster, node, records)
        refused_replay(cluster, node, records)
        without_default(cluster, node)
    with case("brokers with a controller of their own start"), Cluster(("milena",) * 3, ("milena",)) as plain:
        for topic, damage in DAMAGES.items():
            returns_first(plain, topic, damage)
        shortened(plain)
        flushed_later(plain)


def write(cluster: Cluster, records: Records) -> None:
    """Adds acknowledged records, each of which is synced alone."""
    for topic, known in records.items():
        new = [b"%d" % number for number in range(len(known), len(known) + 20)]
        kcat.produce(cluster, topic, new, "-X", "enable.idempotence=true", "-X", "batch.num.messages=1", "-X", "max.in.flight=1")
        known += new


def has_all(cluster: Cluster, node: Member, records: Records) -> None:
    cluster.await_replicas(SECONDS)
    for topic, known in records.items():
        guaranteed(kcat.consume(cluster, topic), known, f"the records of {topic}")
        guaranteed(node.batches(topic, 0), cluster.brokers[-1].batches(topic, 0), f"the replica of {topic}")


def doctor(check: str, *options: object) -> list[tuple[str, str]]:
    """The states and texts of one check."""
    done = processes.finish([brokers.Milena.binary(), "doctor", "--all", "-o", "json", *map(str, options)])
    return [(it["state"], json.dumps(it)) for it in json.loads(done.stdout) if it["name"] == check]


def full_disk(cluster: Apart, node: Member, records: Records) -> None:
    with case("without room for a journal, records are acknowledged that their segments can take, and survive a power cut"):
        # The first batch of a segment is synced there.
        for topic, known in records.items():
            known.append(b"0")
            kcat.produce(cluster, topic, known, "-X", "acks=all")
        cluster.disks[node.node_id].fill()
        ballast = node.data / "ballast"
        os.truncate(ballast, ballast.stat().st_size - ROOM_BYTES)
        write(cluster, records)
        true(node.said("the journal cannot be written"), "the node says so")
        cluster.cut_power()
        for topic in TOPICS:
            guaranteed(b"\x0420" in node.batches(topic, 0), True, f"whether the segment of {topic} has the last record")
        cluster.disks[node.node_id].make_room()
        cluster.start_some(cluster.nodes)
        has_all(cluster, node, records)


def commands(cluster: Apart, node: Member, records: Records) -> None:
    write(cluster, records)
    node.kill()
    recover = [brokers.Milena.binary(), "storage", "recover", "--config", node.properties_file]
    with case("doctor does not offer a directory with a journal to Kafka"):
        [(state, text)] = doctor("kafka-files", "--offline", "--data-dir", node.data)
        true(state != "fine" and "milena storage replay" in text, text)
    with case("doctor reports a file of the journal that is missing"):
        file = node.data / "milena-journal-1"
        moved = file.rename(node.data / "moved")
        equal([state for state, _ in doctor("journal", "--offline", "--data-dir", node.data)], ["problem"], "findings")
        moved.rename(file)
    with case("doctor reports a journal whose id was taken out of meta.properties"):
        meta = node.data / "meta.properties"
        guarded = meta.read_text()
        meta.write_text(re.sub(r"(?m)^version=.*", "version=1", guarded))
        [(state, text)] = doctor("journal", "--offline", "--data-dir", node.data)
        true(state == "problem" and "version=journal" in text, text)
        meta.write_text(guarded)
    os.chown(node.data / "meta.properties", NOBODY, NOBODY)
    with case("a recovery replays the journal and says so; a dry run does not"):
        true(b"journal is not read" in processes.finish([*recover, "--dry-run"]).stderr, "the dry run says so")
        equal(node.has_journal, True, "whether the journal is there")
        true(b"journal was replayed" in processes.finish(recover).stderr, "the command says so")
        equal(node.has_journal, False, "whether the journal is there")
        equal((node.data / "meta.properties").stat().st_uid, NOBODY, "the owner of meta.properties")
    node.start()
    has_all(cluster, node, records)


def refused_replay(cluster: Apart, node: Member, records: Records) -> None:
    write(cluster, records)
    node.kill()
    [segment] = node.log_of("first", 0).glob("*.log")
    processes.run(["chattr", "+i", segment])
    with case("a log that refuses the replay stays closed alone, and the command fails"):
        done = processes.finish([brokers.Milena.binary(), "storage", "replay", node.data])
        true(done.returncode == 1 and b"first-0" in done.stderr, f"the command names the log: {done}")
        node.settings["milena.http.listener"] = f"127.0.0.1:{METRICS_PORT}"
        node.start()
        write(cluster, records)
        cluster.await_partitions("second", lambda each: node.node_id in each.in_sync, SECONDS, "with that node")
        equal(node.node_id in cluster.partitions("first")[0].in_sync, False, "whether the closed log is in sync")
    with case("doctor and a metric show the journal that is kept for it"):
        equal([state for state, _ in doctor("journal", "-b", cluster.bootstrap)], ["warning"], "findings")
        with cluster.network.entered(place(node)), urllib.request.urlopen(f"http://127.0.0.1:{METRICS_PORT}/metrics") as page:
            search(rb"(?m)^milena_log_directory_journal_stalled\S* 1$", page.read())
    with case("the next start replays it"):
        node.stop()
        equal(node.has_journal, True, "whether the journal is there")
        processes.run(["chattr", "-i", segment])
        node.start()
        has_all(cluster, node, records)
        equal(doctor("journal", "-b", cluster.bootstrap), [], "findings")


def without_default(cluster: Apart, node: Member) -> None:
    with case("doctor names the setting for a directory that an older release has written"):
        node.stop()
        meta = node.data / "meta.properties"
        meta.write_text(meta.read_text().replace("milena.journal.default=true\n", ""))
        node.start()
        [(_, text)] = doctor("journal", "-b", cluster.bootstrap)
        true("milena.journal.enable=true" in text, text)


def returns_first(cluster: Cluster, topic: str, damage: Callable[[pathlib.Path], object]) -> None:
    leader, *others = cluster.brokers
    with case(f"a leader that returns first {topic.replace('-', ' ')} does not erase the other replicas"):
        cluster.create_topic(topic, [[node.node_id for node in cluster.brokers]])
        records: Records = {topic: [b"0"]}
        kcat.produce(cluster, topic, records[topic], "-X", "acks=all")
        [segment] = leader.log_of(topic, 0).glob("*.log")
        synced = segment.stat().st_size
        write(cluster, records)
        for node in (*others, leader):
            node.kill()
        os.truncate(segment, synced)
        damage(segment.parent)
        leader.start()
        cluster.start_some(others)
        has_all(cluster, leader, records)


def shortened(cluster: Cluster) -> None:
    leader, *others = cluster.brokers
    with case("a leader whose segment was shortened after a clean stop does not erase the other replicas"):
        cluster.create_topic("shortened", [[node.node_id for node in cluster.brokers]], min_insync_replicas=2)
        records: Records = {"shortened": []}
        write(cluster, records)
        for node in (*others, leader):
            node.stop()
        [segment] = leader.log_of("shortened", 0).glob("*.log")
        os.truncate(segment, segment.stat().st_size // 2)
        leader.start()
        cluster.start_some(others)
        has_all(cluster, leader, records)


def flushed_later(cluster: Cluster) -> None:
    with case("a replica joins an idle log again whose topic got flush.messages=1 while its end was only in the journal"):
        cluster.create_topic("flushed-later", [[node.node_id for node in cluster.brokers]])
        records: Records = {"flushed-later": []}
        write(cluster, records)
        change = ["config", "set", "topic", "flushed-later", "flush.messages=1", "-b", cluster.bootstrap]
        with cluster.down(cluster.brokers[1]):
            processes.run([brokers.Milena.binary(), *change])
        has_all(cluster, cluster.brokers[1], records)
