"""Runs `milena` in a context with two Connect clusters."""

import json
import os
from typing import Any

from harness import processes
from harness.checks import true
from harness.connect import rest
from harness.connect.workers import Worker
from harness.nodes import brokers
from harness.nodes.clusters import Cluster


class Shell:
    """In a command, OLD and NEW stand for the workers. A command that prints `secret` fails."""

    def __init__(self, cluster: Cluster, old: Worker, new: Worker, secret: str):
        self.cluster, self.old, self.new, self.secret = cluster, old, new, secret
        self.environment = {"PATH": os.environ["PATH"], "XDG_CONFIG_HOME": str(cluster.scratch)}
        context = ["ctx", "set", "here", "-b", cluster.bootstrap, "--connect", f"{old.id},{new.id}"]
        for words in (context, ["ctx", "use", "here"]):
            processes.run([brokers.Milena.binary(), *words], environment=self.environment)

    def command(self, line: str) -> list[str]:
        words = [{"OLD": self.old.id, "NEW": self.new.id}.get(word, word) for word in line.split()]
        return [brokers.Milena.binary(), *words, f"--timeout={rest.SECONDS}s"]

    def run(self, line: str, says: str = "", code: int = 0, stdin: str = "") -> str:
        """Checks a part of the output and the exit code. Returns standard output."""
        done = processes.finish(self.command(line), stdin.encode(), 3 * rest.SECONDS, self.environment)
        said = (done.stdout + done.stderr).decode()
        true(self.secret not in said, f"{line} prints the secret")
        true(done.returncode == code and says in said, f"{line} ended with {done.returncode}: {said[-1500:]}")
        with open(self.cluster.scratch / "commands.log", "a") as log:
            log.write(f"$ milena {line}\n{said}")
        return done.stdout.decode()

    def json(self, line: str) -> Any:
        return json.loads(self.run(f"{line} -o json"))

    def until(self, line: str, says: str) -> None:
        """Repeats a command until it prints a text."""
        processes.wait_until(lambda: says in self.run(line), rest.SECONDS, f"{line}: {says}", pause=0.5)

    def await_lines(self, *expected: str) -> None:
        """Waits until the file of the sink has exactly these lines."""
        path = self.cluster.scratch / "out.txt"
        processes.wait_until(lambda: tuple(path.read_text().split()) == expected, rest.SECONDS, f"{expected}", pause=0.1)
