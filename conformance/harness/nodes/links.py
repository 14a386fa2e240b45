"""`milena link` for a node or a cluster, and what the suites of links ask about both sides."""

import json
import pathlib
import subprocess
from collections.abc import Callable, Iterable
from typing import Any, Self

from harness import processes
from harness.checks import Mismatch, equal, guaranteed, true
from harness.clients import kcat, wire
from harness.faults.replicas import Batch, batches_in
from harness.nodes import brokers, kafka

SECONDS = 90
QUICK = ("-c", "sync.interval.ms=200")


def attempt(cluster: Any, *words: object, stdin: bytes | None = None) -> tuple[int, str]:
    """The exit code of a command, and all that it prints."""
    done = processes.finish([brokers.Milena.binary(), *map(str, words), "-b", cluster.bootstrap], stdin=stdin, seconds=180)
    return done.returncode, (done.stdout + done.stderr).decode()


def milena(cluster: Any, *words: object, stdin: bytes | None = None) -> str:
    code, text = attempt(cluster, *words, stdin=stdin)
    equal(code, 0, f"the exit code of {words}: {text}")
    return text


def refused(cluster: Any, reason: str, *words: object, stdin: bytes | None = None) -> str:
    code, text = attempt(cluster, *words, stdin=stdin)
    true(code != 0 and reason in text, f"{words} fails with {reason!r}, but ended with {code}: {text}")
    return text


def lines(count: int, first: int = 0) -> list[bytes]:
    return [b"record %d" % number for number in range(first, first + count)]


def stored(data: pathlib.Path, topic: str, index: int = 0) -> list[Batch]:
    """The batches of a replica."""
    return [batch for file in sorted((data / f"{topic}-{index}").glob("*.log")) for batch in batches_in(file.read_bytes())]


def committed(cluster: Any, topic: str) -> list[bytes]:
    """Partition, offset and value of what librdkafka reads with read_committed."""
    return sorted(kcat.consume(cluster, topic, "-X", "isolation.level=read_committed", format="%p %o %s\n"))


class Link:
    """A link of `target`."""

    def __init__(self, target: Any, name: str = "old"):
        self.target, self.name = target, name

    def create(self, source: Any, *options: object) -> Self:
        self.do("create", "--from", source.bootstrap, *QUICK, *options)
        return self

    def do(self, verb: str, *words: object) -> str:
        return milena(self.target, "link", verb, self.name, *words)

    def refuses(self, reason: str, verb: str, *words: object) -> str:
        return refused(self.target, reason, "link", verb, self.name, *words)

    def described(self) -> Any:
        code, text = attempt(self.target, "link", "list", "-o", "json")
        return next((it for it in json.loads(text) if it["name"] == self.name), None) if code == 0 else None

    def until(self, what: str, condition: Callable[[Any], object]) -> Any:
        """The description of which the condition holds."""
        seen: list[Any] = [None]

        def holds() -> bool:
            seen[0] = self.described()
            return seen[0] is not None and bool(condition(seen[0]))

        try:
            processes.wait_until(holds, SECONDS, what, pause=0.1)
        except processes.Overdue as overdue:
            raise Mismatch(f"{overdue}\n{attempt(self.target, 'link', 'describe', self.name, '--all')[1][:4000]}") from None
        return seen[0]

    def await_ends(self, topic: str, ends: Iterable[int]) -> None:
        wanted = list(ends)
        self.until(
            f"{topic} ends at {wanted}", lambda it: [p["end_offset"] for p in it["partitions"] if p["topic"] == topic] == wanted
        )

    def await_copy(self, source: Any, topic: str, partitions: int = 1) -> None:
        processes.wait_until(lambda: -1 not in source.end_offsets(topic, partitions), SECONDS, f"the ends of {topic}", pause=0.1)
        self.await_ends(topic, source.end_offsets(topic, partitions))

    def await_failure(self, topic: str, cause: str) -> None:
        found = self.until(f"{topic} fails", lambda it: any(t["name"] == topic and t["state"] == "FAILED" for t in it["topics"]))
        told = [it for it in found["findings"] if it["topic"] == topic]
        true(any(cause in it["finding"] and it["help"] for it in told), f"the cause is {cause!r}, with a remedy: {told}")


def same_bytes(source: pathlib.Path, replicas: Iterable[pathlib.Path], topic: str, partitions: int = 1) -> None:
    """Every replica gets the batches of the source."""
    for index in range(partitions):
        expected = stored(source, topic, index)
        true(expected, f"{topic}-{index} has batches")
        for data in replicas:
            has_all = lambda: stored(data, topic, index)[-1:] >= expected[-1:]
            processes.wait_until(has_all, SECONDS, f"{topic}-{index} in {data}", pause=0.1)
            guaranteed(stored(data, topic, index), expected, f"the batches of {topic}-{index} in {data}")


class Transactions:
    """Java's transactional producers, a step at a time (java/TransactionHand.java)."""

    def __init__(self, cluster: Any):
        command = kafka.java("TransactionHand", cluster.bootstrap, classes=kafka.compiled("TransactionHand"))
        self.process = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        processes.kill(self.process)

    def attempt(self, step: str) -> str:
        self.process.stdin.write(step.encode() + b"\n")
        self.process.stdin.flush()
        return str(self.process.stdout.readline().decode().strip())

    def do(self, *steps: str) -> None:
        for step in steps:
            equal(self.attempt(step), "ok", step)


def linked(source: Any, link: Link, *topics: str, **settings: object) -> None:
    """Topics with ten records in one batch, and their mirrors."""
    for topic in topics:
        wire.create_topic(source.port, topic, 1, {key.replace("_", "."): value for key, value in settings.items()})
        kcat.produce(source, topic, [b"%d:old" % key for key in range(10)], "-K", ":", "-X", "linger.ms=200")
    link.create(source)
    for topic in topics:
        link.await_ends(topic, [10])
