"""Producers and consumers for the topic of a turn. Each load fails unless all its records have arrived."""

import base64
import contextlib
import pathlib
import random
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness import checks, processes
from harness.clients import kcat
from harness.costs import throughput
from harness.costs.floors import librdkafka_costs
from harness.costs.throughput import RECORD_BYTES
from harness.nodes import kafka
from harness.nodes.clusters import Cluster

KEYED_BYTES, KEYS = 100, 1_000_000
# The commit interval of Kafka Streams with exactly once.
TRANSACTION_MS = 100
PACE_MEGABYTES = 20
# The first fifth of the records does not count for latencies: they wait for connections.
WARM_UP_SHARE = 5
SECONDS_MAX = 600
# kcat prints the last of its output only when it exits, and the time of its shutdown must not count.
OUTPUT_BUFFER_BYTES = 4096
# All loads run in one JVM. A new one would spend more CPU time on compiling than the brokers on its records.
PRODUCER = kafka.Tools(jvm=["-Xms512M", "-Xmx512M", "-XX:-UseDynamicNumberOfCompilerThreads"])


class Topic(NamedTuple):
    cluster: Cluster
    name: str
    partitions: int
    # How Java's producer reaches the cluster.
    connection: tuple[object, ...]

    def records(self) -> int:
        return sum(self.cluster.end_offsets(self.name, self.partitions))

    @contextlib.contextmanager
    def gaining(self, records: int) -> Iterator[None]:
        """The markers of transactions have offsets, too, so there may be more."""
        expected = self.records() + records
        yield
        processes.wait_until(lambda: self.records() >= expected, 30, f"{records} new records in {self.name}", pause=0.1)


class Result(NamedTuple):
    seconds: float
    p99_ms: float


def records_in(megabytes: float, record_bytes: int = RECORD_BYTES) -> int:
    return int(megabytes * 1e6) // record_bytes


def random_values(scratch: pathlib.Path, size: int) -> pathlib.Path:
    """A file of values. Without one, the producer spends more CPU time on random letters than on sending them."""
    path, chance = scratch / f"values-{size}", random.Random(size)
    if not path.exists():
        path.write_bytes(b"".join(base64.b64encode(chance.randbytes(size))[:size] + b"\n" for _ in range(throughput.VALUES)))
    return path


def java(topic: Topic, records: int, *options: object, values: pathlib.Path | None = None, rate: int = -1) -> Result:
    """kafka-producer-perf-test with the producer's defaults. `rate` is in records a second; without it, as fast as it can."""
    load = ("--num-records", records, "--payload-file", values or random_values(topic.cluster.scratch, RECORD_BYTES))
    arguments = (*topic.connection, "--topic", topic.name, *load, "--throughput", rate, *options)
    with topic.gaining(records):
        answer = PRODUCER.ask("kafka-producer-perf-test", *arguments, seconds=SECONDS_MAX)
        checks.equal(answer["exit"], 0, f"the exit code of the producer, which said {answer['text'][-1000:]}")
    found = checks.search(r"records sent, ([\d.]+) records/sec.* (\d+) ms 99th", answer["output"].strip().splitlines()[-1])
    return Result(records / float(found[1]), float(found[2]))


def paced(topic: Topic, records: int) -> float:
    """The 99th percentile of the latency of an even producer, in milliseconds."""
    return java(topic, records, "--warmup-records", records // WARM_UP_SHARE, rate=records_in(PACE_MEGABYTES)).p99_ms


# Each of the next loads writes so many records as fast as it can, and returns its seconds.


def plain(topic: Topic, records: int) -> float:
    return java(topic, records).seconds


def keyed(topic: Topic, records: int) -> float:
    keys = ("--key-distribution", "random", "--record-key-range", KEYS)
    return java(topic, records, *keys, values=random_values(topic.cluster.scratch, KEYED_BYTES)).seconds


def lz4(topic: Topic, records: int) -> float:
    values = throughput.values(topic.cluster.scratch)
    return java(topic, records, "--command-property", "compression.type=lz4", values=values).seconds


def transactions(topic: Topic, records: int) -> float:
    return java(topic, records, "--transaction-duration-ms", TRANSACTION_MS).seconds


def librdkafka(topic: Topic, records: int) -> float:
    """rdkafka_performance with acks=all, and with librdkafka's default for linger.ms in place of its own, a second."""
    program = librdkafka_costs.compiled(topic.cluster.scratch)
    load = ("-P", "-b", topic.cluster.bootstrap, "-t", topic.name, "-a", -1, "-s", RECORD_BYTES, "-c", records)
    with topic.gaining(records):
        begun = time.monotonic()
        processes.run([program, *map(str, load), "-X", "linger.ms=5"], seconds=SECONDS_MAX)
        return time.monotonic() - begun


def with_group(topic: Topic, records: int) -> float:
    """Until the member of a group has all records. The producer starts when the member reads those that are already there."""
    member = ("-G", topic.name, "-X", "auto.offset.reset=earliest", topic.name)
    expected = topic.records() + records
    with reading(topic, expected, *member) as progress:
        processes.wait_until(lambda: progress() > 0, 60, "the group's first records", pause=0.01)
        begun = time.monotonic()
        java(topic, records)
        processes.wait_until(lambda: progress() >= expected - OUTPUT_BUFFER_BYTES, SECONDS_MAX, "the group's records", pause=0.01)
        return time.monotonic() - begun


def catching_up(topic: Topic, backlog: int, records: int) -> Result:
    """The seconds in which a consumer reads the backlog, and the p99 of a paced producer that writes `records` meanwhile.

    The consumer starts with the records that count. If it outlasts them, the producer runs again, and its worst p99 counts.
    """
    counting = topic.records() + records // WARM_UP_SHARE

    def read() -> float:
        processes.wait_until(lambda: topic.records() >= counting, 60, "the producer's first records", pause=0.1)
        with reading(topic, backlog, "-C", "-t", topic.name, "-o", "beginning", *throughput.UNPAUSED) as progress:
            # kcat waits for half a second before its first fetch.
            processes.wait_until(lambda: progress() > 0, 60, "the consumer's first records", pause=0.01)
            begun, first = time.monotonic(), progress()
            processes.wait_until(lambda: progress() >= backlog - OUTPUT_BUFFER_BYTES, SECONDS_MAX, "the backlog", pause=0.01)
            return (time.monotonic() - begun) * backlog / max(1, progress() - first)

    with ThreadPoolExecutor(1) as beside:
        seconds = beside.submit(read)
        worst = paced(topic, records)
        while not seconds.done():
            worst = max(worst, paced(topic, records))
    return Result(seconds.result(), worst)


@contextlib.contextmanager
def reading(topic: Topic, records: int, *options: object) -> Iterator[Callable[[], int]]:
    """kcat reads so many records, and prints a byte for each. Yields a function that counts these bytes."""
    output = topic.cluster.scratch / "consumed"
    with output.open("wb") as file:
        consumer = kcat.start(topic.cluster, "-q", "-c", records, "-f", "x", *options, stdout=file)
    try:
        yield lambda: output.stat().st_size
        consumer.wait(timeout=60)
    finally:
        processes.kill(consumer)
    checks.equal(output.stat().st_size, records, "the consumed records")
