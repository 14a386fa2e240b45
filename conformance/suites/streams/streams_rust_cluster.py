"""Part of the suite `streams-rust`: two instances count exactly once on three brokers, of which one after the other is killed.

Offsets and transactions have one partition each, so that each kind of coordinator is one known broker.
"""

import contextlib
from typing import Any

from harness import processes
from harness.checks import case, equal, is_asked_for, true
from harness.clients import kcat, streams_rust
from harness.clients.programs import Program
from harness.clients.streams import PARTITIONS, SECONDS, WORDS, StreamsCluster
from harness.nodes import kafka
from suites.streams.streams import ONCE

SETTINGS = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, "group.streams.num.standby.replicas": 1}
VICTIMS = ["__consumer_offsets", "__transaction_state", "words-counts-changelog"]
LINES_PER_ROUND = 50


def run(world: Any) -> None:
    for protocol in streams_rust.PROTOCOLS:
        title = f"three brokers, {protocol}: coordinators, leaders and instances are killed, and each word counts once"
        if is_asked_for(title):
            with case(title), StreamsCluster((world.target,) * 3, (), overrides=SETTINGS, combined=3) as cluster:
                with contextlib.closing(Words(cluster, protocol)) as words:
                    play(words, world.amount(3, 1))


class Words:
    """The application `words`. It has no cache, so its output has every count of every word."""

    def __init__(self, cluster: StreamsCluster, protocol: str):
        self.cluster, self.protocol, self.lines = cluster, protocol, 0
        self.instances: dict[str, Program] = {}
        for topic in ("lines", "counts"):
            cluster.create_topic(topic, [(1, 2, 3), (2, 3, 1), (3, 1, 2)])

    def start(self, name: str) -> None:
        settings = {
            "group.protocol": self.protocol,
            "processing.guarantee": ONCE,
            "state.dir": self.cluster.scratch / name,
            "statestore.cache.max.bytes": 0,
            **({"group.instance.id": name} if name == "static" else {}),
            **({"num.standby.replicas": 1} if self.protocol == "classic" else {}),
        }
        self.instances[name] = Program(streams_rust.command(self.cluster, settings), "words", {})
        self.instances[name].wait(lambda reports: any(it["runs"] for it in reports), SECONDS, "the tasks run")

    def feed(self) -> None:
        lines = [" ".join(WORDS).encode()] * LINES_PER_ROUND
        kcat.produce(self.cluster, "lines", lines, "-X", "enable.idempotence=true", "-X", "sticky.partitioning.linger.ms=0")
        self.lines += len(lines)

    def check(self) -> None:
        def counts() -> list[bytes]:
            for instance in self.instances.values():
                true(instance.process.poll() is None, f"the instance runs: {instance.last_words()}")
            return kcat.consume(self.cluster, "counts", "-s", "value=>q", format="%k %s\\n")

        expected = sorted(f"{word} {count + 1}".encode() for word in WORDS for count in range(self.lines))
        processes.wait_until(lambda: len(counts()) >= len(expected), SECONDS, "all counts", pause=0.5)
        equal(sorted(counts()), expected, "the counts")

    def lags(self) -> list[str]:
        """The lags of the input, as Kafka's command shows them. In a classic group, only rows with a member count."""
        tool, column, member = ("consumer", 5, "StreamThread") if self.protocol == "classic" else ("streams", 3, "")
        text = kafka.tool(f"kafka-{tool}-groups", "--bootstrap-server", self.cluster.bootstrap, "--describe", "--group", "words")
        return [row.split()[column] for row in text.splitlines() if " lines " in row and member in row]

    def close(self) -> None:
        for instance in self.instances.values():
            instance.kill()


def play(words: Words, rounds: int) -> None:
    """Each kill follows new input at once, so that it is likely to hit open transactions."""
    cluster = words.cluster
    for name in ("dynamic", "static"):
        words.start(name)
    words.feed()
    words.check()
    for topic in VICTIMS * rounds:
        victim = cluster.broker(cluster.partitions(topic)[0].leader)
        words.feed()
        with cluster.down(victim):
            words.feed()
            words.check()
        cluster.await_replicas(SECONDS)
    for name in ("dynamic", "static"):
        words.feed()
        words.instances[name].kill()
        words.start(name)
        words.check()
    processes.wait_until(lambda: words.lags() == ["0"] * PARTITIONS, SECONDS, "Kafka's command shows no lag", pause=1)
    for instance in words.instances.values():
        equal(processes.stop(instance.process, SECONDS), 0, f"the exit code: {instance.last_words()}")
