"""Types, statistics, partitions, and the evolution of schemas."""

import datetime
import uuid
from decimal import Decimal
from typing import Any

from harness.checks import case, equal, true
from suites.connect.iceberg.house import EVOLVING, PARTITION_BY, WITHOUT_TOMBSTONES, House
from suites.connect.lake.site import struct, typed
from suites.connect.parts import plain

SCHEMAS = {"value.converter.schemas.enable": "true"}
INT, TEXT = {"type": "int32"}, {"type": "string"}
LOGICAL = "org.apache.kafka.connect.data."
EPOCH = datetime.datetime.fromtimestamp(0, datetime.UTC)
# The schema, the value in JSON, and the value that is read.
TYPES: dict[str, tuple[Any, Any, Any]] = {
    "tiny": ({"type": "int8"}, -3, -3),
    "big": ({"type": "int64"}, 2**62, 2**62),
    "half": ({"type": "float"}, 0.5, 0.5),
    "tenth": ({"type": "double"}, 0.1, 0.1),
    "truth": ({"type": "boolean"}, True, True),
    "text": (TEXT, "ä" * 100, "ä" * 100),
    "raw": ({"type": "bytes"}, "AP8=", b"\0\xff"),
    "price": ({"type": "bytes", "name": f"{LOGICAL}Decimal", "parameters": {"scale": "2"}}, "/2o=", Decimal("-1.50")),
    "day": (INT | {"name": f"{LOGICAL}Date"}, -1, datetime.date(1969, 12, 31)),
    "clock": (INT | {"name": f"{LOGICAL}Time"}, 1000, datetime.time(second=1)),
    "moment": ({"type": "int64", "name": f"{LOGICAL}Timestamp"}, 1, EPOCH.replace(microsecond=1000)),
    "items": ({"type": "array", "items": INT | {"optional": True}}, [1, None], [1, None]),
    "pairs": ({"type": "map", "keys": TEXT, "values": INT}, {"k": 1}, [("k", 1)]),
    "inner": (struct(n=INT), {"n": 1}, {"n": 1}),
}


def run(house: House) -> None:
    types(house)
    partitions(house)
    evolution(house)


def types(house: House) -> None:
    with case("all types of Connect, and their nulls, go into a new table"):
        schema = struct(id=INT, **{name: it[0] | {"optional": True} for name, it in TYPES.items()})
        written, read = ({"id": 0} | {name: it[at] for name, it in TYPES.items()} for at in (1, 2))
        house.produce("types", [typed(schema, written), None, typed(schema, {"id": 1})])
        config = house.sink("types") | SCHEMAS | WITHOUT_TOMBSTONES | {"iceberg.tables.default-id-columns": "id"}
        house.copy("types", "types", config)
        equal(house.rows("types"), [read, {"id": 1} | dict.fromkeys(TYPES)], "the rows")
        equal(house.table("types").schema().identifier_field_names(), {"id"}, "the identifiers")

    with case("statistics keep a file for its values, and exclude it for others"):
        values = {"tiny": -3, "big": 2**62, "half": 0.5, "price": "-1.50", "day": "'1969-12-31'", "inner.n": 1}
        for column, value in (values | {"moment": "'1970-01-01T00:00:00.001+00:00'", "clock": "'00:00:01'"}).items():
            files = [len(list(house.table("types").scan(f"{column} {sign} {value}").plan_files())) for sign in "<=>"]
            equal(files, [0, 1, 0], f"the files below, at and above {column}")
        equal([house.ids("types", it) for it in (f"text = '{'ä' * 100}'", "text is null")], [[0], [1]], "the rows")

    with case("plain JSON takes the types of an existing table, and a misfit fails the task at its record"):
        key = uuid.uuid4()
        house.create("plain", {"id": "int", "key": "uuid", "at": "timestamptz", "price": "decimal(5,2)", "rest": "string"})
        first = {"id": "0", "key": str(key), "at": "1970-01-01T01:00:00+01:00", "price": 1.5, "rest": {"a": 1}}
        house.produce("plain", [first, {"id": 1.5}, {"id": 2}])
        house.fails("plain", "plain", house.sink("plain"), "db.plain: field id: this float64 does not fit the type int")
        equal(house.rows("plain"), [{"id": 0, "key": key, "at": EPOCH, "price": Decimal("1.50"), "rest": '{"a":1}'}], "the rows")

    with case("with errors.tolerance, the misfit becomes a dead letter"):
        letters = {"errors.deadletterqueue.topic.name": "letters", "errors.deadletterqueue.topic.replication.factor": "1"}
        house.copy("plain", "plain", house.sink("plain") | letters | {"errors.tolerance": "all"})
        equal((house.ids("plain"), plain.values(house.node, "letters", 1)), ([0, 2], ['{"id": 1.5}']), "rows and dead letters")


