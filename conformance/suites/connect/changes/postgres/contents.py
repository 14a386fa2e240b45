"""Values and messages that could be changed or lost on their way into a topic."""

import base64
import datetime
import json
from collections.abc import Callable
from typing import Any

from harness.checks import case, equal
from harness.nodes import brokers
from suites.connect.changes.postgres.columns import quoted
from suites.connect.changes.postgres.corners import correct
from suites.connect.changes.postgres.stage import Stage, filtered

# Brackets are savepoints.
FORMS = ["event ( row )", "( event ) row", "row event ( row )", "row ( event ) row", "( row event ) ( row )", "event"]


def play(stage: Stage) -> None:
    hard_values(stage)
    nulls(stage)
    shifted(stage)
    omissions(stage)
    unsorted(stage)
    if stage.version() >= 14:
        messages(stage)


def hard_values(stage: Stage) -> None:
    hard = json.loads((brokers.ROOT / "crates/testing/hard-values/values.json").read_text())
    # For each type, the values that PostgreSQL can store, and the way from JSON back to such a text.
    kinds: dict[str, tuple[list[str], Callable[[Any], str]]] = {
        "bool": (["false", "true"], json.dumps),
        "int8": ([each for each in hard["integers"] if -(2**63) <= int(each) < 2**63], str),
        "numeric": (hard["integers"] + hard["decimals"], str),
        "float8": ([str(float(each)) for each in hard["doubles"]], lambda found: str(float(found))),
        "bytea": (["\\x" + each for each in hard["bytes"]], lambda found: "\\x" + base64.b64decode(found).hex()),
        "text": ([each for each in hard["texts"] if "\0" not in each], str),
        "date": (hard["dates"], lambda days: str(datetime.date(1970, 1, 1) + datetime.timedelta(days))),
        "timestamptz": ([moment(each) for each in hard["instants"]], moment),
    }
    cells = [(kind, text) for kind, (texts, _) in kinds.items() for text in texts]
    inserts = "".join(f"insert into hard (c_{kind}) values ({quoted(text)});" for kind, text in cells)
    stage.sql(f"create table hard (id serial primary key, {', '.join(f'c_{kind} {kind}' for kind in kinds)}); {inserts}")
    settings = filtered("hard") | {"decimal.handling.mode": "string"}
    with case("snapshot and stream keep the hard values"), stage.following("hard", settings):
        stage.story("hard", len(cells))
        stage.sql(inserts)
        stage.story("hard", 2 * len(cells))
        found = [
            (kind, read(value))
            for event in stage.events("hard")
            for kind, (_, read) in kinds.items()
            if (value := event["after"][f"c_{kind}"]) is not None
        ]
        equal(found, 2 * cells, "the values")


def moment(text: str) -> str:
    return datetime.datetime.fromisoformat(text).isoformat()


def nulls(stage: Stage) -> None:
    stage.sql("""create table depot (id int primary key, n int default 3, seen timestamptz default now());
        alter table depot replica identity full; insert into depot values (1, null, null)""")
    settings = filtered("depot") | {"skip.messages.without.change": "true"}
    with case("null stays null beside a default, and before a backfill"), stage.following("depot", settings):
        stage.story("depot", 1)
        stage.sql("begin; update depot set n = 0; alter table depot alter n set not null; commit")
        stage.story("depot", 2)
        row = {"id": 1, "n": None, "seen": None}
        equal([(each["before"], each["after"]) for each in stage.events("depot")], [(None, row), (row, row | {"n": 0})], "rows")


