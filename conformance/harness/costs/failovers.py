"""How long clients wait when a node ends: the gaps between the acknowledgements of a producer, and between controllers."""

import re
import statistics
import subprocess
import time
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import wire
from harness.nodes import kafka
from harness.nodes.clusters import Cluster, Member

# How many nodes are killed for each figure, and how many are restarted.
kills = 20
TOPIC = "steady"
TOPIC_ALREADY_EXISTS = 36
# Kafka's defaults, in place of the shorter times of other clusters here.
DEFAULTS = {
    "broker.session.timeout.ms": 9000,
    "broker.heartbeat.interval.ms": 2000,
    "replica.lag.time.max.ms": 30_000,
}
# Longer than any pause that is expected: a bound, not an expectation.
TIMEOUT_SECONDS = 120
Figure = tuple[str, float, str]


class SteadyProducer:
    """A Java producer with acks=all that notes the time of each acknowledgement."""

    def __init__(self, cluster: Cluster):
        self.file = cluster.scratch / "acknowledged"
        self.file.touch()
        command = kafka.java("SteadyProducer", cluster.bootstrap, TOPIC, self.file, classes=kafka.compiled("SteadyProducer"))
        errors = open(cluster.scratch / "producer.errors", "wb")
        self.process = processes.start(command, stdin=subprocess.PIPE, stdout=errors, stderr=errors)

    def times(self) -> list[float]:
        """When records were acknowledged, in seconds of the monotonic clock."""
        lines = self.file.read_text().splitlines()
        if "failed" in lines:
            raise processes.Overdue("the producer gave a record up")
        return [int(line) / 1e9 for line in lines[:-1]]

    def await_progress(self) -> None:
        """Returns when records are acknowledged that were sent from now on."""
        wanted = time.monotonic() + 0.1
        done = lambda: (times := self.times()) and times[-1] > wanted
        processes.wait_until(done, TIMEOUT_SECONDS, "records are acknowledged", alive=self.process, pause=0.05)

    def longest_gap(self, since: float) -> float:
        """The longest time without an acknowledgement, in seconds, from a moment on."""
        times = self.times()
        first = next(at for at, when in enumerate(times) if when >= since)
        pairs = zip(times[max(0, first - 1) :], times[first:])
        return max(later - earlier for earlier, later in pairs)

    def finish(self) -> None:
        """Ends it after everything was acknowledged."""
        self.process.stdin.close()
        self.process.wait(timeout=TIMEOUT_SECONDS)


def measured(kind: str, count: int) -> Iterator[Figure]:
    """Three brokers and three controllers, each a process of its own."""
    with Cluster((kind,) * 3, controllers=(kind,) * 3, overrides=DEFAULTS) as cluster:
        cluster.create_topic(TOPIC, [[1, 2, 3]])
        producer = SteadyProducer(cluster)
        producer.await_progress()
        killed = [gap(cluster, producer, Member.kill) for _ in range(count)]
        yield "pause of a producer whose leader is killed, median", statistics.median(killed) * 1000, "ms"
        yield "pause of a producer whose leader is killed, longest", max(killed) * 1000, "ms"
        restarted = [gap(cluster, producer, Member.stop) for _ in range(count)]
        yield "pause of a producer whose leader is restarted, longest", max(restarted) * 1000, "ms"
        producer.finish()
        yield from elections(cluster, count, "")
    if kind != "oracle":
        for controllers in ((kind, kind, "oracle"), (kind, "oracle", "oracle")):
            with Cluster((kind,), controllers=controllers, overrides=DEFAULTS) as cluster:
                yield from elections(cluster, count, f", {controllers.count(kind)} of 3 controllers of its kind")


def elections(cluster: Cluster, count: int, where: str) -> Iterator[Figure]:
    """How long there is no controller."""
    elected = [without_controller(cluster, at) for at in range(count)]
    yield f"time until a new controller serves, median{where}", statistics.median(elected) * 1000, "ms"
    yield f"time until a new controller serves, longest{where}", max(elected) * 1000, "ms"


def gap(cluster: Cluster, producer: SteadyProducer, end) -> float:
    """Ends the leader and starts it again. Returns the longest pause of the producer until all replicas are in sync."""
    (partition,) = cluster.partitions(TOPIC)
    leader = cluster.broker(partition.leader)
    begun = time.monotonic()
    end(leader)
    producer.await_progress()
    leader.start()
    cluster.await_replicas(TIMEOUT_SECONDS)
    producer.await_progress()
    return producer.longest_gap(begun)


def without_controller(cluster: Cluster, attempt: int) -> float:
    """Kills the active controller. Returns the seconds until a topic is created by another one.

    The others have all records then: if one had just started, two of Kafka's could refuse each other their votes at first.
    """
    status = lambda: kafka.tool("kafka-metadata-quorum", "--bootstrap-server", cluster.bootstrap, "describe", "--status")
    is_whole = lambda: re.search(r"MaxFollowerLag:\s+0\s", status())
    processes.wait_until(is_whole, TIMEOUT_SECONDS, "all controllers have all records")
    leader = int(checks.search(r"LeaderId:\s+(\d+)", status()).group(1))
    controller = next(node for node in cluster.controllers if node.node_id == leader)
    begun = time.monotonic()
    controller.kill()
    created = lambda: is_created(cluster.port, f"without-{attempt}")
    processes.wait_until(created, TIMEOUT_SECONDS, "another controller creates a topic")
    seconds = time.monotonic() - begun
    controller.start()
    return seconds


def is_created(port: int, topic: str) -> bool:
    """Tries to create a topic; an earlier try may have succeeded without an answer."""
    try:
        wire.create_topic(port, topic, 1, {})
    except OSError as refused:
        return str(refused).endswith(f"answered {TOPIC_ALREADY_EXISTS}")
    return True
