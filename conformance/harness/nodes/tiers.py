"""Clusters with tiered storage: their stores, the plug-ins of Kafka's brokers, and what a partition has where."""

import functools
import json
import os
import pathlib
import re
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from harness import processes
from harness.checks import Mismatch, equal
from harness.clients import kcat, maven
from harness.clients.libraries import CACHE
from harness.nodes import kafka
from harness.nodes.clusters import CONTROLLER, Cluster, Member
from harness.services.seaweed import BUCKET, Seaweed

SECONDS = 120
AIVEN = "io.aiven.kafka.tieredstorage"
AIVEN_SOURCES = ("--branch", "v1.0.0", "https://github.com/Aiven-Open/tiered-storage-for-apache-kafka")
# Those of the plug-in of Kafka's own tests, in place of Aiven's.
OF_KAFKAS_TESTS = {"remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage"}
QUICKLY = {
    "remote.log.manager.task.interval.ms": 300,
    "log.retention.check.interval.ms": 300,
    "log.initial.task.delay.ms": 0,
    "log.segment.delete.delay.ms": 100,
    "rlmm.config.remote.log.metadata.topic.num.partitions": 3,
    "rlmm.config.remote.log.metadata.initialization.retry.interval.ms": 100,
}
# Each of `records` has a segment of its own, and only the last one stays on the disk.
TIERED = {"remote_storage_enable": "true", "internal_segment_bytes": 1500, "local_retention_bytes": 1}


@functools.cache
def plug_ins() -> str:
    """The value of remote.log.storage.manager.class.path."""
    sources, project = CACHE / "aiven-1.0.0", maven.Project("kafka/tier-plug-ins")
    if not sources.exists():
        processes.run(["git", "clone", "--quiet", "--depth", "1", *AIVEN_SOURCES, str(sources)], seconds=600)
    project.build()
    of_broker = re.compile(r"(kafka-clients|slf4j-api|zstd-jni)-[\d.-]+jar")
    libraries = (str(jar) for jar in sorted((project.built / "libraries").iterdir()) if not of_broker.fullmatch(jar.name))
    return ":".join([str(project.built / "classes"), *libraries])


class Directory:
    """A store in a directory that all brokers see."""

    def __init__(self, root: pathlib.Path):
        self.root = root
        root.mkdir()

    def settings(self, overrides: Mapping[str, object]) -> dict[str, object]:
        if OF_KAFKAS_TESTS.items() <= overrides.items():
            return {"rsm.config.dir": self.root}
        backend = f"{AIVEN}.storage.filesystem.FileSystemStorage"
        return {"rsm.config.storage.backend.class": backend, "rsm.config.storage.root": self.root, "rsm.config.chunk.size": 600}

    def keys(self) -> list[str]:
        """The names of all objects."""
        return [os.path.relpath(f"{directory}/{name}", self.root) for directory, _, names in os.walk(self.root) for name in names]

    def get(self, key: str) -> bytes:
        return (self.root / key).read_bytes()


