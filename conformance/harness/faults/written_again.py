"""Records that librdkafka's idempotent producer has written twice by itself (its issue 4953).

Where one partition answers OUT_OF_ORDER_SEQUENCE_NUMBER, as Kafka's brokers do behind a batch that was refused before,
librdkafka raises the epoch of the producer for all partitions. What another partition has not acknowledged by then is sent
again in the new epoch. It may be there already, and no broker can tell: sequence numbers begin anew. So a second copy is
librdkafka's if the epoch of its producer is newer than the first one's, and the broker's mistake if it is the same.
"""

from collections.abc import Iterable
from typing import NamedTuple

from harness.clients import kcat
from harness.faults import replicas
from harness.nodes import clusters


class Written(NamedTuple):
    """A number that a producer has sent, and where it is."""

    partition: int
    offset: int
    number: int
    producer_epoch: int


def copies(records: Iterable[Written]) -> set[tuple[int, int]]:
    """The places (partition, offset) of records that an older epoch wrote before; `records` are in the order of offsets."""
    newest: dict[tuple[int, int], int] = {}
    found = set()
    for record in records:
        place = record.partition, record.number
        if record.producer_epoch > newest.get(place, record.producer_epoch):
            found.add((record.partition, record.offset))
        newest[place] = record.producer_epoch
    return found


def copies_in(cluster: clusters.Cluster, topic: str) -> set[tuple[int, int]]:
    """The same of a topic to which one kcat has sent numbers, by what the leaders have in their files."""
    epochs = {}
    for each in cluster.partitions(topic):
        leader = cluster.broker(each.leader)
        replica = replicas.Replica(leader.name, leader.log_of(topic, each.index))
        for batch in replica.batches(0, 1 << 62):
            epochs.update({(each.index, offset): batch.producer_epoch for offset in range(batch.base, batch.last + 1)})
    lines = (map(int, line.split()) for line in kcat.consume(cluster, topic, format="%p %o %s\\n"))
    found = copies(Written(partition, offset, number, epochs[partition, offset]) for partition, offset, number in lines)
    if found:
        print(f"       {topic}: librdkafka has written {len(found)} records twice, the second time in a newer epoch", flush=True)
    return found
