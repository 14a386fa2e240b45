"""The adapters of the sinks for a directory, for buckets and for Iceberg."""

import base64
import contextlib
import json
import pathlib
import secrets
import urllib.parse
from unittest import mock

from harness.connect import lake_readers
from harness.services.iceberg_catalog import Catalog, Gate
from suites.connect.iceberg import house
from suites.connect.kit.adapter import Config, Outage, Sink, deaf
from suites.connect.kit.items import Row, parsed
from suites.connect.lake.bucket import Bucket
from suites.connect.lake.site import typed

SECRET = base64.b64encode(secrets.token_bytes(32)).decode()
AWS = {"aws.access.key.id": "sink", "aws.secret.access.key": SECRET}
GCS = {"gcs.bucket.name": "b", "gcs.credentials.json": json.dumps({"access_token": SECRET})}
SOON = {"rotate.schedule.interval.ms": "100"}
CONFLUENT = {"format.class": "JsonFormat", "flush.size": "1000"}
AIVEN = {"format.output.type": "jsonl", "format.output.envelope": "false", "file.compression.type": "none"}


def lines(content: bytes) -> list[Row]:
    return list(map(parsed, content.splitlines()))


class Directory(Sink):
    connector = "milena.DirectorySinkConnector"
    exempt = {"absent": "a directory has no service"}
    format, read = "JsonFormat", staticmethod(lines)

    def prepare(self) -> Config:
        return SOON | {"directory": self.name, "format.class": self.format}

    def arrived(self) -> list[Row]:
        return [row for file in self.path.glob("*/*/[!.]*") for row in self.read(file.read_bytes())]


class Parquet(Directory):
    # The readers are installed at their first use.
    server = contextlib.nullcontext
    format, read = "ParquetFormat", staticmethod(lake_readers.parquet)


class Avro(Parquet):
    format, read = "AvroFormat", staticmethod(lake_readers.avro)


class InBucket(Sink):
    # The classes of Aiven write tombstones by default.
    strict = {"behavior.on.null.values": "fail"}
    # With `<url>` for the address of the mock.
    own: Config

    def prepare(self) -> Config:
        self.bucket = self.ending.enter_context(Bucket())
        return SOON | {key: value.replace("<url>", self.bucket.url) for key, value in self.own.items()}

    def arrived(self) -> list[Row]:
        return [row for content in list(self.bucket.objects.values()) for row in lines(content)]

    def away(self) -> Outage:
        return deaf(self.bucket)


class S3(InBucket):
    connector = "io.confluent.connect.s3.S3SinkConnector"
    own = CONFLUENT | AWS | {"s3.bucket.name": "b", "store.url": "<url>"}


class Gcs(InBucket):
    connector = "io.confluent.connect.gcs.GcsSinkConnector"
    own = CONFLUENT | GCS | {"store.url": "<url>"}


class Azure(InBucket):
    connector = "io.confluent.connect.azure.blob.AzureBlobStorageSinkConnector"
    own = CONFLUENT | {"azblob.container.name": "b", "store.url": "<url>"}
    own |= {"azblob.account.name": "me", "azblob.account.key": SECRET}


class AivenS3(InBucket):
    connector = "io.aiven.kafka.connect.s3.AivenKafkaConnectS3SinkConnector"
    own = AIVEN | AWS | {"aws.s3.bucket.name": "b", "aws.s3.endpoint": "<url>"}


class AivenGcs(InBucket):
    connector = "io.aiven.kafka.connect.gcs.GcsSinkConnector"
    own = AIVEN | GCS | {"gcs.endpoint": "<url>"}


class AivenAzure(InBucket):
    connector = "io.aiven.kafka.connect.azure.sink.AzureBlobSinkConnector"
    own = AIVEN | {"azure.storage.container.name": "b"}
    own |= {"azure.storage.connection.string": f"AccountName=me;AccountKey={SECRET};BlobEndpoint=<url>"}


class Iceberg(Sink):
    connector = house.CLASS
    # Each case has its own catalog, whose warehouse is in the worker's directory.
    server = contextlib.nullcontext
    bad = typed(None, {"id": "no number"})
    lax = house.WITHOUT_TOMBSTONES

    def prepare(self) -> Config:
        self.catalog = self.ending.enter_context(Catalog(f"file://{self.path}"))
        self.gate = self.ending.enter_context(Gate(self.catalog))
        return {house.URI: self.gate.url, house.CREATE: "true", house.INTERVAL: "100", "iceberg.tables": "db.items"}

    def arrived(self) -> list[Row]:
        """The rows in the files that Java's library finds in the table."""
        plan = self.catalog.rest.ask("POST", "/v1/namespaces/db/tables/items/plan", {})
        tasks = plan.json().get("file-scan-tasks", []) if plan.status == 200 else []
        files = [pathlib.Path(urllib.parse.urlsplit(task["data-file"]["file-path"]).path) for task in tasks]
        return [row for file in files for row in lake_readers.parquet(file.read_bytes())]

    def away(self) -> Outage:
        return mock.patch.object(self.gate, "fault", "away")


ADAPTERS = [Directory, Parquet, Avro, S3, Gcs, Azure, AivenS3, AivenGcs, AivenAzure, Iceberg]
