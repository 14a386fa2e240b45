"""The verb share: a member of a share group (../README.md)."""

# Not its names: the earlier versions that other verbs run with have no share consumer.
import confluent_kafka
from library import error_fields
from librdkafka import connection
from speech import asked_to_leave, orders, report


def share(told: dict) -> None:
    settings = {**connection(told), "group.id": told["group"], "share.acknowledgement.mode": "explicit"}
    lines = orders()
    with confluent_kafka.ShareConsumer(settings) as consumer:
        consumer.subscribe(told["topics"])
        while not asked_to_leave(lines):
            for message in consumer.poll(0.2):
                if message.error():
                    raise confluent_kafka.KafkaException(message.error())
                count = message.delivery_count()
                action = message.value().decode().split(",")[:count][-1]
                report(job=message.key().decode(), count=count, did=action)
                if action == "hold":
                    lines.get()
                    return
                consumer.acknowledge(message, confluent_kafka.AcknowledgeType[action.upper()])
            for failure in filter(None, consumer.commit_sync().values()):
                report(**error_fields(failure.args[0]))
    report(left=True)
