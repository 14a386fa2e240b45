"""The examples of docs/event-bus.md, one after the other, with the page's receiver on a free port."""

import contextlib
import os
import pathlib
import sys
from collections.abc import Iterator

from harness import processes
from harness.checks import case, equal, search, true
from harness.connect.examples import Terminal, TypedWorker
from harness.connect.rest import SECONDS
from harness.nodes import brokers
from harness.rules.packages import library

ADDRESS = "127.0.0.1:8000"
RECEIVE = "python3 receive.py > received"
# These outlive their block, so the suite starts them.
BACKGROUND = f"$ milena start &\n$ milena connect &\n$ {RECEIVE} &\n"


def play(node: brokers.Node) -> None:
    packages = pathlib.Path(library("standardwebhooks").__path__[0]).parent
    terminal = Terminal(
        node, {"PATH": f"{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}", "PYTHONPATH": str(packages)}
    )
    with TypedWorker(f"connect -b {node.bootstrap}", node.scratch, terminal.environment) as worker, receiver(terminal) as address:
        terminal.use(worker)
        with case("the page: ten lines lead from nothing to a webhook that standardwebhooks verifies"):
            first = terminal.left["bus"]
            true(first.startswith(BACKGROUND) and len(first.splitlines()) <= 10, "the example has ten lines, with all starts")
            terminal.left["bus"] = first.removeprefix(BACKGROUND)
            terminal.follow("bus", {ADDRESS: address})
        with case("the page: sources, rules and targets"):
            terminal.follow("bus-sources")
            terminal.follow("bus-rules")
            terminal.follow("bus-targets")
        with case("the page: failures, replay and schedules"):
            terminal.follow("bus-failures", {ADDRESS: address})
            terminal.follow("bus-replay")
            terminal.follow("bus-schedules")
            equal([name for name in terminal.left if name.startswith("bus")], [], "the examples that were not run")


@contextlib.contextmanager
def receiver(terminal: Terminal) -> Iterator[str]:
    port, directory = processes.free_port(), terminal.node.scratch
    source = search(r"(?s)`receive.py`:\n\n```text\n(.*?)8000(.*?)```", (brokers.ROOT / "docs/event-bus.md").read_text())
    (directory / "receive.py").write_text(f"{source[1]}{port}{source[2]}")
    process = processes.start(["bash", "-c", f"exec {RECEIVE} 2> receive.log"], cwd=directory, env=terminal.environment)
    try:
        processes.wait_until(lambda: processes.answers(port), SECONDS, "the receiver", alive=process, pause=0.05)
        yield f"127.0.0.1:{port}"
    finally:
        processes.kill(process)
