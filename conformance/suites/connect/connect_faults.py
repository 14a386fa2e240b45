"""Workers are killed, and paused until their tasks have moved: sources write each record once, and sinks lose none."""

import random
from collections.abc import Callable, Sequence
from typing import Any

from harness.checks import case, equal, guaranteed, titled, true
from harness.clients import kcat, wire
from harness.connect import workers
from harness.connect.rest import path_of
from harness.nodes.brokers import Node
from suites.connect.parts import files, plain

PARTITIONS = 4
NAMES = ("file", "mirror", "sink")
# The default is a transaction for each batch, which is too short to be hit often.
LONG_TRANSACTIONS = {"transaction.boundary": "interval", "transaction.boundary.interval.ms": "700"}


def run(world: Any) -> None:
    for title, support, kills in (
        ("exactly once", "enabled", world.amount(100, 4)),
        ("at least once", "disabled", world.amount(10, 2)),
    ):
        with titled(title), world.Node(overrides={"group.min.session.timeout.ms": 2000}) as node:
            settings = {"exactly.once.source.support": support, "session.timeout.ms": 3000, "heartbeat.interval.ms": 300}
            group = [plain.worker(node, settings) for _ in range(3)]
            with workers.running(group):
                load = Load(node, group)
                disturb(load, kills, pauses=world.amount(10, 2))
                judge(load, is_exact=support == "enabled", needs_hit=not world.ci)


def disturb(load: Load, kills: int, pauses: int) -> None:
    with case(f"the others take over after each of {kills} kills"):
        for turn in range(kills):
            victim = load.choose_victim(NAMES[turn % 2])
            victim.kill()
            load.await_move_from(victim)
            victim.start()

    with case(f"a worker returns {pauses} times after its tasks have moved, also to another number of tasks"):
        for turn in range(pauses):
            victim = load.choose_victim(NAMES[turn % 2])
            with victim.paused():
                if turn % 2:
                    load.rest.call("PATCH", path_of("mirror", "config"), {"tasks.max": str(1 + turn // 2 % PARTITIONS)})
                load.await_move_from(victim)
            load.await_all_busy()

    with case("the workers outlive a kill of the broker"):
        load.grow()
        load.node.kill()
        load.node.start()
        load.await_all_busy()


def judge(load: Load, is_exact: bool, needs_hit: bool) -> None:
    """Chance decides whether a fault hits uncommitted records."""
    expected = list(range(load.written))
    with case("0 records are lost, and 0 are there twice" if is_exact else "0 records are lost"):
        for name, topic in (("file", "lines"), ("mirror", "here.numbers")):
            load.await_everything(name, lambda topic=topic: load.numbers(topic))
            load.rest.change(name, "stop")
            repeated = len(load.numbers(topic, "read_uncommitted")) - load.written
            print(f"       {name}: {load.written} records, and {repeated} {'aborted' if is_exact else 'repeated'}", flush=True)
            true(repeated > 0 or not needs_hit, "no fault has hit uncommitted records")
        if is_exact:
            guaranteed(load.numbers("lines"), expected, "the lines")
            guaranteed(load.numbers("here.numbers"), load.numbers("numbers"), "the copies")

    with case("the sink has every record"):
        load.await_everything("sink", lambda: list(map(int, plain.lines(load.node.scratch / "out"))))


class Load:
    """Rising numbers in a file and in a topic, which grow during each wait, and the connectors that copy them."""

    def __init__(self, node: Node, group: Sequence[workers.Worker]):
        self.node, self.group, self.rest, self.written = node, group, group[0].rest, 0
        self.chance = random.Random(1)
        wire.create_topic(node.port, "numbers", PARTITIONS, {})
        self.grow()
        mirror = {"source.cluster.alias": "here", "source.cluster.bootstrap.servers": node.bootstrap, "topics": "numbers"}
        self.rest.create(plain.connector("file", "FileStreamSource", {"file": "in", "topic": "lines"} | LONG_TRANSACTIONS))
        self.rest.create(plain.connector("mirror", "MirrorSource", mirror | {"tasks.max": "3"} | LONG_TRANSACTIONS))
        self.rest.create(plain.connector("sink", "FileStreamSink", {"file": "out", "topics": "numbers", "tasks.max": "3"}))

    def choose_victim(self, name: str) -> workers.Worker:
        """The worker of a connector's last task, after a random number of further records. Requests then go to another worker."""
        self.await_all_busy()
        goal = self.written + self.chance.randrange(100, 400)
        self.grow_until(lambda: self.written >= goal, "further records")
        owner = self.rest.statuses(name)[-1]["worker_id"]
        survivor, *_, victim = sorted(self.group, key=lambda worker: worker.id == owner)
        self.rest = survivor.rest
        return victim

    def await_all_busy(self) -> None:
        self.grow_until(lambda: self.places() == {("RUNNING", worker.id) for worker in self.group}, "tasks on all workers")

    def await_move_from(self, victim: workers.Worker) -> None:
        others = {("RUNNING", worker.id) for worker in self.group if worker is not victim}
        self.grow_until(lambda: self.places() == others, "the move of the tasks")

    def await_everything(self, name: str, found: Callable[..., list[int]]) -> None:
        self.rest.wait_until(name, lambda: set(found()) >= set(range(self.written)), "all records")

    def places(self) -> set[tuple[str, str]]:
        statuses = [each for name in NAMES for each in self.rest.statuses(name)]
        equal([each for each in statuses if each["state"] == "FAILED"], [], "what has failed")
        return {(each["state"], each["worker_id"]) for each in statuses if "id" in each}

    def numbers(self, topic: str, isolation: str = "read_committed") -> list[int]:
        """The records of one partition after those of the other."""
        options = ("-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=10")
        records = [line.split() for line in kcat.consume(self.node, topic, *options, format="%p %s\\n")]
        return [int(value) for _, value in sorted(records, key=lambda record: record[0])]

    def grow_until(self, condition: Callable[[], bool], what: str) -> None:
        def holds() -> bool:
            self.grow()
            return condition()

        self.rest.wait_until("file", holds, what)

    def grow(self, count: int = 50) -> None:
        new = range(self.written, self.written + count)
        files.append(self.node.scratch / "in", map(str, new))
        kcat.produce(
            self.node, "numbers", [f"{number}:{number}".encode() for number in new], "-K:", "-X", "enable.idempotence=true"
        )
        self.written += count
