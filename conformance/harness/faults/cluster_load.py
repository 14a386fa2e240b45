"""Clients at work in a cluster, and a checker of what became of it.

Producers with acks=all, idempotent (Java, librdkafka) and in transactions; pipelines and members of groups that read. What they
were told is compared with what is there: nothing acknowledged is lost, doubled or out of order, no aborted record is seen, no
committed offset falls back.
"""

import collections
import contextlib
from collections.abc import Sequence

from harness import processes
from harness.checks import case, equal
from harness.clients import kcat
from harness.clients.feeder import KEYS, ClusterFeeder
from harness.clients.group_reader import CommandLineReader, GroupReader
from harness.clients.libraries import client
from harness.clients.pipelines import LIBRARIES, Pipeline
from harness.clients.scenario import sha
from harness.faults import anomalies, written_again
from harness.faults.anomalies import Polled, Restarted, Sent
from harness.nodes import kafka
from harness.nodes.clusters import Cluster
from suites.faults.crash import Recorder

PARTITIONS = 6
RECORDS_PER_SECOND = 100
SECONDS_TO_RECOVER = 120
# The reader that looks at everything in the end.
AUDITOR = "kcat"
RECORDED, MOVED, FED, COMPACTED = "recorded", "moved", "fed", "compacted"
# A producer of today's librdkafka waits for ever for a leader whose address it does not know, transactions and all, with Kafka's
# brokers, too (librdkafka's issue 5430): its pipelines are asked by the suites of one node.
PIPELINES = [("java", "range"), ("java", "server")]
READERS = (("java", "server"), ("confluent-kafka", "range"))
# Cleaned again and again while the load lasts.
CLEANED = {"cleanup_policy": "compact", "segment_ms": 3000, "min_cleanable_dirty_ratio": 0, "delete_retention_ms": 0}


def spread(partitions: int, replicas: int, brokers: int = 3) -> list[list[int]]:
    """Replicas of each partition, so that every broker leads as many."""
    return [[(at + step) % brokers + 1 for step in range(replicas)] for at in range(partitions)]


def build(readers: Sequence[tuple[str, str]]) -> None:
    """Builds the programs of a load's clients, for a place from where no package registry is reached."""
    kafka.jars()
    for made in (
        *(LIBRARIES[library] for library, _ in PIPELINES),
        *(client(library) for library, _ in readers),
        ClusterFeeder.library,
    ):
        made.build()


def recorded(producer: Recorder) -> list[Sent]:
    """What a producer has written down, in the order in which it sent it."""
    lines = sorted(producer.lines(), key=lambda line: line[2])
    return [
        Sent(producer.topic, producer.topic, number, partition=partition, offset=offset) for partition, offset, number in lines
    ]


