"""Types of columns with values at their edges, and defaults."""

import random

DEFINITIONS = """
create extension hstore; create extension ltree; create extension citext; create extension isn;
create type mood as enum ('sad', 'ok', 'very happy'); create type pair as (a int, b text);
create domain price as numeric(8, 3); create domain label as varchar(20); create domain count as int;
"""
TEXTS = ["", "plain", "NULL", 'it\'s "so" \\ {a,b}', "tab\tline\nä€😀"]
TIMES = ["00:00", "23:59:58.999999", "12:34:56.5", "01:02:03.00405"]
MOMENTS = ["1970-01-01", "1969-12-31 23:59:59.999999", "2024-02-29 12:34:56.12", "1901-02-03 04:05:06.789123"]
FAR = ["infinity", "-infinity", "0044-03-15 12:00 BC", "0001-01-01", "12345-06-07 08:09:10"]
VALUES = {
    "bool": ["t", "f"],
    "int2": ["-32768", "32767"],
    "int4": ["-2147483648", "2147483647", "0"],
    "int8": ["-9223372036854775808", "9223372036854775807"],
    "oid": ["4294967295", "1"],
    "float4": ["1.1", "-3.4e38", "NaN", "Infinity", "1e-7"],
    "float8": ["0.1", "-1.7976931348623157e308", "NaN", "-Infinity"],
    "numeric": ["1.50", "0.000", "-1200", "123456789012345678901234567890123456789012.0000000001"],
    "numeric(10,2)": ["1.5", "-0.01", "0", "99999999.99"],
    "numeric(30)": ["128", "-129", "1e29"],
    "money": ["1234567.89", "-0.05", "0", "12.5"],
    **dict.fromkeys(["text", "varchar(30)", "char(24)", "citext", "name", "label"], TEXTS),
    '"char"': ["x"],
    "bytea": ["\\x", "\\x00fbff5c22"],
    "bit(1)": ["0", "1"],
    "bit(10)": ["1000000001", "0000000000", "0000000110"],
    "varbit": ["101", "1111000011110"],
    "varbit(20)": ["1", "0100000000"],
    "date": ["1970-01-01", "1969-12-31", "2024-02-29", "9999-12-31"],
    **dict.fromkeys(["time", "time(0)", "time(3)"], TIMES),
    "timetz": ["12:34:56.78+05:30", "23:00-08", "00:00+00"],
    **dict.fromkeys(["timestamp", "timestamp(0)", "timestamp(3)", "timestamptz", "timestamptz(0)", "timestamptz(2)"], MOMENTS),
    "interval": ["0", "1 year 2 months 3 days 04:05:06.78", "-1 month 2 days -100:00:00.000001", "59.999999 seconds"],
    **dict.fromkeys(["json", "jsonb"], ['{"b": [1, 2.50],  "a": "ä\\n"}', "null"]),
    "xml": ["<a b='c'>d</a>"],
    "uuid": ["A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"],
    "inet": ["192.0.2.1", "2001:db8::1/64"],
    "cidr": ["192.0.2.0/24"],
    "macaddr": ["08:00:2b:01:02:03"],
    "macaddr8": ["08:00:2b:01:02:03:04:05"],
    **dict.fromkeys(["int4range", "int8range", "numrange"], ["[1,5]", "empty", "(,3)"]),
    **dict.fromkeys(["daterange", "tsrange", "tstzrange"], ["[2020-01-01,2021-02-03)"]),
    "int4multirange": ["{[1,3),[7,9)}"],
    "point": ["(1.5,-2e-20)"],
    **dict.fromkeys(["box", "lseg"], ["((1,2),(3,4.5))"]),
    "path": ["((1,2),(3,4),(5,0))", "[(1,2),(3,4)]"],
    "polygon": ["((1,2),(3,4),(5,0))"],
    "circle": ["<(1,2),3>"],
    "line": ["{1,-2,3}"],
    "hstore": ["", 'zebra=>1, b=>NULL, "x \\" y"=>"NULL", apple=>"a,b=>c"'],
    "ltree": ["a.b.c"],
    "isbn": ["0-393-04002-X"],
    "tsvector": ["a:1 fat:2B"],
    "tsquery": ["a & b"],
    "pg_lsn": ["16/B374D848"],
    "mood": ["sad", "very happy"],
    "pair": ['(1,"a b")'],
    "price": ["1.5"],
    "count": ["7"],
}
ELEMENTS = """bool int2 int4 int8 oid float4 float8 numeric numeric(10,2) text varchar(30) char(24) citext bytea date time timetz
timestamp timestamp(3) timestamptz json jsonb uuid inet int4range tsrange hstore ltree mood
interval money point pair count label"""
# Values that some modes cannot represent.
EXTREMES = {
    **dict.fromkeys(["timestamp", "timestamp(3)", "timestamptz", "date"], FAR),
    **dict.fromkeys(["time", "time(3)", "timetz"], ["24:00"]),
    "numeric": ["NaN", "Infinity", "-Infinity"],
    "numeric(10,2)": ["NaN"],
}
DEFAULTS = [
    *(("int4", each) for each in ("7", "1 + 2", "abs(-3)", "null")),
    *(("text", each) for each in ("md5('a')", "'a' || 'b'", "'f(x)'", "current_user")),
    *((each, "now()") for each in ("timestamp", "timestamptz", "date", "time")),
    *(("timestamptz", "current_timestamp"), ("timestamp(3)", "current_timestamp(3)"), ("date", "current_date")),
    *(("timestamp", "(now() at time zone 'utc')"), ("uuid", "gen_random_uuid()"), ("jsonb", "jsonb_build_object()")),
    *(("numeric(10,2)", "0"), ("numeric(10,2)", "1.555"), ("float8", "pi()"), ("varchar(9)", "null"), ("int4[]", "'{}'")),
]


def quoted(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


def literals(values: dict[str, list[str]]) -> dict[str, list[str]]:
    """Expressions of SQL for each type."""
    return {kind: [quoted(each) for each in texts] for kind, texts in values.items()}


def scalars(chance: random.Random) -> dict[str, list[str]]:
    """`VALUES`, and random values for the types that need arithmetic."""
    number = lambda digits: chance.randrange(-(10**digits), 10**digits)
    found = literals(VALUES)
    for _ in range(4):
        for kind in ("numeric", "numeric(10,2)", "money", "float8"):
            found[kind].append(f"{number(7)}e-{chance.randrange(6)}")
        for kind in ("date", "time", "timestamp", "timestamp(3)", "timestamptz", "timestamptz(2)"):
            found[kind].append(f"timestamp 'epoch' + interval '{number(15)} microseconds'")
        found["interval"].append(f"'{number(2)} months {number(2)} days {number(11)} microseconds'")
    return found


def arrays() -> dict[str, list[str]]:
    """For each of `ELEMENTS`: an empty array, all values, and null."""
    items = literals(VALUES)
    return {f"{kind}[]": ["'{}'", f"array[{','.join(items[kind])}]::{kind}[]", "'{NULL}'"] for kind in ELEMENTS.split()}
