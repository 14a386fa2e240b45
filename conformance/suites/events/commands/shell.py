"""Commands of `milena` at a node and a worker, in the scratch directory of the node."""

import json
import re
import shlex
from typing import Any

from harness import processes
from harness.checks import equal, true
from harness.connect.rest import SECONDS
from harness.connect.workers import Worker
from harness.nodes import brokers
from harness.rules.buses import Bus, eventually


class Shell:
    def __init__(self, node: brokers.Node, worker: Worker):
        self.node, self.worker = node, worker

    def run(self, line: str, code: int = 0, says: str = "", stdin: str = "") -> str:
        """The output of a command that has this exit code, `says` this on standard error, and prints no control character."""
        words = [*shlex.split(line), "-b", self.node.bootstrap, *([] if "--timeout" in line else [f"--timeout={SECONDS}s"])]
        program = ["env", "-C", self.node.scratch, f"MILENA_CONNECT={self.worker.id}", brokers.Milena.binary()]
        done = processes.finish([*program, *words], stdin.encode(), 2 * SECONDS)
        out, err = done.stdout.decode(), done.stderr.decode()
        true(done.returncode == code and says in err, f"{line}: exit code {done.returncode}: {out[:500]}{err[:1500]}")
        equal(re.findall("[\0-\t\v-\x1f\x7f-\x9f]", out + err), [], f"the control characters of {line}")
        return out

    def json(self, line: str, code: int = 0, says: str = "", stdin: str = "") -> Any:
        return json.loads(self.run(f"{line} -o json", code, says, stdin))

    def both(self, line: str, code: int = 0, says: str = "") -> str:
        """The dry run foretells the exit code and the words of the command."""
        self.run(f"{line} --dry-run", code, says)
        return self.run(line, code, says)

    def save(self, name: str, text: str) -> None:
        (self.node.scratch / name).write_text(text)

    def bus(self, name: str) -> Bus:
        """A new bus with one partition."""
        self.run(f"bus create {name} --partitions 1")
        return Bus(self.worker.rest, name)

    def await_wait(self, subject: str, code: str) -> dict[str, Any]:
        """Asks `milena why` until it gives this code, and returns that part of its answer."""
        seen: dict[str, Any] = {}

        def is_given() -> bool:
            seen.update({wait["code"]: wait for wait in self.json(f"why {subject}")["waits"]})
            return code in seen

        eventually(is_given, True, f"{code} of {subject}")
        return seen[code]
