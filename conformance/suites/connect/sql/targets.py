"""Tables that somebody else has designed: foreign keys, further unique keys, narrow columns, identities, and a pooler."""

import itertools
from typing import Any

from harness import processes
from harness.checks import case, equal
from harness.connect.rest import SECONDS
from harness.services import pgbouncer
from suites.connect.sinks.pipe import TOLERANT
from suites.connect.sql.site import CREATE, EXACT, Database, Site, row, struct
from suites.connect.sql.values import BY_ID, logical, unscaled

UPSERTS = {"insert.mode": "upsert", "pk.mode": "record_value", "pk.fields": "id"}


def play(site: Site, database: Database) -> None:
    keys(site, database)
    skips(site, database)
    coercions(site, database)
    if database.name in ("mariadb", "mysql"):
        collations(site, database)
    if database.name != "sqlite":
        parents(site, database)
        digits(site, database)
    if database.name == "postgres":
        money(site, database)
        identities(site, database)
        pooled(site, database)


def keys(site: Site, database: Database) -> None:
    with case("an upsert changes no other row through a second unique key"):
        database.sql("create table mails (id int primary key, mail varchar(9) unique, name text)")
        with site.sink(database, "mails", UPSERTS | TOLERANT) as pipe:
            pipe.deliver(row(1, mail="a", name="an"), row(1, mail="a", name="ann"), row(2, mail="a", name="bob"))
            equal((database.sql("select * from mails"), pipe.dead_keys()), (["1|a|ann"], ["2"]), "rows and dead letters")
            pipe.restart({"errors.tolerance": "none"})
            pipe.send(row(3, mail="a"))
            pipe.fails("(?i:unique)")

    with case("spaces at the end of a key count"), site.sink(database, "padded", CREATE | UPSERTS | {"pk.fields": "a"}) as pipe:
        pipe.deliver(row(1, a="k"), row(2, a="k "), row(3, a="k"))
        equal(database.sql("select id from padded order by id"), ["2", "3"], "the rows")


def coercions(site: Site, database: Database) -> None:
    own = database.pick("", ", e enum('p', 'Q'), y year", "")
    database.sql(f"create table codes (id int, n int, v varchar(3){own})")
    changed = [{"n": "007"}, *database.pick([{"v": "abc "}], [{"v": "abc "}, {"e": "P"}, {"y": "5"}], [])]
    with case("a value that would not read back the same is a dead letter"), site.sink(database, "codes", TOLERANT) as pipe:
        kept = row(0, n="7", v="ab ", **database.pick({}, {"e": "Q", "y": "2005"}, {}))
        pipe.deliver(kept, *(row(at, **each) for at, each in enumerate(changed, 1)))
        equal((database.sql("select id from codes"), len(pipe.dead_keys())), (["0"], len(changed)), "rows and dead letters")


def collations(site: Site, database: Database) -> None:
    config = UPSERTS | TOLERANT | {"pk.mode": "record_key", "pk.fields": "k", "delete.enabled": "true"}
    for table, kind in {"cased": "varchar(9)", "latin": "char(9) character set latin1"}.items():
        database.sql(f"create table {table} (k {kind} primary key, id int)")
        with case(f"a key of {kind} changes no row whose key has another case"), site.sink(database, table, config) as pipe:
            pipe.deliver(("äx", row(1)[1]), ("äx", row(2)[1]), ("äX", row(3)[1]), ("äX", None))
            pipe.deliver(("ö ", row(4)[1]), ("ö ", row(5)[1]), ("ö ", None))
            equal((database.sql(f"select id from {table}"), pipe.dead_keys()), (["2"], ["äX"]), "rows and dead letters")


