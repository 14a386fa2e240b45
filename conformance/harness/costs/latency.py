"""The waits of a producer, by `milena perf`: Kafka's tool has only whole milliseconds."""

import json

from harness import processes
from harness.nodes import brokers

RECORDS_PER_SECOND = 1_000


def slowest(bootstrap: str, topic: str, seconds: int) -> float:
    """The 99th percentile of the latency of an even producer, in milliseconds."""
    load = ["--count", str(seconds * RECORDS_PER_SECOND), "--rate", str(RECORDS_PER_SECOND), "--linger", "0ms"]
    told = processes.run([brokers.Milena.binary(), "perf", "produce", topic, *load, "-b", bootstrap, "-o", "json"], seconds=600)
    return next(each["ms"] for each in json.loads(told)["latencies"] if each["percentile"] == "p99")
