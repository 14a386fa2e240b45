"""The pages of share groups, and dead letters whose originals only a real log can have. Java's consumers are the workers."""

import contextlib
import json
import subprocess
from collections.abc import Iterator

from harness import processes
from harness.checks import case, equal
from harness.clients import hanging, kcat
from harness.clients.browser import Tab, expect
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster
from suites.console.parts import looks, stock, tour, witness

SETTINGS = {
    "share.coordinator.state.topic.num.partitions": 2,
    "group.share.min.heartbeat.interval.ms": 500,
    "group.share.heartbeat.interval.ms": 500,
    "log.cleaner.backoff.ms": 1000,
}
PATHS = [f"/group{part}?name=printers" for part in ("", "/in-flight", "/dead-letters")]


def with_letters(cluster: Cluster, group: str, topic: str, count: int) -> None:
    """A new queue, all of whose records were rejected."""
    stock.topic(cluster, topic, stock.orders(count))
    create(cluster, group, topic)
    reject(cluster, group, topic, count)


def create(cluster: Cluster, group: str, topic: str) -> None:
    """A share group at the first records of a topic, with a topic for its dead letters."""
    stock.topic(cluster, f"dlq.{topic}", (), 1, "--config=errors.deadletterqueue.group.enable=true")
    stock.milena(cluster, "config set", "--", "group", group, f"errors.deadletterqueue.topic.name=dlq.{topic}")
    stock.milena(cluster, "group reset", "--share", f"--topic={topic}", "--to-earliest", "--execute", "--", group)


def reject(cluster: Cluster, group: str, topic: str, count: int) -> None:
    """Rejects records, and waits until the brokers have written their letters."""
    options = ("--bootstrap-server", cluster.bootstrap, f"--group={group}", "--topic", topic, "--max-messages", count)
    kafka.tool("kafka-console-share-consumer", *options, "--reject")
    witness.becomes(lambda: len(witness.records(cluster, f"dlq.{topic}")), count, "the letters")


@contextlib.contextmanager
def slow_worker(cluster: Cluster, group: str, topic: str) -> Iterator[None]:
    """See java/SlowWorker.java."""
    command = kafka.java("SlowWorker", cluster.bootstrap, group, topic, classes=kafka.compiled("SlowWorker"))
    process = processes.start(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        yield
    finally:
        processes.kill(process)


def play(tab: Tab, cluster: Cluster, is_milena: bool) -> None:
    with_letters(cluster, "printers", "prints", 3)
    stock.send(cluster, "prints", stock.orders(1))
    with slow_worker(cluster, "printers", "prints"):
        with tab.case("a queue shows its lag, and its records in flight or that Kafka does not tell them"):
            tour.visit(tab, "/groups", r"printers\s+Stable\s+share\s+1\s")
            tour.visit(tab, PATHS[0], r"Start offset.*prints\s+0\s+3\s+4\s+1\s")
            locked = r"prints\s+0\s+3\s+1\s+locked\s+2\s[^\n]*slow"
            tour.visit(tab, PATHS[1], locked if is_milena else "Apache Kafka brokers do not report")
        with tab.case("the dead letters of a queue lead to their originals"):
            tab.follow("Dead letters", tab.navigation("Parts"))
            expected = [[f"0:{at}", "waiting", "prints", "0", str(at), "1"] for at in range(3)]
            equal([row[:6] for row in tab.cells()], expected, "the letters")
            tab.follow("Original", tab.rows().nth(1))
            expect(tab.main).to_contain_text("order-1")
        looks.check(tab, PATHS)
    with tab.case("the preview names a letter whose original is gone, and the others are sent back"):
        stock.milena(cluster, "partition delete-records", "prints-0=1")
        tab.open(PATHS[2])
        tab.follow("Send all back")
        tab.press("Preview")
        expect(tab.rows(having="cannot be sent back")).to_contain_text("deleted the original")
        tab.press("Send dead letters back")
        tab.follow("Also show those that were sent back")
        equal(tab.column("Letters", "State"), ["waiting", "sent back", "sent back"], "the states")
    withdrawn(cluster)


def withdrawn(cluster: Cluster) -> None:
    with case("a letter whose original was compacted away does not get the record after it"):
        stock.topic(cluster, "prices", (), 1, "--config=segment.ms=1", "--config=min.cleanable.dirty.ratio=0")
        kcat.produce(cluster, "prices", [b"a:1", b"b:2", b"b:3"], "-K", ":", "-z", "gzip")
        create(cluster, "pricers", "prices")
        reject(cluster, "pricers", "prices", 3)
        stock.milena(cluster, "config set", "topic", "prices", "cleanup.policy=compact")
        kcat.produce(cluster, "prices", [b"c:4"], "-K", ":")
        witness.becomes(lambda: witness.records(cluster, "prices", "%s"), ["1", "3", "4"], "the compacted log")
        stock.topic(cluster, "repriced")
        equal(send_back(cluster, "pricers", "compaction", "--to=repriced"), ["0:1"], "the letters without originals")
        equal(witness.records(cluster, "repriced", "%s"), ["1", "3"], "the records")
    with case("records of an open or aborted transaction are not sent back as committed ones"):
        cluster.create_topic("drafts", [[1]], min_insync_replicas=1)
        start = hanging.hang(cluster.broker(1), "drafts", 0, 990_000)
        stock.milena(cluster, "config set", "group", "drafters", "share.isolation.level=read_uncommitted")
        create(cluster, "drafters", "drafts")
        reject(cluster, "drafters", "drafts", 2)
        equal(send_back(cluster, "drafters", "open transaction"), ["0:0-1"], "while it is open")
        stock.milena(cluster, "txn abort", "drafts-0", "--start-offset", start)
        witness.becomes(lambda: send_back(cluster, "drafters", "aborted"), ["0:0-1"], "afterwards")
        equal(witness.records(cluster, "drafts"), [], "the committed records")


def send_back(cluster: Cluster, group: str, reason: str, *options: str) -> list[str]:
    """Sends all letters back, and returns those that are reported with this reason."""
    verb = ["group", "send-back", group, "--all", *options, "-o", "json", "-b", cluster.bootstrap]
    rows = json.loads(processes.finish([brokers.Milena.binary(), *verb]).stdout)
    return [row["name"] for row in rows if reason in str(row["reason"])]
