"""A connector moves to a replica, whose binlog has other files and positions."""

from harness import processes
from harness.checks import equal, true
from harness.services.mariadb import USER, MariaDb
from suites.connect.changes.mysql.stage import Stage

# So many that the connector is stopped before their end, also on a fast machine.
ROWS = 20_000


def play(stage: Stage) -> None:
    # The replica divides the rows of a statement into other events.
    own = {"server-id": 2, "log-slave-updates": "ON", "binlog-row-event-max-size": 512, "log-bin": "replica"}
    replica = type(stage.database)(stage.database.overrides | own)
    replica.password = stage.database.password
    with stage.case("after a failover within a transaction, nothing is lost or repeated"), replica:
        follow(stage, replica)
        with stage.following("shared", {"max.batch.size": "1"}):
            stage.story("shared", 1)
            stage.sql("alter table shared add extra int first")
            stage.sql(f"insert into shared select 0, n, repeat('x', 1000) from {stage.numbers(2, ROWS)} order by n")
            stage.story("shared", 20)
            with stage.stopped("shared"):
                true(len(stage.events("shared")) < ROWS, "the stop has missed the transaction")
                stage.sql("alter table shared drop extra; insert into shared values (0, 'before')")
                processes.wait_until(
                    lambda: replica.attempt("select id from shared where id = 0").stdout, 60, "the replica", pause=0.2
                )
                replica.sql("stop replica; insert into shared values (-1, 'after')")
                stage.rest.call(
                    "PATCH", "/connectors/shared/config", {"database.port": str(replica.port), "max.batch.size": "1000"}
                )
            rows = stage.rows("shared", ROWS + 2)
            equal([each["id"] for each in rows], [*range(1, ROWS + 1), 0, -1], "the rows")
            equal(rows[-1], {"id": -1, "item": "after"}, "the last row")

            with stage.case("a server that lacks reported transactions is refused"):
                with stage.stopped("shared"):
                    stage.rest.call("PATCH", "/connectors/shared/config", {"database.port": str(stage.database.port)})
                true("lacks transactions" in stage.rest.await_trace("shared", "FAILED"), "the cause")


def follow(stage: Stage, replica: MariaDb) -> None:
    """Both servers have the empty database, so the replica begins at the end of the binlog."""
    place = f"host = '127.0.0.1', X_port = {stage.database.port}, X_user = '{USER}', X_password = '{replica.password}'"
    if stage.is_mysql:
        done = stage.sql("select @@gtid_executed")[0]
        source = f"change replication source to X_{place}, X_auto_position = 1, X_ssl = 1".replace("X_", "source_")
        replica.sql(f"reset binary logs and gtids; set global gtid_purged = '{done}'; {source}; start replica")
    else:
        done = stage.sql("select @@gtid_binlog_pos")[0]
        source = f"change master to X_{place}, X_use_gtid = slave_pos".replace("X_", "master_")
        replica.sql(
            f"alter database shop charset utf8mb4; reset master; set global gtid_slave_pos = '{done}'; {source}; start replica"
        )