def skips(site: Site, database: Database) -> None:
    database.sql("create table skips (id int primary key, a text); insert into skips values (1, 'x')")
    config = {"connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "schema.evolution": "basic"}
    config |= {"insert.mode": "update", "primary.key.mode": "record_value", "primary.key.fields": "id", "delete.enabled": "false"}
    with site.sink(database, "skips", config) as pipe:
        with case("skipped tombstones and updates of missing rows are counted"):
            pipe.deliver(row(1, a="x"), row(2, a="x"), (1, None))
            site.tells(pipe.name, "dropped 1: a tombstone", "dropped 1: an update of a missing row")

        with case("Debezium's stand-in for now() fills no row"):
            stamp = {"type": "int64", "name": "io.debezium.time.MicroTimestamp", "default": 0}
            pipe.deliver((2, struct({"id": {"type": "int32"}, "at": stamp}, {"id": 2, "at": 5})))
            equal(database.sql("select * from skips"), ["1|x|"], "the rows")


def parents(site: Site, database: Database) -> None:
    database.sql(
        "create table parents (id int primary key); create table children (id int, foreign key (id) references parents (id))"
    )
    with site.sink(database, "children", EXACT | TOLERANT | {"max.retries": "1000"}) as pipe:
        with case("a row waits for its parent"):
            pipe.send(row(1))
            site.tells(pipe.name, "waits for another row")
            database.sql("insert into parents values (1), (3)")
            pipe.deliver()
            equal(database.sql("select id from children"), ["1"], "the rows")

        with case("a row whose parent does not come is a dead letter"):
            pipe.restart({"max.retries": "2", "retry.backoff.ms": "100"})
            pipe.deliver(row(2), row(3))
            equal(
                (database.sql("select id from children order by id"), pipe.dead_keys()), (["1", "3"], ["2"]), "rows and letters"
            )


def fee(id: int, number: int, scale: int) -> tuple[int, dict[str, Any]]:
    amount = logical("bytes", "Decimal", scale=str(scale), **{"connect.decimal.precision": str(6 + scale)})
    return id, struct({"id": {"type": "int32"}, "amount": amount}, {"id": id, "amount": unscaled(number)})


def digits(site: Site, database: Database) -> None:
    amounts = lambda: [float(each) for each in database.sql("select amount from fees order by id")]
    with site.sink(database, "fees", CREATE | {"auto.evolve": "true", "milena.rounding": "approximate"}) as pipe:
        with case("a decimal with more digits widens its column, or is refused until that is done"):
            pipe.deliver(fee(1, 125, 2))
            pipe.send(fee(3, 49, 4))
            if database.name != "postgres":
                pipe.fails("amount. of fees would round")
                database.sql("alter table fees modify amount decimal(10, 4)")
                pipe.restart()
            pipe.deliver()
            equal(amounts(), [1.25, 0.0049], "the amounts")

        with case("a running sink notices a column that is narrowed"):
            pipe.restart({"auto.evolve": "false"})
            pipe.deliver(fee(4, 1, 4))
            database.sql(f"alter table fees {database.pick('alter amount type', 'modify amount', '')} decimal(10, 2)")
            numbers = itertools.count(5)

            def has_noticed() -> bool:
                pipe.deliver(fee(next(numbers), 1, 2))
                return "has lost digits" in str(pipe.rest.statuses(pipe.name))

            processes.wait_until(has_noticed, SECONDS, "the warning")
            pipe.send(fee(next(numbers), 1, 4))
            pipe.fails("amount. of fees would round")


def money(site: Site, database: Database) -> None:
    database.sql("create table prices (id int, amount money)")
    with case("money is neither rounded nor widened"), site.sink(database, "prices", TOLERANT | {"auto.evolve": "true"}) as pipe:
        pipe.deliver(fee(1, 1234, 2), fee(2, 49, 4))
        equal((database.sql("select amount::numeric from prices"), pipe.dead_keys()), (["12.34"], ["2"]), "rows and letters")


def identities(site: Site, database: Database) -> None:
    always = "int generated always as identity"
    database.sql(f"create table firm (id {always} primary key, n {always}, a text)")
    with case("identities get the values of the records"), site.sink(database, "firm", UPSERTS | TOLERANT) as pipe:
        pipe.deliver(row(40, n="7", a="x"), row(40), row(40, n="7", a="y"), (0, row(40, n="8", a="z")[1]))
        equal((database.sql("table firm"), pipe.dead_keys()), (["40|7|y"], ["0"]), "rows and dead letters")


def pooled(site: Site, database: Database) -> None:
    with (
        case("sink and source work through PgBouncer, and leave its session as it was"),
        pgbouncer.running(site.postgres) as port,
    ):
        database.sql("create schema pool")
        url = {"connection.url": database.url.replace(database.address, f"127.0.0.1:{port}") + "&currentSchema=pool"}
        with site.sink(database, "pooled", CREATE | EXACT | UPSERTS | url) as pipe:
            pipe.deliver(row(7))
            pipe.restart({"connection.url": url["connection.url"] + "&password=wrong"})
            pipe.send(row(8))
            pipe.fails("authentication failed")
        with site.source(database, "pooled", BY_ID | url | {"schema.pattern": "pool"}) as source:
            equal(source.ids(1), [7], "the rows")
        shared = database.sql(f"\\connect - - - {port}\nshow lock_timeout; show search_path")
        equal(shared, ["0", '"$user", public'], "the settings of another client")
