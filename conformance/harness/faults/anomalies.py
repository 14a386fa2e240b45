"""Finds what clients saw and Kafka rules out, in the history of a run: what they sent, what they read, what is there at the end.

The names are those that Jepsen's tests of Kafka use. An auditor reads every partition from its start to its end when all others
have finished; everything else is compared with that.

| anomaly | definition |
|---|---|
| lost write | a record was acknowledged, or somebody has read it, and the auditor does not find it |
| duplicate | one record is at two offsets |
| inconsistent offsets | one offset has two records: for two readers, or for a reader and the producer's acknowledgement |
| unsent record | somebody has read a record that nobody sent |
| aborted read | somebody has read a record of an aborted transaction, or one that was refused for good (G1a) |
| torn transaction | the auditor finds some records of a transaction and not the others (G1b) |
| internal nonmonotonic send | two records of one transaction are in one partition, the later one at the smaller offset |
| external nonmonotonic send | the same of two transactions, or of records without a transaction, of one producer |
| internal nonmonotonic poll | within one transaction, a consumer gets an offset that is not after the last one |
| external nonmonotonic poll | the same between two transactions, or without any; one that joins again may go back to its commit |
| internal skipped poll, external skipped poll | a consumer passes over a record that is there, in the same two cases |

Write cycles (G0) are not looked for between different producers, nor are the cycles of reads and writes that contain one (G1c):
each partition orders transactions by itself, in Apache Kafka, too. Those of one producer would be nonmonotonic sends.
"""

import bisect
import enum
from collections import Counter, defaultdict
from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import NamedTuple

from harness.checks import Violation


class Outcome(enum.Enum):
    """What a producer knows of a record."""

    WRITTEN = "acknowledged, and committed if it is part of a transaction"
    UNKNOWN = "sent"
    ABORTED = "refused for good, or aborted with its transaction"


class Sent(NamedTuple):
    """A record that was sent. Values are unique in a topic, and each producer's are in the order in which it sent them."""

    producer: str
    topic: str
    value: Hashable
    outcome: Outcome = Outcome.WRITTEN
    # The place that the acknowledgement named.
    partition: int | None = None
    offset: int | None = None
    transaction: str = ""


class Polled(NamedTuple):
    """A record that was read. Each consumer's are in the order in which it got them."""

    consumer: str
    topic: str
    partition: int
    offset: int
    value: Hashable
    # The transaction in which it was read.
    transaction: str = ""


class Restarted(NamedTuple):
    """A consumer may read a partition again from this offset on: the last one that it has committed, or 0 at its start."""

    consumer: str
    topic: str
    partition: int
    offset: int


class Anomaly(NamedTuple):
    """Something that Kafka rules out."""

    kind: str
    detail: str


Place = tuple[str, int]


def found(sent: Iterable[Sent], read: Iterable[Polled | Restarted], auditor: str) -> list[Anomaly]:
    """Every anomaly of a history; `auditor` is the name of the consumer that read everything at the end."""
    history = History(list(sent), list(read), auditor)
    kinds = (history.writes, history.offsets, history.transactions, history.sends, history.polls)
    return [anomaly for kind in kinds for anomaly in kind()]


def check(sent: Iterable[Sent], read: Iterable[Polled | Restarted], auditor: str) -> None:
    """Fails with the number of anomalies of each kind, and with some of them."""
    anomalies = found(sent, read, auditor)
    if anomalies:
        counts = Counter(anomaly.kind for anomaly in anomalies)
        some = {kind: [anomaly.detail for anomaly in anomalies if anomaly.kind == kind][:3] for kind in counts}
        raise Violation("\n       ".join(f"{counts[kind]} × {kind}: {'; '.join(details)}" for kind, details in some.items()))


