"""A client of Connect's REST API, for any worker on loopback."""

import contextlib
import http.client
import json
import ssl
import urllib.parse
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from harness import processes
from harness.checks import Mismatch

# The bound of every wait; longer than the 90 s after which Java's worker answers a request with a timeout.
SECONDS = 120


class Answer(NamedTuple):
    """What a worker has sent. The names of headers are in lower case."""

    status: int
    headers: dict[str, str]
    body: bytes

    def json(self) -> Any:
        """The parsed body; None if it is empty."""
        return json.loads(self.body) if self.body else None

    @property
    def is_temporary(self) -> bool:
        """Whether the worker has refused the request because its group rebalances."""
        if self.status == 409:
            return b"already exists" not in self.body
        return self.status == 500 and b"rebalance is expected" in self.body


class Rest:
    """The API of one worker. `ask` is for comparisons of answers; the other methods fail unless the worker agrees."""

    def __init__(self, port: int, headers: Mapping[str, str] | None = None, tls: ssl.SSLContext | None = None):
        self.tls = tls
        self.port, self.headers = port, {"Content-Type": "application/json", **(headers or {})}

    def ask(self, method: str, path: str, body: object = None) -> Answer:
        """Sends one request, and returns any answer. A body of bytes is sent as it is, any other as JSON."""
        content = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, path, content, self.headers)
            answer = connection.getresponse()
            return Answer(answer.status, {name.lower(): value for name, value in answer.getheaders()}, answer.read())

    def connect(self) -> http.client.HTTPConnection:
        if self.tls:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=SECONDS, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=SECONDS)

    def decide(self, method: str, path: str, body: object = None) -> Answer:
        """As `ask`, but the request is repeated during a rebalance."""
        answers: list[Answer] = []

        def is_decided() -> bool:
            answers.append(self.ask(method, path, body))
            return not answers[-1].is_temporary

        # The last answer says more than the timeout.
        with contextlib.suppress(processes.Overdue):
            processes.wait_until(is_decided, SECONDS, path, pause=0.2)
        return answers[-1]

    def call(self, method: str, path: str, body: object = None) -> Any:
        """The JSON of a successful answer. The request is repeated during a rebalance."""
        last = self.decide(method, path, body)
        if last.status >= 300:
            raise Mismatch(f"{method} {path}: {last.status} {last.body[:1500]!r}")
        return last.json()

    def is_healthy(self) -> bool:
        """Whether the worker has started and joined its group."""
        try:
            return self.ask("GET", "/health").status == 200
        except OSError, http.client.HTTPException:
            return False

    def create(self, connector: Mapping[str, Any]) -> None:
        """Creates a connector from `name`, `config` and perhaps `initial_state`, and waits for that state."""
        self.call("POST", "/connectors", connector)
        self.await_state(connector["name"], connector.get("initial_state", "RUNNING"))

    def change(self, name: str, verb: str) -> None:
        """Asks a connector to "pause", "stop" or "resume", and waits until it has."""
        self.call("PUT", path_of(name, verb))
        self.await_state(name, {"pause": "PAUSED", "stop": "STOPPED", "resume": "RUNNING"}[verb])

    def stop_failed(self, name: str) -> None:
        """Stops a connector that may have failed, and waits until it has no tasks."""
        self.call("PUT", path_of(name, "stop"))
        processes.wait_until(
            lambda: [each["state"] for each in self.statuses(name)] == ["STOPPED"], SECONDS, "the stop", pause=0.1
        )

    def delete(self, name: str) -> None:
        """Deletes a connector; its offsets stay."""
        self.call("DELETE", path_of(name))

    def offsets(self, name: str) -> dict[str, Any]:
        """The offsets of a connector, in the form that PATCH accepts."""
        return self.call("GET", path_of(name, "offsets"))

    def statuses(self, name: str) -> list[dict[str, Any]]:
        """The status of a connector, and then those of its tasks; empty while the worker knows none."""
        answer = self.ask("GET", path_of(name, "status"))
        return [answer.json()["connector"], *answer.json()["tasks"]] if answer.status == 200 else []

    def await_trace(self, name: str, state: str) -> str:
        """Waits until a connector or one of its tasks has a trace in this state, and returns the trace."""
        traces: list[str] = []

        def is_found() -> bool:
            traces.extend(each["trace"] for each in self.statuses(name) if each["state"] == state and "trace" in each)
            return bool(traces)

        self.wait_until(name, is_found, f"a trace in the state {state}")
        return traces[0]

    def await_state(self, name: str, state: str) -> None:
        """Waits until a connector and all its tasks are in a state. A running connector has tasks, a stopped one has none."""

        def is_reached() -> bool:
            states = [each["state"] for each in self.statuses(name)]
            return set(states) == {state} and (state != "RUNNING" or len(states) > 1)

        self.wait_until(name, is_reached, state)

    def wait_until(self, name: str, condition: Callable[[], object], what: str) -> None:
        """Waits for an effect of a connector. A failure of the connector or of a task ends the wait, with its trace."""

        def holds() -> bool:
            traces = [each.get("trace", "") for each in self.statuses(name) if each["state"] == "FAILED"]
            if condition():
                return True
            if traces:
                causes = [line for line in traces[0].splitlines() if not line.startswith("\t")]
                raise Mismatch(f"{name}: {what}: FAILED with {causes}")
            return False

        processes.wait_until(holds, SECONDS, f"{name}: {what}", pause=0.2)


def path_of(name: str, *below: str) -> str:
    """The path of a connector with any name, or of something below it."""
    return "/".join(["/connectors", urllib.parse.quote(name, safe=""), *below])
