"""Confluent's serializers with an idempotent producer, for the suite `schema-validation`.

Arguments: the URL of the registry, the brokers, a topic, and a name strategy. Prints the outcome of each record, by name.
"""

import json
import sys
from typing import Any

from confluent_kafka import Producer, schema_registry
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from program import order_class

url, bootstrap, topic, strategy = sys.argv[1:]
registry = schema_registry.SchemaRegistryClient({"url": url})
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "compression.type": "lz4"})
outcomes: dict[str, str] = {}


def send(name: str, **record: Any) -> None:
    producer.produce(topic, on_delivery=lambda error, _: outcomes.update({name: error.name() if error else "ok"}), **record)
    producer.flush(60)


Order = order_class()
avro = json.dumps({"type": "record", "name": "Order", "fields": [{"name": "id", "type": "int"}]})
for place in ("prefix", "header"):
    conf = {
        "subject.name.strategy": getattr(schema_registry, f"{strategy}_subject_name_strategy"),
        "schema.id.serializer": getattr(schema_registry, f"{place}_schema_id_serializer"),
    }
    for kind, serializer, data in (
        ("avro", AvroSerializer(registry, avro, conf=conf), {"id": 1}),
        ("json", JSONSerializer('{"title": "Order"}', registry, conf=conf), {"id": 1}),
        ("protobuf", ProtobufSerializer(Order, registry, conf=conf), Order(id=1)),
    ):
        headers: list[tuple[str, bytes]] = []
        key, value = (serializer(data, SerializationContext(topic, it, headers)) for it in (MessageField.KEY, MessageField.VALUE))
        send(f"good {kind} {place}", key=key, value=value, headers=headers)
    send(f"good tombstone {place}", key=key, headers=headers)
    send(f"bad key {place}", key=b"plain", value=value, headers=headers[1:])
    send(f"bad GUID {place}", value=value, headers=[*headers, ("__value_schema_id", b"\1" + bytes(16))])
json.dump(outcomes, sys.stdout)
