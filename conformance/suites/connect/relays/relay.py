"""A source and a sink in a row, on two workers that are killed and paused while numbers pass through."""

import contextlib
import random
from collections.abc import Callable, Iterator, Mapping, Sequence

from harness import processes
from harness.checks import case, equal
from harness.clients import wire
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from suites.connect.sinks.pipe import IMPATIENT, Bench, Pipe

NAMES = ("source", "sink")


@contextlib.contextmanager
def source(bench: Bench, name: str, config: Mapping[str, str]) -> Iterator[Pipe]:
    """A source, which may fail at once, and a topic of the same name."""
    wire.create_topic(bench.node.port, name, 1, {})
    bench.worker.rest.call("POST", "/connectors", {"name": name, "config": {**config, **IMPATIENT}})
    try:
        yield Pipe(bench, name)
    finally:
        bench.worker.rest.delete(name)


def await_line(worker: Worker, words: str) -> None:
    processes.wait_until(lambda: worker.said(words), 120, f"{words} in the log", pause=0.1)


class Relay:
    """`feed` gives numbers to the system of the source, and `arrived` lists those in the system of the sink."""

    def __init__(self, node: Node, group: Sequence[Worker], feed: Callable[[range], None], arrived: Callable[[], list[int]]):
        self.node, self.group, self.feed, self.arrived = node, group, feed, arrived
        self.rest, self.count, self.chance = group[0].rest, 0, random.Random(1)

    def create(self, *configs: Mapping[str, str]) -> None:
        for name, config in zip(NAMES, configs):
            self.rest.create({"name": name, "config": {**config, **IMPATIENT}})

    def disturb(self, kills: int, pauses: int) -> None:
        with case(f"every number arrives after each of {kills} kills of a worker"):
            for turn in range(kills):
                victim = self.choose_victim(NAMES[turn % 2])
                victim.kill()
                self.pass_numbers()
                victim.start()

        with case(f"a worker returns {pauses} times after its tasks have moved"):
            for turn in range(pauses):
                with self.choose_victim(NAMES[turn % 2]).paused():
                    self.pass_numbers()
            self.pass_numbers()

        with case("the broker stops and returns"):
            self.grow()
            self.node.stop()
            self.grow()
            self.node.start()
            self.pass_numbers()

    def choose_victim(self, name: str) -> Worker:
        """The worker of a connector's last task, when the first of further numbers are in the topic `relay`."""
        self.pass_numbers()
        owner = self.rest.statuses(name)[-1]["worker_id"]
        survivor, victim = sorted(self.group, key=lambda worker: worker.id == owner)
        self.rest, before = survivor.rest, self.node.end_offsets("relay", 1)
        self.grow()
        processes.wait_until(lambda: self.node.end_offsets("relay", 1) > before, 120, "further records", pause=0.02)
        return victim

    def pass_numbers(self) -> None:
        """Feeds further numbers, and waits until none is missing."""
        self.grow()

        def have_arrived() -> bool:
            equal([each for each in self.rest.statuses("sink") if each["state"] == "FAILED"], [], "what has failed")
            return set(self.arrived()) == set(range(self.count))

        self.rest.wait_until("source", have_arrived, "all numbers")

    def grow(self) -> None:
        new = range(self.count, self.count + self.chance.randrange(50, 400))
        self.feed(new)
        self.count = new.stop
