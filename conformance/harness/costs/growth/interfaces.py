"""The rows of `bench.py interfaces` and `avro-java`: some work at two sizes, beside a peer that does the larger one."""

import contextlib
import functools
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from harness import checks, measured, processes
from harness.costs.growth import commands, connectors, jobs, pitching, web
from harness.costs.growth.site import PLAIN, Site
from harness.jms.remote import Thrown

# The rows of the smaller table. The minimum leaves each job a size of at least 2.
SIZE, SIZE_MIN = 10_000, 1_000
FACTOR, GROWTH_MAX = 10, 12
# No additional round of a row starts after this time.
REPEAT_SECONDS = 30
COLUMNS = ["row", "measured", "n", "CPU time for n", "for 10 n", "growth", "peer", "its CPU time", "ratio", "target"]
KINDS = {PLAIN: "JSON without a schema", "avro": "Avro", "protobuf": "Protobuf", "json-schema": "JSON Schema"}


class Work(NamedTuple):
    """A function that takes a site, a size and these arguments, checks its result, and returns CPU-seconds."""

    cost: Callable[..., float]
    arguments: tuple[str, ...] = ()


class Peer(NamedTuple):
    title: str
    work: Work
    ratio_max: float | None = None


class Row(NamedTuple):
    name: str
    title: str
    work: Work
    peer: Peer | None = None
    # Its n is the size divided by this.
    divisor: int = 1


def with_schemas(
    name: str, title: str, cost: Callable[..., float], schemas: Sequence[str] = ("avro",), ratio_max: float | None = None
) -> Iterator[Row]:
    """A row without a schema, which is the peer of one row for each schema."""
    plain = Work(cost, (PLAIN,))
    yield Row(f"{name}-plain", f"{title}, {KINDS[PLAIN]}", plain)
    for schema in schemas:
        yield Row(f"{name}-{schema}", f"{title}, {KINDS[schema]}", Work(cost, (schema,)), Peer("no schema", plain, ratio_max))


def beside(peer: Peer, name: str, title: str, cost: Callable[..., float]) -> Iterator[Row]:
    """A row without a schema and one with Avro, which have the same peer."""
    for schema, ending in ((PLAIN, "plain"), ("avro", "avro")):
        yield Row(f"{name}-{ending}", f"{title}, {KINDS[schema]}", Work(cost, (schema,)), peer)


def of_interfaces() -> Iterator[Row]:
    to_csv, to_parquet = (Work(commands.duckdb_converting, (extension,)) for extension in ("csv", "parquet"))
    matching = Peer("DuckDB", Work(commands.duckdb_matching), 2)
    yield from with_schemas("produce", "`produce`", commands.produce, [*pitching.SCHEMAS])
    yield from with_schemas("csv", "`produce --csv`", commands.produce_csv, ratio_max=1.5)
    untyped = Peer("no schema", Work(commands.produce_csv, (PLAIN,)), 1.5)
    yield Row("csv-inferred", "`produce --csv --infer-schema`", Work(commands.produce_inferred), untyped)
    yield from with_schemas("consume", "`consume`", commands.consume, [*pitching.SCHEMAS])
    yield from beside(Peer("DuckDB", to_csv), "table", "`consume --csv`", commands.consume_csv)
    yield from beside(matching, "condition", "`consume --condition`", commands.consume_matching)
    yield from with_schemas("http-write", "HTTP API, writing", web.write)
    yield from with_schemas("http-read", "HTTP API, reading", web.read)
    yield from with_schemas("v2-write", "REST Proxy v2, writing", web.write_v2)
    yield from with_schemas("v2-read", "REST Proxy v2, reading", web.read_v2)
    yield from with_schemas("v3-write", "REST Proxy v3, writing", web.write_v3)
    yield from beside(Peer("DuckDB", to_csv, 2), "export", "console, CSV export of all fields", web.export)
    yield from with_schemas("search", "console, search by expression", web.search)
    yield from with_schemas("snapshot", "PostgreSQL snapshot", connectors.snapshot_seconds, ("avro", "protobuf"), 1.2)
    for mode in ("insert", "upsert"):
        copy = Peer("`COPY`", Work(connectors.sql_copy, (mode,)), 4)
        yield Row(f"sql-{mode}", f"SQL sink and server, {mode}s from Avro", Work(connectors.sql_sink_with_server, (mode,)), copy)
    yield Row("lake-plain", f"directory sink, {KINDS[PLAIN]}", Work(connectors.lake_sink, (PLAIN,)))
    yield Row("lake-avro", "Parquet sink from Avro", Work(connectors.lake_sink, ("avro",)), Peer("DuckDB", to_parquet, 2))
    yield Row("job-columns", "CSV with a schema and n columns, half of them empty", Work(jobs.wide_csv), divisor=500)
    yield Row("job-versions", "n versions of one subject", Work(jobs.versions), divisor=200)
    yield Row("job-subjects", "one schema in n subjects", Work(jobs.subjects), divisor=20)
    yield Row("job-acls", "n ACLs, created one at a time", Work(jobs.acls), divisor=10)
    yield Row("job-replies", f"JMS, {jobs.REPLIES} replies by correlation ID behind n messages", Work(jobs.replies))
    core = Peer("one core", Work(jobs.one_core), 0.01)
    yield Row("job-link", f"an idle link of n topics, for {jobs.LINK_SECONDS} s", Work(jobs.idle_link), core, divisor=50)


