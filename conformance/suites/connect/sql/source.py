"""The modes of the source, and its offsets."""

from harness.checks import case, equal, search
from harness.connect.rest import path_of
from suites.connect.sinks.pipe import Pipe
from suites.connect.sql.site import Database, Site

BY_TIME = {"mode": "timestamp", "timestamp.column.name": "at", "batch.max.rows": "2", "timestamp.granularity": "connect_logical"}
BY_BOTH = BY_TIME | {"mode": "timestamp+incrementing", "incrementing.column.name": "id"}


def play(site: Site, database: Database) -> None:
    for part in (counters, growing, clocks, late, others, replaced):
        part(site, database)
    if database.name == "postgres":
        locked(site, database)
        searched(site, database)
    elif database.name != "sqlite":
        floats(site, database)


def partition(database: Database, table: str) -> dict[str, str]:
    return {"protocol": "1", "table": database.pick("public.", "shop.", "") + table}


def counters(site: Site, database: Database) -> None:
    serial = database.pick("serial", "int auto_increment", "integer")
    database.sql(f"create table counted (id {serial} primary key); insert into counted values (2), (-5)")
    config = {"mode": "incrementing", "table.whitelist": "counted,later", "table.poll.interval.ms": "500", "tasks.max": "2"}
    with site.source(database, "counted", config) as source:
        with case("the source finds the column that counts, a new column, and a new table"):
            equal(source.ids(2), [-5, 2], "the first rows")
            database.sql("alter table counted add a text; insert into counted values (3, 'x')")
            equal(source.records(3)[2]["payload"], {"id": 3, "a": "x"}, "the new row")
            database.sql(f"create table later (id {serial} primary key); insert into later values (1)")
            equal(source.ids(1, f"{database.name}-from-later"), [1], "the rows of the new table")

        with case("the source waits for its database, and names it"):
            with database.away():
                Pipe(site.bench, source.name).waits_for(database.address)
            database.sql("insert into counted values (4, 'x')")
            equal(source.ids(4), [-5, 2, 3, 4], "the rows")

        with case("the source continues at each of Java's forms of a partition"):
            forms = [partition(database, "counted"), {"table": "counted"}]
            forms += database.pick([{"protocol": "1", "table": "postgres.public.counted"}], [], [])
            for turn, form in enumerate(forms, 1):
                site.rest.change(source.name, "stop")
                site.rest.call("DELETE", path_of(source.name, "offsets"))
                change = {"partition": form, "offset": {"incrementing": 3}}
                site.rest.call("PATCH", path_of(source.name, "offsets"), {"offsets": [change]})
                site.rest.change(source.name, "resume")
                equal(source.ids(4 + turn)[4:], [4] * turn, "the rows")


def growing(site: Site, database: Database) -> None:
    database.sql("create table growing (id int primary key not null); insert into growing values (0)")
    config = {"mode": "incrementing", "incrementing.column.name": "id", "table.whitelist": "growing", "poll.interval.ms": "1"}
    with case("a row has the column that was added during its poll"), site.source(database, "growing", config) as source:
        for at in range(1, 6):
            source.ids(at)
            database.sql(f"alter table growing add c{at} int; insert into growing (id, c{at}) values ({at}, 7)")
            equal(source.records(at + 1)[at]["payload"].get(f"c{at}"), 7, f"the new column of row {at}")


def searched(site: Site, database: Database) -> None:
    database.sql("create schema aside; create table aside.found (id int); insert into aside.found values (1), (2)")
    config = {"mode": "incrementing", "incrementing.column.name": "id", "query": "select * from found"}
    config["connection.url"] = database.url + "&currentSchema=aside"
    with case("a query finds its table in currentSchema"), site.source(database, "found", config) as source:
        equal(source.ids(2), [1, 2], "the rows")


def clocks(site: Site, database: Database) -> None:
    stamp, micros = database.pick("timestamp", "datetime(6)", "timestamp"), database.pick(123456, 123456, 123000)
    rows = (
        f"(1, '2020-01-01 01:00:00', null), {', '.join(f'''({at}, '2020-01-01 01:00:00.{micros}', null)''' for at in (2, 3, 4))}"
    )
    for table in ("stamped", "tied"):
        database.sql(f"create table {table} (id int not null, at {stamp} not null, day date)")
        database.sql(f"insert into {table} values {rows}, (9, '2999-01-01 00:00:00', null)")

    with case("timestamp+incrementing sees updates, leaves the future out, and writes Java's offsets"):
        with site.source(database, "stamped", BY_BOTH | {"db.timezone": database.zone, "query.suffix": "LIMIT 3"}) as source:
            equal(source.ids(4), [1, 2, 3, 4], "the rows")
            site.rest.change(source.name, "stop")
            offset = {
                "incrementing": 4,
                "timestamp": 1_577_836_800_123 + 3_600_000 * (database.zone == "UTC"),
                "timestamp_nanos": micros * 1000,
            }
            [stored] = site.rest.offsets(source.name)["offsets"]
            del stored["offset"]["milena_table"], stored["offset"]["milena_trail"]
            equal(stored, {"partition": partition(database, "stamped"), "offset": offset | {"milena_rows": 3}}, "the offsets")
            database.sql("update stamped set at = '2020-01-01 01:00:01' where id = 2")
            site.rest.change(source.name, "resume")
            equal(source.ids(5), [1, 2, 3, 4, 2], "the rows after the update")

    with case("a task that fails between rows with equal timestamps loses none of them"):
        database.sql(f"update tied set day = '{database.pick('infinity', '0000-00-00', 'never')}' where id = 4")
        with site.source(database, "tied", BY_TIME) as source:
            search("tied: the column day has a value", site.rest.await_trace(source.name, "FAILED"))
            equal(source.ids(2), [1, 2], "the first batch")
            database.sql("update tied set day = null")
            Pipe(site.bench, source.name).restart()
            equal(sorted(source.ids(5)), [1, 2, 2, 3, 4], "the rows")
            database.sql("insert into tied select 5, at, day from tied where id = 4")
            equal(sorted(source.ids(9)[5:]), [2, 3, 4, 5], "the rows after a late one with the same time")


