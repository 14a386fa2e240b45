"""Quotas on partitions (KIP-599) and on new connections (KIP-612): Milena refuses and delays what Apache Kafka does.

The Java program wire.PartitionQuotas creates and deletes partitions until it is refused, at every version. The answers are
compared as those of the suite `wire`, except for the times that clients are told to wait: these are about the same.
"""

import socket
import struct
import time
from concurrent.futures import ThreadPoolExecutor

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import kafka
from suites.commands.admin_tools import SERVER, Pair
from suites.protocol import wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"

# How much waits may differ: Kafka's first answers take long.
WAIT_MS = 1_500
API_VERSIONS = struct.pack(">ihhih", 10, 18, 0, 1, -1)
UNLIMITED = 1_000_000


def run(world):
    with ThreadPoolExecutor() as both:
        found, expected = both.map(partitions, (world.Node, world.Oracle))
    for question, answer in expected.items():
        align(found.get(question), answer)
    wire.judge("quotas", found, expected, [])
    with world.Node() as node, world.Oracle() as oracle:
        addresses(Pair(node, oracle))
        listeners(Pair(node, oracle))


def partitions(Kind):
    """What a fresh broker answers a client that creates and deletes many partitions."""
    with Kind() as node:
        command = kafka.java("wire.PartitionQuotas", "127.0.0.1", node.port, classes=kafka.compiled("wire"))
        return wire.parsed(processes.run(command, seconds=300).decode())


def align(answer, expected):
    """Takes over the expected wait if the answer has about the same; none and some are never the same."""
    if isinstance(answer, dict) and isinstance(expected, dict):
        found_ms, expected_ms = answer.get("throttleTimeMs", 0), expected.get("throttleTimeMs", 0)
        if found_ms and expected_ms and abs(found_ms - expected_ms) <= WAIT_MS:
            answer["throttleTimeMs"] = expected_ms


def addresses(both):
    """Connections of addresses above their rate are closed."""
    # The tools themselves connect from 127.0.0.1.
    rates = [("--entity-name", "127.0.0.1", UNLIMITED), ("--entity-name", "127.0.0.2", 2), ("--entity-default", None, 1)]
    with case("quotas: kafka-configs sets the rates of addresses and their default"):
        for which, name, rate in rates:
            entity = [which] if name is None else [which, name]
            limit = ("--add-config", f"connection_creation_rate={rate}")
            both.same("kafka-configs", *SERVER, "--alter", "--entity-type", "ips", *entity, *limit)
    for address, rate in (("127.0.0.2", 2), ("127.0.0.3", 1)):
        with case(f"quotas: {address} may open {rate} connections a second, and ten times as many after a pause"):
            found, expected = side_by_side(both, lambda node: served(node, address, 40))
            equal(found, expected, "the number of served connections")
            equal(found, 10 * rate, "the number of served connections")
    with case("quotas: 127.0.0.1 has its own rate"):
        found, expected = side_by_side(both, lambda node: served(node, "127.0.0.1", 40))
        equal((found, expected), (40, 40), "the number of served connections")


def listeners(both):
    """Connections of a listener or a broker above its rate wait."""
    for key, entity in (
        ("listener.name.plaintext.max.connection.creation.rate", ("--entity-name", "1")),
        ("max.connection.creation.rate", ("--entity-default",)),
    ):
        with case(f"quotas: {key} delays connections while the node runs"):
            broker = ("--alter", "--entity-type", "brokers", *entity)
            both.same("kafka-configs", *SERVER, *broker, "--add-config", f"{key}=1")
            found, expected = side_by_side(both, lambda node: seconds_to_connect(node, 5, is_limited=True))
            print(f"       5 connections take {found:.1f} s, with Kafka {expected:.1f} s", flush=True)
            true(abs(found - expected) < 1.5, f"{found:.1f} s, with Kafka {expected:.1f} s")
            both.same("kafka-configs", *SERVER, *broker, "--delete-config", key)
            found, expected = side_by_side(both, lambda node: seconds_to_connect(node, 5, is_limited=False))
            true(max(found, expected) < 1, f"without the limit {found:.1f} s, with Kafka {expected:.1f} s")


def side_by_side(both, measure):
    """What a function returns for the node under test and for the oracle."""
    with ThreadPoolExecutor(2) as pool:
        return tuple(pool.map(measure, (both.node, both.oracle)))


def served(node, address, count):
    """How many of the connections that an address opens at once are served."""
    opened = [connect(node, address) for _ in range(count)]
    return sum(map(is_answered, opened))


def seconds_to_connect(node, count, is_limited):
    """How long it takes to be served on so many connections, one after the other, once the limit applies or does not any more."""
    # Kafka applies it a moment after it has answered. So many connections meanwhile make each further one wait for a second.
    applies = lambda: (seconds(lambda: is_answered(connect(node, "127.0.0.1"))) > 0.5) == is_limited
    processes.wait_until(applies, 60, f"the rate of connections to the {node.name} changed")
    return seconds(lambda: [is_answered(connect(node, "127.0.0.1")) for _ in range(count)])


def seconds(work):
    """How long something takes."""
    begun = time.monotonic()
    work()
    return time.monotonic() - begun


def connect(node, address):
    """A connection from an address of this machine, with a request."""
    connection = socket.create_connection(("127.0.0.1", node.port), timeout=60, source_address=(address, 0))
    connection.sendall(API_VERSIONS)
    return connection


def is_answered(connection):
    """Whether the request was answered, rather than the connection closed; closes it."""
    with connection:
        try:
            return len(connection.recv(4)) > 0
        except ConnectionError:
            return False
