"""A topic with one partition, the share group of the same name, and members of Java's (java/ShareMember.java)."""

import contextlib
from collections.abc import Iterator, Mapping, Sequence

from harness import processes
from harness.checks import equal
from harness.clients import kcat
from harness.clients.programs import Program
from harness.nodes import kafka
from harness.nodes.clusters import Cluster

SECONDS = 90


class Taker(Program):
    """A member at work."""

    def values(self, what: str) -> list[str]:
        """What it has reported as "got", "done" or "failed"."""
        return [report[what] for report in self.reports if what in report]

    def does(self, expected: Sequence[str]) -> None:
        """Since its start, it gets exactly these values, and the broker confirms the end of the last one."""
        is_done = lambda _: self.values("done").count(expected[-1]) >= expected.count(expected[-1])
        self.wait(is_done, SECONDS, f"{expected[-1][:20]} is done")
        equal(self.values("got"), list(expected), "the deliveries")

    def fails(self, exception: str) -> None:
        """It gets this exception, and is killed."""
        self.wait(lambda _: exception in self.values("failed"), SECONDS, exception)
        self.kill()


class Queue:
    """It starts at the earliest record, unless the settings of its group say otherwise."""

    def __init__(self, cluster: Cluster, name: str, settings: Mapping[str, object] | None = None, broker: int = 1):
        self.cluster, self.name = cluster, name
        cluster.create_topic(name, [[broker]])
        self.configure({"share.auto.offset.reset": "earliest", **(settings or {})})

    def tool(self, name: str, *words: object) -> str:
        """One of Kafka's commands, for its cluster."""
        return kafka.tool(name, "--bootstrap-server", self.cluster.bootstrap, *words)

    def configure(self, settings: Mapping[str, object], entity: Sequence[str] = ()) -> None:
        """Changes settings of the group, or of another entity."""
        added = ",".join(f"{key}={value}" for key, value in settings.items())
        self.tool("kafka-configs", "--alter", *(entity or ("--group", self.name)), "--add-config", added)
        kafka.await_changes(("--bootstrap-server", self.cluster.bootstrap))

    def group(self, *words: object) -> str:
        """kafka-share-groups."""
        return self.tool("kafka-share-groups", "--group", self.name, *words)

    def write(self, *values: str) -> None:
        """Each is a batch."""
        kcat.produce(self.cluster, self.name, [value.encode() for value in values], "-X", "batch.num.messages=1")

    def await_no_lag(self) -> None:
        """Waits until the share coordinator has the end of each record."""
        processes.wait_until(lambda: self.group("--describe").split()[-1:] == ["0"], SECONDS, "no lag", pause=0.5)

    def await_no_members(self) -> None:
        """Waits until all have left, or are removed."""
        processes.wait_until(lambda: "Empty" in self.group("--describe", "--state"), SECONDS, "no members", pause=0.5)

    @contextlib.contextmanager
    def member(self, settings: Mapping[str, object] | None = None) -> Iterator[Taker]:
        """It leaves at the end, unless it was killed."""
        kafka.await_changes(("--bootstrap-server", self.cluster.bootstrap))
        own = {"bootstrap.servers": self.cluster.bootstrap, **{key: str(value) for key, value in (settings or {}).items()}}
        taker = Taker(kafka.java("ShareMember", classes=kafka.compiled("ShareMember")), self.name, own)
        try:
            yield taker
            if taker.process.poll() is None:
                taker.tell("")
                taker.finish(SECONDS)
        finally:
            taker.kill()
