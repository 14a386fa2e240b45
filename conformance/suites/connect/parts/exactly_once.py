"""A source copies a growing file exactly once, while its worker and each broker are killed."""

import json
from collections.abc import Callable, Sequence

from harness.checks import Mismatch, case, equal
from harness.clients import kcat, wire
from harness.connect.workers import Worker
from harness.nodes.clusters import Cluster
from suites.connect.parts import files, page

# Of the connector, its file and its topic.
NAME = "numbers"
# The default is a transaction for each poll, which is too short to be hit by a kill.
LONG_TRANSACTIONS = {"transaction.boundary": "interval", "transaction.boundary.interval.ms": "2000"}
WORKER_KILLS_MAX = 3


def play(cluster: Cluster, group: Sequence[Worker]) -> None:
    copy = Copy(cluster, group)
    with case("the other worker takes over from one that is killed within a transaction"):
        kill_within_transaction(copy)

    # One after the other, so that the leader of the topic and both coordinators are among them.
    for broker in cluster.brokers:
        with case(f"the source commits while broker {broker.node_id} is killed"):
            copy.await_next_transaction()
            with cluster.down(broker):
                copy.await_new_commit()
            cluster.await_replicas()

    with case("0 lines are lost, 0 are there twice, and all are in order"):
        copy.rest.wait_until(NAME, lambda: copy.written - 1 in copy.numbers(), "the last line")
        copy.rest.change(NAME, "stop")
        equal(copy.numbers(), list(range(copy.written)), "the committed lines")
        print(f"       {copy.written} lines, and {copy.repeated()} in aborted transactions", flush=True)
    copy.rest.delete(NAME)


def kill_within_transaction(copy: Copy) -> None:
    """A kill that leaves no aborted records proves nothing, and is repeated."""
    for _ in range(WORKER_KILLS_MAX):
        copy.await_next_transaction()
        owner = copy.rest.statuses(NAME)[1]["worker_id"]
        survivor, victim = sorted(copy.group, key=lambda worker: worker.id == owner)
        copy.rest = survivor.rest
        victim.kill()
        try:
            copy.await_new_commit()
        finally:
            victim.start()
        if copy.repeated():
            return
    raise Mismatch(f"none of {WORKER_KILLS_MAX} kills has hit a transaction")


class Copy:
    """The page's source, with a file of rising numbers that grows during each wait."""

    def __init__(self, cluster: Cluster, group: Sequence[Worker]):
        self.cluster, self.group, self.rest = cluster, group, group[0].rest
        self.written = 0
        self.grow()
        cluster.create_topic(NAME, [[broker.node_id for broker in cluster.brokers]])
        config = page.connector("source.json")["config"] | {"file": NAME, "topic": NAME} | LONG_TRANSACTIONS
        self.rest.create({"name": NAME, "config": config})

    def await_next_transaction(self) -> None:
        """Waits until a transaction has ended, and the next has records."""
        before = self.stable_offset()
        self.grow_until(lambda: self.cluster.end_offsets(NAME, 1)[0] > self.stable_offset() > before, "an open transaction")

    def await_new_commit(self) -> None:
        """Waits for the commit of a line that is not yet in the file."""
        first, before = self.written, self.stable_offset()
        self.grow_until(lambda: self.stable_offset() > before and max(self.numbers(), default=-1) >= first, "a new commit")

    def numbers(self, isolation: str = "read_committed") -> list[int]:
        """The lines in the topic."""
        values = kcat.consume(self.cluster, NAME, "-X", f"isolation.level={isolation}", "-X", "fetch.wait.max.ms=10")
        return [int(json.loads(value)["line"]) for value in values]

    def repeated(self) -> int:
        """How many records repeat a line, if aborted transactions count, too."""
        numbers = self.numbers("read_uncommitted")
        return len(numbers) - len(set(numbers))

    def stable_offset(self) -> int:
        """The last stable offset; -1 without a leader."""
        return max(wire.end_offsets(broker.port, NAME, 1, committed=True)[0] for broker in self.cluster.asked)

    def grow_until(self, condition: Callable[[], bool], what: str) -> None:
        def holds() -> bool:
            self.grow()
            return condition()

        self.rest.wait_until(NAME, holds, what)

    def grow(self, lines: int = 50) -> None:
        files.append(self.group[0].directory / NAME, map(str, range(self.written, self.written + lines)))
        self.written += lines
