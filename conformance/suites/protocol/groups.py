"""Groups of both protocols and committed offsets, by raw requests: every API at every version, in the lives of groups.

The Java program wire.Groups asks both brokers the same, which rebalance and assign without delay; the answers are compared
as those of the suite `wire`. What fits into a batch of __consumer_offsets fits on both sides, to the byte.
"""

from harness import processes
from harness.nodes import kafka
from suites.protocol import wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"


def run(world):
    wire.judge("groups", answers(world.Node), answers(world.Oracle), DIFFERENCES)


def answers(Kind):
    """What a fresh broker answers."""
    at_once = {"group.initial.rebalance.delay.ms": 0, "group.consumer.assignment.interval.ms": 0}
    with Kind(overrides=at_once) as node:
        command = kafka.java("wire.Groups", "127.0.0.1", node.port, classes=kafka.compiled("wire"))
        return wire.parsed(processes.run(command, seconds=180).decode())


def large_deletions(question, found, expected):
    return question[2] == "of more than a batch"


def later_epochs(question: tuple, found: object, expected: object) -> bool:
    """Since Kafka 4.4 a change of the assignor begins an epoch, and a group that becomes empty gets its assignment at once."""
    if kafka.VERSION == kafka.NEWEST or not question[0].startswith("CONSUMER_GROUP_"):
        return False
    if question[2] in ("empty", "static, gone"):
        epochs = ["assignmentEpoch"]
    elif question[2] in ("uniform", "no word of it", "range, again", "of three"):
        epochs = ["assignmentEpoch", "groupEpoch", "memberEpoch"]
    else:
        return False
    return wire.without(found, *epochs) == wire.without(expected, *epochs)


DIFFERENCES = [("large-deletions", large_deletions), ("later-release", later_epochs)]
