"""The journal of a data directory, and the programs that do not know it: Apache Kafka and the release dd95feba."""

import shutil

from harness import processes
from harness.checks import case, equal, guaranteed, titled, true
from harness.clients import kcat
from harness.nodes import brokers, earlier
from harness.nodes.clusters import Cluster, Member

MILENA_ONLY = "Kafka has no journal"
SECONDS = 120
TOPIC = "small"
REMEDY = "milena storage replay"


def run(world):
    with case("a single node has a journal"), Cluster(("milena",), ()) as single:
        single.create_topic(TOPIC, [[1]])
        write(single, [])
        equal(len(journal_files(single.broker(1))), 2, "files")
    with case("the cluster starts, and all was tried"), Cluster(("milena", "milena", "oracle"), ()) as cluster:
        _, node, from_kafka = cluster.brokers
        cluster.create_topic(TOPIC, [[2, 1, 3]])
        records: list[bytes] = []
        taken_over(cluster, from_kafka, records)
        for title, kind, program in [("Kafka", "oracle", None), ("dd95feba", "milena", earlier.binary("dd95feba"))]:
            with titled(title):
                handed_over(cluster, node, kind, program, records)
        stale(cluster, node, records)


def journal_files(node: Member) -> list[str]:
    return sorted(file.name for file in node.data.glob("milena-journal-*"))


def write(cluster: Cluster, records: list[bytes]) -> None:
    """Adds acknowledged records, each of which is synced alone."""
    cluster.await_replicas(SECONDS)
    new = [b"record %d" % number for number in range(len(records), len(records) + 20)]
    kcat.produce(cluster, TOPIC, new, "-X", "acks=all", "-X", "batch.num.messages=1", "-X", "max.in.flight=1")
    records += new


def switch(node: Member, kind: str, program: str | None = None) -> None:
    if node.runs:
        node.stop()
    node.kind, node.program = kind, program
    node.start()


def taken_over(cluster: Cluster, node: Member, records: list[bytes]) -> None:
    write(cluster, records)
    with case("a directory of Kafka gets no journal"):
        switch(node, "milena")
        write(cluster, records)
        equal((node.has_journal, journal_files(node)), (False, []), "the journal")
    with case("the setting gives it one, and a running node keeps it from the command"):
        node.settings["milena.journal.enable"] = "true"
        switch(node, "milena")
        write(cluster, records)
        done = processes.finish([brokers.Milena.binary(), "storage", "replay", node.data])
        equal((done.returncode, node.has_journal), (1, True), "the exit code and the journal")


def handed_over(cluster: Cluster, node: Member, kind: str, program: str | None, records: list[bytes]) -> None:
    write(cluster, records)
    [segment] = node.log_of(TOPIC, 0).glob("*.log")
    synced = segment.stat().st_size
    write(cluster, records)
    node.kill()
    whole = segment.read_bytes()
    # What a power cut may leave.
    segment.write_bytes(whole[:synced])
    with case("it refuses a directory with a journal, names the remedy, and changes nothing"):
        files = lambda: {it: it.read_bytes() for it in node.data.rglob("*") if it.is_file() and it.name != ".lock"}
        before, node.kind, node.program = files(), kind, program
        done = processes.finish(node.command(), seconds=SECONDS)
        true(done.returncode != 0 and REMEDY.encode() in done.stdout + done.stderr, f"it is refused: {done}")
        guaranteed(files() == before, True, "whether the files are the same")
    with case("after a replay, it starts with every acknowledged record"):
        true(f"bytes restored: {len(whole) - synced}" in node.replay_journal(), "the command counts the bytes")
        guaranteed(segment.read_bytes(), whole, "the segment")
        switch(node, kind, program)
        serves(cluster, node, records)
    with case("after a clean stop, it starts with every acknowledged record"):
        switch(node, "milena")
        write(cluster, records)
        node.stop()
        equal(journal_files(node), [], "files")
        guaranteed([it for it in records if it not in segment.read_bytes()], [], "missing records")
        switch(node, kind, program)
        serves(cluster, node, records)
    # dd95feba writes meta.properties without the keys that it does not know.
    node.settings["milena.journal.enable"] = "true"
    switch(node, "milena")


def serves(cluster: Cluster, node: Member, records: list[bytes]) -> None:
    cluster.await_replicas(SECONDS)
    cluster.tool("kafka-leader-election", "--election-type", "preferred", "--all-topic-partitions")
    cluster.await_partitions(TOPIC, lambda each: each.leader == node.node_id, SECONDS, "led by that node")
    write(cluster, records)
    guaranteed(kcat.consume(cluster, TOPIC), records, "records")


def stale(cluster: Cluster, node: Member, records: list[bytes]) -> None:
    with case("files of an old journal stop the start after Kafka has written the log anew, and are not replayed"):
        write(cluster, records)
        node.kill()
        old = {name: (node.data / name).read_bytes() for name in journal_files(node)}
        equal(len(old), 2, "files of the journal")
        node.replay_journal()
        cluster.tool("kafka-topics", "--delete", "--topic", TOPIC)
        shutil.rmtree(node.log_of(TOPIC, 0))
        switch(node, "oracle")
        cluster.create_topic(TOPIC, [[2, 1, 3]])
        records[:] = [b"anew"]
        kcat.produce(cluster, TOPIC, records, "-X", "acks=all")
        node.stop()
        for name, content in old.items():
            (node.data / name).write_bytes(content)
        before, node.kind = node.batches(TOPIC, 0), "milena"
        done = processes.finish(node.command(), seconds=SECONDS)
        true(done.returncode != 0 and b"remove the files milena-journal-*" in done.stderr, f"it is refused: {done}")
        for name in old:
            (node.data / name).unlink()
        switch(node, "milena")
        guaranteed(node.batches(TOPIC, 0), before, "the segment")
        serves(cluster, node, records)
