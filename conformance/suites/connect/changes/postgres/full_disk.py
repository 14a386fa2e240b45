"""The slot of a stopped connector holds the log back until its disk is full."""

import contextlib
import pathlib
import shutil
import subprocess
from collections.abc import Iterator

from harness import processes
from harness.checks import case, equal, search
from harness.connect.rest import path_of
from harness.nodes.brokers import Node
from harness.services.postgres import Postgres, unprivileged
from suites.connect.changes.postgres.stage import Stage


def play(node: Node) -> None:
    with (
        case("the disk is full of WAL: the status names the server, and no change is lost when there is room again"),
        Postgres(restart_after_crash="off") as database,
        small_disk(database) as disk,
        (stage := Stage(node, database)).worker,
        stage.following("full_disk"),
    ):
        stage.story("full_disk", 1)
        stage.rest.change("full_disk", "stop")
        stage.sql("insert into full_disk values (2)")
        # Each switch takes 16 MiB, so the server ends during these statements.
        noise = "select txid_current(), pg_switch_wal(); checkpoint;" * 8
        processes.finish([database.programs / "psql", "--no-psqlrc"], noise.encode(), environment=database.environment)
        search("PANIC.*pg_wal.*No space left", database.log.read_text())
        stage.rest.call("PUT", path_of("full_disk", "resume"))
        search(f"PostgreSQL at 127.0.0.1:{database.port}", stage.rest.await_trace("full_disk", "RUNNING"))
        database.stop()
        (disk / "ballast").unlink()
        database.start()
        stage.sql("insert into full_disk values (3)")
        equal(stage.story("full_disk", 3), "r1 c2 c3", "the events")


@contextlib.contextmanager
def small_disk(database: Postgres) -> Iterator[pathlib.Path]:
    """Moves the log to 128 MiB of memory, which a process of the server's user has mounted. A file `ballast` takes half."""
    log = database.scratch / "data/pg_wal"
    database.stop()
    script = "mkdir small; mount -t tmpfs -o size=128m tmpfs small; cp -a data/pg_wal small; cd small"
    script += "; fallocate -l 64M ballast; echo ready; exec cat"
    command = ["unshare", "--map-root-user", "--mount", "sh", "-ec", script]
    holder = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=database.scratch, **unprivileged())
    try:
        equal(holder.stdout and holder.stdout.readline(), b"ready\n", "the mount")
        disk = pathlib.Path(f"/proc/{holder.pid}/cwd")
        shutil.rmtree(log)
        log.symlink_to(disk / "pg_wal")
        database.start()
        yield disk
    finally:
        database.stop()
        processes.kill(holder)
