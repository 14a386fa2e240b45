"""`milena connector move` between two Connect clusters: nothing is lost, and nothing is copied again."""

import json
import subprocess

from harness import processes
from harness.checks import case, equal
from harness.clients import kcat
from harness.connect.workers import Worker
from harness.services.postgres import Postgres
from suites.connect.parts import debezium, page
from suites.connect.parts.shell import Shell


def play(shell: Shell, database: Postgres) -> None:
    """Continues after `verbs`, and leaves `shop` and `lines-out` in the new cluster."""
    cluster = shell.cluster
    expected: list[debezium.Event] = [("r", 0, "bell")]

    def insert() -> None:
        database.sql(f"insert into orders values ({len(expected)}, 'pump')")
        expected.append(("c", len(expected), "pump"))

    def check(at: Worker) -> None:
        has_all = lambda: cluster.partitions(debezium.TOPIC) and len(debezium.events(cluster)) >= len(expected)
        at.rest.wait_until("shop", has_all, "all events")
        equal(debezium.events(cluster), expected, "all events")
        equal([each["connect"] for each in shell.json("connector list shop")], [f"http://{at.id}"], "its places")

    with case("Debezium moves to another cluster and back, past its stale offsets there"):
        database.sql("create table orders (id int primary key, item text); insert into orders values (0, 'bell')")
        connector = page.connector("postgres.json", {"localhost": "127.0.0.1", "5432": str(database.port)})
        connector["config"]["database.password"] = database.password
        shell.run("connector create -f - --connect OLD", stdin=json.dumps(connector))
        check(shell.old)
        shell.run("connector describe shop", "[hidden]")
        for worker in (shell.new, shell.old):
            insert()
            shell.run(f"connector move shop --to {worker.id}", "moved to")
            insert()
            check(worker)

    with case("a killed move is continued by the same command"):
        line = "connector move shop --to NEW"
        process = processes.start(shell.command(line), env=shell.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        next(said for said in process.stdout if b"has the offsets" in said)
        processes.kill(process)
        insert()
        shell.run(line)
        check(shell.new)

    with case("a sink moves with its consumer group"):
        shell.run("connector move lines-out --to NEW", "moved to")
        kcat.produce(cluster, "lines", [b"four"])
        shell.await_lines("one", "two", "three", "four")

    with case("a stopped connector is not moved onto itself, and needs --state"):
        shell.run("connector stop lines-in")
        offsets = shell.old.rest.offsets("lines-in")
        shell.run(f"connector move lines-in --to localhost:{shell.old.port} --state stopped", "one Connect cluster", 4)
        shell.run("connector move lines-in --to NEW", "--state", 4)
        shell.run("connector move lines-in --to NEW --state stopped", "moved to")
        equal(shell.new.rest.offsets("lines-in"), offsets, "the offsets")
        equal([each["state"] for each in shell.new.rest.statuses("lines-in")], ["STOPPED"], "the states")