def late(site: Site, database: Database) -> None:
    stamp = database.pick("timestamptz", "datetime(6)", "timestamp")
    for table, mode in (("slow1", "incrementing"), ("slow2", "timestamp"), ("slow3", "timestamp+incrementing")):
        insert = f"insert into {table} values ({{0}}, '2020-01-01 01:00:00.{{0}}');".format
        database.sql(f"create table {table} (id int not null, at {stamp} not null); {insert(1)} {insert(4)}")
        config = BY_BOTH | {"mode": mode, "db.timezone": database.zone}
        with case(f"{mode} reads a late row once, also after a stop"), site.source(database, table, config) as source:
            source.ids(2)
            database.sql(insert(3))
            source.ids(3)
            site.rest.change(source.name, "stop")
            database.sql(f"delete from {table} where id = 1; {insert(2)} {insert(5)}")
            site.rest.change(source.name, "resume")
            equal(source.ids(5), [1, 4, 3, 2, 5], "the rows")


def floats(site: Site, database: Database) -> None:
    database.sql("create table floating (id int, f float); insert into floating values (1, 1.2345678), (2, 16777216)")
    config = {"mode": "bulk", "query": "select f, id from floating order by id desc"}
    with case("a bulk query keeps its order and the digits of floats"), site.source(database, "floats", config) as source:
        equal([each["payload"]["f"] for each in source.records(2)[:2]], [16777216.0, 1.2345678], "the values")


def others(site: Site, database: Database) -> None:
    query = {"query": "select s.id, s.at, c.a from stamped s left join counted c on c.id = s.id where s.id <> 3;"}
    aiven = {"connector.class": "io.aiven.connect.jdbc.JdbcSourceConnector", "timestamp.initial.ms": "1577840400001"}
    with case("a query can have joins and a condition"), site.source(database, "query", BY_BOTH | query | aiven) as source:
        equal(source.ids(2), [4, 2], "the rows")
        site.rest.change(source.name, "stop")
        equal(site.rest.offsets(source.name)["offsets"][0]["partition"], {"query": "query"}, "the partition")

    database.sql("create table loose (id int); insert into loose values (1)")
    with case("a column that allows null is refused, and bulk reads its table again and again"):
        with site.source(database, "loose", {"mode": "incrementing", "incrementing.column.name": "id"}) as source:
            search("validate.non.null=false", site.rest.await_trace(source.name, "FAILED"))
            Pipe(site.bench, source.name).restart({"mode": "bulk"})
            equal(source.ids(3)[:3], [1, 1, 1], "the rows")


def replaced(site: Site, database: Database) -> None:
    create = f"create table again (id {database.pick('serial', 'int auto_increment', 'integer')} primary key, a text)"
    database.sql(f"{create}; insert into again (a) values ('old'), ('old')")
    with site.source(database, "again", {"mode": "incrementing"}) as source:
        equal(source.ids(2), [1, 2], "the first rows")
        site.rest.change(source.name, "stop")
        # MySQL knows only the second in which a table was created.
        is_older = database.pick(
            "select 1",
            "select now() > create_time + interval 1 second from information_schema.tables where table_name = 'again'",
            "select 1",
        )
        site.rest.wait_until(source.name, lambda: database.sql(is_older) == ["1"], "a later second")
        emptied = database.pick("truncate again restart identity", "truncate again", f"drop table again; {create}")
        for title, statements, rows in (("emptied", emptied, 1), ("created again", f"drop table again; {create}", 3)):
            with case(f"a table that was {title} fails the task, which would skip rows"):
                database.sql(statements + "; insert into again (a) values ('new')" * rows)
                site.rest.call("PUT", path_of(source.name, "resume"))
                search("recreated, emptied", site.rest.await_trace(source.name, "FAILED"))
                site.rest.stop_failed(source.name)

        with case("without its offset the new table is read, and one table that cannot be read fails the task"):
            site.rest.call("DELETE", path_of(source.name, "offsets"))
            Pipe(site.bench, source.name).restart({"table.whitelist": "again,absent"})
            site.tells(source.name, "not found: absent")
            database.sql("insert into again (a) values ('new')")
            equal(source.ids(6), [1, 2, 1, 2, 3, 4], "the rows")
            site.rest.call("PATCH", path_of(source.name, "config"), {"table.whitelist": "again,loose"})
            search("loose: no column is known", site.rest.await_trace(source.name, "FAILED"))


def locked(site: Site, database: Database) -> None:
    with case("a table that is locked neither repeats nor holds back the others"):
        database.sql("create table l1 as select 1 id; create table l2 as select 2 id; create table l3 as select 3 id")
        database.sql("begin; lock l2; prepare transaction 'lock'")
        with site.source(
            database, "l1", {"mode": "bulk", "table.whitelist": "l1,l2,l3", "poll.interval.ms": "3600000"}
        ) as source:
            equal(source.ids(1, "postgres-from-l3"), [3], "the last table")
            database.sql("rollback prepared 'lock'")
            equal(source.ids(1, "postgres-from-l2") + source.ids(1), [2, 1], "the other tables")
