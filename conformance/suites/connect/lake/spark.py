"""Spark reads the files of Parquet. The nested rows are those that the cases of `formats` have written."""

import base64
import datetime
from decimal import Decimal
from typing import Any

from harness.checks import case, equal, search
from harness.connect import lake_readers as read
from suites.connect.lake.formats import COMMON, OF_PARQUET, OPTIONAL
from suites.connect.lake.site import TYPED, Config, Site, json_rows, struct, typed

CODECS = ("none", "snappy", "gzip", "zstd")
COLUMNS: dict[str, Any] = {f"c{at}": column for at, column in enumerate(COMMON + OF_PARQUET)}
UNKNOWN = [name for name, column in COLUMNS.items() if column[3] in ("TIME", "TIMESTAMP_NS")]
KNOWN = [name for name in COLUMNS if name not in UNKNOWN]
PARTITION = {"partition": 0}
# Makes integers of Debezium's times, and a string of Kafka's.
PLAIN_TIMES = {
    "milena.parquet.debezium.types": "false",
    "transforms": "time",
    "transforms.time.type": "TimestampConverter$Value",
    "transforms.time.field": UNKNOWN[0],
    "transforms.time.target.type": "string",
    "transforms.time.format": "HH:mm:ss.SSS",
}


def run(site: Site) -> None:
    with case("Spark starts"):
        tables = {codec: f"{codec}/nested" for codec in CODECS} | {name: table(site, name, [name], {}) for name in UNKNOWN}
        tables |= {"known": table(site, "known", KNOWN, {}), "plain": table(site, "plain", UNKNOWN, PLAIN_TIMES)}
        statements = [f"select * from parquet.`{site.node.scratch / each}`" for each in tables.values()]
        found = dict(zip(tables, read.spark(site.node.scratch, statements), strict=True))

        with case("Spark reads random lists, maps and structs with each codec, and the directory as a partition"):
            for codec in CODECS:
                equal(found[codec], [row | PARTITION for row in json_rows(site.files("small"))], codec)

        with case("Spark reads each type that it has, and its null"):
            values = {name: as_json(COLUMNS[name][2]) for name in KNOWN}
            equal(found["known"], [values | PARTITION, dict.fromkeys(KNOWN) | PARTITION], "the rows")

        with case("Spark refuses the other times, and reads them with the settings that the page names"):
            for name in UNKNOWN:
                search("PARQUET_TYPE_ILLEGAL|UNSUPPORTED_TIME_TYPE", str(found[name]))
            equal([found["plain"][0][name] for name in UNKNOWN], ["00:00:00.001", 1, 1000], "the values")


def table(site: Site, title: str, names: list[str], config: Config) -> str:
    """The directory of a new file with a row of values and a row of nulls."""
    topic, schema = f"spark-{title}", struct(**{name: COLUMNS[name][0] | OPTIONAL for name in names})
    site.produce(topic, [typed(schema, {name: COLUMNS[name][1] for name in names}), typed(schema, dict.fromkeys(names))])
    site.to_directory(topic, topic, {**TYPED, **config})
    return f"{topic}/{topic}"


def as_json(value: object) -> object:
    match value:
        case bytes():
            return base64.b64encode(value).decode()
        case float():
            return str(value).replace("e", ".0E")
        case Decimal() | datetime.date():
            return str(value)
    return value
