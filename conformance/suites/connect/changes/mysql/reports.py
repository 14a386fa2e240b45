"""Corners from which bug reports about sources for MySQL have come."""

from harness.checks import equal, true
from suites.connect.changes import snapshots
from suites.connect.changes.mysql.stage import Stage


def play(stage: Stage) -> None:
    for check in (
        partitions,
        odd_keys,
        default_charset,
        database_charset,
        select_limit,
        idle_patterns,
        prepared,
        rolled_back,
        cascades,
        read_only,
        hidden_columns,
        reset,
        unlogged,
    ):
        with stage.case(str(check.__doc__)):
            check(stage)


def partitions(stage: Stage) -> None:
    """rows that leave with their partition fail the task, or are counted"""
    ranges = "partition by range (id) (partition a values less than (10), partition b values less than maxvalue)"
    stage.sql(f"create table parted (id int primary key) {ranges}; insert into parted values (1)")
    with stage.following("parted"):
        stage.story("parted", 1)
        stage.sql("alter table parted drop partition a; insert into parted values (2)")
        stage.accept("parted", "the rows of a partition")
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


def database_charset(stage: Stage) -> None:
    """a new database gets the character set of its session"""
    stage.sql("drop database if exists other")
    with stage.following("abroad", {"database.include.list": "shop,other", "table.include.list": ".*abroad"}):
        stage.story("abroad", 1)
        stage.sql("set character_set_server = cp1251; create database other; create table other.abroad (a text)")
        stage.sql("insert into other.abroad values ('Ж'); drop database other")
        stage.await_text(stage.rest, "abroad", "abroad.other.abroad", "Ж")


def select_limit(stage: Stage) -> None:
    """the server's limit on the rows of a query cuts no snapshot"""
    stage.sql(
        "create table limited (id int primary key); insert into limited values (1), (2), (3); set global sql_select_limit = 2"
    )
    try:
        with stage.following("limited"):
            equal(stage.story("limited", 3), "r1 r2 r3", "the events")
    finally:
        stage.sql("set global sql_select_limit = default")


def idle_patterns(stage: Stage) -> None:
    """patterns that match nothing are named, and fail the task if they should hide a column"""
    with stage.following("open", {"table.include.list": "shop.open,closed"}):
        stage.await_notice("open", "match nothing: closed;")
    with stage.following("secret", {"column.exclude.list": "secret.item"}):
        true("secret.item hides no column" in stage.rest.await_trace("secret", "FAILED"), "the cause")


def prepared(stage: Stage) -> None:
    """an XA transaction that a snapshot falls into fails the task, also after a restart, and a later one is reported"""
    prepare = "xa start 'a'; insert into pending values ({}); xa end 'a'; xa prepare 'a';"
    stage.sql("create table pending (id int primary key); insert into pending values (1);" + prepare.format(2))
    with stage.following("pending"):
        stage.story("pending", 1)
        with stage.stopped("pending"):
            stage.sql("xa commit 'a';" + prepare.format(3) + "xa commit 'a'; insert into pending values (4)")
        stage.accept("pending", "prepared before the snapshot")
        equal(stage.story("pending", 3), "r1 c3 c4", "the events")
        stage.await_notice("pending", "dropped 1: an XA transaction")


def rolled_back(stage: Stage) -> None:
    """the rollback of a prepared transaction fails the task only if it has captured rows"""
    undo = "xa start 'a'; insert into {} (id) values (2); xa end 'a'; xa prepare 'a'; xa rollback 'a';"
    with stage.following("undone"):
        stage.story("undone", 1)
        stage.sql("create table aside (id int);" + undo.format("aside") + "insert into undone (id) values (3)")
        equal(stage.story("undone", 2), "r1 c3", "the events")
        stage.sql(undo.format("undone"))
        stage.accept("undone", "rolled back after its rows were reported")


def cascades(stage: Stage) -> None:
    """a change that can cascade into a captured table fails the task, unless the server logs its rows"""
    stage.sql("create table owners (kind enum('a', 'b'), tags set('x'), seen datetime(3), name text, id int primary key)")
    key = "foreign key (owner) references owners (id) on delete cascade on update cascade"
    for name, change in {"pets": "delete from owners", "cars": "update owners set id = 2"}.items():
        stage.sql("delete from owners; insert into owners values ('a', 'x', now(), 'é', 1)")
        stage.sql(f"create table {name} (id int primary key, owner int, {key}); insert into {name} values (1, 1)")
        with stage.following(name):
            stage.story(name, 1)
            stage.sql(f"update owners set kind = 'b'; insert into {name} values (2, null)")
            equal(stage.story(name, 2), "r1 c2", "the events")
            stage.sql(change)
            if stage.is_mysql:
                equal(stage.story(name, 3), f"r1 c2 {change[0]}1", "the events")
            else:
                stage.accept(name, "a foreign key can cascade.*shop.owners")


def read_only(stage: Stage) -> None:
    """a snapshot writes nothing into the binlog"""
    stage.sql("create table untouched (id int primary key); insert into untouched values (1)")
    before = stage.sql("show binary logs")
    with stage.following("untouched"):
        stage.await_text(stage.rest, "untouched", "untouched.shop.untouched", '"snapshot":"last"')
        equal(stage.sql("show binary logs"), before, "the sizes of the files")


def hidden_columns(stage: Stage) -> None:
    """a copy of a foreign table with a hidden column is read, although it is altered before the connector gets there"""
    index = "index ((id + 1))" if stage.is_mysql else "unique (item)"
    stage.sql(f"create database if not exists other; create table other.template (id int primary key, item text, {index})")
    with stage.following("copied"):
        stage.story("copied", 1)
        with stage.stopped("copied"):
            stage.sql("drop table copied; create table copied like other.template; insert into copied values (2, 'a')")
            stage.sql("alter table copied add more int")
        equal(stage.rows("copied", 2)[1], {"id": 2, "item": "a"}, "the row")
    stage.sql("drop database other")


def reset(stage: Stage) -> None:
    """a binlog that was reset and has grown beyond the offset fails the task"""
    begin_anew = "reset binary logs and gtids" if stage.is_mysql else "reset master"
    stage.sql(begin_anew)
    with stage.following("renewed"):
        stage.rest.wait_until("renewed", lambda: "milena_file_time" in str(stage.rest.offsets("renewed")), "the time of the file")
        with stage.stopped("renewed"):
            # Files have their time in seconds.
            stage.sql(f"do sleep(1); {begin_anew};" + "".join(f"insert into renewed values ({id}, '');" for id in range(2, 30)))
        true("was reset" in stage.rest.await_trace("renewed", "FAILED"), "the cause")


def unlogged(stage: Stage) -> None:
    """a database that the server does not log fails the task"""
    stage.sql("create database if not exists skipped; create table if not exists skipped.a (id int)")
    with stage.following("deaf", {"database.include.list": "skipped", "table.include.list": "skipped.a"}):
        true("binlog-ignore-db" in stage.rest.await_trace("deaf", "FAILED"), "the remedy")
