"""The changes of PostgreSQL go through Debezium's class of the sink, and leave equal tables."""

import contextlib
from collections.abc import Iterator, Mapping

from harness.checks import case, equal
from harness.connect.workers import Worker
from suites.connect.changes.postgres import columns, workload
from suites.connect.changes.stage import SCHEMAS
from suites.connect.sinks.pipe import committed, of_page
from suites.connect.sql.site import Site

# Debezium's records lack these types.
UNKNOWN = {"int4multirange", "tsquery", "pg_lsn", "pair", "interval[]", "money[]", "point[]", "pair[]", "count[]", "label[]"}
# The records cannot hold months, lose zeros at the ends and zones, and JSON has only finite numbers.
INEXACT = {"interval": ["0", "-100:00:00.000001"], "timetz": ["12:34:56.78+00"]}
INEXACT |= {"float4": ["1.1", "-3.4028235e38"], "float8": ["0.1", "-1.7976931348623157e308"], "time(0)": ["01:02:03"]}
INEXACT |= {"numeric": ["1.5", "-1200", "123456789012345678901234567890.0000000001"]}
CONVERTERS = SCHEMAS | {"value.converter.replace.null.with.default": "false"}


def play(site: Site, transactions: int) -> None:
    sql, load = site.postgres.sql, workload.Workload(1)
    load.tables = {
        table: {kind: each for kind, each in load.tables[table].items() if kind not in UNKNOWN} for table in ("scalars", "arrays")
    }
    load.tables["scalars"] |= columns.literals(INEXACT)
    load.tables["arrays"] |= {
        f"{kind}[]": [f"'{{{','.join(INEXACT[kind])}}}'"] for kind in ("float4", "float8", "timetz", "numeric")
    }
    load.tables["extremes"] = columns.literals({kind: each for kind, each in columns.EXTREMES.items() if each == columns.FAR})
    tables = [*load.tables, "toasted", "plain", "composite", "empty"]

    with case("the changes of PostgreSQL reach a topic"):
        sql(load.before_snapshot())
        sql("alter table scalars replica identity full; alter table plain add twice int generated always as (2 * id) stored")
        with captured(site, "changes", tables):
            sql("\n".join([*load.every_value(50), *(load.change() for _ in range(transactions))]))
            sql("update toasted set n = 1; update composite set a = 2; update plain set id = 9 where id = 1")
            sql("insert into empty values (1); truncate empty; insert into empty values (2); delete from plain where id = 2")

    with case("tables of the same types get equal rows, also where updates lack large values"):
        sql("create schema copy;" + "".join(f"create table copy.{each} (like {each} including all);" for each in tables))
        apply(site, site.worker, "changes", "copy", site.databases[0].url, {"collection.name.format": "copy.${source.table}"})
        for table in tables:
            equal(
                *(sql(f"select row_to_json(t) from {schema}.{table} t order by t::text") for schema in ("copy", "public")),
                what=table,
            )

    for database in site.databases[1:]:
        with case(f"{database.name} gets tables for all these types"):
            # Only PostgreSQL has infinite times.
            finite = {"predicates": "p", "predicates.p.type": "TopicNameMatches", "predicates.p.pattern": ".*extremes"}
            finite |= {"transforms": "f", "transforms.f.type": "Filter", "transforms.f.predicate": "p"}
            apply(site, site.worker, "changes", database.name, database.url, finite)
            for query in (
                "id, c_int8, c_uuid, c_mood from scalars",
                "id from arrays",
                "n, c_text from toasted",
                "id, item from plain",
                "a, b from composite",
                'id from "empty"',
            ):
                equal(sorted(database.sql(f"select {query}")), sorted(sql(f"select {query}")), query)


@contextlib.contextmanager
def captured(site: Site, name: str, tables: list[str]) -> Iterator[None]:
    """Afterwards the topics `name.public.TABLE` have the snapshot, and the changes from within."""
    server = site.postgres
    server.sql(f"create table {name} (id int primary key); insert into {name} values (1)")
    server.sql(f"create publication {name} for table {name}, {', '.join(tables)}")
    config = {"connector.class": "PostgresConnector", "skipped.operations": "none", "database.hostname": "127.0.0.1"}
    # The sink has to keep the stored value for a placeholder.
    config |= {"unavailable.value.placeholder": "__debezium_unavailable_value", "interval.handling.mode": "numeric"}
    config |= {"event.converting.failure.handling.mode": "warn"}
    config |= {"database.port": str(server.port), "database.password": server.password}
    config |= dict.fromkeys(["database.user", "database.dbname"], "postgres")
    config |= dict.fromkeys(["topic.prefix", "slot.name", "publication.name"], name)
    config |= {"table.include.list": f"public.({name}|{'|'.join(tables)})"}
    site.rest.create({"name": name, "config": config | CONVERTERS})

    def mark(count: int) -> None:
        site.rest.wait_until(name, lambda: site.node.end_offsets(f"{name}.public.{name}", 1)[0] == count, "the mark")

    mark(1)
    server.sql(f"insert into {name} values (2)")
    mark(2)
    yield
    server.sql(f"insert into {name} values (3)")
    mark(3)
    site.rest.change(name, "stop")
    site.captured[name] = sum(site.node.end_offsets(f"{name}.public.{table}", 1)[0] for table in [name, *tables])
    site.rest.delete(name)


def apply(site: Site, worker: Worker, source: str, name: str, url: str, more: Mapping[str, str]) -> None:
    """Runs the sink of the page until it has committed all changes of a source."""
    config = of_page("connect-sql.md", "copy", {"shop": source, "jdbc:mysql://localhost/copy": url})
    if url.startswith("jdbc:sqlite"):
        del config["connection.username"], config["connection.password"]
    worker.rest.create({"name": name, "config": {**config, **CONVERTERS, "truncate.enabled": "true", **more}})
    try:
        worker.rest.wait_until(name, lambda: committed(worker, name) == site.captured[source], "the last commit")
    finally:
        worker.rest.delete(name)
