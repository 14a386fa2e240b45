"""What tiered storage costs one broker with a server of S3 on the same machine. Kafka's has Aiven's plug-in."""

import statistics
import time
import urllib.request
from collections.abc import Iterator

from harness import kafka, kcat, latency, processes, rounds, throughput
from harness.cluster_costs import JVM, Figure
from harness.seaweed import BUCKET, Seaweed
from harness.tiers import Bucket, TieredCluster

SEGMENT_BYTES = 128 << 20
ROUNDS_MAX = 6
SETTINGS = {
    "remote.log.manager.task.interval.ms": 1000,
    "log.retention.check.interval.ms": 1000,
    # As Aiven's documents recommend; Milena does without.
    "rsm.config.fetch.chunk.cache.class": "io.aiven.kafka.tieredstorage.fetch.cache.MemoryChunkCache",
    "rsm.config.fetch.chunk.cache.size": 256 << 20,
    "rsm.config.fetch.chunk.cache.prefetch.max.size": 16 << 20,
}


def measured(kind: str, records: int) -> Iterator[Figure]:
    """Each round writes a topic, switches its remote storage on, reads it from there, and deletes it."""
    gigabytes, seen = records * throughput.RECORD_BYTES / 1e9, []
    with Seaweed({"kafka": ["Read", "Write", "List"]}) as server:
        cluster = TieredCluster([kind], store=Bucket(server), overrides=SETTINGS)
        cluster.broker(1).jvm = JVM
        with cluster:

            def cost(number: int) -> float:
                seen.append(one_round(cluster, f"round{number}", records))
                return seen[-1]["upload"] + seen[-1]["read"]

            rounds.cheapest(f"{kind}: tiered storage", cost, ROUNDS_MAX)
            least = lambda name: min(each[name] for each in seen)
            yield "CPU time per GB copied to S3", least("upload") / gigabytes, "s"
            yield "CPU time per GB read from S3", least("read") / gigabytes, "s"
            yield "one consumer that reads from S3", gigabytes * 1000 / least("read seconds"), "MB/s"
            yield "a plain download of the same objects", gigabytes * 1000 / least("download seconds"), "MB/s"
            yield "requests that write, per GiB", least("PUT") / gigabytes * 2**30 / 1e9, ""
            yield "requests that read, per GiB", least("GET") / gigabytes * 2**30 / 1e9, ""
            yield "bytes downloaded per byte served", least("downloaded"), ""
            yield "from the deletion of a topic to an empty bucket", statistics.median(each["deletion"] for each in seen), "s"
            yield from waits(cluster, records)


def one_round(cluster: TieredCluster, topic: str, records: int) -> dict[str, float]:
    node, load, server = cluster.broker(1), throughput.Load(cluster), cluster.store.server
    written(cluster, topic, records)
    before = server.served()
    found = {"upload": processes.cpu_spent(node.pid, lambda: moved(cluster, topic, records))}
    between, began = server.served(), time.monotonic()
    found["read"] = processes.cpu_spent(node.pid, lambda: load.consume(topic, records))
    found["read seconds"], after = time.monotonic() - began, server.served()
    began, size = time.monotonic(), 0
    for key in (key for key in cluster.objects(topic) if key.endswith(".log")):
        with urllib.request.urlopen(cluster.store.url_of(f"/buckets/{BUCKET}/{key}"), timeout=120) as answer:
            size += sum(map(len, iter(lambda: answer.read(1 << 20), b"")))
    found["download seconds"], began = time.monotonic() - began, time.monotonic()
    cluster.delete_topic(topic)
    cluster.await_empty(topic)
    found["deletion"] = time.monotonic() - began
    writes = sum(between[method] - before[method] for method in ("PUT", "POST"))
    return found | {"PUT": writes, "GET": after["GET"] - between["GET"], "downloaded": (after["sent"] - between["sent"]) / size}


def written(cluster: TieredCluster, topic: str, records: int) -> None:
    cluster.create_topic(topic, [[1]], segment_bytes=SEGMENT_BYTES)
    throughput.Load(cluster).produce(topic, records)


def moved(cluster: TieredCluster, topic: str, records: int) -> None:
    cluster.configure(topic, remote_storage_enable="true", local_retention_ms=1)
    processes.wait_until(lambda: cluster.offset(topic, -4) == records, 600, "all is in the store", pause=0.5)


def waits(cluster: TieredCluster, records: int) -> Iterator[Figure]:
    """Copies and reads keep to a rate, or the server of S3 and kcat would take both cores."""
    seconds, rate = 15, records * throughput.RECORD_BYTES // 60
    cluster.create_topic("paced", [[1]])
    written(cluster, "cold", records)
    moved(cluster, "cold", records)
    written(cluster, "copied", records)
    slowest = lambda: statistics.median(latency.slowest(cluster.bootstrap, "paced", seconds) for _ in range(3))
    yield "latency of a producer, 99th percentile", slowest(), "ms"
    rates = ",".join(f"remote.log.manager.{work}.max.bytes.per.second={rate}" for work in ("copy", "fetch"))
    kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--alter", "--broker", 1, "--add-config", rates)
    cluster.configure("copied", remote_storage_enable="true")
    reader = kcat.start(cluster, "-C", "-q", "-e", "-t", "cold", "-f", "")
    yield f"the same while {rate / 1e6:.0f} MB/s are copied, and as many read from S3", slowest(), "ms"
    processes.kill(reader)