def shifted(stage: Stage) -> None:
    stage.sql("""create table ranks (id int primary key deferrable, item text);
        alter table ranks replica identity full; insert into ranks values (1, 'a'), (2, 'b')""")
    with case("a shift of deferrable keys deletes only the key that becomes free"), stage.following("ranks", filtered("ranks")):
        stage.story("ranks", 2)
        stage.sql("update ranks set id = id + 1")
        equal(stage.story("ranks", 5), "r1 r2 d1 c2 c3", "the events")

    stage.sql("""create table seats (id int primary key deferrable, item text not null unique);
        alter table seats replica identity full; insert into seats values (1, 'a'), (2, 'b')""")
    move = lambda *steps: "".join(f"update seats set id = {id} where item = '{item}';" for item, id in steps)
    with case("a row that passes through a key in use fails the task"), stage.following("seats", filtered("seats")):
        stage.story("seats", 2)
        stage.sql(f"begin; {move(('a', 9), ('b', 1), ('a', 2))} commit")
        equal(stage.story("seats", 8), "r1 r2 d1 c9 d2 c1 d9 c2", "the events of a swap")
        stage.sql(f"begin; set constraints all deferred; {move(('b', 2), ('b', 3))} commit")
        correct(stage, "seats", "DEFERRABLE key that another row still has", {"message.key.columns": "public.seats:item"})
        stage.await_text(stage.rest, "seats", "seats.public.seats", '"after":{"id":3')

    stage.sql("create table logins (id int primary key, email text not null); insert into logins values (1, 'a')")
    hidden = filtered("logins") | {"column.exclude.list": "public.logins.id"}
    with case("an excluded key fails the task, and so does an update without its old key"), stage.following("logins", hidden):
        correct(stage, "logins", "the key of its records would show it", {"message.key.columns": "public.logins:email"})
        stage.await_text(stage.rest, "logins", "logins.public.logins", '"email":"a"')
        stage.sql("update logins set email = 'b'")
        correct(stage, "logins", "an update may have changed the key", {"event.processing.failure.handling.mode": "warn"})
        stage.await_text(stage.rest, "logins", "logins.public.logins", '"email":"b"')


def omissions(stage: Stage) -> None:
    stage.sql("create table typos (id int primary key, item text, flags varbit); insert into typos values (1, '', '0010')")
    lists = {"table.include.list": "public.typos,typos", "column.exclude.list": "public.typos.item,typos.flags"}
    with case("idle patterns have notices, and bits keep their zeros"), stage.following("typos", filtered("typos") | lists):
        correct(stage, "typos", "typos.flags hides no column", {"column.exclude.list": "public.typos.item"})
        stage.story("typos", 1)
        equal(stage.events("typos")[0]["after"], {"id": 1, "flags": "0010"}, "the row")
        stage.await_notice("typos", "match nothing: typos;")

    stage.sql("create table gauges (id int primary key, n numeric(5, 2)); insert into gauges values (1, 1)")
    with case("NaN and TRUNCATE fail the task until their keys are set"), stage.following("gauges", filtered("gauges")):
        stage.story("gauges", 1)
        stage.sql("insert into gauges values (2, 'NaN')")
        correct(stage, "gauges", "event.converting.failure.handling.mode=warn", {"decimal.handling.mode": "string"})
        stage.story("gauges", 2)
        stage.sql("truncate gauges; insert into gauges values (3)")
        correct(stage, "gauges", "public.gauges was truncated", {"skipped.operations": "t"})
        equal(stage.story("gauges", 3), "r1 c2 c3", "the events")
        stage.await_notice("gauges", "TRUNCATE (last: public.gauges)")


def unsorted(stage: Stage) -> None:
    stage.sql(f"""create table mixed (id uuid primary key, note text);
        create user frugal superuser password '{stage.database.password}';
        insert into mixed select md5(n::text)::uuid, repeat('x', 1500) from generate_series(1, 1000) n; analyze mixed""")
    for setting in ("temp_file_limit", "effective_cache_size", "work_mem"):
        stage.sql(f"alter user frugal set {setting} = '512kB'")
    with case("a snapshot needs no temporary files"), stage.following("mixed", filtered("mixed") | {"database.user": "frugal"}):
        equal(len(set(stage.story("mixed", 1000).split())), 1000, "the rows")


def messages(stage: Stage) -> None:
    words = {"row": "insert into outbox select max(id) + 1 from outbox", "(": "savepoint s", ")": "release s"}
    with case("a message beside a savepoint arrives"), stage.following("outbox", filtered("outbox")):
        stage.story("outbox", 1)
        for form in FORMS:
            steps = (words.get(word, f"select pg_logical_emit_message(true, '{form}', '')") for word in form.split())
            stage.sql(f"begin; {'; '.join(steps)}; commit")
        stage.await_text(stage.rest, "outbox", "outbox.message", '"prefix":"event"')
        equal([json.loads(each)["message"]["prefix"] for each in stage.read("outbox.message")], FORMS, "the messages")
