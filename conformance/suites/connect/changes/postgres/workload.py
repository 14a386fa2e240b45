"""Tables of all types, and random transactions on them."""

import random

from suites.connect.changes.postgres import columns

HOSTILE = '"odd schema"."a\'; drop table plain; --ä"'
# Too random to be compressed, so that it is stored outside its row.
LARGE = "(select {} from generate_series(1, 700) n, md5(n::text) m)"
TOASTED = {
    "text": "string_agg(m, '')",
    "bytea": "string_agg(m, '')::bytea",
    "jsonb": "jsonb_agg(m)",
    "hstore": "hstore('a', string_agg(m, ''))",
    "text[]": "array_agg(m)",
    "uuid[]": "array_agg(m::uuid)",
    "int4[]": "array_agg(hashtext(m))",
    "int8[]": "array_agg(hashtextextended(m, 0))",
    "float8[]": "array_agg(hashtext(m) / 7.0)",
}
TABLES = f"""
create schema "odd schema"; create table {HOSTILE} ("1 key" int primary key, "a-b'c" text); insert into {HOSTILE} values (1, 'a');
create table plain (id serial primary key, item text, secret text not null default 'x', note text, hidden int);
insert into plain (item, note) values ('bell', 'a long note'), ('pump', null);
create table composite (a int, b text, c mood, primary key (b, a)); insert into composite values (1, 'a', 'ok');
create table keyless (a int, b text); alter table keyless replica identity full; insert into keyless values (1, 'a'), (1, 'a');
create table indexed (a int not null unique, b text); alter table indexed replica identity using index indexed_a_key;
insert into indexed values (1, 'a');
create table generated (id int generated always as identity primary key, twice int generated always as (2 * id) stored);
insert into generated default values;
create table parted (id int primary key) partition by range (id); create table parted_1 partition of parted default;
insert into parted values (1);
create table empty (id int primary key); create table ignored (id int primary key); insert into ignored values (1);
"""
CHANGES = f"""
insert into plain (item) values ('lamp'); update plain set id = 9 where id = 1; delete from plain where id = 2;
update {HOSTILE} set "a-b'c" = 'b'; update composite set a = 2; update indexed set a = 2; delete from indexed;
update keyless set b = b; update keyless set b = 'b'; delete from keyless;
insert into generated default values; insert into parted values (2); insert into ignored values (2);
update toasted set n = 1; update toasted set id = 2; alter table toasted replica identity full; update toasted set n = 2;
delete from toasted; insert into defaults (id) values (2); delete from defaults; delete from required where id = 0;
copy empty from stdin;
1
2
3
\\.
truncate empty, ignored, keyless;
begin; insert into empty values (4); select pg_logical_emit_message(true, 'inside', 'one'); insert into empty values (5); commit;
select pg_logical_emit_message(false, 'outside', '\\x00ff'::bytea); select pg_logical_emit_message(true, 'ignored', 'two');
begin; create table later (id int primary key, n int not null); insert into later values (1, 2); commit;
alter table later add column added numeric(4, 1) default 2; insert into later values (2, 3);
select pg_replication_origin_create('elsewhere'); select pg_replication_origin_session_setup('elsewhere');
begin; select pg_replication_origin_xact_setup('1/2', now()); insert into empty values (6); commit;
select pg_replication_origin_session_reset();
"""
LAST = "the last change"


class Workload:
    """Statements, which depend only on the seed. Columns have the names of their types."""

    def __init__(self, seed: int):
        self.chance, self.next_id = random.Random(seed), 100
        scalars = columns.scalars(self.chance)
        self.tables = {"scalars": scalars, "arrays": columns.arrays(), "extremes": columns.literals(columns.EXTREMES)}
        self.tables["required"] = {kind: each[:1] for kind, each in (scalars | {"text[]": ["'{a}'"]}).items()}

    def before_snapshot(self) -> str:
        lines = [columns.DEFINITIONS, TABLES]
        for table, kinds in self.tables.items():
            fields = (f"{name(kind)} {kind} {'not null' * (table == 'required')}" for kind in kinds)
            lines.append(f"create table {table} (id int primary key, {', '.join(fields)});")
        defaults = [(kind, columns.quoted(texts[-1])) for kind, texts in columns.VALUES.items()] + columns.DEFAULTS
        fields = (f"{name(kind)}_{at} {kind} default {value}" for at, (kind, value) in enumerate(defaults))
        lines += [
            f"create table defaults (id bigserial primary key, {', '.join(fields)}); insert into defaults default values;",
            f"create table toasted (id int primary key, n int, {', '.join(f'{name(kind)} {kind}' for kind in TOASTED)});",
            f"insert into toasted values (1, 0, {', '.join(map(LARGE.format, TOASTED.values()))});",
            "alter table arrays replica identity full;",
        ]
        return "\n".join(lines + self.every_value(0))

    def after_snapshot(self, transactions: int) -> str:
        lines = [*self.every_value(50), CHANGES]
        for _ in range(transactions):
            lines += ["begin;", *(self.change() for _ in range(self.chance.randint(1, 4)))]
            lines += ["savepoint s;", self.change(), self.chance.choice(["release s;", "rollback to s;"])]
            lines += self.chance.choices(["commit;", "rollback;"], [5, 1])
        return "\n".join([*lines, f"insert into plain values (99, '{LAST}');"])

    def every_value(self, first_id: int) -> list[str]:
        return [
            f"insert into {table} values ({first_id + row}, {', '.join(each[row % len(each)] for each in kinds.values())});"
            for table, kinds in self.tables.items()
            for row in range(max(map(len, kinds.values())))
        ]

    def change(self) -> str:
        self.next_id += 1
        table = self.chance.choice(["scalars", "arrays"])
        values = {name(kind): self.chance.choice([*each, "null"]) for kind, each in self.tables[table].items()}
        row = f"id = (select id from {table} order by hashint4(id + {self.next_id}) limit 1)"
        changed = ", ".join(map(" = ".join, self.chance.sample(list(values.items()), 9)))
        statements = [
            f"insert into {table} values ({self.next_id}, {', '.join(values.values())});",
            f"update {table} set {changed} where {row};",
            f"update {table} set id = {self.next_id} where {row};",
            f"delete from {table} where {row};",
        ]
        return self.chance.choices(statements, [3, 3, 1, 1])[0]


def name(kind: str) -> str:
    return "c_" + "".join(letter if letter.isalnum() else "_" for letter in kind.replace("[]", "s"))
