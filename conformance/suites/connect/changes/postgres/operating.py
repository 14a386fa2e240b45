"""Tables that change, hostile names, the modes of snapshots, and large amounts."""

import json

from harness import processes
from harness.checks import case, equal, search, true
from harness.connect.rest import path_of
from harness.nodes import brokers
from suites.connect.changes.postgres.stage import Stage
from suites.connect.changes.stage import SCHEMAS


def play(stage: Stage, large_megabytes: int) -> None:
    manual(stage)
    alterations(stage)
    snapshots(stage)
    large(stage, large_megabytes)


def manual(stage: Stage) -> None:
    page = (brokers.ROOT / "docs/connect-postgres.md").read_text()
    with case("the statements and the settings of the manual work"):
        stage.sql("create table orders (id int primary key); insert into orders values (1)")
        stage.sql(search(r"(?s)```text\n(CREATE.*?)```", page)[1].replace("SECRET", stage.database.password))
        config = json.loads(search(r"(?s)```text\n(\{.*?)```", page)[1].replace("SECRET", stage.database.password))["config"]
        with stage.following("shop", config | {"database.hostname": "127.0.0.1"}):
            stage.await_text(stage.rest, "shop", "shop.public.orders", '"op":"r"')
            stage.sql("delete from orders")
            stage.await_text(stage.rest, "shop", "shop.public.orders", '"op":"d"')


def alterations(stage: Stage) -> None:
    with case("a table is altered and dropped while its changes wait"), stage.following("altered"):
        stage.story("altered", 1)
        stage.rest.change("altered", "stop")
        stage.sql("""insert into altered values (2); update altered set item = '7'; alter table altered alter item set not null;
            alter table altered add extra int; insert into altered values (3, '8', 1); alter table altered drop extra;
            alter table altered alter item type int using item::int; insert into altered values (4, 9)""")
        stage.rest.change("altered", "resume")
        equal(stage.story("altered", 6), "r1 c2 u1 u2 c3 c4", "the events")
        stage.rest.change("altered", "stop")
        stage.sql("insert into altered values (5, 0); drop table altered")
        stage.rest.change("altered", "resume")
        stage.story("altered", 7)
        rows = [tuple(each["after"].values()) for each in stage.events("altered")]
        equal(rows, [(1, None), (2, None), (1, "7"), (2, "7"), (3, "8", 1), (4, 9), (5, 0)], "the rows")
        equal(stage.read("altered.public.altered", form="%k\\n")[-1], b'{"id":5}', "the key in a dropped table")

    stage.sql("create type size as enum ('s'); create table sizes (id size primary key); insert into sizes values ('s')")
    with case("a new label of an enum appears in the schema"), stage.following("sizes", SCHEMAS):
        for text, then in (('"op":"r"', "delete from sizes"), ('"op":"d"', "alter type size add value 'xs' before 's'")):
            stage.await_text(stage.rest, "sizes", "sizes.public.sizes", text)
            stage.sql(then)
        stage.sql("insert into sizes values ('xs')")
        stage.await_text(stage.rest, "sizes", "sizes.public.sizes", '"allowed":"xs,s"')

    name = "x\\'\"; drop table sizes; --"
    quoted, topic = '"' + name.replace('"', '""') + '"', "hostile.public.x_____drop_table_sizes__--"
    stage.sql(f"create table {quoted} ({quoted} text primary key, n int); insert into {quoted} values ('a', 1)")
    settings = {"publication.name": name, "publication.autocreate.mode": "filtered", "table.include.list": "public.x.*"}
    with case("hostile names stay text"), stage.following("hostile", settings | {"replica.identity.autoset.values": ".*:FULL"}):
        stage.await_text(stage.rest, "hostile", topic, '"op":"r"')
        stage.sql(f"update {quoted} set n = 2")
        stage.await_text(stage.rest, "hostile", topic, '"op":"u"')
        equal(json.loads(stage.read(topic)[-1])["before"], {name: "a", "n": 1}, "the old row")
        stage.rest.call("PATCH", path_of("hostile", "config"), {"table.include.list": "public.x.*,public.sizes"})
        stage.await_sql("count(*) = 2 from pg_publication_tables where pubname like 'x%'")

    stage.sql("""create table tree (id int primary key) partition by range (id); create table leaf partition of tree default;
        insert into tree values (1)""")
    settings = {"publication.name": "tree", "publication.autocreate.mode": "filtered", "publish.via.partition.root": "true"}
    with case("partitions are reported under their parent"), stage.following("tree", settings | {"slot.failover": "true"}):
        stage.story("tree", 1)
        stage.sql("insert into leaf values (2)")
        equal(stage.story("tree", 2), "r1 c2", "the events")


