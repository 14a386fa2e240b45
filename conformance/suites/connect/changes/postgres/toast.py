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

    stage.sql(f"create table essays (id int primary key, reads int, body text); insert into essays values (1, 0, {LARGE})")
    with stage.case("by default, a large value is selected again, or the task fails"), stage.following("essays"):
        stage.story("essays", 1)
        stage.sql("update essays set id = 2")
        stage.story("essays", 3)
        stage.sql("begin; update essays set reads = 1; delete from essays; commit")
        correct(stage, "essays", "unavailable.value.placeholder", {"unavailable.value.placeholder": "gone"})
        equal(stage.story("essays", 5), "r1 d1 c2 u2 d2", "the events")
        equal([len(each["after"]["body"]) for each in stage.events("essays")[2:4]], [16000, len("gone")], "the lengths")
