"""Producers and a consumer group for the topic of a turn. Each load fails unless all its records have arrived."""

import contextlib
import random
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from harness import checks, processes
from harness.clients import kcat
from harness.nodes import kafka
from harness.nodes.clusters import Cluster

RECORD_BYTES = 1024
# The first fifth of the records does not count for latencies: they wait for connections, and for a group to form.
WARM_UP_SHARE = 5
# All loads run in one JVM. A new one would spend more CPU time on compiling than the brokers on its records.
PRODUCER = kafka.Tools(jvm=["-Xms512M", "-Xmx512M"])


class Topic(NamedTuple):
    cluster: Cluster
    name: str
    partitions: int

    def records(self) -> int:
        return sum(self.cluster.end_offsets(self.name, self.partitions))

    @contextlib.contextmanager
    def gaining(self, records: int) -> Iterator[None]:
        before = self.records()
        yield
        checks.equal(self.records() - before, records, f"the new records in {self.name}")


class Result(NamedTuple):
    megabytes_per_second: float
    p99_ms: float


def records_in(megabytes: float) -> int:
    return int(megabytes * 1e6) // RECORD_BYTES


def java(topic: Topic, records: int, megabytes_per_second: float | None = None) -> Result:
    """kafka-producer-perf-test with the producer's defaults; without a rate, as fast as it can."""
    rate = -1 if megabytes_per_second is None else records_in(megabytes_per_second)
    # At the highest rate, the producer's buffer would still be full of the records that do not count.
    warm_up = 0 if megabytes_per_second is None else records // WARM_UP_SHARE
    load = ("--num-records", records, "--warmup-records", warm_up, "--record-size", RECORD_BYTES)
    arguments = ("--bootstrap-server", topic.cluster.bootstrap, "--topic", topic.name, *load, "--throughput", rate)
    with topic.gaining(records):
        last = PRODUCER.ask("kafka-producer-perf-test", *arguments, seconds=1800)["output"].strip().splitlines()[-1]
    found = checks.search(r"records sent, ([\d.]+) records/sec.* (\d+) ms 99th", last)
    return Result(float(found[1]) * RECORD_BYTES / 1e6, float(found[2]))


def producer_seconds() -> float:
    """CPU-seconds of Java's producer so far."""
    return processes.cpu_seconds(PRODUCER.process.pid) if PRODUCER.process else 0.0


def librdkafka(topic: Topic, records: int) -> float:
    """Megabytes a second of kcat with its defaults, which leaves most of the cores to the brokers."""
    lines = topic.cluster.scratch / f"lines-{records}"
    if not lines.exists():
        chance = random.Random(records)
        with lines.open("w") as file:
            file.writelines(chance.randbytes(RECORD_BYTES // 2).hex() + "\n" for _ in range(records))
    with topic.gaining(records):
        begun = time.monotonic()
        kcat.run(topic.cluster, "-P", "-t", topic.name, "-l", lines, seconds=1800)
        seconds = time.monotonic() - begun
    return records * RECORD_BYTES / 1e6 / seconds


def end_to_end_p99_ms(topic: Topic, records: int, megabytes_per_second: float) -> float:
    """From the timestamp that Java's producer gives a record until a member of a group has it. The topic has to be empty."""
    member = ("-G", topic.name, "-X", "auto.offset.reset=earliest", "-u", "-q", "-c", records, "-f", "%T\\n", topic.name)
    consumer = kcat.start(topic.cluster, *member, stdout=subprocess.PIPE)
    with ThreadPoolExecutor(1) as beside:
        delays = beside.submit(lambda: [time.time() * 1000 - int(line) for line in consumer.stdout])
        try:
            java(topic, records, megabytes_per_second)
            consumer.wait(timeout=120)
        finally:
            processes.kill(consumer)
    checks.equal(len(delays.result()), records, "the consumed records")
    steady = sorted(delays.result()[records // WARM_UP_SHARE :])
    return steady[len(steady) * 99 // 100]
