"""Users of Kafka's Java clients. All their calls run in one process (java/UserCalls.java)."""

import functools
import json
import subprocess
import threading
from collections.abc import Mapping
from typing import Any, NamedTuple

from harness import processes
from harness.checks import Mismatch, equal
from harness.nodes import kafka

SECONDS = 180


class Token(NamedTuple):
    """A delegation token. Its times are in milliseconds; no renewal goes beyond `latest`."""

    id: str
    hmac: str
    owner: str
    requester: str
    renewers: list[str]
    issued: int
    expiry: int
    latest: int


@functools.cache
def driver() -> Any:
    command = kafka.java("UserCalls", classes=kafka.compiled("UserCalls"))
    return processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)


class User(NamedTuple):
    """The settings of a client, with its address and login."""

    settings: Mapping[str, object]

    def answer(self, verb: str, **arguments: object) -> dict[str, Any]:
        process = driver()
        process.stdin.write(json.dumps({"verb": verb, "settings": self.settings, **arguments}, default=str).encode() + b"\n")
        process.stdin.flush()
        overdue = threading.Timer(SECONDS, process.kill)
        overdue.start()
        try:
            line = process.stdout.readline()
        finally:
            overdue.cancel()
        if not line:
            driver.cache_clear()
            raise processes.Overdue(f"{verb}: no response within {SECONDS} s")
        return json.loads(line)

    def call(self, verb: str, **arguments: object) -> Any:
        """The result of a call that has to succeed."""
        answer = self.answer(verb, **arguments)
        if "error" in answer:
            raise Mismatch(f"{verb} {arguments}: {answer}")
        return answer["value"]

    def is_refused(self, error: str, verb: str, **arguments: object) -> None:
        """Fails unless the call ends with this exception, named without `Exception`."""
        answer = self.answer(verb, **arguments)
        equal(answer.get("error"), f"{error}Exception", f"the error of {verb} {arguments} in {answer}")

    def tokens(self, **arguments: object) -> dict[str, Token]:
        """The tokens that the user can see, by id."""
        return {it["id"]: Token(**it) for it in self.call("describe", **arguments)}
