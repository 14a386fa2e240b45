"""A standby takes the place of the primary. It is a copy of the files, so that it has the slot in every version."""

import shutil

from harness import processes
from harness.checks import case, equal
from suites.connect.changes.postgres.corners import correct
from suites.connect.changes.postgres.stage import Stage, filtered


def play(stage: Stage) -> None:
    with case("the connector continues at a standby that has the whole log"), stage.following("level", filtered("level")):
        stage.story("level", 1)
        stage.rest.change("level", "stop")
        copy(stage)
        start_copy(stage)
        # From version 16 on, a stream can begin at a standby, and outlasts its promotion.
        if stage.version() >= 16:
            stage.rest.change("level", "resume")
            stage.await_sql("exists (select from pg_replication_slots where active)")
        stage.sql("select pg_promote()")
        for count in (2, 3):
            stage.sql(f"insert into level values ({count})")
            stage.rest.change("level", "resume")
            stage.story("level", count)
            stage.rest.change("level", "stop")
        equal(stage.story("level", 3), "r1 c2 c3", "the events")

    with case("a standby that was behind fails the task"), stage.following("behind", filtered("behind")):
        stage.story("behind", 1)
        copy(stage)
        stage.database.start()
        stage.sql("insert into behind values (2)")
        stage.story("behind", 2)
        stage.rest.change("behind", "stop")
        start_copy(stage)
        stage.sql("select pg_promote(); insert into behind values (3); select pg_switch_wal()")
        stage.rest.call("PUT", "/connectors/behind/resume")
        correct(stage, "behind", "after a failover or a restore", {"snapshot.mode": "when_needed"})
        equal(stage.story("behind", 4), "r1 c2 r1 r3", "the events")


def copy(stage: Stage) -> None:
    """Stops the server, and copies its files with their owner."""
    stage.database.stop()
    processes.run(["cp", "-a", stage.database.scratch / "data", stage.database.scratch / "copy"])


def start_copy(stage: Stage) -> None:
    data = stage.database.scratch / "data"
    stage.database.stop()
    shutil.rmtree(data)
    data.with_name("copy").rename(data)
    (data / "standby.signal").touch()
    stage.database.start()
