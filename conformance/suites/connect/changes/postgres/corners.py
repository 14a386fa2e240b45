"""Partitions, keys, locks and interruptions with which a change could be lost or the database be disturbed."""

import contextlib
from collections.abc import Iterator, Mapping

from harness import processes
from harness.checks import case, equal, search, true
from harness.connect.rest import SECONDS, path_of
from suites.connect.changes.postgres.stage import Stage
from suites.connect.changes.postgres.workload import LARGE, TOASTED

ROWS = 2000


def play(stage: Stage) -> None:
    partitions(stage)
    large_values(stage)
    keys(stage)
    sessions(stage)
    interruptions(stage)
    broker(stage)


def correct(stage: Stage, name: str, cause: str, settings: Mapping[str, str]) -> None:
    """Waits for a failure, and follows its remedy."""
    search(cause, stage.rest.await_trace(name, "FAILED"))
    stage.rest.call("PATCH", path_of(name, "config"), dict(settings))
    is_running = lambda: all(each["state"] == "RUNNING" for each in stage.rest.statuses(name))
    processes.wait_until(is_running, SECONDS, f"{name} running again", pause=0.3)


def partitions(stage: Stage) -> None:
    stage.sql("""create table parent (id int primary key) partition by range (id);
        create table child partition of parent default; insert into parent values (1)""")
    with case("a parent without its partitions fails the task"), stage.following("parent", {"publication.name": "parent"}):
        correct(stage, "parent", "public.parent have the names of its partitions", {"publish.via.partition.root": "true"})
        stage.story("parent", 1)
        stage.sql("insert into parent values (2)")
        equal(stage.story("parent", 2), "r1 c2", "the events")

    for via_root, expected in {"false": [0, 2], "true": [2, 0]}.items():
        name = f"both_{via_root}"
        stage.sql(f"""create table {name} (id int primary key) partition by range (id);
            create table {name}_1 partition of {name} default; insert into {name} values (1)""")
        settings = {"table.include.list": f"public.{name}.*", "publication.name": name, "publish.via.partition.root": via_root}
        counts = lambda: [len(stage.read(f"{name}.public.{table}")) for table in (name, f"{name}_1")]
        with case(f"a row is read once, under the name of its changes: {name}"), stage.following(name, settings):
            stage.rest.wait_until(name, lambda: sum(counts()), "the snapshot")
            stage.sql(f"insert into {name} values (2)")
            stage.rest.wait_until(name, lambda: max(counts()) == 2, "the change")
            equal(counts(), expected, "the records of the parent and of the partition")


def large_values(stage: Stage) -> None:
    stage.sql("""create table flags (id int primary key, n int, bits bool[]); alter table flags alter bits set storage external;
        insert into flags values (1, 0, array_fill(true, '{9000}'))""")
    settings = {"unavailable.value.placeholder": "gone"}
    with case("an unchanged value without a placeholder becomes null only on request"), stage.following("flags", settings):
        stage.story("flags", 1)
        stage.sql("update flags set n = 1; alter table flags replica identity full; update flags set n = 2")
        correct(stage, "flags", "unchanged value of public.flags.bits", {"milena.unavailable.as.null": "true"})
        stage.story("flags", 3)
        equal([each["after"]["bits"] is None for each in stage.events("flags")], [False, True, False], "the nulls")


def broker(stage: Stage) -> None:
    for end in (stage.node.stop, stage.node.kill):
        name = f"broker_{end.__name__}"
        insert = lambda first, last: stage.sql(f"insert into {name} select generate_series({first}, {last})")
        with case(f"each change comes once after a {end.__name__} of the broker"), stage.following(name, {"max.queue.size": "4"}):
            stage.story(name, 1)
            insert(2, 200)
            end()
            insert(201, 210)
            stage.node.start()
            equal(stage.story(name, 210).split(), ["r1", *(f"c{id}" for id in range(2, 211))], "the events")


