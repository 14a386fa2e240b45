"""The content of files, as other programs read it."""

import base64
import datetime
import gzip
import random
import re
from decimal import Decimal
from typing import Any

from harness.checks import case, equal, search, true
from harness.connect import lake_readers as read
from suites.connect.lake.site import JSON, TYPED, Site, json_rows, struct, typed

INT, TEXT, OPTIONAL = {"type": "int32"}, {"type": "string"}, {"optional": True}
DAY = datetime.date(1970, 1, 2)


def decimal(precision: int, digits: int) -> tuple[dict[str, Any], str]:
    parameters = {"scale": "2", "connect.decimal.precision": str(precision)}
    return kafka("bytes", "Decimal") | {"parameters": parameters}, base64.b64encode(digits.to_bytes(24, signed=True)).decode()


def kafka(kind: str, name: str) -> dict[str, Any]:
    return {"type": kind, "name": f"org.apache.kafka.connect.data.{name}"}


def debezium(kind: str, name: str) -> dict[str, Any]:
    return {"type": kind, "name": f"io.debezium.{name}"}


def moment(microseconds: int, zone: datetime.tzinfo | None = None) -> datetime.datetime:
    return datetime.datetime(1970, 1, 1, microsecond=microseconds, tzinfo=zone)


# A schema, its JSON, the value that readers give, and the type in DuckDB.
COMMON = [
    ({"type": "int8"}, -128, -128, "TINYINT"),
    ({"type": "int16"}, -300, -300, "SMALLINT"),
    ({"type": "int64"}, 2**63 - 1, 2**63 - 1, "BIGINT"),
    ({"type": "float"}, 1.5, 1.5, "FLOAT"),
    ({"type": "double"}, 1e-300, 1e-300, "DOUBLE"),
    ({"type": "boolean"}, True, True, "BOOLEAN"),
    (TEXT, "žluť\0😀", "žluť\0😀", "VARCHAR"),
    ({"type": "bytes"}, "AP8=", b"\0\xff", "BLOB"),
    (*decimal(9, -150), Decimal("-1.50"), "DECIMAL(9,2)"),
    (*decimal(18, 10**18 - 1), Decimal("9" * 16 + ".99"), "DECIMAL(18,2)"),
    (*decimal(38, 1 - 10**38), Decimal("-" + "9" * 36 + ".99"), "DECIMAL(38,2)"),
    (kafka("int32", "Date"), 1, DAY, "DATE"),
    (kafka("int32", "Time"), 1, moment(1000).time(), "TIME"),
    (kafka("int64", "Timestamp"), 1, moment(1000, datetime.UTC), "TIMESTAMP WITH TIME ZONE"),
]
OF_PARQUET = [
    (*decimal(50, 10**45), "1" + "0" * 43 + ".00", "VARCHAR"),
    (struct(), {}, True, "BOOLEAN"),
    (debezium("int32", "time.Date"), 1, DAY, "DATE"),
    (debezium("int64", "time.MicroTime"), 1, moment(1).time(), "TIME"),
    (debezium("int64", "time.Timestamp"), 1, moment(1000), "TIMESTAMP"),
    (debezium("int64", "time.MicroTimestamp"), 1, moment(1), "TIMESTAMP"),
    (debezium("int64", "time.NanoTimestamp"), 1000, moment(1), "TIMESTAMP_NS"),
    (
        debezium("string", "time.ZonedTimestamp"),
        "1970-01-01T01:00:00.000001+01:00",
        moment(1, datetime.UTC),
        "TIMESTAMP WITH TIME ZONE",
    ),
    (
        debezium("struct", "data.VariableScaleDecimal") | struct(scale=INT, value={"type": "bytes"}),
        {"scale": 2, "value": "AJY="},
        "1.50",
        "VARCHAR",
    ),
]


def run(site: Site) -> None:
    types(site)
    nesting(site)
    changes(site)
    tombstones(site)


def types(site: Site) -> None:
    for name, reader, columns in (("Avro", read.avro, COMMON), ("Parquet", read.parquet, COMMON + OF_PARQUET)):
        with case(f"{name}: every type, and its null"):
            schemas, row, expected = ({f"c{at}": column[part] for at, column in enumerate(columns)} for part in range(3))
            schema, nulls = struct(**{key: each | OPTIONAL for key, each in schemas.items()}), dict.fromkeys(row)
            site.produce(name, [typed(schema, row), typed(schema, nulls)])
            (content,) = site.to_directory(name, name, TYPED | {"format.class": f"{name}Format"}).values()
            equal(reader(content), [expected, nulls], "the rows")

    with case("DuckDB sees the logical types"):
        found = read.query(f"describe select * exclude partition from '{site.node.scratch}/Parquet/**/*.parquet'")
        equal([column[1] for column in found], [column[3] for column in COMMON + OF_PARQUET], "the types")

    with case("Hadoop's reader finds a value in each column, and the same integers"):
        (file,) = (site.node.scratch / "Parquet").rglob("*.parquet")
        values = dict(re.findall(r"(?m)^(c\d+):? ?(.*)", read.hadoop(file)))
        equal(list(values), list(expected), "the columns")
        integers = {name: value for name, value in expected.items() if type(value) is int}
        equal({name: int(values[name]) for name in integers}, integers, "the integers")


