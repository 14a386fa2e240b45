"""A plug-in that misbehaves harms only its task, loses nothing, and leaves no process behind."""

import pathlib
import secrets

from harness import processes
from harness.checks import case, equal, search, titled, true
from suites.connect.parts import files, plain
from suites.connect.relays.relay import await_line, source
from suites.connect.sinks.pipe import Bench, Pipe

# The password of the plug-ins, which is also a variable of the worker.
PHRASE = secrets.token_hex(16)
PROVIDER = {
    "config.providers": "env",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    "config.providers.env.param.allowlist.pattern": "CONNECT_TOKEN",
}
RARE_COMMITS = {"transaction.boundary": "interval", "transaction.boundary.interval.ms": "600000"}
# What the log says about each order.
RESTARTS = {
    "crashes": "the process has ended (signal: 9",
    "hangs": "there is no response within 4000 ms",
    "floods its answer": "a response has more than 8 MiB",
    "floods the log": "prints too much",
    "leaks": "MemoryError",
    "reports an outage": "no way in with [hidden]",
}
FAILURES = {"gives up": r"\[hidden\] has expired\nhelp: get a new phrase", "repeats an answer": "it has the id 1"}


class Child:
    """The files of unruly.py for one connector."""

    def __init__(self, bench: Bench, kind: str):
        self.kind, self.pipe, self.directory, self.sent = kind, Pipe(bench, kind), bench.node.scratch / kind, []
        self.config = {"connector.class": f"Unruly{kind}", "directory": kind, "phrase": PHRASE}
        self.config |= {"plugin.timeout.ms": "4000", "plugin.memory.max.mib": "100", "url": "db://app:${env:CONNECT_TOKEN}@"}
        self.directory.mkdir()
        (self.directory / "in").touch()

    def order(self, order: str) -> None:
        """Sends a record, at which the plug-in carries the order out."""
        (self.directory / "order").write_text(order)
        self.sent.append(order)
        if self.kind == "Source":
            files.append(self.directory / "in", [order])
        else:
            self.pipe.send(("", order))

    def has_delivered(self) -> None:
        if self.kind == "Source":
            self.pipe.rest.wait_until("Source", lambda: self.lines("commits")[-2:] == [str(len(self.sent))] * 2, "the commit")
            equal(plain.values(self.pipe.node, "Source", len(self.sent)), self.sent, "the records")
        else:
            self.pipe.deliver()
            equal(self.lines("out"), self.sent, "the records")

    def lines(self, name: str) -> list[str]:
        return plain.lines(self.directory / name)

    def await_processes(self, count: int) -> None:
        """A task has three: the guard, the plug-in, and its child. The worker has to reap those that it has started."""

        def exists(pid: str) -> bool:
            try:
                state, parent, *_ = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            except OSError:
                return False
            return state != "Z" or int(parent) == self.pipe.worker.pid

        processes.wait_until(lambda: sum(map(exists, self.lines("processes"))) == count, 60, f"{count} processes", pause=0.1)


def play(bench: Bench) -> None:
    both = giver, taker = Child(bench, "Source"), Child(bench, "Sink")
    with source(bench, "Source", giver.config | RARE_COMMITS), bench.pipe("Sink", taker.config):
        with case("what a plug-in prints is in the log, without passwords and the values of providers"):
            for child in both:
                child.order("prints")
                child.has_delivered()
                await_line(bench.worker, f"the {child.kind} says [hidden] to db://app:[hidden]@")
        for child, other in (both, both[::-1]):
            with titled(child.kind.lower()):
                misbehave(child, other)

        with case("no password is in the arguments, the environment or the log, and the floods are cut"):
            true(len(seen := giver.lines("surroundings")) > 1 and PHRASE not in str(seen), "the plug-in's surroundings")
            equal(bench.worker.said(PHRASE), [], "the lines with the password")
            search(r"phrase.*hidden", plain.milena(bench.node, "connector", "describe", "Sink", "--connect", bench.worker.id))
            true(0 < len(bench.worker.said("noise")) <= 800, "the lines of the floods")

        with case("kill -9 of the worker ends plug-ins that hang, and their children"):
            for child in both:
                child.order("hangs")
                processes.wait_until(lambda: not child.lines("order"), 60, "the order", pause=0.05)
            bench.worker.kill()
            for child in both:
                child.await_processes(0)
            bench.worker.start()
            for child in both:
                child.has_delivered()

        with case("a source that stops gets its last commit"):
            giver.order("rests")
            plain.values(bench.node, "Source", len(giver.sent))
            true(str(len(giver.sent)) not in giver.lines("commits"), "the commit has come early")
            bench.worker.rest.change("Source", "stop")
            giver.has_delivered()

    with case("a deleted connector leaves no process"):
        for child in both:
            child.await_processes(0)


def misbehave(child: Child, other: Child) -> None:
    worker, bystanders = child.pipe.worker, other.lines("processes")
    for order, words in RESTARTS.items():
        with case(f"a plug-in that {order} starts again, and loses nothing"):
            before = len(worker.said(words))
            child.order(order)
            child.has_delivered()
            true(len(worker.said(words)) > before, f"the log lacks {words}")
            child.await_processes(3)
    for order, pattern in FAILURES.items():
        with case(f"a plug-in that {order} fails its task, and loses nothing"):
            child.order(order)
            search(pattern, worker.rest.await_trace(child.kind, "FAILED"))
            child.await_processes(0)
            child.pipe.restart()
            child.has_delivered()
    with case("the other connector has kept its process"):
        other.order("behaves")
        other.has_delivered()
        equal(other.lines("processes"), bystanders, "the processes")