def keys(stage: Stage) -> None:
    stage.sql("""create table coded (id int primary key, code int not null unique); insert into coded values (1, 7);
        alter table coded replica identity using index coded_code_key""")
    with case("a delete without its key fails the task"), stage.following("coded"):
        stage.story("coded", 1)
        stage.sql("delete from coded")
        correct(stage, "coded", "a delete lacks the key public.coded.id", {"message.key.columns": "public.coded:code"})
        stage.story("coded", 2)
        equal(stage.read("coded.public.coded", form="%k\\n")[-1], b'{"code":7}', "the key")

    stage.sql("""create table whole (id int, part int, primary key (id, part)); insert into whole values (1, 1);
        alter table whole replica identity full""")
    with case("a key stays whole if its column is renamed while changes wait"), stage.following("whole"):
        stage.story("whole", 1)
        stage.rest.change("whole", "stop")
        stage.sql("insert into whole values (1, 2); alter table whole rename part to piece")
        stage.rest.change("whole", "resume")
        stage.story("whole", 2)
        equal(stage.read("whole.public.whole", form="%k\\n")[-1], b'{"id":1,"part":2}', "the key")


def sessions(stage: Stage) -> None:
    stage.sql("create function unnest(int2[]) returns setof int2 language plpgsql as $$ begin raise 'called'; end $$")
    with case("a function in the schema public does not replace one of the server"), stage.following("shadow"):
        equal(stage.story("shadow", 1), "r1", "the events")
    stage.sql("drop function unnest(int2[])")

    waits = {"identity": {"replica.identity.autoset.values": ".*:FULL"}, "slot": {"database.query.timeout.ms": "4000"}}
    for what, settings in waits.items():
        name = f"busy_{what}"
        stage.sql(f"create table {name} (id int primary key); begin; insert into {name} values (1); prepare transaction 'busy'")
        with case(f"the server ends the wait for the lock of a new {what}"), stage.following(name, settings):
            try:
                search(f"{what}.*lock timeout", stage.rest.await_trace(name, "RUNNING"))
            finally:
                stage.sql("commit prepared 'busy'")
            equal(stage.story(name, 1), "r1", "the events")


def interruptions(stage: Stage) -> None:
    for mode in ("initial", "initial_only"):
        with case(f"an unread row with a large value moves while a snapshot is interrupted: {mode}"):
            stage.sql(f"""create table {mode} (id int primary key, item text);
                insert into {mode} select generate_series(2, {ROWS});
                update {mode} set item = {LARGE.format(TOASTED["text"])} where id = {ROWS}""")
            with interrupted(stage, mode, {"snapshot.mode": mode}):
                stage.sql(f"update {mode} set id = 1 where id = {ROWS}")
            items = {each["after"]["id"]: each["after"]["item"] for each in stage.events(mode) if each["after"]}
            equal([items.get(1)], stage.sql(f"select item from {mode} where id = 1"), "the value")

    with case("a snapshot continues in the order of a type from an extension"):
        stage.sql(f"""create schema extra; create extension citext schema extra;
            create table cased (name extra.citext, id int, primary key (name, id));
            insert into cased select 'a', generate_series(1, {ROWS})""")
        with interrupted(stage, "cased", {}):
            stage.sql(f"insert into cased values ('B', {ROWS + 1})")
        equal([each["after"]["id"] for each in stage.events("cased")], list(range(1, ROWS + 2)), "the rows")


@contextlib.contextmanager
def interrupted(stage: Stage, name: str, settings: Mapping[str, str]) -> Iterator[None]:
    """Stops a connector inside its snapshot, and afterwards lets it finish."""
    topic = f"{name}.public.{name}"
    with stage.following(name, {"max.batch.size": "1", "transaction.boundary": "connector", **settings}):
        stage.await_more(topic, 20)
        stage.rest.change(name, "stop")
        true(0 < len(stage.events(name)) < ROWS - 1, "the stop has missed the snapshot")
        yield
        stage.set_batches(stage.rest, name, 1000)
        stage.await_text(stage.rest, name, topic, '"snapshot":"last"')
