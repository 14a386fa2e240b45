"""Clients without rights: Milena's answers to them are those of Apache Kafka with its StandardAuthorizer.

The Java program wire.Strangers makes a request of every API that a listener advertises, at every stable version, from Kafka's
schemas. A user without any access rule sends it to a broker's listener and to a controller's. The answers are compared as those
of the suite `wire`. The program also fetches as a follower, which only brokers may.
"""

from concurrent.futures import ThreadPoolExecutor

from harness import processes
from harness.checks import case, equal
from harness.clients import refusals
from harness.clients.wire import create_topic
from harness.nodes import brokers, kafka, listeners
from harness.security import protection
from suites.protocol import share_groups, wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"


def run(world):
    with ThreadPoolExecutor() as both:
        found, expected = both.map(answers, (world.Node, world.Oracle))
    for listener in ("clients", "controllers"):
        # The answers to API_VERSIONS are compared as well: they show which APIs only one of them advertises.
        advertised = {question[0] for question in found[listener]} & {question[0] for question in expected[listener]}
        ours, theirs = (
            {question: answer for question, answer in told[listener].items() if question[0] in advertised}
            for told in (found, expected)
        )
        wire.judge(f"rights of {listener}", ours, theirs, [*wire.DIFFERENCES, ("refusals-with-reasons", of_share_groups)])
    for kind in dict.fromkeys((world.Node, world.Oracle)):
        with case(f"{kind.__name__}: a denied topic has one result when the whole request is refused"):
            refused_topics(kind)


def refused_topics(kind: type[brokers.Node]) -> None:
    """Only the topic `b` may be created and altered. docs/differences.md lists the answer to CreatePartitions."""
    with kind(overrides={**protection.AUTHORIZER, "allow.everyone.if.no.acl.found": "true"}) as node:
        for rule in ("--topic a --operation Read", "--cluster --operation ClusterAction"):
            kafka.tool("kafka-acls", "--bootstrap-server", node.bootstrap, "--add", "--allow-principal", "User:*", *rule.split())
        too_many = refusals.POLICY_VIOLATION
        equal(refusals.create_topics(node.port), [(b"a", too_many), (b"b", too_many)], "CreateTopics")
        create_topic(node.port, "b", 1, {})
        denied = too_many if isinstance(node, brokers.Oracle) else refusals.TOPIC_AUTHORIZATION_FAILED
        equal(refusals.create_partitions(node.port), [(b"a", denied), (b"b", too_many)], "CreatePartitions")


def answers(Kind):
    """What a fresh broker answers strangers, on the listeners for clients and for controllers."""
    node = listeners.add(Kind(), SECURE="SASL_PLAINTEXT", CONTROLLER="SASL_PLAINTEXT")
    with listeners.add_users(node, "ann", "bob"):
        return {
            who: strangers(node, node.ports[name], who) for who, name in (("clients", "SECURE"), ("controllers", "CONTROLLER"))
        }


def strangers(node, port, listener):
    """The answers of one listener."""
    arguments = ("127.0.0.1", node.port, port, listener)
    command = kafka.java("wire.Strangers", *arguments, classes=kafka.compiled("wire"))
    return wire.parsed(processes.run(command, seconds=300).decode())


def of_share_groups(question: tuple, found: object, expected: object) -> bool:
    return question[0].startswith("SHARE_") and share_groups.with_reasons(question, found, expected)
