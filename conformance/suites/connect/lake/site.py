"""A broker and a bucket. Every connector of the suite names an address on loopback and its own credentials."""

import contextlib
import json
import urllib.parse
import urllib.request
from collections.abc import Iterable, Iterator, Mapping
from xml.etree import ElementTree

from harness.clients import kcat, wire
from harness.connect import workers
from harness.connect.rest import Rest
from harness.nodes.brokers import Node
from harness.services.seaweed import BUCKET, Seaweed
from suites.connect.parts import plain

USERS = {"sink": ["Write", "List"], "anonymous": ["Read", "List"]}
TYPED = {"value.converter": "JsonConverter"}
JSON = TYPED | {"value.converter.schemas.enable": "false"}
Config = Mapping[str, str]


class Site:
    rest: Rest

    def __init__(self, node: Node, server: Seaweed):
        self.node, self.server = node, server
        # The number of records in each topic.
        self.counts: dict[str, int] = {}
        self.login = {"aws.access.key.id": "sink", "aws.secret.access.key": server.secret}

    def worker(self, settings: Mapping[str, object]) -> workers.Worker:
        variables = {
            "AWS_EC2_METADATA_DISABLED": "true",
            "no_proxy": "127.0.0.1",
            "SSL_CERT_FILE": str(self.server.authority.certificate),
        }
        return plain.worker(self.node, {"offset.flush.interval.ms": 2000, **settings}, **variables)

    def s3(self, prefix: str, url: str | None = None) -> dict[str, str]:
        """Confluent's sink, with JSON."""
        return (
            self.login
            | JSON
            | {
                "connector.class": "io.confluent.connect.s3.S3SinkConnector",
                "storage.class": "io.confluent.connect.s3.storage.S3Storage",
                "format.class": "io.confluent.connect.s3.format.json.JsonFormat",
                "store.url": url or self.server.url,
                "s3.bucket.name": BUCKET,
                "topics.dir": prefix,
                "flush.size": "1",
            }
        )

    def produce(self, topic: str, values: Iterable[object], *options: str, partitions: int = 1) -> None:
        """Sends values as JSON, and None as a tombstone. The keys are k0, k1 and so on."""
        if topic not in self.counts:
            wire.create_topic(self.node.port, topic, partitions, {})
        first = self.counts.get(topic, 0)
        lines = [f"k{at}\t{'' if value is None else json.dumps(value)}".encode() for at, value in enumerate(values, first)]
        kcat.produce(self.node, topic, lines, "-K\t", "-Z", "-X", "enable.idempotence=true", *options)
        self.counts[topic] = first + len(lines)

    @contextlib.contextmanager
    def connector(self, name: str, topics: str, config: Config) -> Iterator[None]:
        self.rest.call("POST", "/connectors", {"name": name, "config": {"topics": topics, **config}})
        try:
            yield
        finally:
            self.rest.delete(name)

    def committed(self, name: str) -> int:
        """The sum of a connector's offsets."""
        return sum(each["offset"]["kafka_offset"] for each in self.rest.offsets(name)["offsets"])

    def await_end(self, name: str, topics: str) -> None:
        total = sum(self.counts[topic] for topic in topics.split(","))
        self.rest.wait_until(name, lambda: self.committed(name) == total, "the commit of all records")

    def copy(self, name: str, topics: str, config: Config) -> None:
        with self.connector(name, topics, config):
            self.await_end(name, topics)

    def to_directory(self, name: str, topics: str, config: Config) -> dict[str, bytes]:
        """Copies topics, and returns the files. The clock ends no file."""
        own = {"connector.class": "DirectorySink", "directory": name, "rotate.schedule.interval.ms": "-1"}
        self.copy(name, topics, {**own, "flush.size": str(self.counts[topics.split(",")[0]]), **config})
        return self.files(name)

    def files(self, directory: str) -> dict[str, bytes]:
        """Also the hidden ones."""
        root = self.node.scratch / directory
        return {str(path.relative_to(root)): path.read_bytes() for path in sorted(root.rglob("*")) if path.is_file()}

    def objects(self, prefix: str) -> dict[str, bytes]:
        """The objects below a directory of the bucket."""
        keys: list[str] = []
        query = {"list-type": "2", "prefix": f"{prefix}/"}
        while True:
            page = ElementTree.fromstring(self.get(f"?{urllib.parse.urlencode(query)}"))
            keys += [each.text for each in page.findall("{*}Contents/{*}Key")]
            if page.findtext("{*}IsTruncated") != "true":
                return {key.removeprefix(f"{prefix}/"): self.get(f"/{urllib.parse.quote(key)}") for key in sorted(keys)}
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")

    def get(self, target: str) -> bytes:
        with urllib.request.urlopen(f"{self.server.url}/{BUCKET}{target}", timeout=60) as answer:
            return answer.read()


def struct(**fields: Mapping[str, object]) -> dict[str, object]:
    """A schema in the form of JsonConverter."""
    return {"type": "struct", "fields": [{"field": name, **schema} for name, schema in fields.items()]}


def typed(schema: object, payload: object) -> dict[str, object]:
    return {"schema": schema, "payload": payload}


def json_rows(files: Mapping[str, bytes]) -> list:
    return [json.loads(line) for content in files.values() for line in content.splitlines()]
