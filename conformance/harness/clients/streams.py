"""Kafka Streams with `group.protocol=streams`: clusters for it, and an application whose every result can be checked."""

import collections
import pathlib
import re
from typing import NamedTuple

from harness import processes
from harness.checks import equal
from harness.clients import kcat, maven
from harness.clients.programs import Program
from harness.faults import cluster_faults
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster, Member

PROJECT = maven.Project("streams")
OFFSETS = "__consumer_offsets"
SECONDS = 180
PARTITIONS = 3
WORDS = [f"word-{number}" for number in range(12)]
# In this protocol, the brokers set the times.
TIMES = {
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.min.heartbeat.interval.ms": 1000,
    "group.streams.heartbeat.interval.ms": 1000,
    "group.streams.min.session.timeout.ms": 6000,
}
PLUG_IN = {"group.streams.topology.description.plugin.class": "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin"}


class StreamsCluster(Cluster):
    """Its streams groups rebalance quickly, and Kafka's nodes keep the descriptions of topologies, as Milena's do."""

    def settings_of(self, node: Member) -> dict[str, object]:
        return TIMES | (PLUG_IN if node.kind == "oracle" else {}) | super().settings_of(node)


def word_count(cluster: Cluster, state: pathlib.Path, *arguments: str) -> list[str]:
    """The command line of streams/src/main/java/WordCount.java."""
    PROJECT.build()
    quiet = ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    return PROJECT.java("WordCount", f"bootstrap.servers={cluster.bootstrap}", f"state.dir={state}", *arguments, jvm=quiet)


class Thread(NamedTuple):
    """A member, as kafka-streams-groups describes it. A task is a subtopology and a partition."""

    member_id: str
    epoch: int
    active: set[tuple[int, int]]
    standby: set[tuple[int, int]]


class Application:
    """The instances of WordCount, by name. They count exactly once; Kafka's commands and kcat check that."""

    def __init__(self, cluster: Cluster, group: str):
        self.cluster, self.group, self.rounds = cluster, group, 0
        self.instances: dict[str, Program] = {}
        for topic in ("words", "counts", "labels"):
            self.tool("kafka-topics", "--create", "--topic", topic, "--partitions", PARTITIONS)

    def start(self, name: str, *settings: str) -> Program:
        own = (f"client.id={name}", "processing.guarantee=exactly_once_v2", *settings)
        self.instances[name] = Program(word_count(self.cluster, self.cluster.scratch / name, *own), self.group, {})
        return self.instances[name]

    def stop(self, *names: str) -> None:
        """A clean stop of some instances, or of all."""
        for instance in [self.instances[name] for name in names] or self.instances.values():
            instance.tell("leave")
        for name in names or list(self.instances):
            self.instances.pop(name).finish(SECONDS)

    def close(self) -> None:
        while self.instances:
            self.instances.popitem()[1].kill()

    def tool(self, name: str, *arguments: object) -> str:
        return kafka.tool(name, "--bootstrap-server", ",".join(node.bootstrap for node in self.cluster.asked), *arguments)

    def configure(self, setting: str) -> None:
        self.tool("kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", self.group, "--add-config", setting)

    def failures(self) -> list[str]:
        """The exceptions that have ended threads."""
        return [it["failed"] for each in self.instances.values() for it in each.reports if "failed" in it]

    def described(self, *view: str) -> str:
        """The output of kafka-streams-groups, also if it fails. No instance may have failed."""
        equal(self.failures(), [], "failures")
        server = ("--bootstrap-server", self.cluster.asked[0].bootstrap)
        return kafka.finish("kafka-streams-groups", *server, "--describe", "--group", self.group, *view, seconds=SECONDS)[0]

    def coordinator(self) -> Member:
        return self.cluster.broker(int(re.findall(r" \((\d+)\) ", self.described("--state"))[0]))

    def move_coordinator(self, node: Member) -> None:
        """For a cluster whose offsets have one partition."""
        others = [broker.node_id for broker in self.cluster.brokers if broker is not node]
        plan = [{"topic": OFFSETS, "partition": 0, "replicas": [node.node_id, *others]}]
        cluster_faults.reassign(self.cluster, plan)
        cluster_faults.elect(self.cluster, plan)

    def await_why(self, text: str) -> None:
        """Waits until `milena why group` says this."""
        command = [str(brokers.Milena.binary()), "why", "group", self.group, "-b", self.cluster.bootstrap]
        processes.wait_until(lambda: text in processes.finish(command).stdout.decode(), SECONDS, text, pause=0.1)

    def threads(self) -> dict[str, Thread]:
        """The member of each instance."""
        rows = re.findall(r"(\S+) +streams +(-?\d+) +\S+ +(\w+)-StreamThread\S+(.*)", self.described("--members", "--verbose"))
        return {name: Thread(it, int(epoch), tasks(text, "ACTIVE"), tasks(text, "STANDBY")) for it, epoch, name, text in rows}

    def settled(self) -> dict[str, Thread]:
        """Waits until the group is stable with the instances that run. Each task then has to be active exactly once."""
        present = lambda: {name for name, it in self.threads().items() if it.epoch > 0 and it.active}
        is_stable = lambda: present() == set(self.instances) and " Stable " in self.described("--state")
        processes.wait_until(is_stable, SECONDS, "a stable group", pause=0.5)
        threads = self.threads()
        every = [(subtopology, partition) for subtopology in (0, 1) for partition in range(PARTITIONS)]
        equal(sorted(task for it in threads.values() for task in it.active), every, "the active tasks")
        return threads

    def await_equal_shares(self) -> None:
        """Waits until all instances have the same number of active tasks."""
        shares = [2 * PARTITIONS // len(self.instances)] * len(self.instances)
        are_equal = lambda: [len(it.active) for it in self.threads().values()] == shares
        processes.wait_until(are_equal, SECONDS, "equal numbers of active tasks", pause=0.5)

    def feed(self) -> None:
        """Writes each word ten times."""
        lines = [f"{key}:{word}".encode() for key in range(10) for word in WORDS]
        kcat.produce(self.cluster, "words", lines, "-K", ":", "-X", "enable.idempotence=true")
        self.rounds += 10

    def counts_on(self) -> None:
        """Writes more words, and waits for their counts: those of each word since the beginning have to be 1, 2, 3, ..."""
        self.feed()
        read = lambda: kcat.consume(self.cluster, "counts", "-X", "isolation.level=read_committed", format="%k %s\\n")
        processes.wait_until(lambda: len(read()) >= self.rounds * len(WORDS), SECONDS, "all words are counted", pause=0.5)
        counts = collections.defaultdict(list)
        for word, count in (line.decode().split() for line in read()):
            counts[word].append(int(count))
        equal(dict(counts), {word: list(range(1, self.rounds + 1)) for word in WORDS}, "the counts")


def tasks(text: str, role: str) -> set[tuple[int, int]]:
    """The tasks of a role in ` ACTIVE: 0:[0,1]; 1:[2]; STANDBY: 1:[0]; `."""
    lists = re.findall(r"(\d+):\[([\d,]+)\]", "".join(re.findall(rf" {role}: ([^A-Z]*)", text)))
    return {(int(subtopology), int(partition)) for subtopology, partitions in lists for partition in partitions.split(",")}
