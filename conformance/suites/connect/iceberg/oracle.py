"""Iceberg's sink for Java and ours make equal tables of the same records, and ours continues Java's."""

import shutil
from typing import Any

from harness.checks import case, equal
from harness.clients import maven, wire
from harness.connect import plug_ins, workers
from harness.services.iceberg_catalog import Catalog
from suites.connect.iceberg.columns import INT, SCHEMAS, TEXT, TYPES
from suites.connect.iceberg.house import EVOLVING, INTERVAL, PARTITION_BY, House
from suites.connect.lake.site import struct, typed
from suites.connect.parts import plain

TOPIC = "judged"
JSON = "org.apache.kafka.connect.json.JsonConverter"


def run(other: House) -> None:
    """The tables are in a directory, for which Java needs no client of S3."""
    with (
        case("Java's sink starts"),
        Catalog(f"file://{other.node.scratch}/judged") as catalog,
        java_worker(other) as java,
    ):
        house = House(other.node, other.server, catalog)
        house.rest = other.rest
        compare(house, java)


def compare(house: House, java: workers.Worker) -> None:
    fields = {name: it[0] | {"optional": True} for name, it in TYPES.items()}
    first, wider = struct(id=INT, **fields), struct(id=INT, **fields, added=TEXT | {"optional": True})
    full = {name: it[1] for name, it in TYPES.items()}
    house.produce(TOPIC, [typed(first, full | {"id": 0}), typed(first, {"id": 1}), typed(wider, {"id": 2, "added": "a"})])
    own = {"topics": TOPIC, "value.converter": JSON, INTERVAL: "2000", PARTITION_BY: "day(moment),bucket(id, 4)"}
    config = lambda table: house.sink(table) | SCHEMAS | EVOLVING | own

    with case("Java's sink makes the same columns, partitions and rows"):
        wire.create_topic(house.node.port, "control-iceberg", 1, {})
        java.rest.create({"name": "java", "config": config("java") | {"iceberg.kafka.auto.offset.reset": "earliest"}})
        house.copy("ours", TOPIC, config("ours"))
        java.rest.wait_until("java", lambda: house.reader.table_exists("db.java") and len(house.ids("java")) >= 3, "Java's rows")
        equal(shape(house.table("ours")), shape(house.table("java")), "the schema and the partitions")
        equal(house.rows("ours"), house.rows("java"), "the rows")

    with case("our sink continues the table of Java's, and repeats no row"):
        java.rest.change("java", "stop")
        house.produce(TOPIC, [typed(wider, {"id": 3})])
        house.copy("java", TOPIC, config("java"))
        equal(house.ids("java"), [0, 1, 2, 3], "the rows")


def shape(table: Any) -> list[str]:
    return [str(table.schema()), str(table.spec()), *sorted(str(task.file.partition) for task in table.scan().plan_files())]


def java_worker(house: House) -> workers.JavaWorker:
    project, directory = maven.Project("kafka/connect-iceberg"), house.node.scratch / "plugins/iceberg"
    project.build()
    shutil.copytree(project.built / "libraries", directory)
    # The sink uses a class that Kafka 4.4 has moved.
    shutil.copy(plug_ins.directory() / "file/moved.jar", directory)
    text = "org.apache.kafka.connect.storage.StringConverter"
    settings: dict[str, object] = {"group.id": "java", "plugin.path": "plugins", "plugin.discovery": "service_load"}
    settings |= {"key.converter": text, "value.converter": text, "offset.flush.interval.ms": 1000}
    return workers.JavaWorker(plain.properties(house.node, settings | plain.topics("java")), house.node.scratch, {"TZ": "UTC"})
