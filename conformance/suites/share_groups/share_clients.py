"""The share consumers of franz-go and librdkafka: members accept, release and reject, while they and the node are killed."""

import collections
import contextlib
from typing import Any

from harness import processes
from harness.checks import case, equal, titled
from harness.clients import kcat, libraries, wire
from harness.nodes import brokers, kafka

LIBRARIES = ("franz-go", "confluent-kafka")
# More members than partitions, so that they have to share one.
MEMBERS, PARTITIONS = 3, 2
SECONDS = 120
# What a job asks for at each delivery, and how often it is then delivered; 5 is the limit of the group.
DELIVERIES = {"accept": 1, "reject": 1, "release,accept": 2, "release,release,reject": 3, "release": 5}
OVERRIDES = {
    "offsets.topic.num.partitions": 2,
    "share.coordinator.state.topic.num.partitions": 2,
    "group.share.min.heartbeat.interval.ms": 1000,
    "group.share.heartbeat.interval.ms": 1000,
    "group.share.min.session.timeout.ms": 10_000,
    "group.share.session.timeout.ms": 10_000,
}


class Queue:
    """A topic and a share group with the name of a library, and the members."""

    def __init__(self, node: brokers.Node, library: str):
        self.node, self.name = node, library
        # The delivery counts that each job has to be seen with.
        self.expected: dict[str, list[int]] = {}
        wire.create_topic(node.port, library, PARTITIONS, {})
        self.share_groups("--reset-offsets", "--topic", library, "--to-earliest", "--execute")
        told = {"bootstrap": node.bootstrap, "group": library, "topics": [library]}
        self.members = [libraries.client(library).start("share", told) for _ in range(MEMBERS)]

    def close(self) -> None:
        for member in self.members:
            member.kill()

    def share_groups(self, *words: str) -> list[list[str]]:
        """The rows that kafka-share-groups prints."""
        told = kafka.tool("kafka-share-groups", "--bootstrap-server", self.node.bootstrap, "--group", self.name, *words)
        return [line.split() for line in told.splitlines() if line.startswith(self.name)]

    def reports(self, field: str) -> list[dict]:
        return [report for member in self.members for report in member.reports if field in report]

    def add(self, jobs: list[tuple[str, int]], *options: str) -> None:
        numbered = list(enumerate(jobs, len(self.expected)))
        self.expected |= {str(key): list(range(1, count + 1)) for key, (_, count) in numbered}
        kcat.produce(self.node, self.name, [f"{key}:{job}".encode() for key, (job, _) in numbered], "-K", ":", *options)

    def drain(self) -> None:
        """Waits until there is no lag. Every job since the beginning was then delivered exactly as often as it asked for."""
        lags = lambda: [row[-1] for row in self.share_groups("--describe")]
        processes.wait_until(lambda: lags() == ["0"] * PARTITIONS, SECONDS, "no lag", pause=0.3)
        found = collections.defaultdict(list)
        for report in sorted(self.reports("job"), key=lambda report: report["count"]):
            found[report["job"]].append(report["count"])
        wrong = {job: (found[job], counts) for job, counts in self.expected.items() if found[job] != counts}
        equal(wrong, {}, "jobs with their delivery counts and the expected ones")

    def employ_all(self) -> None:
        """Adds jobs until every member has got one."""
        taken = lambda member: sum("job" in report for report in member.reports)
        before = {member: taken(member) for member in self.members}

        def have_all_worked() -> bool:
            self.add([("accept", 1)] * 20)
            return all(taken(member) > count for member, count in before.items())

        processes.wait_until(have_all_worked, SECONDS, "every member gets a job", pause=0.3)
        self.drain()


def run(world: Any) -> None:
    for library in LIBRARIES:
        with titled(library), case("the members start, and all was tried"), world.Node(overrides=OVERRIDES) as node:
            with contextlib.closing(Queue(node, library)) as queue:
                play(queue, [*DELIVERIES.items()] * world.amount(100, 10))


def play(queue: Queue, jobs: list[tuple[str, int]]) -> None:
    with case("three members share two partitions"):
        queue.employ_all()
    with case("records are accepted, released and rejected, also within compressed batches"):
        for codec in ("none", "zstd"):
            queue.add(jobs, "-z", codec)
        queue.drain()
        equal(queue.reports("error"), [], "errors")
    for how, end in (("a clean stop", queue.node.stop), ("kill -9", queue.node.kill)):
        with case(f"after {how} of the node all members go on, and nothing that was done comes again"):
            end()
            queue.node.start()
            queue.employ_all()
            queue.add(jobs)
            queue.drain()
    with case("the record of a member that is killed goes to another one"):
        queue.add([("hold,accept", 2)])
        holders = lambda: [it for it in queue.members if any(report.get("did") == "hold" for report in it.reports)]
        processes.wait_until(holders, SECONDS, "a member holds the record", pause=0.1)
        holders()[0].kill()
        queue.drain()
    with case("the members leave, and the group is empty"):
        for member in (it for it in queue.members if it.process.poll() is None):
            member.tell("leave")
            member.finish(SECONDS)
        equal(len(queue.reports("left")), MEMBERS - 1, "members that have left")
        processes.wait_until(lambda: "Empty" in queue.share_groups("--describe", "--state")[0], SECONDS, "no members", pause=0.5)
