"""The topics around a bus, through librdkafka."""

import json
import time
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from harness import processes
from harness.checks import equal, true
from harness.connect.rest import SECONDS
from harness.rules.buses import eventually
from harness.rules.packages import library


class Record(NamedTuple):
    value: bytes | None
    key: bytes | None = None
    headers: Mapping[str, str] = {}
    # For a producer, these defaults leave the choice to the library.
    partition: int = -1
    timestamp_ms: int = 0

    @property
    def id(self) -> str:
        """Of a CloudEvent in binary mode."""
        return self.headers["ce_id"]

    def json(self) -> Any:
        return json.loads(self.value or b"null")


class Topics:
    def __init__(self, bootstrap: str):
        self.kafka, self.requests = library("confluent_kafka"), library("confluent_kafka.admin")
        self.config = {"bootstrap.servers": bootstrap, "allow.auto.create.topics": False, "log_level": 0}
        self.admin = self.requests.AdminClient(self.config)

    def names(self, prefix: str) -> list[str]:
        return sorted(name for name in self.admin.list_topics(timeout=SECONDS).topics if name.startswith(prefix))

    def partitions(self, topic: str) -> list[Any]:
        """Those with a leader."""
        known = self.admin.list_topics(timeout=SECONDS).topics.get(topic)
        return [self.kafka.TopicPartition(topic, at) for at, it in known.partitions.items() if it.leader >= 0] if known else []

    def create(self, topic: str, settings: Mapping[str, object] | None = None) -> None:
        self.admin.create_topics([self.requests.NewTopic(topic, 1, config=dict(settings or {}))])[topic].result()
        self.await_partitions(topic, 1)

    def grow(self, topic: str, partitions: int) -> None:
        self.admin.create_partitions([self.requests.NewPartitions(topic, partitions)])[topic].result()
        self.await_partitions(topic, partitions)

    def delete(self, topic: str) -> None:
        self.admin.delete_topics([topic])[topic].result()

    def await_partitions(self, topic: str, count: int) -> None:
        eventually(lambda: len(self.partitions(topic)), count, f"the partitions of {topic}")

    def setting(self, topic: str, key: str) -> str:
        (described,) = self.admin.describe_configs([self.requests.ConfigResource("topic", topic)]).values()
        return described.result()[key].value

    def configure(self, topic: str, key: str, value: object) -> None:
        entry = self.requests.ConfigEntry(key, str(value), incremental_operation=self.requests.AlterConfigOpType.SET)
        resource = self.requests.ConfigResource("topic", topic, incremental_configs=[entry])
        self.admin.incremental_alter_configs([resource])[resource].result()
        eventually(lambda: self.setting(topic, key), str(value), key)

    def empty(self, topic: str) -> None:
        """Deletes all records, as retention would."""
        ends = [self.kafka.TopicPartition(topic, at, end) for at, end in self.ends(topic).items()]
        for deleted in self.admin.delete_records(ends).values():
            deleted.result()

    def ends(self, topic: str) -> dict[int, int]:
        """They include open transactions."""
        processes.wait_until(lambda: self.partitions(topic), SECONDS, f"the topic {topic}", pause=0.1)
        listed = self.admin.list_offsets({it: self.requests.OffsetSpec.latest() for it in self.partitions(topic)})
        return {it.partition: end.result().offset for it, end in listed.items()}

    def producer(self, settings: Mapping[str, object] | None = None) -> Any:
        return self.kafka.Producer({**self.config, "message.max.bytes": 32 << 20, **(settings or {})})

    def write(self, topic: str, records: Iterable[Record], producer: Any = None) -> None:
        producer, errors = self.producer({"max.in.flight": 1}) if producer is None else producer, []
        for it in records:
            place = {"partition": it.partition, "timestamp": it.timestamp_ms}
            producer.produce(topic, it.value, it.key, headers=it.headers, callback=lambda error, _: errors.append(error), **place)
        equal((producer.flush(SECONDS), [error for error in errors if error][:1]), (0, []), "what is not written")

    def read(self, topic: str, isolation: str = "read_committed") -> list[Record]:
        """All records. It waits for the transactions that are open now."""
        return [record for _, record in self.read_with_offsets(topic, isolation)]

    def read_with_offsets(self, topic: str, isolation: str = "read_committed") -> list[tuple[int, Record]]:
        settings = {"group.id": "reader", "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 20}
        consumer = self.kafka.Consumer({**self.config, **settings, "isolation.level": isolation})
        ends, records, deadline = self.ends(topic), [], time.monotonic() + SECONDS
        consumer.assign([self.kafka.TopicPartition(topic, at, self.kafka.OFFSET_BEGINNING) for at in ends])
        while ends and time.monotonic() < deadline:
            if (it := consumer.poll(1)) is None:
                continue
            if not it.error():
                headers = {name: value.decode() for name, value in it.headers() or []}
                records.append((it.offset(), Record(it.value(), it.key(), headers, it.partition(), it.timestamp()[1])))
            elif it.error().code() == self.kafka.KafkaError._PARTITION_EOF and it.offset() >= ends.get(it.partition(), 0):
                ends.pop(it.partition(), None)
        consumer.close()
        true(not ends, f"{topic} cannot be read to its end")
        return records

    def await_records(self, topic: str, count: int) -> list[Record]:
        processes.wait_until(lambda: len(self.read(topic)) >= count, SECONDS, f"{count} records in {topic}", pause=0.3)
        return self.read(topic)
