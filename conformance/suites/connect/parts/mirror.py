"""MirrorMaker 2 copies records, topic settings and the offsets of groups from Apache Kafka to the node under test, and back."""

import json
import re
from collections.abc import Callable
from typing import Any, NamedTuple

from harness import processes
from harness.checks import case, equal, titled
from harness.clients import kcat, wire
from harness.connect import workers
from harness.nodes import kafka
from harness.nodes.brokers import Node
from suites.connect.parts import page

TOPIC, PARTITIONS = "orders", 2
SETTINGS = {"retention.ms": "86400000", "max.message.bytes": "2000000"}
# In each partition. The first records are deleted before MirrorMaker starts, so that the copies get other offsets.
WRITTEN, DELETED, LATER = 300, 70, 5


class Flow(NamedTuple):
    """One direction; `alias` is the name of the source in the page's file."""

    alias: str
    source: Node
    target: Node

    @property
    def copy(self) -> str:
        return f"{self.alias}.{TOPIC}"

    @property
    def group(self) -> str:
        return f"readers-of-{self.alias}"


def play(world: Any) -> None:
    with world.Oracle() as apache, world.Node() as node:
        flows = {"from Kafka": Flow("kafka", apache, node), "to Kafka": Flow("milena", node, apache)}
        for flow in flows.values():
            fill(flow)
        properties = page.file("mirror.properties", {"localhost:9192": apache.bootstrap, "localhost:9092": node.bootstrap})
        with workers.MirrorMaker(properties, node.scratch) as maker:
            for title, flow in flows.items():
                with titled(title):
                    check(flow, maker)


def fill(flow: Flow) -> None:
    """Gives the source its topic, and a group that has read all of it."""
    wire.create_topic(flow.source.port, TOPIC, PARTITIONS, SETTINGS)
    write(flow, range(WRITTEN))
    cuts = flow.source.scratch / "cuts.json"
    partitions = [{"topic": TOPIC, "partition": index, "offset": DELETED} for index in range(PARTITIONS)]
    cuts.write_text(json.dumps({"version": 1, "partitions": partitions}))
    kafka.tool("kafka-delete-records", "--bootstrap-server", flow.source.bootstrap, "--offset-json-file", cuts)
    equal(len(read_as(flow.group, flow.source, TOPIC)), PARTITIONS * (WRITTEN - DELETED), "the records that the group has read")


def check(flow: Flow, maker: workers.MirrorMaker) -> None:
    def await_in_each_partition(offsets: Callable[[], list[int]], expected: int) -> None:
        processes.wait_until(lambda: offsets() == [expected] * PARTITIONS, 120, f"offset {expected}", maker.process, 0.2)

    ends = lambda: flow.target.end_offsets(flow.copy, PARTITIONS)
    committed = lambda: list(wire.committed_offsets(flow.target.port, flow.group, flow.copy, PARTITIONS).values())

    with case("records keep their partition, order, key, headers and time"):
        await_in_each_partition(ends, WRITTEN - DELETED)
        for index in range(PARTITIONS):
            records = lambda node, topic: kcat.consume(node, topic, "-p", index, format="%k %s %h %T\\n")
            equal(records(flow.target, flow.copy), records(flow.source, TOPIC), f"partition {index}")

    with case("the copy gets the settings of the topic and no others, and follows a change"):
        equal(settings_of(flow.target, flow.copy), SETTINGS, "the settings")
        configs(flow.source, TOPIC, "--alter", "--add-config", "retention.ms=172800000")
        is_changed = lambda: settings_of(flow.target, flow.copy) == SETTINGS | {"retention.ms": "172800000"}
        processes.wait_until(is_changed, 120, "the changed setting", maker.process, 1)

    with case("a group continues in the copy at its translated offsets"):
        await_in_each_partition(committed, WRITTEN - DELETED)
        unread = write(flow, range(WRITTEN, WRITTEN + LATER))
        await_in_each_partition(ends, WRITTEN - DELETED + LATER)
        equal(sorted(read_as(flow.group, flow.target, flow.copy)), unread, "what the group reads")


def write(flow: Flow, numbers: range) -> list[bytes]:
    """Writes a record for each number into each partition of the source, and returns them as KEY:VALUE."""
    written = []
    for index in range(PARTITIONS):
        lines = [f"{index}-{number}:order {number}".encode() for number in numbers]
        kcat.produce(flow.source, TOPIC, lines, "-p", index, "-K:", "-H", f"origin={flow.alias}")
        written += lines
    return written


def read_as(group: str, node: Node, topic: str) -> list[bytes]:
    """Reads to the end as a member of a group, and commits."""
    return kcat.run(node, "-G", group, "-qe", "-X", "auto.offset.reset=earliest", "-f", "%k:%s\\n", topic).splitlines()


def settings_of(node: Node, topic: str) -> dict[str, str]:
    """The settings that a topic has of its own."""
    return dict(re.findall(r"(?m)^ +(\S+?)=(\S*) sensitive", configs(node, topic, "--describe")))


def configs(node: Node, topic: str, *arguments: str) -> str:
    return kafka.tool("kafka-configs", "--bootstrap-server", node.bootstrap, "--topic", topic, *arguments)
