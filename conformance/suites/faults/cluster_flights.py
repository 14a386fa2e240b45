"""Real data into a cluster whose brokers die: a topic of six partitions and three replicas, written with acks=all.

336,776 flights keyed by tail number are sent by kcat, by the Java console producer and, where Milena is under test, by
`milena produce`. Meanwhile each broker in turn is killed with -9 and comes back, and leadership moves. Then kcat, the Java
console consumer and `milena consume` each read every flight once, those of a key in the order sent.
"""

import subprocess
import threading

from harness import processes
from harness.checks import case, equal, true
from harness.clients import flights
from harness.faults import cluster_faults, replicas
from harness.faults.cluster_load import spread
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster, in_each
from suites.faults.flights import (
    PARTITIONS,
    SEPARATOR,
    complete,
    java_producer,
    kcat_producer,
    read_with_java,
    read_with_kcat,
    read_with_milena,
)


def run(world):
    sent = flights.keyed_lines()
    sent = sent[: world.amount(len(sent), 12_000)]
    producers = {"flights-kcat": kcat_producer, "flights-java": java_producer}
    readers = {"kcat": read_with_kcat, "the Java console consumer": read_with_java}
    if world.target == "milena":
        producers["flights-milena"] = milena_producer
        readers["milena consume"] = read_with_milena
    in_each(world.target, lambda cluster: play(cluster, sent, producers, readers))


def play(cluster, sent, producers, readers):
    for topic, producer in producers.items():
        cluster.create_topic(topic, spread(PARTITIONS, 3))
        with case(f"{topic}: each broker is killed in turn while {len(sent)} flights are written"):
            send_under_fire(cluster, topic, producer, sent)
        for name, read in readers.items():
            with case(f"{topic}: {name} reads every flight once, each airplane's in order"):
                complete(read(cluster, topic), sent)
    with case("an idempotent producer continues in a topic that is deleted and created again"):
        created_again(cluster, "flights-again", sent)
    judge = replicas.Judge(cluster)
    cluster.stop_brokers()
    with case("all replicas are the same"):
        for topic in judge.topics():
            print(f"       {topic}: {judge.equal(topic)} are the same", flush=True)


def created_again(cluster: Cluster, topic: str, sent: list[tuple[bytes | None, bytes]]) -> None:
    """librdkafka keeps its sequences, so that it begins the new logs above 0."""
    lines = [key + SEPARATOR + value + b"\n" for key, value in sent if key is not None][:2000]
    written = lambda: sum(cluster.end_offsets(topic, PARTITIONS))
    cluster.create_topic(topic, spread(PARTITIONS, 3))
    command = [*kcat_producer(cluster, topic), "-X", "allow.auto.create.topics=false"]
    process = processes.start(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE)
    process.stdin.write(b"".join(lines[:1000]))
    process.stdin.flush()
    # kcat holds back the end of its input.
    processes.wait_until(lambda: written() > 900, 60, "the first flights are written", process, pause=0.1)
    kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--delete", "--topic", topic)
    cluster.create_topic(topic, spread(PARTITIONS, 3))
    _, errors = process.communicate(b"".join(lines[1000:]), timeout=150)
    equal(process.returncode, 0, f"exit code of the producer ({errors[-600:].decode(errors='replace')})")
    true(1000 <= written() < 1100, f"the new topic has the later flights: {written()} records")


def milena_producer(cluster, topic):
    """The command of the tutorial."""
    server = ("--bootstrap-server", cluster.bootstrap)
    return [brokers.Milena.binary(), "produce", topic, *server, "--key-separator", "\t", "--timeout", "2m"]


def send_under_fire(cluster, topic, producer, sent):
    """Feeds a producer a share of the flights at a time: before each kill, while the broker is down, and after the last."""
    lines = [(value if key is None else key + SEPARATOR + value) + b"\n" for key, value in sent]
    share = -(-len(lines) // (2 * len(cluster.brokers) + 1))
    with open(cluster.scratch / f"{topic}.errors", "w+b") as errors:
        process = processes.start(producer(cluster, topic), stdin=subprocess.PIPE, stdout=errors, stderr=errors)
        feed = Feed(process, [lines[at : at + share] for at in range(0, len(lines), share)])
        for node in cluster.brokers:
            feed.next()
            written = sum(cluster.end_offsets(topic, PARTITIONS))
            with cluster.down(node):
                feed.next()
                more = lambda written=written: sum(cluster.end_offsets(topic, PARTITIONS)) > written
                if cluster.is_led_without(node):
                    processes.wait_until(more, 60, f"flights are written without {node.name}", process, pause=0.1)
            cluster.await_replicas(cluster_faults.SECONDS)
            cluster_faults.leaders_moved(cluster, [topic])
        feed.finish()
        code = process.wait(timeout=150)
        errors.seek(0)
        equal(code, 0, f"exit code of the producer ({errors.read()[-600:].decode(errors='replace')})")


class Feed:
    """Shares of lines for a producer's standard input, written while the test does something else."""

    def __init__(self, process, shares):
        self.process, self.shares, self.writer = process, iter(shares), None

    def next(self):
        """Begins to write the next share, once the last is taken."""
        self.taken()
        share = b"".join(next(self.shares, []))
        self.writer = threading.Thread(target=self.write, args=[share], daemon=True)
        self.writer.start()

    def write(self, share):
        self.process.stdin.write(share)
        self.process.stdin.flush()

    def taken(self):
        if self.writer is not None:
            self.writer.join(120)
            true(not self.writer.is_alive(), "the producer takes its lines")

    def finish(self):
        """Writes what is left, and ends the input."""
        self.next()
        self.taken()
        equal(next(self.shares, None), None, "shares that are left")
        self.process.stdin.close()
