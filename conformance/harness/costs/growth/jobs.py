"""The CPU-seconds of jobs whose cost could grow faster than their size. Each has new servers, except for the command."""

import contextlib
import json
import struct
import time
from collections.abc import Sequence

from harness import checks, processes
from harness.clients import kcat, wire
from harness.clients.raw_client import RawClient
from harness.costs import registry_costs, security_costs
from harness.costs.growth import pitching, slopes
from harness.costs.growth.site import SECONDS, Site
from harness.costs.registry_costs import Request
from harness.jms import remote, servers
from harness.nodes import brokers, consoles
from harness.nodes.links import Link, milena
from harness.nodes.registries import Registry

WIDE_ROWS = 1_000
REPLIES = 20
DESCRIBE_ACLS = 29
# An idle link reads the settings of its topics once in this time.
LINK_SECONDS = 30
# The waits for the disk would make a job long, and cost little CPU time.
UNSYNCED = {"milena.replica.durability": "page-cache"}


def wide_csv(site: Site, columns: int) -> float:
    """All columns are optional numbers, and every other one is empty in all rows."""
    names, file = [f"c{at}" for at in range(columns)], site.node.scratch / "wide.csv"
    file.write_text(f"{','.join(names)}\n" + f"{','.join('' if at % 2 else '7' for at in range(columns))}\n" * WIDE_ROWS)
    with site.receiving(WIDE_ROWS, "avro") as topic:
        site.registry.call("POST", f"/subjects/{topic}-value/versions", {"schema": optional_numbers(names)})
        return site.milena("produce", topic, file, "--csv", f"--schema={topic}-value", "--registry", site.registry_url)[0]


def optional_numbers(names: Sequence[str]) -> str:
    fields = [{"name": name, "type": ["null", "long"], "default": None} for name in names]
    return json.dumps({"type": "record", "name": "Row", "fields": fields})


def versions(_: Site, count: int) -> float:
    """Each version replaces one of eleven fields."""
    schemas = [optional_numbers([f"c{at}" for at in (*range(10), 10 + number)]) for number in range(count)]
    return registered([("rows", schema) for schema in schemas], "/subjects/rows/versions")


def subjects(_: Site, count: int) -> float:
    return registered([(f"t{number}-value", pitching.SCHEMAS["avro"]["schema"]) for number in range(count)], "/subjects")


def registered(schemas: Sequence[tuple[str, str]], listing: str) -> float:
    """Registers schemas under their subjects, one at a time. Afterwards, the path `listing` must have an entry for each."""
    registry = Registry()
    requests = [Request(f"/subjects/{subject}/versions", json.dumps({"schema": text}).encode()) for subject, text in schemas]
    with brokers.Milena(overrides={"milena.registry.listener": registry.listener, **UNSYNCED}) as node:
        processes.wait_until(lambda: processes.answers(registry.port), 60, "the registry listens", alive=node.process)
        # The first write creates the registry's topic.
        registry.call("PUT", "/config", {"compatibility": "BACKWARD"})
        server = registry_costs.Server(node.name, registry.port, node.pid)
        seconds = processes.cpu_spent(node.pid, lambda: list(server.answers(requests, connections=1)))
        checks.equal(len(registry.call("GET", listing)), len(schemas), f"the entries of {listing}")
    return float(seconds)


def acls(_: Site, count: int) -> float:
    with brokers.Milena(overrides=consoles.WITH_ACLS) as node, RawClient(node.port) as client:

        def create() -> None:
            for number in range(count):
                security_costs.add_rules(client, [(f"topic-{number // 3}", f"app-{number}")])

        seconds = processes.cpu_spent(node.pid, create)
        # DescribeAcls version 1, with a filter that matches all.
        listed = lambda: client.ask(DESCRIBE_ACLS, 1, struct.pack(">bhbhhbb", 1, -1, 1, -1, -1, 1, 1)).count(b"User:app-")
        processes.wait_until(lambda: listed() == count, 60, "all ACLs are listed", pause=0.1)
    return float(seconds)


def replies(site: Site, backlog: int) -> float:
    """The JMS server and its broker. Each reply is behind the backlog, and has a new consumer with a selector."""
    with (
        brokers.Milena(overrides={"group.initial.rebalance.delay.ms": 0}) as node,
        servers.Server(node.bootstrap) as server,
        remote.Jvm() as jvm,
        jvm.session(server.url) as session,
    ):
        queue = session.createQueue("replies")
        producer = session.createProducer(queue)
        kcat.run(node, "-P", "-t", "replies", "-H", "JMSCorrelationID=abandoned", "-l", site.table(backlog).json)
        checks.equal(node.end_offsets("replies", 1), [backlog], "the backlog")

        def exchange() -> None:
            for id in (f"request-{number}" for number in range(REPLIES)):
                message = session.createTextMessage(id)
                message.setJMSCorrelationID(id)
                producer.send(message)
                consumer = session.createConsumer(queue, f"JMSCorrelationID = '{id}'")
                reply = consumer.receive(remote.WAIT_MS)
                checks.equal(reply and reply.getText(), id, "the reply")
                consumer.close()

        return slopes.spent([node, server], exchange) / 1000


def idle_link(_: Site, count: int) -> float:
    """The source and the target together, while nobody writes. Afterwards, the link must still copy a record."""
    topics = [f"topic-{number}" for number in range(count)]
    with contextlib.ExitStack() as stack:
        source, target = (stack.enter_context(brokers.Milena(overrides=UNSYNCED)) for _ in range(2))
        for first in range(0, count, 500):
            milena(source, "topic", "create", *topics[first : first + 500], "--partitions", 1, "--timeout", "2m")
        link = Link(target)
        link.do("create", "--from", source.bootstrap)

        def copy_record(end: int) -> None:
            kcat.produce(source, topics[-1], [b"record"])
            processes.wait_until(lambda: target.end_offsets(topics[-1], 1) == [end], SECONDS, "the copy", pause=0.1)

        link.until("all topics are mirrored", lambda it: len(it["partitions"]) == count)
        processes.wait_until(lambda: all(wire.partitions_served(target.port, it, 1) for it in topics), SECONDS, "all mirrors")
        copy_record(1)
        seconds = slopes.spent([source, target], lambda: time.sleep(LINK_SECONDS)) / 1000
        copy_record(2)
    return seconds


def one_core(_: Site, __: int) -> float:
    return LINK_SECONDS
