"""Corners from which bug reports about sources for MySQL have come."""

from harness.checks import equal
from suites.connect.changes import snapshots
from suites.connect.changes.mysql.stage import Stage


def play(stage: Stage) -> None:
    for check in (partitions, odd_keys, default_charset):
        with stage.case(str(check.__doc__)):
            check(stage)


def partitions(stage: Stage) -> None:
    """rows that leave with their partition are counted"""
    ranges = "partition by range (id) (partition a values less than (10), partition b values less than maxvalue)"
    stage.sql(f"create table parted (id int primary key) {ranges}; insert into parted values (1)")
    with stage.following("parted"):
        stage.story("parted", 1)
        stage.sql("alter table parted drop partition a; insert into parted values (2)")
        equal(stage.story("parted", 2), "r1 c2", "the events")
        stage.await_notice("parted", "the rows of a partition")


def odd_keys(stage: Stage) -> None:
    """an incremental snapshot follows the order of an ENUM, and of bytes that have the same letter"""
    keys = [(label, letters) for label in ("z", "a", "1") for letters in ("61", "8754", "8755", "88a0", "fa4a", "fa4b", "fa5c")]
    rows = ", ".join(f"({at}, '{label}', x'{letters}')" for at, (label, letters) in enumerate(keys))
    columns = "id int, label enum('z','a','1'), letters varchar(2) charset cp932"
    stage.sql(f"create table odd ({columns}, primary key (label, letters)); insert into odd values {rows}")
    with stage.following("odd", {"snapshot.mode": "no_data", "incremental.snapshot.chunk.size": "1"}):
        snapshots.ask(stage, "odd", "shop.odd")
        stage.await_notice("odd", "is complete")
        equal([row["id"] for row in stage.rows("odd", len(keys))], list(range(len(keys))), "the rows")


def default_charset(stage: Stage) -> None:
    """a table can return to the character set of its database"""
    stage.sql("create table returned (id int primary key) charset cp1251; insert into returned values (1)")
    with stage.following("returned"):
        stage.story("returned", 1)
        # MySQL 8 has no such clause.
        stage.sql(
            f"alter table returned charset {'utf8mb4' if stage.is_mysql else 'default'}; alter table returned add note text"
        )
        stage.sql("insert into returned values (2, 'é')")
        equal(stage.rows("returned", 2)[1], {"id": 2, "note": "é"}, "the row")
