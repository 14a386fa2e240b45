"""Cases that each have a new bus, so that they can run alone, or side by side. `MILENA_SCENES=a,b` runs only these functions."""

import contextlib
import pathlib
import re
import types
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from harness import checks
from harness.connect.rest import Answer
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from harness.rules.buses import Bus, event
from harness.rules.topics import Record, Topics
from harness.rules.webhooks import Delivery, Listener, Reply
from harness.scenes import is_named


class Scene(Bus):
    """A bus with its worker, its broker, its listeners and the topics `NAME-SUFFIX`."""

    def __init__(self, node: Node, worker: Worker, name: str):
        super().__init__(worker.rest, name)
        self.node, self.worker, self.topics, self.ending = node, worker, Topics(node.bootstrap), contextlib.ExitStack()
        self.out = f"{name}-out"

    def listener(self, answer: Callable[[Delivery], int | Reply] = lambda _: 200, store: pathlib.Path | None = None) -> Listener:
        return self.ending.enter_context(Listener(answer, store))

    def to(self, suffix: str = "out", **members: object) -> dict[str, Any]:
        """A topic as a target."""
        return {"topic": f"{self.name}-{suffix}", **members}

    def send(self, *names: object, **members: Any) -> None:
        """Publishes an event for each id."""
        self.publish(*(event(name, **members) for name in names))

    def routed(self, suffix: str = "out") -> list[Record]:
        """What a topic has after the router has reached the end of the bus."""
        self.await_report(lag=0)
        return self.topics.read(f"{self.name}-{suffix}")

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """Pauses the router. The next one begins at the committed positions."""
        self.rest.await_state(self.connector, "RUNNING")
        self.rest.change(self.connector, "pause")
        yield
        self.rest.change(self.connector, "resume")

    def metric(self, name: str) -> float:
        """The sum of the worker's values for this bus."""
        page = self.rest.ask("GET", "/metrics").body.decode()
        values = re.findall(rf'(?m)^{name}{{bus="{self.name}".*}} (\S+)$', page)
        checks.true(values, f"the worker does not report {name}")
        return sum(map(float, values))


class Shared(Scene):
    """A bus of a group of workers."""

    def __init__(self, node: Node, group: Sequence[Worker], name: str):
        super().__init__(node, group[0], name)
        self.group = group

    def leave_router(self) -> Worker:
        """Returns the worker of the router, and sends further requests to another one."""
        self.rest.await_state(self.connector, "RUNNING")
        owner = self.rest.statuses(self.connector)[-1]["worker_id"]
        self.worker, *_, router = sorted(self.group, key=lambda worker: worker.id == owner)
        self.rest = self.worker.rest
        return router


class Script(NamedTuple):
    title: str
    function: Callable[[Scene], None]
    is_alone: bool
    members: Mapping[str, object]


def scene(title: str, is_alone: bool = False, **members: object) -> Callable[[Callable[[Scene], None]], Script]:
    """Makes a case of a function. Its bus has the name of the function, and these members."""
    return lambda function: Script(title, function, is_alone, members)


def chosen(*modules: types.ModuleType) -> list[Script]:
    """The scenes of the modules that this run asks for."""
    scripts = [it for module in modules for it in vars(module).values() if isinstance(it, Script)]
    return [it for it in scripts if checks.is_asked_for(it.title) and is_named(it.function.__name__)]


def play(node: Node, worker: Worker, *modules: types.ModuleType, kind: Callable[[Node, Worker, str], Scene] = Scene) -> None:
    def play_one(script: Script) -> None:
        with checks.case(script.title):
            bus = kind(node, worker, script.function.__name__.replace("_", "-"))
            bus.create(**script.members)
            with bus.ending:
                try:
                    script.function(bus)
                finally:
                    deleted = bus.ask("DELETE", "?force=true")
            checks.true(deleted.status in (204, 404), f"the deletion of the bus: {deleted.body!r}")

    scripts = chosen(*modules)
    # Threads must not install the packages at the same time.
    Topics(node.bootstrap)
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(play_one, [it for it in scripts if not it.is_alone]))
    for script in scripts:
        if script.is_alone:
            play_one(script)
    checks.equal(worker.said("panicked"), [], "the panics of the worker")


def ids(events: Iterable[Record | Delivery]) -> list[Any]:
    """Of records in binary mode, or of structured requests. Digits become numbers."""
    texts = [it.id if isinstance(it, Record) else it.json()["id"] for it in events]
    return [int(text) if text.isdigit() else text for text in texts]


def refused(answer: Answer, status: int, words: str) -> None:
    """Fails unless an answer is this error, with a match of the regular expression in its message."""
    checks.equal(answer.status, status, f"the status for {words!r}, with {answer.body[:300]!r}")
    checks.equal(answer.json()["error_code"], status, "error_code")
    checks.search(words, answer.json()["message"])
