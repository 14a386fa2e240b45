"""Pipelines at work: programs that copy a topic in transactions (clients/README.md, pipeline), and what has to come of it."""

import collections

from harness import processes
from harness.checks import Mismatch, equal, true
from harness.clients import kcat, wire
from harness.clients.libraries import CLIENTS, Python
from harness.faults import anomalies
from harness.faults.anomalies import Outcome, Polled, Sent

# librdkafka 2.16.0 does not find its broker again when a Metadata answer without brokers reached it, as every broker gives
# them while it starts: its transactional producers then wait for ever, with Apache Kafka as with Milena.
LIBRARIES = {
    "java": next(client for client in CLIENTS if client.name == "java"),
    "confluent-kafka": Python("confluent-kafka", "2.14.2", requirements="requirements-pipeline"),
}
INSTANCES = 2
ABORT_EVERY = 5
# Kafka's default for max.poll.records: with fewer in a transaction, a pipeline cannot catch up with its input.
RECORDS = 500
SESSION_MS, HEARTBEAT_MS, TIMEOUT_MS = 10_000, 1000, 15_000


class Pipeline:
    """Some instances of one library in one process: a group that reads the input, and an output of their own."""

    def __init__(self, node, library, strategy, source, partitions):
        self.node, self.partitions, self.source = node, partitions, source
        self.name = f"{library}-{strategy}"
        self.group, self.output = f"group-{self.name}", f"output-{self.name}"
        self.client = LIBRARIES[library]
        self.strategy = strategy
        self.programs = []
        self.start()

    def start(self):
        told = {
            "bootstrap": self.node.bootstrap,
            "transactional_id": self.name,
            "instances": INSTANCES,
            "group": self.group,
            "strategy": self.strategy,
            "input": self.source,
            "output": self.output,
            "partitions": self.partitions,
            "records": RECORDS,
            "abort_every": ABORT_EVERY,
            "timeout_ms": TIMEOUT_MS,
            "session_ms": SESSION_MS,
            "heartbeat_ms": HEARTBEAT_MS,
        }
        self.programs.append(self.client.start("pipeline", told))

    @property
    def program(self):
        return self.programs[-1]

    def ready(self):
        """Whether every instance that runs has its producer."""
        true(self.program.process.poll() is None, f"{self.name} lives: {self.program.last_words()}")
        return len({report["instance"] for report in self.program.reports if "made" in report}) == INSTANCES

    def killed(self):
        """Ends the process as kill -9 does, in the middle of whatever it did, and starts it again."""
        self.program.kill()
        self.start()

    def committed(self) -> dict[int, int]:
        """The offset that the group has committed for each partition of the input, above 0: a group that is told to read a
        partition anew, where nothing was committed, commits its beginning."""
        found: dict[int, int] = {}
        for address in self.node.bootstrap.split(","):
            found.update(wire.committed_offsets(int(address.rpartition(":")[2]), self.group, self.source, self.partitions))
        return {partition: offset for partition, offset in found.items() if offset > 0}

    def await_end(self, ends, seconds):
        """Waits until the group has committed the ends of all partitions of the input."""
        wanted = {partition: end for partition, end in enumerate(ends) if end > 0}
        try:
            processes.wait_until(lambda: self.committed() == wanted, seconds, f"{self.group} has committed {wanted}", pause=0.5)
        except processes.Overdue as overdue:
            raise Mismatch(f"{overdue}; it has {self.committed()}: {self.program.last_words()}") from None

    def leave(self):
        self.program.tell("leave")
        self.program.finish(60)

    def close(self):
        self.program.kill()

    def troubles(self):
        """How many errors the library reported, and how many producers it took."""
        reports = [report for program in self.programs for report in program.reports]
        return sum("error" in report for report in reports), sum("made" in report for report in reports)

    def written(self, isolation):
        """The records of the output as a reader sees them: their place (partition and offset), transaction, index, size and word,
        then partition, offset and number in the input."""
        lines = kcat.consume(self.node, self.output, "-X", f"isolation.level={isolation}", format="%p %o %s\\n")
        return [tuple(line.decode().split()) for line in lines]

    def exactly_once(self, source):
        """Fails unless each record of the input, as partition, offset and number, is there once for who reads committed."""
        found = collections.Counter(record[6:] for record in self.written("read_committed"))
        missing = sorted(set(source) - set(found))
        equal(missing[:5], [], f"{len(missing)} records of the input that are not in the output (partition, offset, number)")
        twice = sorted(place for place, times in found.items() if times > 1)
        equal(twice[:5], [], f"{len(twice)} records that are there more than once")
        made_up = sorted(set(found) - set(source))
        equal(made_up[:5], [], f"{len(made_up)} records that were never in the input")

    def whole(self):
        """Fails where a transaction is seen in part or out of order, or one that was aborted is seen at all; returns how many
        there are of those that are seen, and of those that were aborted on purpose."""
        seen, everything = self.written("read_committed"), self.written("read_uncommitted")
        transactions = {(name, int(size), word) for _, _, name, _, size, word, *_ in everything + seen}
        # The name ends with a number that each producer counts up.
        in_order = sorted(transactions, key=lambda each: (each[0].rpartition(".")[0], int(each[0].rpartition(".")[2])))
        outcomes = {"meant": Outcome.UNKNOWN, "doomed": Outcome.ABORTED}
        sent = [
            Sent(name.rpartition(".")[0], self.output, (name, index), outcomes[word], transaction=name)
            for name, size, word in in_order
            for index in range(size)
        ]
        read = [Polled("kcat", self.output, int(at), int(offset), (name, int(index))) for at, offset, name, index, *_ in seen]
        anomalies.check(sent, read, "kcat")
        doomed = {name for name, _, word in transactions if word == "doomed"}
        true(doomed, "some transactions were aborted after their records were written")
        return len({name for _, _, name, *_ in seen}), len(doomed)
