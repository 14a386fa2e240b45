"""Share groups by raw requests: their lives, sessions, locks, acknowledgements and offsets, and the share coordinator.

The Java program wire.Shares asks both brokers the same; the answers are compared as those of the suite `wire`.
"""

from typing import Any

from harness import processes
from harness.nodes import kafka
from suites.protocol import wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"
SETTINGS = {
    "group.share.assignment.interval.ms": 0,
    "group.share.min.record.lock.duration.ms": 1000,
    "offsets.topic.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
}


def run(world: Any) -> None:
    wire.judge("share groups", answers(world.Node), answers(world.Oracle), DIFFERENCES)


def answers(Kind: Any) -> dict:
    """What a fresh broker answers."""
    with Kind(overrides=SETTINGS) as node:
        command = kafka.java("wire.Shares", "127.0.0.1", node.port, classes=kafka.compiled("wire"))
        return wire.parsed(processes.run(command, seconds=180).decode())


def with_reasons(_question: tuple, found: Any, expected: Any) -> bool:
    """Refusals have a message where Kafka's have none."""
    return all(place.endswith("errorMessage is text, of Kafka None") for place in wire.places(found, expected))


def joined_ranges(question: tuple, found: Any, expected: Any) -> bool:
    """The same offsets with the same delivery counts."""

    def acquired(answer: Any) -> list[tuple[int, int]]:
        ranges = [it for topic in answer["responses"] for part in topic["partitions"] for it in part["acquiredRecords"]]
        return [(offset, it["deliveryCount"]) for it in ranges for offset in range(it["firstOffset"], it["lastOffset"] + 1)]

    is_same = wire.without(found, "acquiredRecords") == wire.without(expected, "acquiredRecords")
    return question[0] == "SHARE_FETCH" and is_same and acquired(found) == acquired(expected)


def current_start(question: tuple, found: Any, expected: Any) -> bool:
    return question[2].startswith("all is done") and wire.without(found, "startOffset") == wire.without(expected, "startOffset")


DIFFERENCES = [
    ("refusals-with-reasons", with_reasons),
    ("joined-ranges", joined_ranges),
    ("current-start-offset", current_start),
    ("kafka-stumbles", wire.kafka_stumbles),
]