class History:
    """What all clients of a run have done."""

    def __init__(self, sent: list[Sent], read: list[Polled | Restarted], auditor: str):
        self.sent, self.read, self.auditor = sent, read, auditor
        self.polled = [event for event in read if isinstance(event, Polled)]
        self.by_value: Mapping[tuple[str, Hashable], Sent] = {(each.topic, each.value): each for each in sent}
        # Where each record is, by acknowledgements and readers.
        self.places: dict[tuple[str, Hashable], set[tuple[int, int]]] = defaultdict(set)
        for each in sent:
            if each.partition is not None and each.offset is not None:
                self.places[each.topic, each.value].add((each.partition, each.offset))
        for poll in self.polled:
            self.places[poll.topic, poll.value].add((poll.partition, poll.offset))
        self.audited = {(poll.topic, poll.value) for poll in self.polled if poll.consumer == auditor}

    def outcome(self, topic: str, value: Hashable) -> Outcome | None:
        """What is known of a record; None if nobody sent it."""
        known = self.by_value.get((topic, value))
        return known and known.outcome

    def writes(self) -> Iterator[Anomaly]:
        """Lost writes, duplicates, unsent records and aborted reads."""
        acknowledged = {(each.topic, each.value) for each in self.sent if each.outcome is Outcome.WRITTEN}
        for record in sorted((acknowledged | self.places.keys()) - self.audited, key=str):
            if self.outcome(*record) is not Outcome.ABORTED:
                yield Anomaly("lost write", f"{record[0]}: {record[1]}, {self.whereabouts(record)}")
        for record, places in self.places.items():
            if len(places) > 1:
                yield Anomaly("duplicate", f"{record[0]}: {record[1]}, {self.whereabouts(record)}")
        for poll in self.polled:
            outcome = self.outcome(poll.topic, poll.value)
            if outcome is None or outcome is Outcome.ABORTED:
                kind = "unsent record" if outcome is None else "aborted read"
                yield Anomaly(kind, f"{poll.consumer} reads {poll.value} at {poll.topic}-{poll.partition}:{poll.offset}")

    def whereabouts(self, record: tuple[str, Hashable]) -> str:
        """The offsets of a record, in words."""
        places = sorted(self.places.get(record, ()))
        return "at " + " and ".join(f"{partition}:{offset}" for partition, offset in places) if places else "without an offset"

    def offsets(self) -> Iterator[Anomaly]:
        """Inconsistent offsets."""
        records: dict[tuple[str, int, int], set[Hashable]] = defaultdict(set)
        for (topic, value), places in self.places.items():
            for partition, offset in places:
                records[topic, partition, offset].add(value)
        for (topic, partition, offset), values in records.items():
            if len(values) > 1:
                yield Anomaly("inconsistent offsets", f"{topic}-{partition}:{offset} is {' and '.join(sorted(map(str, values)))}")

    def transactions(self) -> Iterator[Anomaly]:
        """Torn transactions."""
        members: dict[str, list[Sent]] = defaultdict(list)
        for each in self.sent:
            if each.transaction and each.outcome is not Outcome.ABORTED:
                members[each.transaction].append(each)
        for name, records in members.items():
            missing = [each.value for each in records if (each.topic, each.value) not in self.audited]
            if 0 < len(missing) < len(records):
                yield Anomaly(
                    "torn transaction", f"{name} lacks {missing[:3]}, and {len(records) - len(missing)} records are there"
                )

    def sends(self) -> Iterator[Anomaly]:
        """Nonmonotonic sends."""
        last: dict[tuple[str, str, int], tuple[int, Sent]] = {}
        for each in self.sent:
            # Of a duplicate, the first one counts.
            places = dict(sorted(self.places.get((each.topic, each.value), ()), reverse=True))
            for partition, offset in places.items():
                before = last.get((each.producer, each.topic, partition))
                last[each.producer, each.topic, partition] = offset, each
                if before and offset < before[0]:
                    place = f"{each.topic}-{partition}"
                    detail = f"{each.producer} sent {before[1].value} to {place}:{before[0]}, then {each.value} to {offset}"
                    yield Anomaly(f"{side(each.transaction, before[1].transaction)} nonmonotonic send", detail)

    def polls(self) -> Iterator[Anomaly]:
        """Nonmonotonic and skipped polls."""
        visible: dict[Place, list[int]] = defaultdict(list)
        for (topic, value), places in self.places.items():
            if self.outcome(topic, value) is not Outcome.ABORTED:
                for partition, offset in places:
                    visible[topic, partition].append(offset)
        for offsets in visible.values():
            offsets.sort()
        # For each consumer and partition: the offset after its last record, from where it may read, and its last transaction.
        states: dict[tuple[str, Place], tuple[int, int, str]] = {}
        for event in self.read:
            place = event.topic, event.partition
            after, floor, transaction = states.get((event.consumer, place), (-1, 0, ""))
            if isinstance(event, Restarted):
                after = event.offset if after < 0 else after
                states[event.consumer, place] = after, min(floor, event.offset), transaction
                continue
            where = f"{event.consumer} reads {event.topic}-{event.partition}:{event.offset} after {after - 1}"
            if event.offset < floor:
                yield Anomaly(f"{side(event.transaction, transaction)} nonmonotonic poll", where)
            offsets = visible[place]
            passed = offsets[bisect.bisect_left(offsets, after) : bisect.bisect_left(offsets, event.offset)]
            if after >= 0 and passed:
                yield Anomaly(f"{side(event.transaction, transaction)} skipped poll", f"{where}, and {passed[:3]} are there")
            states[event.consumer, place] = event.offset + 1, event.offset + 1, event.transaction


def side(transaction: str, before: str) -> str:
    """Whether two events are in the same transaction."""
    return "internal" if transaction and transaction == before else "external"
