"""Publications that are shared, narrow or altered, and those with which the application's statements would fail."""

import json

from harness.checks import case, equal, search
from suites.connect.changes.postgres.corners import correct
from suites.connect.changes.postgres.stage import Stage, filtered

BLOCKED = "would reject the application's updates and deletes in public."


def play(stage: Stage) -> None:
    later_tables(stage)
    sharing(stage)
    blocking(stage)
    generated(stage)
    partitions(stage)
    if stage.version() >= 15:
        selections(stage)


def later_tables(stage: Stage) -> None:
    """It needs a database in which all tables have keys."""
    stage.sql("create user app; create schema authorization app; create schema milena_connect")
    with case("an event trigger that cannot be created gives a warning"), stage.following("bare"):
        stage.await_notice("bare", "for lack of an event trigger")
        equal(stage.story("bare", 1), "r1", "the events")

    stage.sql("drop schema milena_connect")
    settings = {"table.include.list": "public.(early|later)"}
    with case("a later table without a key is writable at once, and captured"), stage.following("early", settings):
        stage.story("early", 1)
        stage.sql("begin; create table later as select 1 id; update later set id = 2; delete from later; commit")
        stage.await_text(stage.rest, "early", "early.public.later", '"op":"d"')
        equal([json.loads(each)["op"] for each in stage.read("early.public.later") if each != b"NULL"], list("cud"), "the events")

    identity = "select relreplident from pg_class where oid = 't'::regclass"
    forms = {
        "create table t (id int primary key)": "d",
        "create temp table t (id int)": "d",
        "create table t (id int primary key deferrable)": "f",
        "select 1 id into t": "f",
        "create table t (id int, k serial primary key); alter table t drop k": "f",
        """create table t (id int not null); create unique index i on t (id); alter table t replica identity using index i;
            drop index i""": "f",
        "create domain d int; create table t (id int, k d primary key); drop domain d cascade": "f",
        "create unlogged table t (id int); alter table t set logged": "f",
        """create table p (id int primary key) partition by list (id); create table t partition of p default;
            alter table p drop constraint p_pkey""": "f",
    }
    if stage.version() >= 18:
        forms["create table t (id int, v int generated always as (id) virtual); alter table t add primary key (id)"] = "d"
    with case("the tables of a plain user stay writable while no connector runs"):
        for form, expected in forms.items():
            equal(stage.sql(f"begin; set role app; {form}; update t set id = 2; {identity}; rollback"), [expected], form)

    with case("a drop changes only its own table, also CONCURRENTLY"):
        stage.sql("""set role app; create table t (id int not null); create unique index i on t (id);
            alter table t replica identity using index i; create table other (); reset role;
            update pg_class set relreplident = 'd' where oid = 'app.other'::regclass; set role app; drop index concurrently i""")
        both = "select relreplident from pg_class where oid in ('app.t'::regclass, 'app.other'::regclass) order by relname"
        equal(stage.sql(f"{both}; drop table app.t, app.other"), ["d", "f"], "the identities")

    with case("the trigger does nothing without its publication"):
        equal(stage.sql(f"drop publication dbz_publication; begin; create table t (); {identity}; rollback"), ["d"], "identity")

    stage.sql("drop schema milena_connect cascade; create publication dbz_publication for all tables")
    with case("a publication as 0.1.0 has created it gets the trigger"), stage.following("adopted"):
        stage.story("adopted", 1)
        equal(stage.sql(f"begin; create table t (); {identity}; rollback"), ["f"], "identity")
        dumped = "create table t (id int, g int generated always as (id) stored); alter table t add primary key (id)"
        stage.sql(f"begin; {dumped}; update t set id = 2; rollback")
    stage.sql("drop publication dbz_publication")


def sharing(stage: Stage) -> None:
    settings = filtered("common")
    with case("two connectors share a publication"), stage.following("one", settings | {"skipped.operations": "u,d,t"}):
        stage.story("one", 1)
        with stage.following("two", settings):
            stage.story("two", 1)
            stage.sql("insert into one values (2); delete from two")
            equal([stage.story(name, 2) for name in ("one", "two")], ["r1 c2", "r1 d1"], "the events")
        stage.rest.change("one", "stop")
        stage.rest.change("one", "resume")
        stage.await_sql("count(*) = 1 from pg_publication_tables where pubname = 'common'")

    settings = filtered("kept") | {"table.include.list": "public.kept.*", "replica.identity.autoset.values": ".*kept:FULL"}
    with case("the checks of the start are repeated"), stage.following("kept", settings):
        stage.story("kept", 1)
        stage.sql("""begin; alter publication kept drop table kept; alter publication kept add table kept;
            alter publication kept set (publish = 'insert,update'); alter table kept replica identity nothing;
            create table kept_too (id int primary key); commit""")
        for text in ("kept: changes may be missing", "lacks: delete", "rejects: public.kept", "values: public.kept", "kept_too"):
            stage.await_notice("kept", text)


