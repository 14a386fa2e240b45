"""The server goes away, and slots advance, vanish or are taken."""

import signal

from harness.checks import case, equal, search
from harness.connect.rest import path_of
from suites.connect.changes.postgres.stage import Stage

DROP = "select pg_drop_replication_slot('{0}');"
LOSSES = {
    "dropped": (DROP, "does not exist"),
    "recreated": (DROP + "select pg_create_logical_replication_slot('{0}', 'pgoutput')", "is already at"),
    "invalidated": (
        "alter system set max_slot_wal_keep_size = 0; select pg_reload_conf();"
        + "select txid_current(), pg_switch_wal(); checkpoint;" * 3
        + "alter system reset max_slot_wal_keep_size; select pg_reload_conf()",
        "has lost its log",
    ),
}


def play(stage: Stage) -> None:
    outages(stage)
    confirmations(stage)
    for name, (loss, cause) in LOSSES.items():
        with case(f"a slot that is {name} fails the task, until a new snapshot is allowed"), stage.following(name):
            stage.story(name, 1)
            stage.rest.change(name, "stop")
            stage.await_sql("not exists (select from pg_replication_slots where active)")
            stage.sql(f"insert into {name} values (2); {loss.format(name)}")
            stage.rest.call("PUT", path_of(name, "resume"))
            search(f"{cause}.*\nhelp: take a new snapshot", stage.rest.await_trace(name, "FAILED"))
            stage.rest.call("PATCH", path_of(name, "config"), {"snapshot.mode": "when_needed"})
            stage.await_sql("exists (select from pg_replication_slots where active)")
            equal(stage.story(name, 3), "r1 r1 r2", "the events")


def outages(stage: Stage) -> None:
    with case("a server that shuts down or crashes is named, and waited for"), stage.following("away"):
        for count, how in enumerate((signal.SIGINT, signal.SIGQUIT), 1):
            stage.story("away", count)
            stage.await_sql("exists (select from pg_stat_replication where state = 'streaming')")
            stage.sql(f"insert into away values ({count + 1})")
            stage.database.stop(how)
            try:
                search(f"PostgreSQL at 127.0.0.1:{stage.database.port}", stage.rest.await_trace("away", "RUNNING"))
            finally:
                stage.database.start()
        stage.sql("insert into away values (4)")
        equal(stage.story("away", 4), "r1 c2 c3 c4", "the events")

    with case("a change without its publication fails the task"), stage.following("unlisted", {"publication.name": "unlisted"}):
        stage.story("unlisted", 1)
        stage.sql("drop publication unlisted; insert into unlisted values (2)")
        search("the publication did not exist", stage.rest.await_trace("unlisted", "FAILED"))

    with case("a second connector with the same slot waits, and says why"), stage.following("owner"):
        stage.await_sql("exists (select from pg_stat_replication where state = 'streaming')")
        with stage.following("rival", {"slot.name": "owner"}):
            search("the slot owner is in use", stage.rest.await_trace("rival", "RUNNING"))


def confirmations(stage: Stage) -> None:
    is_confirmed = "confirmed_flush_lsn >= '{}' from pg_replication_slots"
    with case("idle tables do not hold the log back"), stage.following("idle"):
        stage.story("idle", 1)
        [end] = stage.sql(
            "\\connect template1\ncreate table noise as select generate_series(1, 999); select pg_current_wal_lsn()"
        )
        stage.await_sql(is_confirmed.format(end))

    with case("a paused connector keeps its stream, and confirms nothing"), stage.following("held", {"max.batch.size": "1"}):
        stage.story("held", 1)
        stage.rest.change("held", "pause")
        [end] = stage.sql("insert into held values (2); select pg_current_wal_lsn(); insert into held values (3), (4)")
        [now] = stage.sql("select extract(epoch from now())")
        stage.await_sql(f"sent_lsn > '{end}' and reply_time > to_timestamp({now} + 2) from pg_stat_replication")
        equal(stage.sql("select " + is_confirmed.format(end)), ["f"], "whether the insert is confirmed")
        stage.rest.change("held", "resume")
        equal(stage.story("held", 4), "r1 c2 c3 c4", "the events")
        stage.await_sql(is_confirmed.format(end))