def of_java() -> Iterator[Row]:
    for job, title in (("snapshot", "PostgreSQL snapshot"), ("insert", "SQL sink, inserts"), ("upsert", "SQL sink, upserts")):
        java = Peer("warm Java", Work(connectors.of_warm_java, (job,)), 0.25)
        yield Row(job, f"{title}, Avro, the worker alone", Work(connectors.of_milena, (job,)), java)


ROWS = [
    *(row._replace(name=f"interfaces-{row.name}") for row in of_interfaces()),
    *(row._replace(name=f"avro-java-{row.name}") for row in of_java()),
]


def names_of(row: Row) -> list[str]:
    """The names that select a row: its own, and each start of it that ends before a hyphen."""
    starts = [row.name[:at] for at, letter in enumerate(f"{row.name}-") if letter == "-"]
    return [name for name in starts if name != "avro"]


NAMES = list(dict.fromkeys(name for row in ROWS for name in names_of(row)))


def chosen(asked: Sequence[str], kinds: Sequence[str]) -> list[Row]:
    """The rows with one of these names. `kinds` are the values of --only, and Java's worker counts as the oracle."""
    needed = lambda row: {"milena", "oracle"} if "avro-java" in names_of(row) else {"milena"}
    return [row for row in ROWS if set(names_of(row)) & set(asked) and needed(row) <= set(kinds)]


def report(rows: Sequence[Row], size: int, rounds: int) -> list[str]:
    """Measures rows and prints their table. Returns the names of those that failed, which the table omits."""
    lines, failed = [], []
    with contextlib.ExitStack() as stack:
        site = Site(stack)
        for row in rows:
            try:
                lines.append(cells(row, size // row.divisor, functools.partial(cheapest, site, rounds)))
                print(" | ".join(lines[-1]), file=sys.stderr, flush=True)
            except (checks.Mismatch, processes.Overdue, subprocess.SubprocessError, OSError, Thrown) as failure:
                print(f"{row.name}: not measured: {failure}", file=sys.stderr, flush=True)
                failed.append(row.name)
    if lines:
        print("", *measured.markdown(COLUMNS, lines), sep="\n")
    return failed


def cheapest(site: Site, rounds: int, measurements: Sequence[tuple[Work, int]]) -> list[float]:
    """The cheapest round of each work at its size. They take turns, so that a change in the machine's speed hits all of them."""
    end = time.monotonic() + REPEAT_SECONDS
    turns: list[list[float]] = []
    while not turns or len(turns) < rounds and time.monotonic() < end:
        turns.append([work.cost(site, size, *work.arguments) for work, size in measurements])
    return [min(costs) for costs in zip(*turns)]


def cells(row: Row, n: int, seconds: Callable[[Sequence[tuple[Work, int]]], list[float]]) -> list[str]:
    of_peer = [(row.peer.work, FACTOR * n)] if row.peer else []
    small, large, *peers = seconds([(row.work, n), (row.work, FACTOR * n), *of_peer])
    own = [f"`{row.name}`", row.title, f"{n:,}", f"{small:.3f} s", f"{large:.3f} s", judged(large / small, GROWTH_MAX)]
    if row.peer is None:
        return [*own, "", "", "", ""]
    peer, limit = peers[0], row.peer.ratio_max
    return [*own, row.peer.title, f"{peer:.3f} s", judged(large / peer, limit), "" if limit is None else f"≤ {limit}"]


def judged(ratio: float, limit: float | None) -> str:
    """In bold if it misses its limit."""
    text = f"{ratio:.3g}"
    return f"**{text}**" if limit is not None and ratio > limit else text
