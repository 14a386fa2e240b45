"""Failure rules."""

from typing import Self

from milena._process import Duration, Process, milliseconds


class Rule:
    """An active failure rule. As a context manager, it is removed at the end of the block."""

    def __init__(self, process: Process, id: int) -> None:
        self._process, self._path = process, f"/rules/{id}"

    @property
    def hits(self) -> int:
        """The number of requests that the rule has applied to."""
        return int(self._process.call("GET", self._path)["hits"])

    def wait(self, timeout: Duration = 10) -> None:
        """Waits until the rule has applied to a request, and raises MilenaError after `timeout` (a timedelta or seconds)."""
        self._process.call("POST", f"{self._path}/wait?timeout_ms={milliseconds(timeout)}")

    def remove(self) -> None:
        """Ends the rule, and releases the responses that it holds."""
        self._process.call("DELETE", self._path)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.remove()


class Requests:
    """The requests that `Milena.on` has selected. Each method activates a rule for them."""

    def __init__(self, process: Process, **selection: object) -> None:
        self._process, self._selection = process, selection

    def lose_request(self) -> Rule:
        """The request has no effect, and the client loses its connection."""
        return self._activate("lose_request")

    def lose_response(self) -> Rule:
        """The request takes effect, and the client loses its connection."""
        return self._activate("lose_response")

    def hold_response(self) -> Rule:
        """The request takes effect, and its response waits for `Rule.remove`."""
        return self._activate("hold_response")

    def respond_with(self, error: str) -> Rule:
        """The request has no effect, and fails with a Kafka error such as NOT_ENOUGH_REPLICAS."""
        return self._activate("respond_with", error)

    def _activate(self, action: str, error: str | None = None) -> Rule:
        return Rule(self._process, self._process.call("POST", "/rules", action=action, error=error, **self._selection)["id"])