class Load:
    """Clients that work until they are told to finish."""

    def __init__(self, cluster: Cluster, readers: Sequence[tuple[str, str]] = READERS):
        self.cluster = cluster
        brokers = len(cluster.brokers)
        for topic in (RECORDED, FED, *(f"output-{library}-{strategy}" for library, strategy in PIPELINES)):
            cluster.create_topic(topic, spread(PARTITIONS, 3, brokers))
        # A partition of two replicas that needs both is served only while both are there: it can wait, and lose nothing.
        cluster.create_topic(MOVED, spread(3, 2, brokers), min_insync_replicas=2)
        cluster.create_topic(COMPACTED, spread(2, 3, brokers), **CLEANED)
        rate = RECORDS_PER_SECOND
        self.recorder = Recorder(cluster, RECORDED, True, PARTITIONS, rate)
        self.mover = Recorder(cluster, MOVED, True, 3, rate)
        self.feeder, self.keyed = ClusterFeeder(cluster, FED, rate), ClusterFeeder(cluster, COMPACTED, rate)
        self.pipelines = [Pipeline(cluster, library, strategy, FED, PARTITIONS) for library, strategy in PIPELINES]
        self.readers = [GroupReader(cluster, library, RECORDED, strategy) for library, strategy in readers]
        if any(broker.kind == "milena" for broker in cluster.brokers):
            self.readers.append(CommandLineReader(cluster, RECORDED))

    def await_start(self) -> None:
        """Returns when every client has done something."""
        try:
            processes.wait_until(lambda: not self.idle(), 120, "every client works", pause=0.2)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}; not yet: {', '.join(self.idle())}") from None

    def idle(self) -> list[str]:
        """The clients that have done nothing yet."""
        written = lambda pipeline: pipeline.ready() and sum(self.ends(pipeline.output)) > 0
        return [
            *(producer.topic for producer in (self.recorder, self.mover) if not producer.acknowledged()),
            *(pipeline.name for pipeline in self.pipelines if not written(pipeline)),
            *(reader.name for reader in self.readers if not reader.committed()),
        ]

    def progress(self) -> None:
        """Returns when some more records are acknowledged: somebody leads every partition."""
        wanted = self.recorder.acknowledged() + 3 * RECORDS_PER_SECOND
        enough = lambda: self.recorder.acknowledged() >= wanted
        processes.wait_until(enough, 60, "more records are acknowledged", self.recorder.process, pause=0.1)

    def await_groups(self, seconds: float) -> None:
        """Returns when every group, those of the pipelines included, has committed what is there now; the producers go on."""
        behind = {
            member: self.ends(topic) for topic, members in ((RECORDED, self.readers), (FED, self.pipelines)) for member in members
        }

        def is_done() -> bool:
            for member, ends in list(behind.items()):
                committed = member.committed()
                if all(committed.get(partition, 0) >= end for partition, end in enumerate(ends)):
                    del behind[member]
            return not behind

        try:
            processes.wait_until(is_done, seconds, "every group has read all there was", pause=0.2)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}; not yet: {', '.join(member.name for member in behind)}") from None

    def ends(self, topic: str) -> list[int]:
        """The high watermarks of one of the topics with the usual partitions."""
        return self.cluster.end_offsets(topic, PARTITIONS)

    def finish(self, seconds: float = SECONDS_TO_RECOVER) -> None:
        """The producers end, the others have so long to read to the end; each step is a case."""
        with case("the producers end well: all that they sent was acknowledged"), contextlib.ExitStack() as ending:
            # All must end even if one fails: the checks that follow need topics that no longer grow.
            for producer in (self.keyed, self.feeder, self.mover, self.recorder):
                ending.callback(producer.finish)
        with case("the members of groups read and commit all there is"):
            for reader in self.readers:
                reader.finish(self.ends(RECORDED), seconds)
        with case("the pipelines read all there is, and end well"):
            for pipeline in self.pipelines:
                pipeline.await_end(self.ends(FED), seconds)
                pipeline.leave()

    def check(self) -> None:
        """What became of every record and of every committed offset: harness/faults/anomalies.py says what must not."""
        with case(f"{MOVED}: every acknowledged record is where it was acknowledged, once and in order"):
            anomalies.check(recorded(self.mover), self.audit(MOVED), AUDITOR)
        with case(f"{FED}: every record that librdkafka sent is there once, each key's in order"):
            # Only then has the feeder got an acknowledgement for each number.
            equal(self.feeder.process.poll(), 0, "the feeder's exit code")
            sent = [Sent(f"{FED}, key {number % KEYS}", FED, number) for number in range(self.feeder.sent)]
            copies = written_again.copies_in(self.cluster, FED)
            read = [poll for poll in self.audit(FED) if (poll.partition, poll.offset) not in copies]
            anomalies.check(sent, read, AUDITOR)
        with case(f"{RECORDED}: the same, and every group read every record in order, and went back only to its last commit"):
            numbers = {sha(b"%d" % number): number for number in range(self.recorder.sent)}
            read = self.audit(RECORDED)
            ends = dict(collections.Counter(poll.partition for poll in read))
            for reader in self.readers:
                read.extend(reader.history(lambda report: numbers.get(report["value"], report["value"])))
            anomalies.check(recorded(self.recorder), read, AUDITOR)
            for reader in self.readers:
                equal(reader.committed(), ends, f"where {reader.name} has read to")
        source = [tuple(line.decode().split()) for line in kcat.consume(self.cluster, FED, format="%p %o %s\\n")]
        for pipeline in self.pipelines:
            with case(f"{pipeline.name}: every record is in the output exactly once, and no aborted one is seen"):
                pipeline.exactly_once(source)
                pipeline.whole()

    def audit(self, topic: str) -> list[Polled | Restarted]:
        """All records of a topic of numbers, from its start to its end."""
        lines = (map(int, line.split()) for line in kcat.consume(self.cluster, topic, format="%p %o %s\\n"))
        return [Polled(AUDITOR, topic, partition, offset, number) for partition, offset, number in lines]

    def close(self) -> None:
        """Ends every client."""
        for producer in (self.recorder, self.mover, self.feeder, self.keyed):
            processes.kill(producer.process)
        for pipeline in self.pipelines:
            pipeline.close()
        for reader in self.readers:
            reader.close()
