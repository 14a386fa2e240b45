"""All types go through a table and come back, and names stay text."""

import base64
import datetime
import json
import math
import random
from typing import Any

from harness.checks import case, equal
from harness.nodes import brokers
from suites.connect.sinks.pipe import TOLERANT
from suites.connect.sql.site import CREATE, Database, Site, row, struct

HOSTILE = "a\"b`c'); drop table kinds; -- ä\\ ?:x"
HARD = json.loads((brokers.ROOT / "crates/testing/hard-values/values.json").read_text())
BY_ID = {"mode": "incrementing", "incrementing.column.name": "id"}
KEYED = CREATE | {"pk.mode": "record_value", "pk.fields": "id"}


def logical(kind: str, name: str, **parameters: str) -> dict[str, Any]:
    return {"type": kind, "name": f"org.apache.kafka.connect.data.{name}", "version": 1, "parameters": parameters}


def unscaled(number: int) -> str:
    return base64.b64encode(number.to_bytes(number.bit_length() // 8 + 1, signed=True)).decode()


def columns(database: Database) -> dict[str, tuple[dict[str, Any], list[Any]]]:
    digits, chance = database.pick(60, 60, 15), random.Random(1)
    decimal = logical("bytes", "Decimal", scale="9", **{"connect.decimal.precision": str(digits)})
    doubles = [chance.random() * 10.0 ** chance.randint(-300, 300) for _ in range(40)]
    return {
        **{f"int{bits}": ({"type": f"int{bits}"}, [-(2 ** (bits - 1)), 2 ** (bits - 1) - 1]) for bits in (8, 16, 32, 64)},
        "float": ({"type": "float"}, [1.1, -3.4e38, 1e-7, 1.2345678, 16777216.0]),
        "double": ({"type": "double"}, [0.1, -1.7976931348623157e308, *doubles]),
        "boolean": ({"type": "boolean"}, [True, False]),
        "string": (
            {"type": "string"},
            ["", "NULL", "007", "\\'", "tab\tline\nä€😀", HOSTILE, database.pick("a", "a\0b", "a\0b")],
        ),
        "bytes": ({"type": "bytes"}, ["", base64.b64encode(bytes(range(256))).decode()]),
        "decimal": (decimal, [unscaled(number) for number in (0, -15, 10**digits - 1)]),
        "date": (logical("int32", "Date"), [0, -1, 2932896]),
        "time": (logical("int32", "Time"), [0, 86_399_999]),
        "moment": (logical("int64", "Timestamp"), [0, -1, 1_720_000_000_120]),
    }


def hard_columns(database: Database) -> dict[str, tuple[dict[str, Any], list[Any]]]:
    """The shared hard values that JSON and the database have."""
    days = lambda text: (datetime.date.fromisoformat(text) - datetime.date(1970, 1, 1)).days
    numbers = (text.partition(".") for text in HARD["integers"] + HARD["decimals"])
    decimals = [unscaled(int(whole + fraction.ljust(21, "0"))) for whole, _, fraction in numbers if len(fraction) <= 21]
    wide = {"decimals": (logical("bytes", "Decimal", scale="21", **{"connect.decimal.precision": "65"}), decimals)}
    return database.pick(wide, wide, {}) | {
        "longs": ({"type": "int64"}, [each for each in map(int, HARD["integers"]) if -(2**63) <= each < 2**63]),
        "doubles": ({"type": "double"}, list(filter(math.isfinite, map(float, HARD["doubles"])))),
        "blobs": ({"type": "bytes"}, [base64.b64encode(bytes.fromhex(each)).decode() for each in HARD["bytes"]]),
        "dates": (logical("int32", "Date"), list(map(days, HARD["dates"]))),
        "texts": ({"type": "string"}, [each for each in HARD["texts"] if "\0" not in each]),
    }


def play(site: Site, database: Database) -> None:
    with case("every type of Connect comes back from a created table"):
        kinds = columns(database) | hard_columns(database)
        zone = {"db.timezone": database.zone}
        schemas = {"id": {"type": "int32"}} | {name: schema for name, (schema, _) in kinds.items()}
        rows = [{"id": at} | {name: [*each, None][at % (len(each) + 1)] for name, (_, each) in kinds.items()} for at in range(43)]
        with site.sink(database, "kinds", KEYED | zone | {"milena.rounding": "none"}) as pipe:
            pipe.deliver(*((each["id"], struct(schemas, each)) for each in rows))
        equal(
            database.sql(f"select min(id) from kinds where moment = '2024-07-03 {database.pick(11, 11, 9):02}:46:40.12'"),
            ["2"],
            "the row with the local time",
        )
        with site.source(database, "kinds", BY_ID | zone) as source:
            for found, sent in zip(source.records(len(rows)), rows, strict=True):
                equal(found["payload"], sent, "a row")

    with case("the source reads the database's own types"):
        own = database.pick(
            [("timestamptz", "'1970-01-01 02:00+01'", 3_600_000), ("timetz", "'00:00+01'", 82_800_000), ("jsonb", "'[1]'", "[1]"),
             ("int[]", "'{1}'", "{1}"), ("numeric", "1.5", unscaled(15 * 10**126)), ("numeric(4, 1)", "1.5", 1.5)],
            [("timestamp", "'1970-01-01 01:00'", 3_600_000), ("year", "1971", 365), ("bit", "1", 1), ("enum('a')", "'a'", "a"),
             ("int unsigned", "4294967295", 2**32 - 1), ("varchar(3) collate utf8mb4_bin", "'ä'", "ä"),
             ("date not null", "'0000-00-00'", None)],
            [("datetime", "3600000", 3_600_000), ("datetime", "'1970-01-01T01:00:00Z'", 3_600_000), ("", "7", 7),
             ("decimal(20, 2)", "0.1 + 0.2", unscaled(30))],
        )  # fmt: skip
        database.sql(f"create table own (id int not null, {', '.join(f'c{at} {each[0]}' for at, each in enumerate(own))})")
        database.sql(f"insert into own values (1, {', '.join(each[1] for each in own)})")
        more = {"numeric.mapping": "best_fit"} | database.pick({}, {"connection.zeroDateTimeBehavior": "convertToNull"}, {})
        with site.source(database, "own", BY_ID | more) as source:
            equal(list(source.records(1)[0]["payload"].values())[1:], [each[2] for each in own], "the values")

    with case("names from records and settings stay text, and impossible ones are dead letters"):
        route = {"transforms": "r", "transforms.r.type": "RegexRouter", "transforms.r.regex": ".*"}
        named = route | {"transforms.r.replacement": HOSTILE.replace("\\", "\\\\"), "table.name.format": "${topic}"}
        with site.sink(database, "names", KEYED | TOLERANT | named | {"insert.mode": "upsert", "auto.evolve": "true"}) as pipe:
            first, second = row(1, **{HOSTILE: "a"}), row(1, **{HOSTILE: HOSTILE, f"{HOSTILE}2": "b"})
            pipe.deliver(first, second, row(2, **{"x" * 2000: "a"}), row(3, **{"a\0b": "a"}))
            equal(pipe.dead_keys(), ["2", "3"], "the dead letters")
        named = route | {"transforms.r.replacement": f"{database.name}-from-names", "table.whitelist": HOSTILE}
        with site.source(database, "names", BY_ID | named) as source:
            equal(source.records(1)[0]["payload"], second[1]["payload"], "the row")
        equal(database.sql("select count(*) from kinds"), ["43"], "the rows of the other table")
