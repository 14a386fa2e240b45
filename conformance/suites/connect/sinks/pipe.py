"""A topic, and a sink of the same name that reads it."""

import contextlib
import json
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from harness.checks import case, equal, search, true
from harness.clients import kcat, wire
from harness.connect.rest import path_of
from harness.connect.workers import Worker
from harness.nodes import brokers
from suites.connect.parts import plain

NODE = {"group.min.session.timeout.ms": 2000, "group.initial.rebalance.delay.ms": 0}
JSON = {"value.converter": "JsonConverter", "value.converter.schemas.enable": "false"}
IMPATIENT = {"errors.retry.delay.max.ms": "300"}
TOLERANT = {"errors.tolerance": "all"}


def line(key: object, value: object) -> bytes:
    """A record for `kcat -K| -Z`. None is a tombstone, a string stays as it is, and other values become JSON."""
    return f"{key}|{'' if value is None else value if isinstance(value, str) else json.dumps(value)}".encode()


def of_page(page: str, name: str, addresses: Mapping[str, str]) -> dict[str, str]:
    """The settings of a connector on a page, without its name, and with the addresses of the run."""
    text = search(rf"(?s)```text\nname={name}\n(.*?)```", (brokers.ROOT / "docs" / page).read_text())[1]
    for shown, actual in addresses.items():
        true(shown in text, f"{name} lacks {shown}")
        text = text.replace(shown, actual)
    return dict(each.split("=", 1) for each in text.splitlines())


def committed(worker: Worker, name: str) -> int:
    """The sum of a sink's offsets."""
    return sum(each["offset"]["kafka_offset"] for each in worker.rest.offsets(name)["offsets"])


class Bench(NamedTuple):
    """A broker with a worker."""

    node: brokers.Node
    worker: Worker

    @contextlib.contextmanager
    def pipe(self, name: str, config: Mapping[str, str], partitions: int = 1) -> Iterator[Pipe]:
        """A sink with `TOLERANT` also gets a topic for dead letters."""
        wire.create_topic(self.node.port, name, partitions, {})
        letters = {"errors.deadletterqueue.topic.name": f"{name}-dead"} if "errors.tolerance" in config else {}
        self.worker.rest.create({"name": name, "config": {**config, **letters, **IMPATIENT, "topics": name}})
        try:
            yield Pipe(self, name)
        finally:
            self.worker.rest.delete(name)

    def refuses(self, config: Mapping[str, str], mistakes: Mapping[str, str]) -> None:
        """A case for each mistake."""
        for key, value in mistakes.items():
            with case(f"{key}={value} is refused by name"):
                answer = self.worker.rest.ask("PUT", path_of("refused", "config"), {**config, "topics": "none", key: value})
                equal((answer.status, f"{key}:" in answer.body.decode()), (400, True), answer.body.decode())

    def remarks(self, config: Mapping[str, str], idle: Mapping[str, str]) -> None:
        """A case for each key that has no effect."""
        for key, value in idle.items():
            with case(f"{key}={value} is accepted with a remark"):
                path = f"/connector-plugins/{config['connector.class']}/config/validate?remarks=true"
                answer = self.worker.rest.call("PUT", path, {**config, "name": "idle", "topics": "none", key: value})
                equal(
                    (answer["error_count"], key in [each["key"] for each in answer["remarks"]]), (0, True), str(answer["remarks"])
                )


class Pipe:
    """What a case does with its topic and its sink."""

    def __init__(self, bench: Bench, name: str):
        self.node, self.worker, self.rest, self.name, self.count = bench.node, bench.worker, bench.worker.rest, name, 0

    def send(self, *records: tuple[object, object], header: str = "", partition: int = 0) -> None:
        """Writes pairs of key and value as one batch. `header` is NAME=VALUE."""
        options = ["-K|", "-Z", "-p", partition, "-X", "linger.ms=50", *(["-H", header] if header else [])]
        kcat.produce(self.node, self.name, [line(*record) for record in records], *options)
        self.count += len(records)

    def deliver(self, *records: tuple[object, object], **options: Any) -> None:
        """Writes further records, if any, and waits until the sink has committed all."""
        if records:
            self.send(*records, **options)
        self.rest.wait_until(self.name, lambda: committed(self.worker, self.name) == self.count, "the commit")

    def replay(self, offset: int = 0) -> None:
        """Lets the sink read the first partition again."""
        self.rest.change(self.name, "stop")
        self.resume_at(offset)

    def resume_at(self, offset: int) -> None:
        """Moves the offset of the stopped sink in the first partition, and waits until it has committed all."""
        change = {"partition": {"kafka_topic": self.name, "kafka_partition": 0}, "offset": {"kafka_offset": offset}}
        self.rest.call("PATCH", path_of(self.name, "offsets"), {"offsets": [change]})
        self.rest.change(self.name, "resume")
        self.deliver()

    def recreate(self) -> None:
        """Deletes the topic, and creates it again with one partition."""
        plain.milena(self.node, "topic", "delete", self.name, "--yes")
        wire.create_topic(self.node.port, self.name, 1, {})
        self.count = 0

    def restart(self, changes: Mapping[str, str] | None = None) -> None:
        """Starts the sink again, also after a failure."""
        self.rest.stop_failed(self.name)
        self.rest.call("PATCH", path_of(self.name, "config"), changes or {})
        self.rest.call("PUT", path_of(self.name, "resume"))

    def fails(self, pattern: str) -> str:
        """Waits for a failure with this trace, which leaves records uncommitted."""
        search(f"(?s){pattern}", trace := self.rest.await_trace(self.name, "FAILED"))
        true(committed(self.worker, self.name) < self.count, "everything is committed")
        return trace

    def waits(self, words: str) -> None:
        """Waits until a running task gives this cause."""
        has_cause = lambda each: each["state"] == "RUNNING" and words in each.get("trace", "")
        self.rest.wait_until(self.name, lambda: any(map(has_cause, self.rest.statuses(self.name))), words)

    def waits_for(self, address: str) -> None:
        """The status and `milena why connector` name a server."""
        self.waits(address)
        answer = plain.milena(self.node, "why", "connector", self.name, "--connect", self.worker.id)
        search(address, answer)
        search("cannot continue", answer)

    def dead_keys(self) -> list[str]:
        """The keys of the dead letters, sorted."""
        keys = kcat.consume(self.node, f"{self.name}-dead", "-X", "fetch.wait.max.ms=10", format="%k\\n")
        return sorted(key.decode() for key in keys)

    def lines(self) -> list[str]:
        """The lines of a file with the name of the sink."""
        return plain.lines(self.node.scratch / self.name)
