"""A broker of the kind under test follows and leads: one among two of Apache Kafka behind its controllers, and three alone.

Clients write and read while brokers are killed, paused and stopped in turn and leadership moves; a checker compares what the
clients were told with what is there. Then a judge compares the replicas on all brokers: equal batches, leader epochs and producer
state below the high watermark, and the same newest value of each key where a topic is compacted.

MILENA_FAULT_MINUTES is how long all this goes on in the cluster with Apache Kafka's brokers.
"""

import itertools
import os
import shutil
import time
from collections.abc import Iterator

from harness import processes
from harness.checks import Mismatch, case, true
from harness.clients import kcat
from harness.faults import cluster_faults, replicas
from harness.faults.cluster_load import COMPACTED, FED, MOVED, RECORDED, SECONDS_TO_RECOVER, Load
from harness.nodes.clusters import Cluster, in_each

RECORDS = 1000


def run(world):
    settings = {"log_cleaner_backoff_ms": 1000, "auto_create_topics_enable": "false"}
    in_each(world.target, lambda cluster: play(cluster, rounds(cluster, world.amount(5, 1))), **settings)


def rounds(cluster: Cluster, count: int) -> Iterator[int]:
    """Numbers so many rounds, or as many as begin within the minutes that were asked for."""
    minutes = os.environ.get("MILENA_FAULT_MINUTES")
    is_mixed = len({broker.kind for broker in cluster.brokers}) > 1
    if not minutes or not is_mixed:
        return iter(range(count))
    end = time.monotonic() + 60 * float(minutes)
    return itertools.takewhile(lambda _: time.monotonic() < end, itertools.count())


def play(cluster, rounds):
    copies(cluster, "followed", [[2, 1, 3], [3, 2, 1]], "follows")
    copies(cluster, "led", [[1, 2, 3], [1, 3, 2]], "leads")
    load = Load(cluster)
    try:
        with case("clients of every kind work"):
            load.await_start()
        begun = time.monotonic()
        under_fire(cluster, load, rounds)
        # What the pipelines could not copy meanwhile takes them about as long.
        load.finish(SECONDS_TO_RECOVER + time.monotonic() - begun)
        load.check()
    finally:
        load.close()
    judged(cluster)


def copies(cluster, topic, assignment, does):
    """Records of an idempotent producer, in batches of a codec, are the same in all replicas."""
    with case(f"{cluster.broker(1).name} {does} others: the replicas are the same"):
        cluster.create_topic(topic, assignment)
        for codec in ("none", "lz4"):
            options = ("-z", codec, "-X", "enable.idempotence=true", "-X", "message.timeout.ms=60000")
            kcat.produce(cluster, topic, [b"%d" % number for number in range(RECORDS)], *options)
        told(replicas.Judge(cluster).equal(topic))


def under_fire(cluster, load, rounds):
    """Each broker in turn is killed, paused and stopped, and leadership moves between."""
    for number in rounds:
        for node in cluster.brokers:
            fault = (cluster_faults.killed, cluster_faults.paused, cluster_faults.stopped)[(number + node.node_id) % 3]
            with case(f"round {number + 1}: {node.name} is {fault.__name__} under load, and in sync again"):
                fault(cluster, node, load.progress)
            with case(f"round {number + 1}: every partition gets another leader under load"):
                cluster_faults.leaders_moved(cluster, [RECORDED, FED, MOVED])


def judged(cluster):
    with case("every broker has cleaned the compacted topic"):
        cleaned = lambda node: COMPACTED in (node.data / "cleaner-offset-checkpoint").read_text()
        processes.wait_until(lambda: all(map(cleaned, cluster.brokers)), 60, "a checkpoint of the cleaner on each", pause=0.1)
    cluster.await_replicas()
    judge = replicas.Judge(cluster, [COMPACTED])
    with case("all brokers stop cleanly"):
        cluster.stop_brokers()
    for topic in judge.topics():
        with case(f"{topic}: all replicas are the same"):
            told(judge.equal(topic))
    with case("the judge sees a byte, an epoch, a producer and a batch that differ"):
        doctored(judge)


def stopped_alike(cluster, topics):
    """All brokers stop, and have the same records of these topics."""
    judge = replicas.Judge(cluster)
    with case("all brokers stop cleanly"):
        cluster.stop_brokers()
    for topic in topics:
        with case(f"{topic}: all replicas are the same"):
            told(judge.equal(topic))


def told(words):
    print(f"       {words} are the same", flush=True)


def doctored(judge):
    """Changes one replica in four ways; the judge has to name each difference."""
    place = next(place for place, end in judge.ends.items() if place[0] == RECORDED and end > 0)
    directory, end = judge.replicas[place][1].directory, judge.ends[place]
    log = max(directory.glob("*.log"), key=lambda file: file.stat().st_size)
    changes = {
        "batches differ from byte": (log, lambda data: data[:-1] + bytes([data[-1] ^ 1])),
        "leader epochs": (directory / "leader-epoch-checkpoint", lambda data: data.replace(b"\n0 0\n", b"\n7 0\n")),
        f"producers at offset {end}": (directory / f"{end:020}.snapshot", lambda data: data[:18] + b"\x7f" + data[19:]),
        "ends before offset": (log, lambda data: data[: len(data) // 2]),
    }
    for words, (file, change) in changes.items():
        kept = file.with_suffix(".kept")
        shutil.copy(file, kept)
        file.write_bytes(change(file.read_bytes()))
        try:
            judge.equal(RECORDED)
        except Mismatch as difference:
            true(f"{place[0]}-{place[1]}: " in str(difference) and words in str(difference), f"it says {words}: {difference}")
        else:
            raise Mismatch(f"the judge did not see that {words}")
        finally:
            kept.replace(file)
    judge.equal(RECORDED)
