"""The modes of the sink, bad rows, and offsets in the database."""

from harness.checks import case, equal, search, true
from harness.clients import kcat
from harness.connect.rest import path_of
from suites.connect.parts import plain
from suites.connect.sinks.pipe import TOLERANT, line
from suites.connect.sql.site import CREATE, EXACT, Database, Site, row, struct

BY_KEY = {"pk.mode": "record_key", "pk.fields": "id"}


def play(site: Site, database: Database) -> None:
    for part in (modes, bad_rows, offsets, reused, corners):
        part(site, database)


def modes(site: Site, database: Database) -> None:
    rows = lambda table: sorted(database.sql(f"select * from {table}"))
    config = CREATE | BY_KEY | {"insert.mode": "upsert", "delete.enabled": "true", "auto.evolve": "true"}
    with site.sink(database, "modes", config) as pipe:
        with case("upserts and deletes in one batch keep their order, and keys keep their case"):
            cased = [(key, row(0, a=key)[1]) for key in "kK"]
            pipe.deliver((9, None), row(1, a="x"), row(1, a="y"), row(2, a="x"), (2, None), (3, None), row(3, a="z"), *cased)
            equal(rows("modes"), ["1|y", "3|z", "K|K", "k|k"], "the rows")

        with case("a dropped table is created again, and new fields become columns with their defaults"):
            database.sql("drop table modes")
            pipe.deliver(row(1, a="w"))
            pipe.deliver(
                row(1, a="x"), (2, struct({"b": {"type": "string", "optional": False, "default": "it's \\"}}, {"b": "y"}))
            )
            equal(rows("modes"), ["1|x|it's \\", "2||y"], "the rows")

        with case("an update changes only the listed fields of rows that exist"):
            pipe.restart({"insert.mode": "update", "fields.whitelist": "a"})
            pipe.deliver(row(2, a="new", b="new"), row(3, a="new"))
            equal(rows("modes"), ["1|x|it's \\", "2|new|y"], "the rows")

        with case("the sink waits for its database, and names it"):
            with database.away():
                pipe.send((1, None))
                pipe.waits_for(database.address)
            pipe.deliver()
            equal(rows("modes"), ["2|new|y"], "the rows")

    aiven = {"connector.class": "io.aiven.connect.jdbc.JdbcSinkConnector", "pk.mode": "kafka", "table.name.normalize": "true"}
    with case("a missing table fails even a tolerant task"), site.sink(database, "a.b", aiven | TOLERANT) as pipe:
        pipe.send(row(7))
        pipe.fails("a_b. is missing.*auto.create=true")
        pipe.restart(CREATE)
        pipe.deliver()
        equal(rows("a_b"), [f"{pipe.name}|0|0|7"], "the rows")


def bad_rows(site: Site, database: Database) -> None:
    ids = lambda: [int(each) for each in database.sql("select id from checked order by id")]
    database.sql("create table checked (id int primary key check (id <> 20), a varchar(6) not null unique, n int)")
    database.sql(f"alter table checked add words {database.pick('tsvector', 'int', 'int')}")
    bad = dict(
        [
            row(5, a="secret"),
            row(6, a=None),
            row(7, a="e", words="'secret"),
            row(11, a="a", n="secret"),
            row(20, a="b"),
            row(21, a="c", other="d"),
        ]
    )
    others = {30: None, 31: {"schema": None, "payload": {"id": 31}}}
    bad |= dict(database.pick([row(38, a="secrets"), row(39, a="\0")], [row(38, a="secrets"), row(39, a="x" * 300_000)], []))
    records = dict(row(number, a=str(number or "secret")) for number in range(40)) | bad | others
    with site.sink(database, "checked", EXACT | {"errors.tolerance": "none", "errors.log.enable": "true"}) as pipe:
        with case("a bad row fails the task after the rows before it"):
            pipe.send(*records.items())
            pipe.fails("(?i:unique)")
            equal(ids(), list(range(5)), "the rows")

        with case("bad rows become dead letters, their batch is written, and no message shows a value"):
            pipe.restart(TOLERANT)
            pipe.deliver()
            equal(sorted(set(map(int, pipe.dead_keys()))), sorted([*bad, *others]), "the dead letters")
            equal(ids(), sorted(set(records) - {*bad, *others}), "the rows")
            true(not site.worker.said("secret"), "the log shows a value")


