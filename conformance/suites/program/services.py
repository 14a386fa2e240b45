"""`milena start --all` and `milena demo`: the parts start, end and are found together (docs/services.md)."""

import os
import shutil
import signal
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers, whole
from harness.nodes.whole import SECONDS, Whole

MILENA_ONLY = "tests Milena's services together"
COPY = ("connector.class=FileStreamSource", "file=in.txt", "topic=lines", "value.converter=StringConverter")


def run(world: Any) -> None:
    with Whole() as first, Whole() as second:
        with case("two clusters start side by side, each with five addresses of its own"):
            names = ("clients", "registry", "rest", "connect", "console")
            equal(len({each.addresses[name] for each in (first.start(), second.start()) for name in names}), 10, "addresses")
        found(first, second)
        worker(first)
        with case("a stop ends the worker first, and a kill ends it, too"):
            stopped, orphan = first.workers() + second.workers()
            equal(processes.stop(first.process, SECONDS), 0, "the exit code")
            true(whole.has_ended(stopped), "the worker of the stopped node has ended")
            processes.kill(second.process)
            processes.wait_until(lambda: whole.has_ended(orphan), SECONDS, "the end of the other worker")
    without_worker()
    demo()


def found(first: Whole, second: Whole) -> None:
    with case("commands use the registry and the worker of their own cluster"):
        for each in (first, second):
            (each.scratch / "note.avsc").write_text('"string"')
            each.milena("schema", "register", "notes-value", "note.avsc")
            each.until("a worker runs at", "doctor", "--all")
        second.milena("schema", "delete", "notes-value", "--yes")
        (first.scratch / "milena-files/in.txt").write_text("one\n")
        first.milena("connector", "create", "lines", *COPY)
        listed = [each.milena(noun, "list", "-o", "name") for each in (first, second) for noun in ("schema", "connector")]
        equal(listed, ["notes-value\n", "lines\n", "", ""], "the lists")
    with case("a failed connector is a problem for doctor and on the first page of the console"):
        second.milena("produce", "broken", stdin=b"no JSON\n")
        second.attempt("connector", "create", "stuck", "connector.class=FileStreamSink", "file=out.txt", "topics=broken")
        true("stuck" in second.until("with a failure", "doctor"), "doctor names it")
        true(second.attempt("doctor").returncode != 0, "doctor fails")
        processes.wait_until(lambda: "stuck" in second.page(""), SECONDS, "the first page names it", pause=0.5)
        true("Nothing is wrong" not in second.page(""), "the first page is not content")


def worker(node: Whole) -> None:
    with case("a worker that is killed comes back at its address, and its connector goes on"):
        (killed,) = node.workers()
        os.kill(killed, signal.SIGKILL)
        with open(node.scratch / "milena-files/in.txt", "a") as file:
            file.write("two\n")
        node.until("two", "consume", "lines", "--from-beginning", "--exit-at-end")
        true(node.workers() != [killed], "it is another process")
        equal(node.milena("connector", "list", "-o", "name", "--connect", node.addresses["connect"]), "lines\n", "the list")
    with case("a worker of another group does not start on the same topics"):
        refused = node.attempt("connect", "--listener", "127.0.0.1:0", "--override", "group.id=other")
        true(
            refused.returncode != 0 and b"each connector would run twice" in refused.stderr, f"it is refused: {refused.stderr!r}"
        )
    with case("no connector reads the node's data, or another file in its working directory"):
        for file in ("milena-data/meta.properties", "note.avsc"):
            refused = node.attempt("connector", "create", "thief", *COPY, f"file={node.scratch / file}")
            true(refused.returncode != 0 and b"milena.files.directories" in refused.stderr, f"it is refused: {refused.stderr!r}")


def without_worker() -> None:
    with case("without the worker's program, the rest starts, and one line says how to build it"), Whole() as node:
        node.binary = shutil.copy(brokers.Milena.binary(), node.scratch / "milena")
        node.environment["PATH"] = "/usr/bin:/bin"
        node.start()
        equal(node.milena("schema", "list", "-o", "name"), "", "the subjects")
        equal(len([line for line in node.said().splitlines() if "--package milena-connect" in line]), 1, "such lines")


def demo() -> None:
    with Whole("demo", "--port", "0") as node:
        with case("in the demo, flights pass a schema, a sink, a rule and a group that lags"):
            node.start()
            processes.wait_until(lambda: "are flowing" in node.said(), SECONDS, "the flights", alive=node.process, pause=0.1)
            node.until("dep_delay", "consume", "delayed", "--decode", "--from-beginning", "--exit-at-end")
            processes.wait_until(lambda: any(node.scratch.glob("*/milena-files/lake/**/*.parquet")), SECONDS, "a file", pause=0.2)
            is_drawn = lambda page: all(name in page for name in ("tower", "flights", "lake", "late", "dashboard"))
            processes.wait_until(lambda: is_drawn(node.page("/flow")), SECONDS, "the picture of the flow", pause=0.5)
        with case("Ctrl-C ends the demo, and removes its directory"):
            os.kill(node.process.pid, signal.SIGINT)
            equal(node.process.wait(SECONDS), 0, "the exit code")
            equal(list(node.scratch.glob("milena-demo-*")), [], "what is left")
