"""Workers, databases and the broker are killed while sinks insert into tables without keys, and a source reads a table."""

from harness.checks import case, equal, true
from suites.connect.sinks.load import Load
from suites.connect.sinks.pipe import line, of_page
from suites.connect.sql.site import CREATE, EXACT, SINK, SOURCE, Poller, Site, row


def play(site: Site, kills: int, pauses: int) -> None:
    postgres, mariadb, mysql, sqlite = site.databases
    sink = lambda database, table: SINK | CREATE | {"connection.url": database.url, "table.name.format": table, "batch.size": "3"}
    configs = {f"exact-{database.name}": sink(database, "exact") | EXACT for database in site.databases}
    configs["loose"] = sink(postgres, "repeated")
    # After a fault, its backlog is large enough for COPY.
    configs["exact-copy"] = sink(postgres, "exact_copy") | EXACT | {"batch.size": "3000"}
    load = Load(site.node, configs, lambda number: [line(*row(number))])
    for worker in load.group:
        worker.properties += "exactly.once.source.support=enabled\n"
    ids = lambda database, table: [int(each) for each in database.sql(f"select id from {table} order by id")]
    with load.running():
        rest = load.group[0].rest
        postgres.sql("create table orders (id serial primary key, changed_at timestamptz not null default now())")
        order = lambda: postgres.sql("insert into orders select from generate_series(1, 100)")
        source = of_page("connect-sql.md", "orders", {"jdbc:postgresql://localhost/shop": postgres.url})
        long = {
            "exactly.once.support": "required",
            "transaction.boundary": "interval",
            "transaction.boundary.interval.ms": "5000",
        }
        rest.create(
            {"name": "orders", "config": source | SOURCE | long | {"batch.max.rows": "7", "timestamp.delay.interval.ms": "3000"}}
        )
        load.kill(kills, meanwhile=order)

        with case("the tasks outlive kills of the databases"):
            for database in (postgres, mariadb, mysql):
                load.grow(100)
                with database.away():
                    load.grow()
            load.await_end()
        load.restart_broker()

        with case("sqlite has each record exactly once"):
            load.await_end()
            equal(ids(sqlite, "exact"), list(range(load.numbers)), "the rows")

        # A paused worker can hold the lock of the file.
        rest.delete("exact-sqlite")
        del configs["exact-sqlite"]
        load.pause(pauses, meanwhile=order)

        with case("the servers have each record exactly once, and at least once without the table of offsets"):
            load.await_end()
            for database in (postgres, mariadb, mysql):
                equal(ids(database, "exact"), list(range(load.numbers)), f"the rows in {database.name}")
            equal(ids(postgres, "exact_copy"), list(range(load.numbers)), "the rows of COPY")
            loose = ids(postgres, "repeated")
            equal(sorted(set(loose)), list(range(load.numbers)), "the rows")
            print(f"       {load.numbers} records; without the table, {len(loose) - load.numbers} are repeated", flush=True)
            true(len(loose) > load.numbers, "no fault has hit uncommitted records")

        with case("the source has written each row exactly once"):
            expected = ids(postgres, "orders")
            equal(Poller(site.node, rest, "orders").ids(len(expected), "shop-orders"), expected, "the records")
