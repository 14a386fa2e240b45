"""PostgreSQL gets many rows through COPY or arrays, and must treat them as it treats single rows."""

import json
from collections.abc import Mapping, Sequence
from typing import Any

from harness.checks import case, equal
from harness.services import pgbouncer
from suites.connect.sinks.pipe import TOLERANT
from suites.connect.sql.site import EXACT, Database, Site, row
from suites.connect.sql.values import HARD, HOSTILE

Record = tuple[int, dict[str, Any] | None]

# After a bad record, the transactions grow again from one row. This many good ones put the next bad one into a large statement.
MANY = 40
# A column that shows how its row has come. It is null for a list of values.
FORM = "form text default substring(current_query() from 'COPY|unnest')"
INSERTS = {"pk.mode": "record_value", "pk.fields": "id"}
UPSERTS = INSERTS | {"insert.mode": "upsert"}
DELETES = UPSERTS | {"pk.mode": "record_key", "delete.enabled": "true"}
TEXTS = ["", "NULL", "null", "\\N", "\\.", "a\n\\.\nb", "\t\r\n", " a ", '{"a",b}', "\\", "007", HOSTILE]
TEXTS += [each for each in HARD["texts"] if "\0" not in each and len(each) < 1000]
# For each type: strings that it takes, and strings that it rejects.
Kinds = Mapping[str, tuple[list[str], list[str]]]
SCALARS: Kinds = {
    "text": (TEXTS, ["a\0b"]),
    "bytea": (TEXTS, []),
    "varchar(3)": (["abc"], ["abcd"]),
    "char(3)": (["ab"], ["abcd"]),
    "bit(3)": (["101"], ["1"]),
    "int": (["-1", "5.0"], ["", "3000000000"]),
    "feeling": (["so, so"], ["SO"]),
    "code": (["abc"], ["abcd", "no"]),
    "inner_code": (["abc"], ["abcd"]),
    "couple": (['(1,"a b")'], ["(1,abcd)"]),
    "json": (['{"a": "\\"\\\\" }'], ["{"]),
    "tsvector": (["a b"], ["'a"]),
}
# No array can carry these.
OTHERS: Kinds = {"code[]": (['{a,"b c",NULL}'], ["{abcd}"]), "box": (["(1,2),(3,4)"], []), "interval day": (["1"], [])}


def play(site: Site, database: Database) -> None:
    database.sql(
        "create type feeling as enum ('so, so'); create domain code as varchar(3) check (value <> 'no');"
        "create domain inner_code as code; create type couple as (a int, b varchar(3))"
    )
    for part in (types, order, indirect, restricted, altered, pooled):
        part(site, database)


def rows(first: int = 0, a: str = "x") -> list[Record]:
    return [row(id, a=a) for id in range(first, first + MANY)]


def forms(database: Database, table: str) -> list[str]:
    return database.sql(f"select distinct form from {table} where form is not null")


def types(site: Site, database: Database) -> None:
    for name, kinds, config, form in [
        ("copied", {**SCALARS, **OTHERS}, INSERTS, ["COPY"]),
        ("unnested", SCALARS, UPSERTS, ["unnest"]),
        *((f"listed{at}", {kind: each}, UPSERTS, []) for at, (kind, each) in enumerate(OTHERS.items())),
    ]:
        with case(f"many rows and single rows leave the same values and dead letters: {name}"):
            names = {kind: f"c{at}" for at, kind in enumerate(kinds)}
            good = lambda id: {names[kind]: [*each, None][id % (len(each) + 1)] for kind, (each, _) in kinds.items()}
            bad = [{names[kind]: text} for kind, (_, each) in kinds.items() for text in each]
            changed = {MANY * at: each for at, each in enumerate(bad, 1)}
            records = [row(id, twice="0", **good(id) | changed.get(id, {})) for id in range(MANY * (len(bad) + 1))]
            columns = ", ".join(f"{column} {kind}" for kind, column in names.items())
            columns += ", id int generated always as identity primary key, twice int generated always as (2 * id) stored"
            found = []
            for table, more in ((name, {}), (f"{name}_singly", {"batch.size": "1"})):
                database.sql(f"create table {table} ({columns}, {FORM})")
                with site.sink(database, table, config | TOLERANT | more) as pipe:
                    pipe.deliver(*records)
                    equal(sorted(map(int, pipe.dead_keys())) if bad else [], list(changed), f"the dead letters of {table}")
                found.append(database.sql(f"select to_jsonb(t) - 'form' from {table} t order by id"))
            equal(found[0], found[1], "the rows")
            equal(database.sql(f"select count(*) from {name}"), [str(len(records) - len(bad))], "the count")
            equal(forms(database, name), form, "the form")


