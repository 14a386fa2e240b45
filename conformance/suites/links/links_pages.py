"""The examples of docs/migrate.md, from a Kafka with ZooKeeper, and of docs/standby.md."""

import os
from typing import Any

from harness.checks import case, guaranteed
from harness.clients import kcat, wire
from harness.connect.examples import Terminal
from harness.nodes import brokers, zookeeper
from harness.nodes.links import committed, lines, same_bytes

MILENA_ONLY = "Kafka has no links"


def run(world: Any) -> None:
    variables = {"PATH": os.environ["PATH"]}
    with case("a cluster with ZooKeeper moves in"), zookeeper.OldKafka("2.8.2") as old, brokers.Milena() as new:
        wire.create_topic(old.port, "orders", 1, {})
        kcat.produce(old, "orders", lines(10))
        kcat.run(old, "-G", "billing", "-X", "auto.offset.reset=earliest", "-c", "4", "-q", "orders")
        terminal = Terminal(new, variables)
        terminal.follow("link-move-in", {"old:9092": old.bootstrap, "new:9092": new.bootstrap})
        terminal.follow("link-cut-over", {"new:9092": new.bootstrap})
        guaranteed(kcat.run(new, "-G", "billing", "-e", "-q", "orders").splitlines(), lines(6, 4), "what the group reads")
    with case("a standby takes over, and gives back"), brokers.Milena() as main, brokers.Milena() as standby:
        wire.create_topic(main.port, "orders", 1, {})
        kcat.produce(main, "orders", lines(10))
        terminal, both = Terminal(main, variables), {"main:9092": main.bootstrap, "standby:9092": standby.bootstrap}
        terminal.follow("link-standby", both)
        with main.away(main.kill):
            terminal.follow("link-fail-over", {"standby:9092": standby.bootstrap})
        terminal.follow("link-fail-back", both)
        terminal.follow("link-follow-again", both)
        kcat.produce(main, "orders", [b"written in the main cluster again"])
        same_bytes(main.data, [standby.data], "orders")
        guaranteed(len(committed(standby, "orders")), 12, "the records")
