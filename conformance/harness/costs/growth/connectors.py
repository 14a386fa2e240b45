"""The CPU-seconds of a worker from the creation of a connector until its work is done, and those of PostgreSQL."""

import shutil
from collections.abc import Callable, Mapping

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs.connect.postgres_costs import SHORT_POLLS
from harness.costs.connect.stage import Cost
from harness.costs.growth import pitching
from harness.costs.growth.site import PLAIN, SECONDS, Site
from harness.services.postgres import DATABASE, USER

WARMING_ROUNDS_MAX = 15


def run(site: Site, name: str, config: Mapping[str, str], is_done: Callable[[], bool]) -> Cost:
    def work() -> None:
        site.stage.worker.rest.call("POST", "/connectors", {"name": name, "config": config})
        site.stage.wait_until(name, is_done)

    try:
        return site.stage.cost(work)
    finally:
        site.stage.worker.rest.decide("DELETE", f"/connectors/{name}")


def run_sink(site: Site, name: str, rows: int, schema: str, config: Mapping[str, str]) -> Cost:
    topic = site.topic(rows, schema)
    is_done = lambda: wire.committed_offsets(site.node.port, f"connect-{name}", topic, 1).get(0) == rows
    return run(site, name, {"topics": topic, **site.converter(schema), **config}, is_done)


def snapshot(site: Site, rows: int, schema: str) -> Cost:
    """Keys are always JSON."""
    database = site.postgres
    with site.receiving(rows, schema, "{0}.public.{0}") as name:
        topic = f"{name}.public.{name}"
        # Without the vacuum, the first reader would write every page again.
        database.sql(f"{creation(name, 'upsert')};\n{copying(site, name, rows)}\nvacuum {name}")
        config = {
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            **{"database.hostname": "127.0.0.1", "database.port": str(database.port), "database.dbname": DATABASE},
            **{"database.user": USER, "database.password": database.password, "plugin.name": "pgoutput"},
            **{"topic.prefix": name, "slot.name": name, "table.include.list": f"public.{name}", **SHORT_POLLS},
        }
        cost = run(site, name, config | site.converter(schema), lambda: site.node.end_offsets(topic, 1)[0] >= rows)
        keys = b"".join(kcat.consume(site.node, topic, "-c", rows, format="%k\\n"))
        # A scan returns rows in the order of their pages, which need not be that of their keys.
        checks.equal(sorted(pitching.ids_in(keys)), list(range(rows)), "the ids")
    # A slot that still streamed would decode the rows of later measurements.
    is_unused = lambda: database.sql("select slot_name from pg_replication_slots where active") == []
    processes.wait_until(is_unused, SECONDS, "the end of the replication", pause=0.1)
    database.sql(f"select pg_drop_replication_slot('{name}'); drop publication dbz_publication; drop table {name}")
    return cost


def sql_sink(site: Site, rows: int, mode: str) -> tuple[Cost, float]:
    """From Avro, with the mode `insert` or `upsert`. Returns the cost of the worker, and the CPU-seconds of PostgreSQL."""
    name, database = site.name(), site.postgres
    config = {
        "connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector",
        **{"connection.url": f"jdbc:postgresql://127.0.0.1:{database.port}/{DATABASE}", "collection.name.format": name},
        **{"connection.username": USER, "connection.password": database.password, "insert.mode": mode},
        **({"primary.key.mode": "record_value", "primary.key.fields": "id"} if mode == "upsert" else {}),
    }
    return loaded(site, name, rows, mode, lambda: run_sink(site, name, rows, "avro", config))


def sql_copy(site: Site, rows: int, mode: str) -> float:
    """The CPU-seconds of PostgreSQL for `COPY` from CSV, into the table that a sink with this mode has."""
    name = site.name()
    statement = copying(site, name, rows)
    return loaded(site, name, rows, mode, lambda: site.postgres.sql(statement))[1]


def loaded[Result](site: Site, name: str, rows: int, mode: str, load: Callable[[], Result]) -> tuple[Result, float]:
    """Lets `load` fill a new table. Returns its result, and the CPU-seconds of PostgreSQL."""
    database, summary = site.postgres, site.table(rows).summary
    database.sql(f"{creation(name, mode)}; checkpoint")
    before = database.cpu_seconds()
    result = load()
    seconds = database.cpu_seconds() - before
    found = database.sql(f"select {pitching.SUMMARY} from {name}; drop table {name}")
    checks.equal(found, ["|".join(map(str, summary))], "the summary of the table")
    return result, seconds


def creation(table: str, mode: str) -> str:
    """Only a table for upserts has a primary key."""
    return f"create table {table} ({pitching.SQL_COLUMNS}{', primary key (id)' if mode == 'upsert' else ''})"


def copying(site: Site, table: str, rows: int) -> str:
    return f"\\copy {table} from '{site.table(rows).csv}' csv header"


def lake_sink(site: Site, rows: int, schema: str) -> float:
    """One file: Parquet, or JSON lines if the records have no schema."""
    name = site.name()
    config = {
        **{"connector.class": "DirectorySink", "directory": name, "flush.size": str(rows), "rotate.schedule.interval.ms": "-1"},
        **({"format.class": "JsonFormat"} if schema == PLAIN else {}),
    }
    cost = run_sink(site, name, rows, schema, config)
    site.table(rows).check_file(f"'{site.node.scratch / name}/*/*/*.{'json' if schema == PLAIN else 'parquet'}'")
    shutil.rmtree(site.node.scratch / name)
    return cost.cpu_seconds


def snapshot_seconds(site: Site, rows: int, schema: str) -> float:
    return snapshot(site, rows, schema).cpu_seconds


def sql_sink_with_server(site: Site, rows: int, mode: str) -> float:
    cost, of_server = sql_sink(site, rows, mode)
    return cost.cpu_seconds + of_server


def with_avro(site: Site, rows: int, job: str) -> Cost:
    """The worker alone, for the job `snapshot`, `insert` or `upsert`."""
    return snapshot(site, rows, "avro") if job == "snapshot" else sql_sink(site, rows, job)[0]


def of_milena(site: Site, rows: int, job: str) -> float:
    return with_avro(site, rows, job).cpu_seconds


def of_warm_java(site: Site, rows: int, job: str) -> float:
    """The cheapest of the rounds that warm the worker, without the time of its compilers."""
    costs: list[Cost] = []

    def work() -> Cost:
        costs.append(with_avro(site.java, rows, job))
        return costs[-1]

    site.java.stage.warm(job, work, WARMING_ROUNDS_MAX)
    site.java.stage.note_if_cold(job, costs[-1].compiler_share)
    return min(cost.cpu_seconds for cost in costs)