def order(site: Site, database: Database) -> None:
    deletes: list[Record] = [(id, None) for id in reversed(range(10, MANY))]
    records = [*rows(a="x"), *rows(a="y"), *deletes, *rows(30, a="z"), (30, None)]
    expected = [f"{id}|y" for id in range(10)] + [f"{id}|z" for id in range(31, 30 + MANY)]

    with case("many changes of the same keys keep their order, in a table with the name of a type"):
        database.sql(f"create table line (id int primary key, a text, {FORM})")
        with site.sink(database, "line", DELETES | EXACT) as pipe:
            pipe.deliver(*records)
        equal((database.sql("select id, a from line order by id"), forms(database, "line")), (expected, ["unnest"]), "the rows")

    with case("many deletes match all columns of their keys"):
        database.sql("create table halves (id int, a varchar(1), primary key (id, a))")
        with site.sink(database, "halves", DELETES | {"pk.fields": "id,a", "key.converter": "JsonConverter"}) as pipe:
            keyed = lambda a: [(json.dumps(value), value) for _, value in rows(a=a)]
            pipe.deliver(*keyed("x"), *keyed("y"), *((key, None) for key, _ in keyed("x") + keyed("yy")))
        equal(database.sql("select a, count(*) from halves group by a"), [f"y|{MANY}"], "the rows")

    database.sql(
        "create table seen (at serial, change text); create function see() returns trigger language plpgsql as "
        "$$ begin insert into seen (change) values (concat(coalesce(new.id, old.id), new.a)); return null; end $$"
    )
    for table, config, sent, form in (("split", DELETES, records, "unnest"), ("split_copy", INSERTS, rows(), "COPY")):
        with case(f"the trigger of a partition sees each change in order: {form}"):
            database.sql(
                f"truncate seen; create table {table} (id int primary key, a text, {FORM}) partition by range (id);"
                f"create table {table}_all partition of {table} default;"
                f"create trigger see after insert or update or delete on {table}_all for each row execute function see()"
            )
            with site.sink(database, table, config) as pipe:
                pipe.deliver(*sent)
            changes = [f"{id}{value['payload']['a'] if value else ''}" for id, value in sent]
            equal((database.sql("select change from seen order by at"), forms(database, table)), (changes, [form]), "the changes")


def indirect(site: Site, database: Database) -> None:
    for table, definition in {
        "viewed": "create view viewed as select id, a from viewed_base",
        "ruled": "create table ruled (id int, a text);"
        "create rule instead as on insert to ruled do instead insert into ruled_base values (new.id, new.a)",
    }.items():
        with case(f"many rows reach the table behind a view or a rule: {table}"):
            database.sql(f"create table {table}_base (id int, a text, {FORM}); {definition}")
            with site.sink(database, table, {}) as pipe:
                pipe.deliver(*rows())
            equal(database.sql(f"select form, count(*) from {table}_base group by form"), [f"unnest|{MANY}"], "the rows")


def restricted(site: Site, database: Database) -> None:
    database.sql(
        "create user clerk password 'clerk'; revoke temp on database postgres from public;"
        "create schema closed; create type closed.label as enum ('x', 'y')"
    )
    url = {"connection.url": f"jdbc:postgresql://{database.address}/postgres?user=clerk&password=clerk"}
    for table, config in {"granted": INSERTS, "granted_upserts": UPSERTS}.items():
        with case(f"a user needs no permission for temporary tables, other columns or the schema of a type: {table}"):
            rights = "insert (id, a)" if config is INSERTS else "insert (id, a), select (id, a), update (a)"
            database.sql(f"create table {table} (id int primary key, a closed.label, {FORM}); grant {rights} on {table} to clerk")
            with site.sink(database, table, config | url) as pipe:
                pipe.deliver(*rows())
                equal(database.sql(f"select count(form) from {table}"), [str(MANY)], "the rows")

                database.sql(f"alter table {table} enable row level security; create policy low on {table} using (id < 100)")
                pipe.deliver(*rows(MANY))
                pipe.send(*rows(100))
                pipe.fails("violates row-level security")
            equal(database.sql(f"select count(form) from {table}"), [str(2 * MANY)], "the rows under a policy")
    database.sql("grant temp on database postgres to public")


def altered(site: Site, database: Database) -> None:
    """The second records follow at once, while the sink still trusts the former definition."""

    def change(table: str, config: Mapping[str, str], statement: str, records: Sequence[Record]) -> None:
        database.sql(f"create table {table} (id int primary key, a real)")
        with site.sink(database, table, config) as pipe:
            pipe.send(*rows(a="1"))
            site.rest.wait_until(pipe.name, lambda: database.sql(f"select id from {table}") != [], "the first rows")
            database.sql(statement)
            pipe.deliver(*records)

    with case("a new rule applies to the next rows"):
        change(
            "overruled", INSERTS, "create rule skip as on insert to overruled where new.a = 2 do instead nothing", rows(MANY, "2")
        )
        equal(database.sql("select distinct a from overruled"), ["1"], "the values")

    with case("a new type applies to the next rows"):
        change("widened", UPSERTS, "alter table widened alter a type float8", rows(a="0.1"))
        equal(database.sql("select distinct a from widened"), ["0.1"], "the values")


def pooled(site: Site, database: Database) -> None:
    with pgbouncer.running(site.postgres) as port:
        url = {"connection.url": database.url.replace(database.address, f"127.0.0.1:{port}")}
        for table, config, form in (("pooled_copy", INSERTS, "COPY"), ("pooled_arrays", UPSERTS, "unnest")):
            with case(f"many rows and a bad one go through PgBouncer once, and free its only session: {form}"):
                database.sql(f"create table {table} (id int primary key check (id <> 30), a text, {FORM})")
                with site.sink(database, table, config | EXACT | TOLERANT | url) as pipe:
                    pipe.deliver(*rows(), *rows(MANY))
                    pipe.restart({"consumer.override.group.id": f"{pipe.name}-new"})
                    pipe.deliver(*rows(2 * MANY))
                    count = database.sql(f"\\connect - - - {port}\nselect count(*) from {table}")
                    equal((count, pipe.dead_keys(), forms(database, table)), ([str(3 * MANY - 1)], ["30"], [form]), "the rows")
