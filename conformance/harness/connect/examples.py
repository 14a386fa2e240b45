"""Runs the blocks `console example=NAME` of the pages, as a person who types one command after the other.

A command must succeed. If the page shows its output, it is repeated until it prints exactly that. `milena connect … &` starts a
worker, which runs until the end of the block.
"""

import contextlib
import re
import shlex
import subprocess
from collections.abc import Mapping

from harness import processes
from harness.checks import equal, true
from harness.connect import rest, workers
from harness.nodes import brokers, whole


def blocks() -> dict[str, str]:
    """The examples by name."""
    pages = [brokers.ROOT / "README.md", *brokers.ROOT.glob("docs/*.md")]
    found = [block for page in pages for block in re.findall(r"(?s)```console example=(\S+)\n(.*?)```", page.read_text())]
    equal(len(dict(found)), len(found), "the number of different names")
    return dict(found)


class TypedWorker(workers.MilenaWorker):
    """`properties` are the arguments of `milena`."""

    def command(self) -> list[str]:
        return [str(brokers.Milena.binary()), *shlex.split(self.properties), "--listener", self.id]


class Terminal:
    """A shell in the scratch directory of a node, with a context for that node. `variables` need a PATH."""

    def __init__(self, node: brokers.Node | whole.Whole, variables: Mapping[str, str]):
        self.node, self.left = node, blocks()
        programs = node.scratch / "programs"
        programs.mkdir()
        (programs / "milena").symlink_to(brokers.Milena.binary())
        (programs / "milena-connect").symlink_to(workers.binary())
        self.environment = {**variables, "PATH": f"{programs}:{variables['PATH']}", "XDG_CONFIG_HOME": str(node.scratch)}
        self.type(f"milena ctx set here -b {node.bootstrap}", "")
        self.type("milena ctx use here", "")

    def follow(self, name: str, addresses: Mapping[str, str] | None = None) -> None:
        """Runs an example. `addresses` replace those of the page; localhost:8083 is the worker that the example starts."""
        text = self.left.pop(name)
        for shown, actual in (addresses or {}).items():
            true(shown in text, f"the example {name} lacks {shown}")
            text = text.replace(shown, actual)
        with contextlib.ExitStack() as started:
            for command, output in re.findall(r"(?m)^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", text):
                if found := re.fullmatch(r"milena (connect .*)&", command):
                    worker = TypedWorker(f"{found[1]} -b {self.node.bootstrap}", self.node.scratch, self.environment)
                    self.use(started.enter_context(worker))
                else:
                    self.type(command, output)

    def use(self, worker: workers.Worker) -> None:
        """Makes a worker the default of commands."""
        self.environment["MILENA_CONNECT"] = worker.id

    def type(self, command: str, output: str) -> None:
        if "localhost:8083" in command:
            command = command.replace("localhost:8083", self.environment["MILENA_CONNECT"])
        shell = ["env", "-C", self.node.scratch, "bash", "-c", command]
        attempts: list[subprocess.CompletedProcess] = []

        def is_done() -> bool:
            attempts.append(processes.finish(shell, None, rest.SECONDS, self.environment))
            return not output or attempts[-1].stdout.decode().strip() == output.strip()

        # The last attempt says more than the timeout.
        with contextlib.suppress(processes.Overdue):
            processes.wait_until(is_done, rest.SECONDS, command, pause=1)
        true(attempts[-1].returncode == 0, f"{command}: {attempts[-1].stderr.decode()[-1500:]}")
        if output:
            equal(attempts[-1].stdout.decode().strip(), output.strip(), command)
