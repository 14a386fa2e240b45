"""Schema registries under test: the one in a node, and `milena registry`."""

import contextlib
import dataclasses
import http.client
import json
import pathlib
import ssl
import tempfile
from collections.abc import Iterator
from typing import Any

from harness import checks, processes
from harness.nodes import brokers


@dataclasses.dataclass
class Registry:
    """A node of a registry at a port of the loopback address."""

    port: int = dataclasses.field(default_factory=processes.free_port)
    tls: ssl.SSLContext | None = None

    @property
    def listener(self) -> str:
        return f"127.0.0.1:{self.port}"

    @property
    def url(self) -> str:
        return f"{'https' if self.tls else 'http'}://{self.listener}"

    def ask(self, method: str, path: str, body: object = None, **headers: str) -> tuple[int, Any]:
        """The status and the JSON of a response."""
        connection = http.client.HTTPConnection(self.listener, timeout=90)
        if self.tls:
            connection = http.client.HTTPSConnection(self.listener, timeout=90, context=self.tls)
        with contextlib.closing(connection):
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "null")

    def call(self, method: str, path: str, body: object = None, **headers: str) -> Any:
        """The JSON of a response that has to be successful."""
        status, answer = self.ask(method, path, body, **headers)
        checks.equal(status, 200, f"{method} {path}: {answer}")
        return answer

    @contextlib.contextmanager
    def alone(self, settings: dict[str, object], *options: object) -> Iterator[Registry]:
        """Runs `milena registry` with a file that has these settings, and checks that it stops cleanly."""
        with tempfile.TemporaryDirectory(prefix="milena-registry-") as scratch:
            file, log = pathlib.Path(scratch, "schema-registry.properties"), pathlib.Path(scratch, "log")
            file.write_text("".join(f"{key}={value}\n" for key, value in {"listeners": self.url, **settings}.items()))
            with log.open("wb") as output:
                command = [brokers.Milena.binary(), "registry", "--config", str(file), *map(str, options)]
                process = processes.start(command, stdout=output, stderr=output)
            try:
                processes.wait_until(lambda: self.url in log.read_text(), 60, "the URL of the registry", alive=process)
                yield self
                checks.equal(processes.stop(process, 60), 0, "the exit code of the registry")
            except Exception:
                print(log.read_text()[-2000:], flush=True)
                raise
            finally:
                processes.kill(process)