def snapshots(stage: Stage) -> None:
    settings = {"heartbeat.interval.ms": "200", "heartbeat.action.query": "insert into bare values (2) on conflict do nothing"}
    with case("no snapshot, and the query of a heartbeat"), stage.following("bare", settings | {"snapshot.mode": "no_data"}):
        equal(stage.story("bare", 1), "c2", "the events")

    with case("a snapshot alone needs no slot"), stage.following("once", {"snapshot.mode": "initial_only"}):
        equal(stage.story("once", 1), "r1", "the events")
        equal(stage.sql("select slot_name from pg_replication_slots"), [], "the slots")

    with case("a snapshot at each start misses no delete"), stage.following("again", {"snapshot.mode": "always"}):
        stage.story("again", 1)
        stage.rest.change("again", "stop")
        stage.sql("insert into again values (2); delete from again where id = 1")
        stage.rest.change("again", "resume")
        equal(stage.story("again", 3), "r1 d1 r2", "the events")

    for name, change in (("rewritten", "alter id type bigint"), ("renamed", "rename item to thing")):
        # The query for the first table waits until the second one is altered.
        stage.sql(f"""create table gate_{name} (); create sequence open_{name};
            create function wait_{name}() returns void language plpgsql as $$ begin
                while not (select is_called from open_{name}) loop perform pg_sleep(0.1); end loop; end $$""")
        gate, key = f"public.gate_{name}", "snapshot.select.statement.overrides"
        settings = {"table.include.list": f"{gate},public.{name}", key: gate, f"{key}.{gate}": f"select wait_{name}()"}
        with case(f"a snapshot reads a table after `{change}`"), stage.following(name, settings):
            stage.await_sql("exists (select from pg_stat_activity where wait_event = 'PgSleep')")
            stage.sql(f"alter table {name} {change}; select nextval('open_{name}')")
            equal(stage.story(name, 1), "r1", "the events")


def large(stage: Stage, megabytes: int) -> None:
    """Most of each row is cut off after the connector, which spares the broker."""
    rows = megabytes * 20
    fill = "insert into big select n, repeat('x', 50000) from generate_series({}, {}) n"
    settings = {"transforms": "cut", "transforms.cut.type": "ReplaceField$Value", "transforms.cut.include": "op"}
    stage.sql(f"create table big (id int primary key, item text); {fill.format(1, rows)}")
    before = processes.resident_megabytes(stage.worker.pid)
    with case(f"a table and a transaction of {megabytes} MB each need little memory"), stage.following("big", settings):
        stage.await_text(stage.rest, "big", "big.public.big", '"r"')
        stage.sql(fill.format(rows + 1, 2 * rows) + "; delete from big where id = 1")
        has_all = lambda: stage.node.end_offsets("big.public.big", 1)[0] >= 2 * rows
        processes.wait_until(has_all, 120 + megabytes // 5, "the rows", pause=0.5)
        stage.await_text(stage.rest, "big", "big.public.big", '"d"')
        equal("".join(each["op"] for each in stage.events("big")), "r" * rows + "c" * rows + "d", "the events")
        growth = processes.resident_megabytes(stage.worker.pid, "VmHWM") - before
        print(f"       the worker has grown by {growth:.0f} MB", flush=True)
        true(growth < 75, "the worker holds too much")