def blocking(stage: Stage) -> None:
    remedies = {"skipped.operations": "u,d,t", "replica.identity.autoset.values": ".*:FULL"}
    for name, (key, value) in zip(("visits", "clicks"), remedies.items()):
        stage.sql(f"create table {name} as select 1 id")
        tidy = f"update {name} set id = 1; delete from {name} where id = 2"
        with case(f"a table without a key stays writable, and is captured with {key}"), stage.following(name, filtered(name)):
            stage.rest.await_trace(name, "FAILED")
            stage.sql(tidy)
            correct(stage, name, BLOCKED + name, {key: value})
            stage.story(name, 1)
            stage.sql(f"insert into {name} values (2)")
            equal(stage.story(name, 2), "r1 c2", "the events")
            stage.sql(tidy)

    with case("a publication of all tables blocks another table only on request"), stage.following("wide"):
        correct(stage, "wide", BLOCKED + "visits", {"milena.allow.blocked.tables": "true"})
        equal(stage.story("wide", 1), "r1", "the events")
    stage.sql("drop publication if exists dbz_publication")

    settings = filtered("clicks") | {"table.include.list": "public.clicks", "replica.identity.autoset.values": ".*:DEFAULT"}
    with case("an identity that would block a table is not set"), stage.following("reset", settings):
        search(BLOCKED + "clicks", stage.rest.await_trace("reset", "FAILED"))
        stage.sql("delete from clicks")


def generated(stage: Stage) -> None:
    table = (
        "create table {0} (id int primary key, n int, total int generated always as (n * 10) {0}); insert into {0} values (1, 1)"
    )
    full = {"replica.identity.autoset.values": ".*:FULL"}
    is_sent = stage.version() >= 18
    stage.sql(table.format("stored"))
    with case("a generated column is in all records or in none"), stage.following("stored", filtered("stored") | full):
        stage.story("stored", 1)
        stage.sql("update stored set n = 7")
        stage.story("stored", 2)
        equal([each["after"].get("total") for each in stage.events("stored")], [10, 70] if is_sent else [None] * 2, "the totals")
        if not is_sent:
            stage.await_notice("stored", "public.stored.total")
    if is_sent:
        stage.sql(table.format("virtual"))
        with case("a virtual column does not block its table"), stage.following("virtual", filtered("virtual") | full):
            search(BLOCKED + "virtual", stage.rest.await_trace("virtual", "FAILED"))
            stage.sql("update virtual set n = 7")


def partitioned(name: str) -> str:
    return f"""create table {name} (id int primary key, pin text) partition by range (id);
        create table {name}_low partition of {name} for values from (0) to (10);
        create table {name}_high partition of {name} default; insert into {name} values (1, 'a');"""


def partitions(stage: Stage) -> None:
    stage.sql(partitioned("rooted") + partitioned("split"))
    settings = filtered("rooted") | {"publish.via.partition.root": "true"}
    with case("a partition under the name of its parent causes no warning"), stage.following("rooted", settings):
        stage.story("rooted", 1)
        stage.sql("insert into rooted values (2)")
        equal(stage.story("rooted", 2), "r1 c2", "the events")
        equal([line for line in stage.worker.log.read_text().splitlines() if "rooted_low" in line], [], "the warnings")

    settings = filtered("split") | {"table.include.list": "public.split(_low)?"}
    with case("the changes of a partition that the lists leave out are counted"), stage.following("split", settings):
        stage.await_text(stage.rest, "split", "split.public.split_low", '"op":"r"')
        stage.sql("insert into split values (10), (11)")
        stage.await_notice("split", "dropped 2: the lists leave out")


def selections(stage: Stage) -> None:
    tables = {"club": "create table club (id int primary key, pin text); insert into club values (1, 'a');"}
    for name, table in (tables | {"league": partitioned("league")}).items():
        stage.sql(f"""{table} insert into {name} values (500, 'b'); create table {name}_new (id int primary key);
            create publication {name} for table {name} (id) where (id < 100) with (publish_via_partition_root)""")
        settings = filtered(name) | {"table.include.list": f"public.{name}(_new)?"}
        with case(f"the snapshot has the rows and columns of the publication: {name}"), stage.following(name, settings):
            stage.story(name, 1)
            stage.sql(f"insert into {name} values (501, 'c'), (2, 'd')")
            stage.story(name, 2)
            equal([each["after"] for each in stage.events(name)], [{"id": 1}, {"id": 2}], "the rows")
