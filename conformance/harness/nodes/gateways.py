"""The HTTP API, in a node or as `milena rest`, and curl as its client."""

import contextlib
import json
import subprocess
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness import processes
from harness.nodes import brokers


class Gateway(NamedTuple):
    """A running HTTP API."""

    port: int
    pid: int
    scheme: str = "http"

    @property
    def url(self) -> str:
        return f"{self.scheme}://127.0.0.1:{self.port}"

    def ready(self) -> Gateway:
        processes.wait_until(lambda: processes.answers(self.port), 60, "the HTTP API listens")
        return self

    def curl(self, path: str, *options: str, body: object = None) -> list[Any]:
        """The lines of JSON in a successful and complete answer. A body that is not bytes is sent as JSON."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        sending = [] if data is None else ["--data-binary", "@-"]
        command = ["curl", "-sS", "--fail-with-body", "--noproxy", "*", *sending, *options, self.url + path]
        return [json.loads(line) for line in processes.run(command, stdin=data, seconds=120).splitlines()]


@contextlib.contextmanager
def alone(*options: str, port: int | None = None) -> Iterator[Gateway]:
    """Runs `milena rest` with these options."""
    port = port or processes.free_port()
    command = [brokers.Milena.binary(), "rest", "--listener", f"127.0.0.1:{port}", *options]
    process = processes.start(command, stdout=subprocess.DEVNULL)
    try:
        yield Gateway(port, process.pid).ready()
    finally:
        processes.stop(process, 30)
