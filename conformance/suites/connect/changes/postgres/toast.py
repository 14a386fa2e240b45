"""Large values that an update has not changed are selected again."""

from harness.checks import equal
from suites.connect.changes.postgres.corners import correct
from suites.connect.changes.postgres.stage import Stage

RESELECT = {
    "post.processors": "again",
    "post.processors.again.type": "io.debezium.processors.reselect.ReselectColumnsPostProcessor",
    "post.processors.again.reselect.columns.exclude.list": "public.papers:draft",
    "post.processors.again.reselect.null.values": "true",
}
LARGE = "(select string_agg(md5(n::text), '') from generate_series(1, 500) n)"
PLACEHOLDER = len("__debezium_unavailable_value")


def play(stage: Stage) -> None:
    stage.sql(
        "create table papers (id int primary key, reads int, body text, draft text); "
        f"insert into papers values (1, 0, {LARGE}, {LARGE})"
    )
    with stage.case("an unchanged large value is selected again, unless its row is gone"), stage.following("papers", RESELECT):
        stage.story("papers", 1)
        stage.sql("update papers set reads = 1")
        stage.story("papers", 2)
        stage.sql("begin; update papers set reads = 2; delete from papers; commit")
        equal(stage.story("papers", 4), "r1 u1 u1 d1", "the events")
        lengths = [(len(each["after"]["body"]), len(each["after"]["draft"])) for each in stage.events("papers")[1:3]]
        equal(lengths, [(16000, PLACEHOLDER), (PLACEHOLDER, PLACEHOLDER)], "the lengths of the values")

    for name, user in {"essays": {}, "memos": {"database.user": "clerk"}}.items():
        behind(stage, name, user)

    stage.sql(f"create table notes (id int primary key, n int, tag int, body text); insert into notes values (1, 0, 0, {LARGE})")
    with stage.case("a dropped column fails the task only if it has the large value"), stage.following("notes"):
        stage.story("notes", 1)
        stage.sql("begin; update notes set n = 1; alter table notes drop tag; commit")
        stage.story("notes", 2)
        stage.sql("begin; update notes set n = 2; alter table notes drop body; commit")
        correct(stage, "notes", "post.processors=again", RESELECT)
        stage.story("notes", 3)
        equal([len(each["after"]["body"]) for each in stage.events("notes")], [16000, 16000, PLACEHOLDER], "the lengths")


def behind(stage: Stage, name: str, user: dict[str, str]) -> None:
    """Each script runs while the connector is stopped. `A` and `B` are large values, and `-` is the placeholder."""
    update, other = f"update {name} set", f"'B' || {LARGE}"
    scripts = {
        f"{update} n = 1; {update} n = 2; {update} n = 3": "u1A u2A u3A",
        f"begin; savepoint s; {update} n = 4; release s; commit": "u4A",
        f"{update} n = 5; {update} body = {other}; {update} n = 6": "u5- u5B u6B",
        f"begin; {update} n = 7; {update} body = 'A' || {LARGE}; commit": "u7- u7A",
        f"{update} id = 2": "d c7A",
        f"{update} n = 8; delete from {name}; insert into {name} values (2, 8, {other})": "u8- d c8B",
        f"{update} n = 9; delete from {name}": "u9- d",
    }
    stage.sql(f"create table {name} (id int primary key, n int, body text); insert into {name} values (1, 0, 'A' || {LARGE})")
    if user:
        stage.sql(
            f"create user clerk replication password '{stage.database.password}'; grant select (id, n, body) on {name} to clerk"
        )
    word = lambda op, row: op + (f"{row['n']}{row['body'][0].replace('_', '-')}" if row else "")
    settings = user | {"snapshot.mode": "no_data"}
    with stage.case(f"an update has its own large value, or a later event follows: {name}"), stage.following(name, settings):
        stage.rest.wait_until(name, lambda: stage.rest.call("GET", f"/connectors/{name}/offsets")["offsets"], "the first offset")
        count = 0
        for script, expected in scripts.items():
            stage.rest.change(name, "stop")
            stage.sql(script)
            stage.rest.change(name, "resume")
            stage.story(name, count + len(expected.split()))
            events = stage.events(name)
            equal(" ".join(word(each["op"], each["after"]) for each in events[count:]), expected, script)
            count = len(events)
