"""A light load on diskless topics from every zone (java/ZonedLoad.java), and the comparison of what was written and read."""

import collections
from collections.abc import Iterable, Sequence
from typing import NamedTuple, Self

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.programs import Program
from harness.faults import anomalies
from harness.faults.anomalies import Outcome, Polled, Sent
from harness.nodes import kafka
from harness.nodes.clusters import SESSION_MS
from harness.nodes.diskless import DisklessCluster, beside, client_id, zone
from harness.nodes.tiers import SECONDS

RACK_AWARE = {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector"}
PRODUCERS: dict[str, dict] = {
    **{zone(broker): {"client.id": client_id(broker)} for broker in (1, 2)},
    "no-zone": {},
    "transactions": {"client.id": client_id(3), "transactional.id": "load", "transaction.timeout.ms": 600_000},
}
CONSUMERS = {"by-id": {"client.id": client_id(3)}, "by-rack": {"client.rack": zone(2)}}
# A batch has about two records, so several requests are in flight.
OF_PRODUCERS = {"batch.size": 160, "delivery.timeout.ms": 600_000, "max.block.ms": 600_000}
OF_CONSUMERS = {"isolation.level": "read_committed", "auto.offset.reset": "none", "fetch.max.wait.ms": 2000}
# A request ends before its paused broker is fenced. Otherwise Java sends more than five later batches to the next leader, which
# then no longer recognises the repeated one, and answers OUT_OF_ORDER_SEQUENCE_NUMBER until `delivery.timeout.ms`.
OF_ALL = {"request.timeout.ms": SESSION_MS - 1000, "metadata.max.age.ms": 10_000}
AUDITOR = "kcat"


class Record(NamedTuple):
    """`name` is its producer and its number."""

    topic: str
    partition: int
    offset: int
    name: str
    key: str
    value: str | None


class ZonedLoad:
    """The producers write to all topics. The consumers read those that are not compacted."""

    def __init__(self, cluster: DisklessCluster, topics: Sequence[str], compacted: str):
        self.cluster, self.topics, self.compacted = cluster, topics, compacted
        told = {
            "producers": [self.client(name, OF_PRODUCERS, own, [*topics, compacted]) for name, own in PRODUCERS.items()],
            "consumers": [self.client(name, OF_CONSUMERS, own, topics) for name, own in CONSUMERS.items()],
        }
        self.program = Program(kafka.java("ZonedLoad", classes=kafka.compiled("ZonedLoad")), "load", told)

    def client(self, name: str, common: dict, own: dict, topics: Sequence[str]) -> dict[str, object]:
        settings = {"bootstrap.servers": self.cluster.bootstrap, **OF_ALL, **common, **own}
        return {
            "name": name,
            "settings": settings,
            "partitions": [it[:2] for it in self.cluster.partitions() if it.topic in topics],
        }

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.program.kill()

    def progress(self, records: int = 24) -> None:
        """Returns when each producer has so many more acknowledgements."""
        first = len(self.program.reports)

        def is_enough(reports: list[dict]) -> bool:
            counts = collections.Counter(it["name"] for it in reports[first:] if "sent" in it)
            return all(counts[name] >= records for name in PRODUCERS)

        self.program.wait(is_enough, SECONDS + records, "each producer gets acknowledgements")

    def finish(self) -> None:
        """Ends the producers, which have delivered every record."""
        self.program.tell("end")
        self.program.wait(lambda reports: sum("ended" in it for it in reports) == len(PRODUCERS), SECONDS, "the producers end")

    def written(self) -> dict[Record, Sent]:
        """The acknowledged records, without those of an open transaction. Each producer's are in the order of their numbers."""
        reports, found = list(self.program.reports), {}
        ends = (("committed", Outcome.WRITTEN), ("aborted", Outcome.ABORTED))
        outcomes = {it[end]: outcome for it in reports for end, outcome in ends if end in it}
        for it in sorted((it for it in reports if "sent" in it), key=lambda it: int(it["sent"][3].partition(":")[2])):
            record, transacts = Record(*it["sent"]), it["name"] == "transactions"
            if outcome := outcomes.get(it["round"]) if transacts else Outcome.WRITTEN:
                transaction = f"transaction {it['round']}" if transacts else ""
                found[record] = Sent(it["name"], record.topic, record[3:], outcome, *record[1:3], transaction)
        return found

    def read(self, consumer: str) -> list[Record]:
        return [Record(*it["read"]) for it in list(self.program.reports) if "read" in it and it["name"] == consumer]

    def await_consumers(self) -> None:
        """Returns when the consumers have read what is committed now."""
        wanted = {it for it, sent in self.written().items() if sent.outcome is Outcome.WRITTEN and it.topic in self.topics}
        for consumer in CONSUMERS:
            missing = lambda: wanted.difference(self.read(consumer))
            try:
                processes.wait_until(lambda: not missing(), SECONDS, f"{consumer} reads all", self.program.process, 2)
            except processes.Overdue as overdue:
                raise processes.Overdue(f"{overdue}; not {min(missing(), default='')}; {self.program.last_words()}") from None

    def audit(self, topic: str, broker: int | None) -> list[Record]:
        """All committed records, as kcat reads them in the zone of a broker."""
        options = ("-Z", "-X", "check.crcs=true", "-X", "isolation.level=read_committed", *beside(broker))
        lines = kcat.consume(self.cluster, topic, *options, format="%p %o %h %k %s\\n", seconds=900)
        return [
            Record(topic, int(partition), int(offset), header.removeprefix("n="), key, None if value == "NULL" else value)
            for partition, offset, header, key, value in (line.decode().split() for line in lines)
        ]

    def check(self, broker: int | None) -> None:
        """After `finish`: compares all that was sent and read with what a new consumer gets in the zone of a broker."""
        self.await_consumers()
        written, read = self.written(), {name: self.read(name) for name in CONSUMERS}
        read[AUDITOR] = [record for topic in self.topics for record in self.audit(topic, broker)]
        polls = [Polled(name, *it[:3], it[3:]) for name, records in read.items() for it in records]
        anomalies.check([it for it in written.values() if it.topic in self.topics], polls, AUDITOR)
        keyed = {it for it, sent in written.items() if it.topic == self.compacted and sent.outcome is Outcome.WRITTEN}
        kept = self.audit(self.compacted, broker)
        true(kept, "the compacted topic has records")
        equal(set(kept) - keyed, set(), "the records of the compacted topic that were not committed there")
        equal(newest(kept), newest(keyed), "the newest record of each key")
        print(f"       {len(written)} records; compaction has left {len(kept)} of {len(keyed)}", flush=True)


def newest(records: Iterable[Record]) -> list[Record]:
    """The last record of each key, unless it is a tombstone."""
    return sorted(it for it in {(it.partition, it.key): it for it in sorted(records)}.values() if it.value is not None)
