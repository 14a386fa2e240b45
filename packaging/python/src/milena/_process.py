"""The process of `milena start --control`, and requests to its control API."""

import contextlib
import datetime
import http.client
import importlib.metadata
import json
import os
import pathlib
import selectors
import subprocess
import tempfile
from collections.abc import Sequence
from typing import Any

START_SECONDS = 60
STOP_SECONDS = 10
LOG_BYTES_MAX = 64 << 10

type Duration = datetime.timedelta | float


class MilenaError(Exception):
    """The cluster rejected a request, did not start, or has crashed."""


def milliseconds(duration: Duration) -> int:
    """A number counts seconds."""
    return round(1000 * (duration.total_seconds() if isinstance(duration, datetime.timedelta) else duration))


def find_binary() -> str:
    """MILENA_BINARY, else the binary that the wheel installed, else the one on the PATH."""
    if named := os.environ.get("MILENA_BINARY"):
        return named
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        wheel = importlib.metadata.distribution("milena")
        # `pip install --target` moves the binary into the target's bin, and does not update the list of files.
        for file in ["bin/milena", *(str(it) for it in wheel.files or [] if it.name == "milena")]:
            if (path := pathlib.Path(str(wheel.locate_file(file)))).is_file():
                return str(path)
    return "milena"


class Process:
    def __init__(self, options: Sequence[str]) -> None:
        command = [find_binary(), "start", "--ephemeral", "--control", "--end-with-parent", *options]
        self._log = tempfile.TemporaryFile()
        try:
            # In its own process group, the cluster does not receive Ctrl-C, and still serves the test's cleanup.
            self._child = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._log, process_group=0
            )
        except OSError as error:
            self._log.close()
            raise MilenaError(f"cannot run {command[0]}: {error.strerror}; set MILENA_BINARY to the milena binary") from error
        assert self._child.stdout
        with self._child.stdout as output, selectors.DefaultSelector() as selector:
            selector.register(output, selectors.EVENT_READ)
            line = output.readline() if selector.select(START_SECONDS) else b""
        with contextlib.suppress(ValueError):
            if isinstance(printed := json.loads(line), dict) and "control" in printed:
                self.addresses: dict[str, str] = printed
                return
        text = line.decode(errors="replace").strip()
        failure = self._failure(f"{command[0]} " + (f'printed "{text}" instead of its addresses' if text else "did not start"))
        self._end()
        raise failure

    @property
    def log(self) -> str:
        """The end of the log. Reading it does not move the position at which the process writes."""
        if self._log.closed:
            return self._last_log
        size = os.fstat(self._log.fileno()).st_size
        return os.pread(self._log.fileno(), LOG_BYTES_MAX, max(0, size - LOG_BYTES_MAX)).decode(errors="replace")

    def call(self, method: str, path: str, **body: object) -> Any:
        if self._log.closed:
            raise MilenaError("the cluster is closed")
        headers = {"Authorization": f"Bearer {self.addresses['token']}", "Content-Type": "application/json"}
        try:
            with contextlib.closing(http.client.HTTPConnection(self.addresses["control"].removeprefix("http://"))) as connection:
                connection.request(method, f"/v1{path}", json.dumps(body) if body else None, headers)
                response = connection.getresponse()
                content = json.load(response)
        except (OSError, http.client.HTTPException) as error:
            raise self._failure(f"milena does not respond ({error})") from error
        if response.status != http.HTTPStatus.OK:
            raise MilenaError(content["error"])
        return content

    def close(self) -> None:
        if self._log.closed:
            return
        if (status := self._end()) is None:
            raise MilenaError(f"milena did not stop within {STOP_SECONDS} seconds, and was killed. Its log:\n{self.log}")
        if status != 0:
            raise self._failure("milena has crashed")

    def _end(self) -> int | None:
        """Returns the exit status, or None if the process had to be killed."""
        self._child.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._child.wait(STOP_SECONDS)
        status = self._child.returncode
        self._child.kill()
        self._child.wait()
        self._last_log = self.log
        self._log.close()
        return status

    def _failure(self, reason: str) -> MilenaError:
        # A process closes its sockets a moment before it has ended.
        with contextlib.suppress(subprocess.TimeoutExpired):
            status = self._child.wait(1)
            reason += f", killed by signal {-status}" if status < 0 else f", exit code {status}"
        return MilenaError(f"{reason}. Its log:\n{self.log}")