def random_value(schema: dict[str, Any], chance: random.Random) -> object:
    if schema.get("optional") and chance.random() < 0.2:
        return None
    match schema["type"]:
        case "struct":
            return {field["field"]: random_value(field, chance) for field in schema["fields"]}
        case "array":
            return [random_value(schema["items"], chance) for _ in range(chance.randrange(4))]
        case "map":
            return {f"k{at}": random_value(schema["values"], chance) for at in range(chance.randrange(3))}
    return chance.randrange(-1000, 1000) if schema["type"] == "int32" else chance.randbytes(chance.randrange(200)).hex()


def nesting(site: Site) -> None:
    array = lambda items: {"type": "array", "items": items}
    inner = struct(a=INT, b=array(TEXT) | OPTIONAL, c={"type": "map", "keys": TEXT, "values": array(INT | OPTIONAL) | OPTIONAL})
    schema = struct(
        lists=array(array(inner | OPTIONAL) | OPTIONAL) | OPTIONAL, plain=array(INT), one=struct(deep=inner) | OPTIONAL
    )
    chance = random.Random(1)
    rows = [random_value(schema, chance) for _ in range(700)]
    site.produce("nested", [typed(schema, row) for row in rows])
    for parquet, avro in (("none", "null"), ("snappy", "snappy"), ("gzip", "deflate"), ("zstd", "zstandard")):
        with case(f"random lists, maps and structs in Parquet and Avro, with the codec {parquet}"):
            (name,) = site.to_directory(parquet, "nested", TYPED | {"parquet.codec": parquet})
            path = site.node.scratch / parquet / name
            equal(read.query(f"select lists, plain, one from '{path}'"), [tuple(row.values()) for row in rows], "by DuckDB")
            equal(
                read.library("pyarrow.parquet").ParquetFile(path).read().to_pylist(maps_as_pydicts="strict"), rows, "by pyarrow"
            )
            (content,) = site.to_directory(
                f"avro-{avro}", "nested", TYPED | {"format.class": "AvroFormat", "avro.codec": avro}
            ).values()
            equal(read.avro(content), rows, "by fastavro")

    with case("the limit of memory ends files"):
        config = {"format.class": "JsonFormat", "milena.buffer.bytes": "50000", "rotate.schedule.interval.ms": "1000"}
        files = site.to_directory("small", "nested", TYPED | config)
        equal(json_rows(files), rows, "the rows")
        true(max(map(len, files.values())) < 60_000, "a file is too large")


def changes(site: Site) -> None:
    old, new = typed(struct(id=INT), {"id": 1}), typed(struct(id=INT, note=TEXT | OPTIONAL), {"id": 2, "note": "x"})
    site.produce("changed", [old, new, old, old, new, new])
    first, second, widened = old["payload"], new["payload"], {"id": 1, "note": None}
    for mode, size, expected in (
        ("NONE", 2, [[first], [second], [first, first], [second, second]]),
        ("BACKWARD", 5, [[first], [second, widened, widened, second, second]]),
    ):
        with case(f"a schema changes, with the compatibility {mode}"):
            files = site.to_directory(mode, "changed", TYPED | {"schema.compatibility": mode, "flush.size": str(size)})
            equal(list(map(read.parquet, files.values())), expected, "the files")

    with case("a row that fails at its last column leaves nothing in the others"):
        schema = struct(id=INT, price=decimal(3, 0)[0])
        site.produce("prices", [typed(schema, {"id": digits, "price": decimal(3, digits)[1]}) for digits in (1, 1000, 2)])
        (content,) = site.to_directory("prices", "prices", TYPED | {"errors.tolerance": "all", "flush.size": "2"}).values()
        equal([row["id"] for row in read.parquet(content)], [1, 2], "the rows")


def tombstones(site: Site) -> None:
    site.produce("graves", [1, None, 3], "-H", "trace=007")
    with (
        case("a tombstone fails the task, after the records before it are written"),
        site.connector("fail", "graves", site.s3("fail") | {"flush.size": "9"}),
    ):
        search("behavior.on.null.values", site.rest.await_trace("fail", "FAILED"))
        equal((json_rows(site.objects("fail")), site.committed("fail")), ([1], 1), "rows and offset")

    with case("bytes with a separator and gzip; tombstones are skipped on request"):
        config = {"format.class": "ByteArrayFormat", "format.bytearray.separator": "\\r\\n", "file.compression.type": "gzip"}
        config |= {"behavior.on.null.values": "ignore"}
        files = site.to_directory("bytes", "graves", config | {"value.converter": "ByteArrayConverter", "flush.size": "2"})
        equal(gzip.decompress(files["graves/partition=0/graves+0+0000000000.bin.gz"]), b"1\r\n3\r\n", "the content")

    with case("keys and headers have their own files, also those of tombstones"):
        config = {"store.kafka.keys": "true", "store.kafka.headers": "true", "headers.format.class": "ParquetFormat"}
        files = site.to_directory("keys", "graves", JSON | config | {"behavior.on.null.values": "write"})
        live, dead = "graves/partition=0/graves+0+0000000000", "graves/tombstone/graves+0+0000000001"
        headers = {"headers": [{"key": "trace", "value": "007"}]}
        expected = {
            f"{live}.snappy.parquet": [{"value": 1}, {"value": 3}],
            f"{live}.keys.avro": ["k0", "k2"],
            f"{live}.headers.snappy.parquet": [headers, headers],
            f"{dead}.keys.avro": ["k1"],
            f"{dead}.headers.snappy.parquet": [headers],
        }
        equal(
            {name: (read.avro if name.endswith("avro") else read.parquet)(each) for name, each in files.items()},
            expected,
            "the files",
        )
