"""A broker, a bucket and a catalog. In most cases a topic, its connector and its table in the namespace `db` have one name."""

import pathlib
from collections.abc import Mapping
from typing import Any

from harness.checks import equal, search
from harness.clients import browser_packages
from harness.connect import lake_readers
from harness.nodes.brokers import Node
from harness.services.iceberg_catalog import Catalog
from harness.services.seaweed import Seaweed
from suites.connect.lake.site import JSON, Config, Site

CLASS = "org.apache.iceberg.connect.IcebergSinkConnector"
CREATE = "iceberg.tables.auto-create-enabled"
INTERVAL = "iceberg.control.commit.interval-ms"
PARTITION_BY = "iceberg.tables.default-partition-by"
URI = "iceberg.catalog.uri"
EVOLVING = {"iceberg.tables.evolve-schema-enabled": "true"}
DROPPING_FIELDS = {"iceberg.tables.evolve-schema-enabled": "false"}
WITHOUT_TOMBSTONES = {"transforms": "tombstones", "transforms.tombstones.type": "TombstoneHandler"}


class House(Site):
    def __init__(self, node: Node, server: Seaweed, catalog: Catalog):
        super().__init__(node, server)
        self.catalog = catalog
        self.store = {
            "s3.endpoint": server.url,
            "s3.access-key-id": "sink",
            "s3.secret-access-key": server.secret,
            "client.region": "us-east-1",
        }
        browser_packages.install(pathlib.Path(lake_readers.__file__).with_name("iceberg-requirements.txt"))
        options = {"uri": catalog.url, "py-io-impl": "pyiceberg.io.pyarrow.PyArrowFileIO", "s3.resolve-region": "false"}
        self.reader = lake_readers.library("pyiceberg.catalog.rest").RestCatalog("suite", **options, **self.store)
        self.reader.create_namespace("db")

    def sink(self, *tables: str) -> dict[str, str]:
        """A connector for plain JSON, which creates these tables."""
        return JSON | {
            "connector.class": CLASS,
            "iceberg.tables": ",".join(f"db.{table}" for table in tables),
            "iceberg.catalog.type": "rest",
            URI: self.catalog.url,
            CREATE: "true",
            INTERVAL: "100",
            **{f"iceberg.catalog.{key}": value for key, value in self.store.items()},
        }

    def create(self, name: str, columns: Mapping[str, object], **members: object) -> None:
        """A table with optional columns in the worker's directory. `members` are further ones of the request."""
        fields = [{"id": at, "name": it, "type": kind, "required": False} for at, (it, kind) in enumerate(columns.items(), 1)]
        request = {
            "name": name,
            "schema": {"type": "struct", "fields": fields},
            "location": f"file://{self.node.scratch}/house/{name}",
        }
        self.catalog.rest.call("POST", "/v1/namespaces/db/tables", request | members)

    def table(self, name: str) -> Any:
        return self.reader.load_table(f"db.{name}")

    def rows(self, name: str, condition: str = "true") -> list[dict[str, Any]]:
        return sorted(self.table(name).scan(condition).to_arrow().to_pylist(), key=lambda row: row["id"])

    def ids(self, name: str, condition: str = "true") -> list[int]:
        return [row["id"] for row in self.rows(name, condition)]

    def planned_by_java(self, name: str) -> list[dict[str, Any]]:
        """The data files that Java's library finds in the manifests of a table in the worker's directory."""
        plan = self.catalog.rest.call("POST", f"/v1/namespaces/db/tables/{name}/plan", {})
        return [task["data-file"] for task in plan["file-scan-tasks"]]

    def grow(self, topic: str, count: int = 3, partitions: int = 1) -> None:
        first = self.counts.get(topic, 0)
        self.produce(topic, [{"id": at} for at in range(first, first + count)], partitions=partitions)

    def has_each_once(self, name: str, table: str | None = None) -> None:
        self.await_end(name, name)
        equal(self.ids(table or name), list(range(self.counts[name])), "the rows")

    def fails(self, name: str, topic: str, config: Config, pattern: str) -> str:
        """Returns the trace."""
        with self.connector(name, topic, config):
            trace = self.rest.await_trace(name, "FAILED")
            self.rest.stop_failed(name)
        search(f"(?s){pattern}", trace)
        return trace