def offsets(site: Site, database: Database) -> None:
    ids = lambda: "".join(database.sql("select id from once order by id"))
    with site.sink(database, "once", CREATE | EXACT) as pipe:
        with case("the offsets of the table count, not those of the group"):
            pipe.deliver(row(0), row(1))
            pipe.restart({"consumer.override.group.id": f"{pipe.name}-new"})
            pipe.deliver(row(2))
            equal(ids(), "012", "the rows")

        with case("offsets are changed and reset through REST, also those that the group lacks"):
            pipe.replay(2)
            equal(ids(), "0122", "the rows after the change")
            site.rest.change(pipe.name, "stop")
            site.rest.call("PATCH", path_of(pipe.name, "config"), {"consumer.override.group.id": f"{pipe.name}-empty"})
            site.rest.call("DELETE", path_of(pipe.name, "offsets"))
            site.rest.change(pipe.name, "resume")
            pipe.deliver()
            equal(ids(), "0011222", "the rows after the reset")

        with case("a topic that is created again is read from its start"):
            database.sql("delete from once")
            pipe.recreate()
            pipe.deliver(*map(row, range(4, 9)))
            equal(ids(), "45678", "the rows")

        with case("a database that has lost its last transactions gets their records again"):
            database.sql(f"delete from once where id > 6; update kafka_offsets set next_offset = 3 where topic = '{pipe.name}'")
            pipe.deliver(row(9))
            equal(ids(), "456789", "the rows")


def reused(site: Site, database: Database) -> None:
    ids = lambda: [int(each) for each in database.sql("select id from reused order by id")]
    with site.sink(database, "reused", CREATE | EXACT | TOLERANT) as pipe:
        pipe.deliver(row(0), row(1))
        with plain.losing_records(site.node, pipe.name):
            pipe.deliver(row(2), row(3), row(4))
            site.rest.change(pipe.name, "stop")
        pipe.count = 2
        for length, first in (("shorter", 5), ("longer", 7)):
            with case(f"even a tolerant task fails if Kafka uses offsets again, in a log that is {length} than before"):
                pipe.send(row(first), row(first + 1))
                pipe.restart()
                search("(?s)has lost the record .* from offset 4.*set its offsets", site.rest.await_trace(pipe.name, "FAILED"))
                equal(ids(), list(range(5)), "the rows")

        with case("with the offset of the first new record, the table gets all records"):
            site.rest.stop_failed(pipe.name)
            pipe.resume_at(2)
            equal(ids(), list(range(9)), "the rows")

        with case("a dead letter and the marker of a transaction behind the last row are no sign of a loss"):
            kcat.produce(site.node, pipe.name, [line(*row(9))], "-K|", "-X", f"transactional.id={pipe.name}")
            pipe.count += 2
            site.rest.wait_until(pipe.name, lambda: site.node.end_offsets(pipe.name, 1)[0] == pipe.count, "the marker")
            pipe.deliver((0, "bad"))
            pipe.restart()
            pipe.deliver(row(10))
            equal(ids(), list(range(11)), "the rows")

        with case("a last record that was deleted from Kafka is no sign of a loss"):
            plain.milena(site.node, "topic", "empty", pipe.name)
            pipe.restart()
            pipe.deliver(row(11))
            equal(ids(), list(range(12)), "the rows")


def corners(site: Site, database: Database) -> None:
    upserts = {"insert.mode": "upsert", "pk.mode": "record_value", "pk.fields": "id"}
    database.sql(f"create table zero (id {database.pick('int', 'int auto_increment', '')} primary key)")
    with case("the double 0.0 is the key 0"), site.sink(database, "zero", upserts) as pipe:
        pipe.deliver(row(0), (0, struct({"id": {"type": "double"}}, {"id": 0.0})))
        equal(database.sql("select count(*), count(case when id = 0 then 1 end) from zero"), ["1|1"], "the rows")

    replacing = {"replace.null.with.default": "true"}
    with case("defaults stay text"), site.sink(database, "presets", CREATE | replacing) as pipe:
        texts = {"a": "it's ä", "b": "'), x int default ('", "c": "\\'), x int default ('"}
        pipe.deliver((1, struct({name: {"type": "string", "default": text} for name, text in texts.items()}, {})))
        database.sql(f"insert into presets {database.pick('default values', 'values ()', 'default values')}")
        equal(database.sql("select * from presets"), ["|".join(texts.values())] * 2, "the rows")

    if database.name == "sqlite":
        return

    with case("a transaction that outlasts its timeout is not committed beside its repetition"):
        slow = database.pick(
            "create table slow (id int, waited text default pg_sleep(0.8))",
            "create table slow (id int); create trigger slow before insert on slow for each row set @waited = sleep(0.8)",
            None,
        )
        database.sql(slow)
        with site.sink(database, "slow", {"connection.socketTimeout": database.pick("3", "3000", None)}) as pipe:
            pipe.deliver(*map(row, range(5)))
            true(any(pipe.name in line for line in site.worker.said("socketTimeout")), "no transaction was too slow")
        equal(database.sql("select id from slow order by id"), list("01234"), "the rows")
