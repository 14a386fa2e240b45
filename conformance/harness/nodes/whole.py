"""A node with all its services, as `milena start --all` and `milena demo` run it."""

import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Mapping
from typing import Any

from harness import checks, processes
from harness.connect import workers
from harness.nodes import brokers

ALL = ("start", "--all", "--port", "0")
ADMIN = ("--command-config", "security/admin.properties")
SECONDS = 180


class Whole:
    """`milena ARGUMENTS` in a directory of its own. `addresses` has the block that it prints, by the first words."""

    def __init__(self, *arguments: object, binary: str | None = None, variables: Mapping[str, str] | None = None):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.binary, self.arguments = os.path.abspath(binary or brokers.Milena.binary()), list(map(str, arguments or ALL))
        path = f"{pathlib.Path(workers.binary()).parent}:{os.environ['PATH']}"
        self.environment = {"PATH": path, "HOME": str(self.scratch), "TMPDIR": str(self.scratch), **(variables or {})}
        self.log = self.scratch / ".log"
        self.addresses: dict[str, str] = {}
        self.process: Any = None

    def __enter__(self) -> Whole:
        return self

    def __exit__(self, kind: object, failure: object, trace: object) -> None:
        if failure is not None and self.log.exists():
            print("       last words:", *self.said().splitlines()[-12:], sep="\n       | ", flush=True)
        if self.process is not None:
            processes.kill(self.process)
        brokers.discard(self.scratch)

    def start(self) -> Whole:
        with open(self.log, "wb") as log:
            options = {"cwd": self.scratch, "env": self.environment, "stdout": log, "stderr": log}
            self.process = processes.start([self.binary, *self.arguments], **options)
        is_ready = lambda: re.search(r"(?m)^  cluster .*\n", self.said())
        try:
            processes.wait_until(is_ready, SECONDS, "the block of addresses", alive=self.process)
        except processes.Overdue as overdue:
            raise processes.Overdue(f"{overdue}\n{self.said()[-900:]}") from None
        self.addresses = dict(re.findall(r"(?m)^  (\w+) +(\S+)", self.said().partition(" is ready in ")[2]))
        return self

    @property
    def bootstrap(self) -> str:
        return self.addresses["clients"]

    def said(self) -> str:
        return self.log.read_text(errors="replace")

    def workers(self) -> list[int]:
        """The ids of its children that are workers."""
        return [pid for pid in self.children() if b"--amqp" not in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes()]

    def children(self) -> list[int]:
        """The ids of its worker and its server for JMS."""
        found: list[int] = []
        for children in pathlib.Path(f"/proc/{self.process.pid}/task").glob("*/children"):
            with contextlib.suppress(OSError):
                is_worker = lambda pid: pathlib.Path(f"/proc/{pid}/comm").read_text() == "milena-connect\n"
                found += map(int, filter(is_worker, children.read_text().split()))
        return found

    def attempt(self, *words: object, stdin: bytes | None = None) -> subprocess.CompletedProcess:
        """A command that knows nothing but the address of the node."""
        command = ["env", "-C", self.scratch, self.binary, *map(str, words), "-b", self.bootstrap]
        return processes.finish(command, stdin, SECONDS, self.environment)

    def milena(self, *words: object, stdin: bytes | None = None) -> str:
        """The output of such a command, which has to succeed."""
        done = self.attempt(*words, stdin=stdin)
        checks.equal(done.returncode, 0, f"the exit code of {words}, after {(done.stdout + done.stderr).decode()[-900:]}")
        return done.stdout.decode()

    def until(self, text: str, *words: object) -> str:
        """Repeats a command until it prints this text, and returns all that it has printed then."""
        printed = [""]

        def has_printed() -> bool:
            done = self.attempt(*words)
            printed[0] = (done.stdout + done.stderr).decode()
            return text in printed[0]

        with contextlib.suppress(processes.Overdue):
            processes.wait_until(has_printed, SECONDS, text, alive=self.process, pause=0.2)
        checks.true(text in printed[0], f"{words} prints {text!r}: {printed[0][-1500:]}")
        return printed[0]

    def page(self, path: str, prefix: str = "", form: str | None = None) -> str:
        """A page of its console; with a form, the answer to a POST."""
        root, token = self.addresses["console"].split("/?token=")
        url = f"{root}{prefix}/clusters/{self.bootstrap}{path}"
        options = [
            "--header",
            f"Authorization: Bearer {token}",
            *(() if form is None else ("--data", form, "--header", f"Origin: {root}")),
        ]
        return processes.run(["curl", "--silent", "--noproxy", "*", *options, url]).decode()

    def api(self, path: str) -> Any:
        return json.loads(self.page(path, "/api"))


class Secured(Whole):
    """With the files of `milena security create localhost OPTIONS`, in which free ports replace the usual ones."""

    def __init__(self, *options: str) -> None:
        self.port = processes.free_port()
        super().__init__("start", "--all", "--config", "security/localhost.properties", "--data-dir", "data", "--port", self.port)
        processes.run(["env", "-C", self.scratch, self.binary, "security", "create", "localhost", *options])
        self.ports = {str(usual): str(processes.free_port()) for usual in (5671, 8081, 8082, 8083, 9080)} | {
            "9092": str(self.port)
        }
        for file in self.scratch.glob("security/*.services/*"):
            file.write_text(re.sub(r":(5671|808\d|9080|9092)\b", lambda port: f":{self.ports[port[1]]}", file.read_text()))

    def add(self, file: str, settings: dict[str, object]) -> None:
        with open(self.scratch / f"security/{file}.properties", "a") as text:
            text.writelines(f"{key}={value}\n" for key, value in settings.items())

    def is_refused(self, reason: str, *words: object) -> None:
        done = self.attempt(*words)
        checks.true(
            done.returncode != 0 and reason in done.stderr.decode(), f"{words} is refused for {reason!r}: {done.stderr!r}"
        )


def has_ended(pid: int) -> bool:
    """Also if nobody has reaped the process."""
    return not pathlib.Path(f"/proc/{pid}/exe").exists()
