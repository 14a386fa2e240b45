"""Debezium's sink and ours read the same changes, and create the same columns and rows."""

import urllib.parse

from harness.checks import case, equal
from harness.connect import plug_ins, workers
from suites.connect.changes.postgres import columns, workload
from suites.connect.parts import plain
from suites.connect.sql import changes
from suites.connect.sql.site import Database, Site

KINDS = """bool int2 int4 int8 float4 float8 numeric numeric(10,2) money text varchar(30) bytea bit(10) date time time(3)
timestamp timestamp(3) timestamptz interval jsonb xml uuid inet int4range ltree mood"""
# The columns whose types differ on purpose, as the page says.
WIDER = {"postgres": {"c_numeric", "c_money"}, "mariadb": {"c_numeric", "c_money", "c_mood", "c_timestamptz"}}


def play(site: Site) -> None:
    """It needs the types that the cases of `changes` have created."""
    with case("Debezium's sink starts"), java_worker(site) as java:
        load, values = (
            workload.Workload(1),
            columns.VALUES | changes.INEXACT | {"numeric": ["1.5"], "float4": ["1.5"], "interval": ["1 hour"]},
        )
        # Debezium's column for these has no time before 1970, and its values depend on the zone of the server.
        values["timestamptz"] = ["2024-02-29 12:34:56.12"]
        site.mariadb.sql("set global time_zone = '+00:00'; alter database shop character set utf8mb4")
        load.tables = {"judged": columns.literals({kind: values[kind] for kind in KINDS.split()})}
        fields = ", ".join(f"{workload.name(kind)} {kind}" for kind in KINDS.split())
        site.postgres.sql(f'create table judged (id int primary key, {fields}, "Fixed" int not null default 7)')
        with changes.captured(site, "oracle", ["judged"]):
            site.postgres.sql("\n".join([*load.every_value(0), *load.every_value(10), "insert into judged values (20)"]))
            site.postgres.sql("delete from judged where id = 0; update judged set id = 30 where id = 1")
            site.postgres.sql("alter table judged add added int; update judged set added = 1 where id = 2")
        for database in site.databases[:2]:
            with case(f"{database.name}: Debezium's sink makes the same table"):
                url, login = database.url.replace("mysql", "mariadb").split("?")
                user, password = (value for _, value in urllib.parse.parse_qsl(login))
                for side, worker in (("ours", site.worker), ("java", java)):
                    more = {
                        "collection.name.format": side + "_${topic}",
                        "connection.username": user,
                        "connection.password": password,
                    }
                    changes.apply(site, worker, "oracle", f"{side}-{database.name}", url, more)
                compare(database, "ours_oracle_public_judged", "java_oracle_public_judged")


def compare(database: Database, *tables: str) -> None:
    facts = (
        "data_type, is_nullable, column_default, character_maximum_length, numeric_precision, numeric_scale, datetime_precision"
    )
    query = f"select column_name, {facts} from information_schema.columns where table_name = '{{}}' order by ordinal_position"
    ours, java = (dict(row.split("|", 1) for row in database.sql(query.format(table))) for table in tables)
    equal(list(ours), list(java), "the columns")
    different = {name: (ours[name], java[name]) for name in ours if ours[name] != java[name]}
    equal(set(different), WIDER[database.name], f"the different types {different}")
    ours_ids, java_ids = (database.sql(f"select id from {table} order by id") for table in tables)
    equal(ours_ids, java_ids, "the keys")
    differs = database.pick("a.{0}::text is distinct from b.{0}::text", "not a.{0} <=> b.{0}", None)
    pairs = f"from {tables[0]} a join {tables[1]} b using (id)"
    equal(
        database.sql("".join(f"select '{name}', a.{name}, b.{name} {pairs} where {differs.format(name)};" for name in ours)),
        [],
        "the different values",
    )


def java_worker(site: Site) -> workers.JavaWorker:
    (site.node.scratch / "plugins").symlink_to(plug_ins.jdbc_sink())
    settings: dict[str, object] = {"group.id": "java", "plugin.path": "plugins", "plugin.discovery": "service_load"}
    settings |= {"offset.flush.interval.ms": 1000, **changes.SCHEMAS, **plain.topics("java")}
    return workers.JavaWorker(plain.properties(site.node, settings), site.node.scratch, {"TZ": "UTC"})
