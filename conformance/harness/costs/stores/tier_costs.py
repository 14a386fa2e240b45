"""What tiered storage costs one broker with a server of S3 on the same machine. Kafka's has Aiven's plug-in."""

import os
import statistics
import struct
import subprocess
import time
import urllib.request
import uuid
from collections.abc import Callable, Iterator

from harness import checks, processes
from harness.clients import kcat
from harness.costs import latency, rounds, throughput
from harness.costs.cluster_costs import JVM, Figure
from harness.faults.store_proxy import StoreProxy
from harness.nodes import kafka, moves
from harness.nodes.tiers import SECONDS, Bucket, TieredCluster, await_value
from harness.services.seaweed import BUCKET, Seaweed

# The server keeps what is deleted.
ROUNDS_MAX = 7
USERS = {"kafka": ["Read", "Write", "List"], "anonymous": ["Read"]}
LEDGER, LEDGER_SEGMENTS = "__remote_log_metadata", 100_000
WAITING_CONSUMERS = 20
# Threads that have no work end within this time.
IDLE_SECONDS = 15
SETTINGS = {
    "remote.log.manager.task.interval.ms": 1000,
    "log.retention.check.interval.ms": 1000,
    # As Aiven's documents recommend; Milena does without.
    "rsm.config.fetch.chunk.cache.class": "io.aiven.kafka.tieredstorage.fetch.cache.MemoryChunkCache",
    "rsm.config.fetch.chunk.cache.size": 256 << 20,
    "rsm.config.fetch.chunk.cache.prefetch.max.size": 16 << 20,
}


def measured(kind: str, records: int) -> Iterator[Figure]:
    """Each measurement has a broker and a server of its own."""
    for has_tls in (False, True):
        with Seaweed(USERS) as server, made(kind, Bucket(server, server.tls_url if has_tls else None)) as cluster:
            yield from transfers(cluster, records, has_tls)
    with Seaweed(USERS) as server, made(kind, Bucket(server)) as cluster:
        yield from waits(cluster, records)
    with Seaweed(USERS) as server, StoreProxy(server.ports["s3.port"]) as proxy, made(kind, Bucket(server, proxy.url)) as cluster:
        yield from threads(cluster, proxy)
        yield from restart(cluster)


def made(kind: str, store: Bucket) -> TieredCluster:
    cluster = TieredCluster([kind], store=store, overrides=SETTINGS)
    node = cluster.broker(1)
    node.jvm, node.within = JVM, ["env", f"SSL_CERT_FILE={store.server.authority.certificate}"]
    if kind == "oracle" and store.url == store.server.tls_url:
        node.settings["rsm.config.storage.aws.certificate.check.enabled"] = "false"
    return cluster


def transfers(cluster: TieredCluster, records: int, has_tls: bool) -> Iterator[Figure]:
    """Each round writes a topic, switches its remote storage on, reads it from there, and deletes it."""
    words, seen = " with TLS" if has_tls else "", []

    def cost(number: int) -> float:
        seen.append(one_round(cluster, f"round{number}", records))
        return seen[-1]["upload"] + seen[-1]["read"]

    rounds.cheapest(f"{cluster.broker(1).kind}: tiered storage{words}", cost, ROUNDS_MAX)
    least = lambda name: min(each[name] for each in seen)
    gigabytes = least("bytes") / 1e9
    yield f"CPU time per GB copied to S3{words}", least("upload") / gigabytes, "s"
    yield f"CPU time per GB read from S3{words}", least("read") / gigabytes, "s"
    if not has_tls:
        yield "one consumer that reads from S3", gigabytes * 1000 / least("read seconds"), "MB/s"
        yield "the same from the disk", gigabytes * 1000 / least("local seconds"), "MB/s"
        yield "a plain download of the same objects", gigabytes * 1000 / least("download seconds"), "MB/s"
        yield "requests that write, per GiB", least("PUT") * 2**30 / least("bytes"), ""
        yield "requests that read, per GiB", least("GET") * 2**30 / least("bytes"), ""
        yield "bytes downloaded per byte served", least("downloaded") / least("bytes"), ""
        yield "from the deletion of a topic to an empty bucket", statistics.median(each["deletion"] for each in seen), "s"


def one_round(cluster: TieredCluster, topic: str, records: int) -> dict[str, float]:
    assert isinstance(cluster.store, Bucket), "the measured store is a server of S3"
    node, load, server = cluster.broker(1), throughput.Load(cluster), cluster.store.server
    load.options = throughput.UNPAUSED
    written(cluster, topic, records)
    found = {"local seconds": timed(lambda: load.consume(topic, records))}
    before = server.served()
    found["upload"] = processes.cpu_spent(node.pid, lambda: moved(cluster, topic, records))
    between, used = server.served(), processes.cpu_seconds(node.pid)
    found["read seconds"] = timed(lambda: load.consume(topic, records))
    found["read"], after = processes.cpu_seconds(node.pid) - used, server.served()
    keys = [key for key in cluster.objects(topic) if key.endswith(".log")]
    sizes: list[int] = []
    found["download seconds"] = timed(lambda: sizes.extend(downloaded(f"{server.url}/{BUCKET}/{key}") for key in keys))
    found["deletion"] = timed(lambda: cluster.delete_topic(topic)) + timed(lambda: cluster.await_empty(topic))
    writes = sum(between[method] - before[method] for method in ("PUT", "POST"))
    reads = {"GET": after["GET"] - between["GET"], "downloaded": after["sent"] - between["sent"]}
    return found | reads | {"PUT": writes, "bytes": sum(sizes)}


