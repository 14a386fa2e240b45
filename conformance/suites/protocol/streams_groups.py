"""Streams groups by raw requests: cases, random topologies and random lives of members, and the records that they leave.

The Java program wire.Streams asks both brokers the same; the answers are compared as those of the suite `wire`. The oracle is
always the newest: Kafka 4.3 has no static members, and another assignor.
"""

from typing import Any

from harness import processes
from harness.nodes import kafka
from harness.nodes.clusters import Cluster
from suites.protocol import wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"
SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    "group.streams.assignment.interval.ms": 0,
    "group.streams.initial.rebalance.delay.ms": 0,
    "group.streams.max.session.timeout.ms": 3_600_000,
    "group.streams.session.timeout.ms": 3_600_000,
    "group.streams.max.size": 10,
    "group.streams.topology.description.plugin.class": "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin",
    "offsets.topic.num.partitions": 1,
}
TASKS = ("activeTasks", "standbyTasks", "warmupTasks")


def run(world: Any) -> None:
    seeds = world.amount(200, 30)
    wire.judge("streams groups", answers(world.target, seeds), answers("oracle", seeds), DIFFERENCES)


def answers(kind: str, seeds: int) -> dict:
    """What a fresh broker answers."""
    cluster = Cluster([kind], (), overrides=SETTINGS)
    cluster.kafka_version = kafka.NEWEST
    with cluster:
        command = kafka.java("wire.Streams", "127.0.0.1", cluster.broker(1).port, seeds, classes=kafka.compiled("wire"))
        return wire.parsed(processes.run(command, seconds=900).decode())


def tasks_told_again(_question: tuple, found: Any, expected: Any) -> bool:
    """The random members run what they are told, so wrong tasks would change the later answers."""
    return isinstance(found, dict) and {**found, **dict.fromkeys(TASKS)} == expected


def static_member_again(question: tuple, found: Any, _expected: Any) -> bool:
    return question[2] == "static, the same member" and found["errorCode"] == 0


DIFFERENCES = [
    ("tasks-told-again", tasks_told_again),
    ("static-member-again", static_member_again),
    ("kafka-stumbles", wire.kafka_stumbles),
]
