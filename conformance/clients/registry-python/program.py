"""Confluent's serializers for Python: `write` and `read` of ../README.md."""

import json
import sys
from typing import Any

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory


def order_class() -> Any:
    """What protoc would generate. The serializer registers the imported file by itself, and refers to it."""
    fields = [{"name": "id", "number": 1, "type": "TYPE_INT32"}, {"name": "item", "number": 2, "type": "TYPE_STRING"}]
    fields.append({"name": "note", "number": 3, "type": "TYPE_MESSAGE", "type_name": ".shop.Note"})
    order = {"name": "Order", "field": [{**field, "label": "LABEL_OPTIONAL"} for field in fields]}
    pool = descriptor_pool.DescriptorPool()
    for file in (
        {"name": "shop/note.proto", "message_type": [{"name": "Note"}]},
        {"name": "order.proto", "dependency": ["shop/note.proto"], "message_type": [order]},
    ):
        pool.Add(descriptor_pb2.FileDescriptorProto(syntax="proto3", package="shop", **file))
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def write(registry: SchemaRegistryClient, task: dict[str, Any]) -> str:
    context = SerializationContext(task["topic"], MessageField.VALUE)
    if task["type"] == "PROTOBUF":
        order = order_class()
        return ProtobufSerializer(order, registry)(order(**task["value"]), context).hex()
    kind = AvroSerializer if task["type"] == "AVRO" else JSONSerializer
    return kind(schema_registry_client=registry, schema_str=task["schema"])(task["value"], context).hex()


def read(registry: SchemaRegistryClient, task: dict[str, Any]) -> Any:
    context, data = SerializationContext(task["topic"], MessageField.VALUE), bytes.fromhex(task["bytes"])
    if task["type"] == "PROTOBUF":
        return json_format.MessageToDict(ProtobufDeserializer(order_class(), schema_registry_client=registry)(data, context))
    kind = AvroDeserializer if task["type"] == "AVRO" else JSONDeserializer
    return kind(schema_registry_client=registry, schema_str=None)(data, context)


if __name__ == "__main__":
    verb, client = {"write": write, "read": read}[sys.argv[1]], SchemaRegistryClient({"url": sys.argv[2]})
    json.dump([verb(client, task) for task in json.load(sys.stdin)], sys.stdout)