class Bucket:
    """A store in the bucket of a server with the user "kafka", which brokers reach at `url`."""

    def __init__(self, server: Seaweed, url: str | None = None):
        self.server, self.url = server, url or server.url

    def settings(self, _: Mapping[str, object]) -> dict[str, object]:
        own = {
            "backend.class": f"{AIVEN}.storage.s3.S3Storage",
            "s3.bucket.name": BUCKET,
            "s3.region": "us-east-1",
            "s3.endpoint.url": self.url,
            "s3.path.style.access.enabled": "true",
            "aws.access.key.id": "kafka",
            "aws.secret.access.key": self.server.secret,
        }
        return {"rsm.config.chunk.size": 4 << 20, **{f"rsm.config.storage.{key}": value for key, value in own.items()}}

    def keys(self) -> list[str]:
        """The names of all objects, and of the parts of unfinished uploads."""
        return [path.removeprefix(f"/buckets/{BUCKET}/") for path in self.files(f"/buckets/{BUCKET}")]

    def get(self, key: str) -> bytes:
        return self.ask("GET", key)

    def ask(self, method: str, key: str, content: bytes | None = None) -> bytes:
        """Reads, writes or deletes an object without the brokers' knowledge."""
        request = urllib.request.Request(self.url_of(f"/buckets/{BUCKET}/{key}"), content, method=method)
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.read()

    def await_volumes(self) -> None:
        """The first object makes the server create its volumes. That can delay puts by 15 s, which brokers take for an outage."""
        self.ask("PUT", "first", bytes(10_000))
        self.ask("DELETE", "first")
        has_volumes = lambda: len(list(self.server.scratch.glob(f"{BUCKET}_*.dat"))) > 1
        processes.wait_until(has_volumes, SECONDS, "the volumes of the bucket", self.server.process, 0.1)

    def url_of(self, path: str) -> str:
        """Where the server has a path without a login."""
        return f"http://127.0.0.1:{self.server.ports['filer.port']}{path}"

    def files(self, directory: str) -> Iterator[str]:
        request = urllib.request.Request(self.url_of(f"{directory}/?limit=1000000"), headers={"Accept": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                entries = json.load(answer)["Entries"] or []
        except urllib.error.HTTPError as error:
            # The server removes directories that have become empty.
            if error.code != 404:
                raise
            return
        for entry in entries:
            yield from self.files(entry["FullPath"]) if entry["Mode"] >> 31 else [entry["FullPath"]]


class Offsets(NamedTuple):
    """What ListOffsets says of a partition."""

    start: int
    local_start: int
    last_tiered: int
    end: int


class TieredCluster(Cluster):
    """Its brokers share a store; a directory, unless another is given."""

    def __init__(
        self,
        kinds: Sequence[str],
        controllers: Sequence[str] = (),
        store: Bucket | None = None,
        overrides: Mapping[str, object] | None = None,
        combined: int = 1,
    ):
        super().__init__(kinds, controllers, overrides=overrides, combined=combined)
        self.store = store or Directory(self.scratch / "store")

    def settings_of(self, node: Member) -> dict[str, object]:
        tiered = {
            "remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": f"{AIVEN}.RemoteStorageManager",
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "rlmm.config.remote.log.metadata.topic.replication.factor": min(3, len(self.brokers)),
            "rlmm.config.remote.log.metadata.topic.min.isr": max(1, min(3, len(self.brokers)) - 1),
            **QUICKLY,
            **self.store.settings(self.overrides),
        }
        if node.kind == "oracle" and node.role != CONTROLLER:
            tiered["remote.log.storage.manager.class.path"] = plug_ins()
        return {**tiered, **super().settings_of(node)}

    def tiered_topic(self, topic: str, assignment: Sequence[Sequence[int]], **configs: object) -> None:
        self.create_topic(topic, assignment, **{**TIERED, "min_insync_replicas": 1, **configs})

    def write(self, topic: str, first: int, end: int, partition: int = 0) -> None:
        """Writes `records`, each in a batch of its own."""
        kcat.produce(
            self, topic, records(first, end), "-p", partition, "-X", "batch.num.messages=1", "-X", "enable.idempotence=true"
        )

    def transact(self, topic: str, transactions: int) -> None:
        """Writes transactions of three records; the second, and every third after it, is aborted."""
        load = (self.bootstrap, topic, 1, transactions, 3)
        processes.run(kafka.java("TransactionWriter", *load, classes=kafka.compiled("TransactionWriter")), seconds=SECONDS)

    def is_read(self, topic: str, first: int, end: int, *options: object, partition: int = 0) -> None:
        """Fails unless the partition has these records at these offsets, and no others."""
        read = kcat.consume(self, topic, "-p", partition, "-X", "fetch.wait.max.ms=50", *options, format="%o %s\\n")
        equal(read, [b"%d %s" % each for each in enumerate(records(first, end), first)], f"the records of {topic}-{partition}")

    def offset(self, topic: str, time: int, partition: int = 0) -> int:
        """The answer of kafka-get-offsets for a timestamp; -1 if there is none."""
        place = (
            "--bootstrap-server",
            ",".join(node.bootstrap for node in self.asked),
            "--topic-partitions",
            f"{topic}:{partition}",
        )
        return int(kafka.tool("kafka-get-offsets", *place, "--time", time).strip().rpartition(":")[2] or -1)

    def offsets(self, topic: str, partition: int = 0) -> Offsets:
        return Offsets(*(self.offset(topic, time, partition) for time in (-2, -4, -5, -1)))

    def await_offsets(self, topic: str, *expected: int, partition: int = 0) -> None:
        await_value(lambda: self.offsets(topic, partition), Offsets(*expected), f"the offsets of {topic}-{partition}")

    def objects(self, topic: str) -> list[str]:
        """The names of the objects of a topic's segments."""
        of_segments = (key for key in self.store.keys() if "milena" not in key.split("/"))
        return sorted(key for key in of_segments if re.search(rf"(^|/){re.escape(topic)}-", key))

    def segments(self, topic: str) -> list[int]:
        """The base offsets of the topic's segments in the store."""
        return sorted(int(key.rpartition("/")[2][:20]) for key in self.objects(topic) if key.endswith(".log"))

    def await_segments(self, topic: str, expected: Sequence[int]) -> None:
        await_value(lambda: self.segments(topic), list(expected), f"the segments of {topic} in the store")

    def await_empty(self, topic: str) -> None:
        await_value(lambda: self.objects(topic), [], f"the objects of {topic}")

    def configure(self, topic: str, **configs: object) -> None:
        settings = ",".join(f"{key.replace('_', '.')}={value}" for key, value in configs.items())
        self.tool("kafka-configs", "--alter", "--topic", topic, "--add-config", settings)

    def delete_records(self, topic: str, offset: int) -> None:
        file = self.scratch / "deletion.json"
        file.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": offset}]}))
        self.tool("kafka-delete-records", "--offset-json-file", file)

    def delete_topic(self, topic: str) -> None:
        self.tool("kafka-topics", "--delete", "--topic", topic)


def committed(transactions: int) -> list[bytes]:
    """The committed values of `TieredCluster.transact`."""
    return [b"committed %d %d" % (number, at) for number in range(transactions) if number % 3 != 1 for at in range(3)]


def records(first: int, end: int) -> list[bytes]:
    """The values for these offsets."""
    return [b"%01000d" % number for number in range(first, end)]


def local_segments(node: Member, topic: str) -> list[int]:
    """The base offsets of the segments that a broker has of the first partition."""
    return sorted(int(file.stem) for file in node.log_of(topic, 0).glob("*.log"))


def await_value(look: Callable[[], object], expected: object, what: str) -> None:
    """Waits until something has a value; says which it has in the end."""
    try:
        processes.wait_until(lambda: look() == expected, SECONDS, what, pause=0.1)
    except processes.Overdue:
        raise Mismatch(f"{what}: {str(look())[:600]}, not {expected}") from None
