"""A worker for buses, and a client of its routes (docs/event-bus-reference.md)."""

import contextlib
import urllib.parse
from collections.abc import Callable, Mapping
from typing import Any

from harness import processes
from harness.checks import equal
from harness.connect.rest import SECONDS, Answer, Rest
from harness.connect.workers import MilenaWorker
from harness.nodes.brokers import Node

STRUCTURED, BATCH = "application/cloudevents+json", "application/cloudevents-batch+json"
DELAYS_MS = (200, 400, 600, 800, 1000)
SHORT_WAITS = {"milena.bus.retry.delays.ms": ",".join(map(str, DELAYS_MS)), "milena.bus.rights.interval.ms": 500}


def worker(node: Node, settings: Mapping[str, object] | None = None, **variables: str) -> MilenaWorker:
    """Not started yet. It retries, and checks rights, within a second."""
    chosen = {"bootstrap.servers": node.bootstrap, **SHORT_WAITS, **(settings or {})}
    return MilenaWorker("".join(f"{key}={value}\n" for key, value in chosen.items()), node.scratch, variables)


def event(id: object, type: str = "order", **members: object) -> dict[str, Any]:
    """A CloudEvent in JSON."""
    return {"specversion": "1.0", "id": str(id), "source": "shop", "type": type, **members}


def eventually(read: Callable[[], object], expected: object, what: str) -> None:
    """Waits until `read` gives the expected value. The failure has the last one."""
    last: list[object] = []

    def is_reached() -> bool:
        last[:] = [read()]
        return last == [expected]

    with contextlib.suppress(processes.Overdue):
        processes.wait_until(is_reached, SECONDS, what, pause=0.2)
    equal(last[0], expected, what)


def await_members(read: Callable[[], Mapping[str, object]], expected: Mapping[str, object], what: str) -> None:
    eventually(lambda: {name: value for name, value in read().items() if name in expected}, expected, what)


class Bus:
    """One bus at one worker. Paths are relative to it. `ask` returns any answer; the other methods fail unless it is 2xx."""

    def __init__(self, rest: Rest, name: str):
        self.rest, self.name, self.connector = rest, name, f"bus-{name}"

    def create(self, **members: object) -> Bus:
        self.rest.call("POST", "/buses", {"name": self.name, **members})
        return self

    def ask(self, method: str, path: str = "", body: object = None, headers: Mapping[str, str] | None = None) -> Answer:
        rest = Rest(self.rest.port, tls=self.rest.tls)
        rest.headers = {name.lower(): value for name, value in (*self.rest.headers.items(), *(headers or {}).items())}
        return rest.ask(method, f"/buses/{self.name}{path}", body)

    def call(self, method: str, path: str = "", body: object = None, headers: Mapping[str, str] | None = None) -> Any:
        answer = self.ask(method, path, body, headers)
        equal(answer.status // 100, 2, f"{method} {self.name}{path}: {answer.status} {answer.body[:1500]!r}")
        return answer.json()

    def publish(self, *events: Mapping[str, object]) -> list[dict[str, int]]:
        """Sends CloudEvents as a batch, and returns the partition and the offset of each."""
        return self.call("POST", "/events", events, {"content-type": BATCH})["events"]

    def put_rule(self, name: str, *targets: Mapping[str, object], **members: object) -> dict[str, str]:
        """Returns the secrets that the worker has made, by the ids of their targets."""
        return self.call("PUT", f"/rules/{name}", {"targets": targets, **members})["secrets"]

    def rule(self, name: str) -> dict[str, Any]:
        return self.call("GET", f"/rules/{name}")

    def target(self, rule: str, at: int = 0) -> dict[str, Any]:
        """The state and the counts of a target."""
        return self.rule(rule)["targets"][at]

    def letters(self, **query: object) -> list[dict[str, Any]]:
        return self.call("GET", f"/dead-letters?{urllib.parse.urlencode(query)}")["letters"]

    def await_letters(self, count: int, **query: object) -> list[dict[str, Any]]:
        """Waits for exactly so many open letters."""
        eventually(lambda: len(self.letters(**query)), count, f"the dead letters of {self.name}")
        return self.letters(**query)

    def await_report(self, **expected: object) -> None:
        await_members(lambda: self.call("GET"), expected, f"the bus {self.name}")

    def await_idle(self) -> None:
        """Waits until each event so far is routed, and delivered or a dead letter."""
        self.await_report(lag=0, waiting=0)

    def await_target(self, rule: str, at: int = 0, **expected: object) -> None:
        await_members(lambda: self.target(rule, at), expected, f"the target of {rule}")

    def await_replay(self, name: str, state: str = "completed") -> dict[str, Any]:
        await_members(lambda: self.call("GET", f"/replays/{name}"), {"state": state}, f"the replay {name}")
        return self.call("GET", f"/replays/{name}")

    def settle(self, verb: str, **choice: object) -> dict[str, Any]:
        """Carries out a "send-back" or a "discard" of dead letters, and returns the completed replay."""
        return self.await_replay(self.call("POST", f"/dead-letters/{verb}", choice)["name"])