def timed(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def downloaded(url: str) -> int:
    """The bytes of an object, which are dropped."""
    with urllib.request.urlopen(url, timeout=SECONDS) as answer:
        return sum(map(len, iter(lambda: answer.read(1 << 20), b"")))


def written(cluster: TieredCluster, topic: str, records: int) -> None:
    cluster.create_topic(topic, [[1]])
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
    # Or the first producer would share the disk with these gigabytes.
    os.sync()
    slowest = lambda: statistics.median(latency.slowest(cluster.bootstrap, "paced", seconds) for _ in range(3))
    yield "latency of a producer, 99th percentile", slowest(), "ms"
    rates = ",".join(f"remote.log.manager.{work}.max.bytes.per.second={rate}" for work in ("copy", "fetch"))
    kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--alter", "--broker", 1, "--add-config", rates)
    cluster.configure("copied", remote_storage_enable="true")
    reader = kcat.start(cluster, "-C", "-q", "-e", "-t", "cold", "-f", "")
    yield f"the same while {rate / 1e6:.0f} MB/s are copied, and as many read from S3", slowest(), "ms"
    processes.kill(reader)


def threads(cluster: TieredCluster, proxy: StoreProxy) -> Iterator[Figure]:
    """Each consumer is at another segment."""

    def counted() -> int:
        time.sleep(IDLE_SECONDS)
        return len(os.listdir(f"/proc/{cluster.broker(1).pid}/task"))

    cluster.tiered_topic("waited", [[1]])
    cluster.write("waited", 0, WAITING_CONSUMERS + 1)
    await_value(lambda: cluster.offset("waited", -4), WAITING_CONSUMERS, "the local start")
    yield "threads while nobody reads", counted(), ""
    with proxy.holding(".rsm-manifest"):
        words = ("-C", "-E", "-q", "-t", "waited", "-f", "", "-o")
        readers = [kcat.start(cluster, *words, offset, stderr=subprocess.DEVNULL) for offset in range(WAITING_CONSUMERS)]
        yield f"threads while {WAITING_CONSUMERS} consumers wait for S3", counted(), ""
    for reader in readers:
        processes.kill(reader)


def restart(cluster: TieredCluster) -> Iterator[Figure]:
    """The ledger gets a segment for each record of a real one, and the record after these is read."""
    node = cluster.broker(1)
    cluster.tiered_topic("deep", [[1]], internal_segment_bytes=10 << 20, local_retention_ms=3_600_000, local_retention_bytes=-2)
    kcat.produce(cluster, "deep", [b"x"] * (LEDGER_SEGMENTS + 1))
    moved(cluster, "deep", LEDGER_SEGMENTS + 1)
    cluster.write("deep", 0, 1)
    moved(cluster, "deep", LEDGER_SEGMENTS + 2)
    ledger = kcat.run(cluster, "-C", "-e", "-q", "-t", LEDGER, "-f", "%p%s")
    # The number of the ledger's partition, and an event up to the id of its segment.
    partition, head = checks.search(rb"(?s)(\d)\x01\x00\x00(\x05deep.{21})", ledger).groups()
    delimiter = uuid.uuid4().hex
    events = delimiter.encode().join(event for offset in range(LEDGER_SEGMENTS) for event in copy_of(head, offset))
    kcat.run(cluster, "-P", "-t", LEDGER, "-p", int(partition), "-D", delimiter, stdin=events, seconds=600)
    waits = ("-X", "fetch.error.backoff.ms=20", "-X", "fetch.wait.max.ms=50", "-X", "auto.offset.reset=error")

    def served() -> None:
        node.start()
        # Kafka answers with errors that end kcat until it has begun to read the ledger.
        read = kcat.command(cluster, ("-C", "-t", "deep", "-o", LEDGER_SEGMENTS + 1, "-c", 1, *waits))
        processes.wait_until(lambda: processes.finish(read, seconds=600).stdout, 600, "a record is read", pause=0.05)

    seconds = [node.stop() or timed(served) for _ in range(3)]
    if node.kind == "milena":
        known = lambda: moves.milena(cluster, "why", "partition", "deep-0")["facts"].get("remote_segments")
        await_value(known, LEDGER_SEGMENTS + 2, "the segments in the ledger")
    yield f"from a start to a record from S3, with {LEDGER_SEGMENTS:,} segments", statistics.median(seconds), "s"


def copy_of(head: bytes, offset: int) -> tuple[bytes, bytes]:
    """The events with which the copy of a segment with one record starts and finishes."""
    segment, now_ms = head + uuid.uuid4().bytes + b"\0", int(1000 * time.time())
    started = struct.pack(">qqiqqbiqbibbb", offset, offset, 1, now_ms, now_ms, 2, 0, offset, 0, 70, 0, 0, 0)
    return b"\1\0\0" + segment + started, b"\1\1\0" + segment + struct.pack(">iqbbb", 1, now_ms, 0, 1, 0)