def partitions(house: House) -> None:
    with case("pyiceberg computes the same partition for each transform, and Java reads merged manifests"):
        clocks = {"y": "year", "m": "month", "d": "day", "h": "hour", "t": "identity"}
        user = {"type": "struct", "fields": [{"id": 99, "name": "land", "type": "string", "required": False}]}
        columns = {"id": "long", "user": user, "name": "string"} | dict.fromkeys(clocks, "timestamptz")
        house.create("parts", columns, properties={"commit.manifest.min-count-to-merge": "2"})
        transforms = clocks | {"id": "bucket[16]", "name": "truncate[2]", "user.land": "identity"}
        with house.table("parts").update_spec() as update:
            for column, transform in transforms.items():
                update.add_field(column, transform)
        times = [1_800_000_000_000, -86_400_500, None, 0]
        values = [
            {"id": at, "user": {"land": "../a b"}, "name": "äöü"} | dict.fromkeys(clocks, it) for at, it in enumerate(times)
        ]
        for value in values:
            house.produce("parts", [value])
            house.copy("parts", "parts", house.sink("parts"))
        table = house.table("parts")
        functions = [it.transform.transform(table.schema().find_type(it.source_id)) for it in table.spec().fields]
        for at, time in enumerate(times):
            (task,) = table.scan(f"id = {at}").plan_files()
            sources = [*[time and time * 1000] * len(clocks), at, "äöü", "../a b"]
            expected = [function(source) for function, source in zip(functions, sources, strict=True)]
            equal([task.file.partition[field] for field in range(len(sources))], expected, "the partition")
        equal(house.ids("parts", "d < '1969-12-31T00:00:00+00:00'"), [1], "the rows before a day")
        equal([file["partition"][-1] for file in house.planned_by_java("parts")], ["../a b"] * 4, "the partitions in Java")

    with case("a new table gets its partitions, and the limits for memory and files commit early"):
        house.grow("many", 3000)
        for name, limit in {"bytes": {"milena.buffer.bytes": "200000"}, "files": {"milena.open.files": "2"}}.items():
            config = (
                house.sink(name) | limit | {PARTITION_BY: "truncate(id, 500)", "iceberg.control.commit.interval-ms": "999999"}
            )
            with house.connector(name, "many", config):
                house.rest.wait_until(name, lambda name=name: house.committed(name) > 0, "an early commit")
                house.rest.change(name, "stop")
            house.copy(name, "many", house.sink(name))
            equal(house.ids(name), list(range(3000)), "the rows")
            equal([it.name for it in house.table(name).spec().fields], ["id_trunc"], "the partitions")

    with case("partitions that do not fit the first record create no table"):
        house.fails("unfit", "many", house.sink("unfit") | {PARTITION_BY: "day(time)"}, "partition-by.*help: correct")
        true(not house.reader.table_exists("db.unfit"), "the table exists")

    with case("a string from which a partition takes its time becomes a timestamp"):
        house.produce("daily", [{"id": 0, "meta": {"at": "1970-01-01T00:00:00Z"}}])
        house.copy("daily", "daily", house.sink("daily") | {PARTITION_BY: "days(meta.at)"})
        equal(house.rows("daily"), [{"id": 0, "meta": {"at": EPOCH}}], "the rows")


def evolution(house: House) -> None:
    with case("a schema adds, widens and relaxes columns, also the source of a partition"):
        old, new = struct(id=INT, note=TEXT, gone=INT), struct(id={"type": "int64"}, note=TEXT | {"optional": True}, more=INT)
        merging = {PARTITION_BY: "id", "iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge": "2"}
        house.produce("wider", [typed(old, {"id": 0, "note": "a", "gone": 1})])
        for number in (2**40, 2**41, 2**42):
            house.produce("wider", [typed(new, {"id": number, "more": 1})])
            house.copy("wider", "wider", house.sink("wider") | SCHEMAS | EVOLVING | merging)
        later = [{"id": 2**power, "note": None, "gone": None, "more": 1} for power in (40, 41, 42)]
        equal(house.rows("wider"), [{"id": 0, "note": "a", "gone": 1, "more": None}, *later], "the rows")

    with case("three tasks create one table, and add the fields of plain JSON to it"):
        house.produce("loose", [], partitions=3)
        with house.connector("loose", "loose", house.sink("loose") | EVOLVING | {"tasks.max": "3"}):
            house.rest.await_state("loose", "RUNNING")
            house.produce("loose", [{"id": at, "inner": {f"f{at}": [at]}, "nothing": None} for at in range(12)])
            house.await_end("loose", "loose")
        found = [{name: value for name, value in row["inner"].items() if value} for row in house.rows("loose")]
        equal(found, [{f"f{at}": [at]} for at in range(12)], "the rows")
