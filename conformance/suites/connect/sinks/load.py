"""Sinks on two workers, which are killed and paused while their topic grows."""

import contextlib
import random
from collections.abc import Callable, Iterator, Mapping, Sequence

from harness import processes
from harness.checks import case, equal
from harness.clients import kcat, wire
from harness.connect import workers
from harness.connect.rest import SECONDS
from harness.nodes.brokers import Node
from suites.connect.parts import plain
from suites.connect.sinks.pipe import IMPATIENT, committed

TOPIC = "load"
SESSIONS = {"session.timeout.ms": 3000, "heartbeat.interval.ms": 300}
SETTINGS = SESSIONS | {f"consumer.{key}": value for key, value in SESSIONS.items()} | {"offset.flush.interval.ms": 1000}


class Load:
    """`lines` makes the records for each of the rising numbers."""

    def __init__(self, node: Node, configs: Mapping[str, Mapping[str, str]], lines: Callable[[int], list[bytes]]):
        self.node, self.configs, self.lines = node, configs, lines
        self.group = [plain.worker(node, SETTINGS) for _ in range(2)]
        self.numbers, self.records, self.chance = 0, 0, random.Random(1)

    @contextlib.contextmanager
    def running(self) -> Iterator[Load]:
        wire.create_topic(self.node.port, TOPIC, 3, {})
        with workers.running(self.group):
            for name, config in self.configs.items():
                self.group[0].rest.create({"name": name, "config": {**config, **IMPATIENT, "topics": TOPIC, "tasks.max": "2"}})
            yield self

    def disturb(self, kills: int, pauses: int, meanwhile: Callable[[], object] = lambda: None) -> None:
        """`meanwhile` is called each time when a worker has just gone."""
        self.kill(kills, meanwhile)
        self.pause(pauses, meanwhile)

    def kill(self, kills: int, meanwhile: Callable[[], object]) -> None:
        with case(f"the other worker takes over after each of {kills} kills"):
            for _ in range(kills):
                victim, survivor = self.choose_victim()
                victim.kill()
                meanwhile()
                self.await_delivery([survivor])
                victim.start()

    def pause(self, pauses: int, meanwhile: Callable[[], object]) -> None:
        with case(f"a worker returns {pauses} times after its tasks have moved"):
            for _ in range(pauses):
                victim, survivor = self.choose_victim()
                with victim.paused():
                    meanwhile()
                    self.await_delivery([survivor])
            self.await_delivery(self.group)

    def restart_broker(self) -> None:
        for end in (Node.stop, Node.kill):
            with case(f"the tasks go on after a {end.__name__} of the broker"):
                self.grow()
                end(self.node)
                self.node.start()
                is_served = lambda: sum(self.node.end_offsets(TOPIC, 3)) == self.records
                processes.wait_until(is_served, SECONDS, "the records of the topic", pause=0.2)
                self.await_delivery(self.group)

    def choose_victim(self) -> Sequence[workers.Worker]:
        """The victim and the survivor, at a moment at which records are not committed."""
        self.await_delivery(self.group)
        for _ in range(self.chance.randrange(1, 4)):
            self.grow()
        return self.chance.sample(self.group, 2)

    def await_delivery(self, by: Sequence[workers.Worker]) -> None:
        """Writes records until these workers have all tasks, and the commits have passed the present number of records."""
        goal, rest = self.records, by[0].rest

        def is_delivered() -> bool:
            self.grow()
            tasks = [each for name in self.configs for each in rest.statuses(name)[1:]]
            equal([each for each in tasks if each["state"] == "FAILED"], [], "what has failed")
            have_moved = {(each["state"], each["worker_id"]) for each in tasks} == {("RUNNING", worker.id) for worker in by}
            return have_moved and all(committed(by[0], name) > goal for name in self.configs)

        rest.wait_until(next(iter(self.configs)), is_delivered, "the move of the tasks, and further commits")

    def await_end(self) -> None:
        for name in self.configs:
            self.group[0].rest.wait_until(name, lambda: committed(self.group[0], name) == self.records, "the last commit")

    def grow(self, count: int = 10) -> None:
        lines = [each for number in range(self.numbers, self.numbers + count) for each in self.lines(number)]
        kcat.produce(self.node, TOPIC, lines, "-K|", "-Z", "-X", "max.in.flight=1", "-X", "retries=0")
        self.numbers, self.records = self.numbers + count, self.records + len(lines)
