"""Workers are killed and paused inside a snapshot and inside transactions, while the table changes."""

import json
import random
from collections.abc import Callable, Sequence
from typing import Any

from harness.checks import case, equal, true
from harness.connect import rest, workers
from suites.connect.changes.postgres.stage import Stage

TOPIC = "stock.public.stock"
# Many times the rows that a task sends before a fault hits it.
ROWS_PER_FAULT = 600
# The order of these keys in the table is not that of their bytes, and they need quotes.
KEY = "(array['a''', 'B\\'])[n % 2 + 1] || md5(n::text)"


def play(stage: Stage, kills: int) -> None:
    # The server frees the slot of a paused worker after this time.
    stage.sql("alter system set wal_sender_timeout = '6s'; select pg_reload_conf()")
    group = [stage.new_worker("pair", {"session.timeout.ms": 3000, "heartbeat.interval.ms": 300}) for _ in range(2)]
    faults = ["pause", *["kill"] * (kills // 2)]
    with workers.running(group):
        load = Load(stage, group, ROWS_PER_FAULT * len(faults))
        with case(f"a pause and {kills // 2} kills inside the snapshot: 0 lost, 0 twice"):
            for fault in faults:
                load.disturb(fault, lambda offset: "milena_row_0" in offset)
            load.judge()

        with case(f"a pause and {kills // 2} kills inside a transaction: 0 lost, 0 twice"):
            stage.set_batches(load.rest, "stock", 2)
            stage.sql("update stock set version = version + 1")
            for fault in faults:
                load.disturb(fault, lambda offset: offset["messageType"] == "UPDATE")
            load.judge()

        with case("the snapshot of a table without a key continues after a stop"):
            keyless(stage, load.rest)


class Load:
    """A table in which each update counts the version of its row up."""

    def __init__(self, stage: Stage, group: Sequence[workers.Worker], rows: int):
        self.stage, self.group, self.rest, self.rows, self.chance = stage, group, group[0].rest, 0, random.Random(1)
        stage.sql('create table stock (name text collate "und-x-icu", id int, version int, primary key (name, id))')
        self.insert(rows)
        settings = {"max.batch.size": "2", "exactly.once.support": "required", "provide.transaction.metadata": "true"}
        self.rest.call("POST", "/connectors", stage.connector("stock", settings))

    def insert(self, count: int) -> None:
        self.stage.sql(f"insert into stock select {KEY}, n, 0 from generate_series({self.rows + 1}, {self.rows + count}) n")
        self.rows += count

    def disturb(self, fault: str, is_inside: Callable[[Any], bool]) -> None:
        self.stage.await_more(TOPIC, self.chance.randrange(50, 100))
        owner = self.rest.statuses("stock")[-1]["worker_id"]
        survivor, victim = sorted(self.group, key=lambda worker: worker.id == owner)
        self.rest = survivor.rest
        if fault == "kill":
            victim.kill()
            self.change(is_inside)
            victim.start()
            return
        with victim.paused():
            self.change(is_inside)
            self.stage.await_more(TOPIC, 20)

    def change(self, is_inside: Callable[[Any], bool]) -> None:
        """Changes rows on both sides of the snapshot's place, while no task runs."""
        offset = json.loads(self.stage.read("pair-offset")[-1])
        true(is_inside(offset), f"the fault has come too late, at {offset}")
        self.insert(10)
        some = lambda count: f"id in {tuple(self.chance.sample(range(self.rows), count))}"
        first, last = (f"name = (select {end}(name) from stock)" for end in ("min", "max"))
        self.stage.sql(f"""update stock set version = version + 1 where {some(20)} or {first}; delete from stock where {some(3)};
            update stock set name = 'z' || name where {first}; update stock set name = '0' || name where {last}""")

    def judge(self) -> None:
        """Applies the events to an empty table. Each must fit the row before it, and the result must be the database's table."""
        self.stage.set_batches(self.rest, "stock", 1000)
        self.insert(1)
        self.stage.sql(f"update stock set name = 'zzzz' || id where id = {self.rows}")
        self.stage.await_text(self.rest, "stock", TOPIC, f"zzzz{self.rows}")
        table: dict[tuple[str, int], int] = {}
        deleted, counts = set(), dict[int, int]()
        for event in self.stage.events("stock"):
            row, transaction = event["after"] or event["before"], event["source"]["txId"]
            key = (row["name"], row["id"])
            true(key not in deleted, f"an event after the delete of {key}")
            if event["op"] == "d":
                table.pop(key, None)
                deleted.add(key)
            else:
                equal(table.get(key), row["version"] - 1 if event["op"] == "u" else None, f"the version before {event}")
                table[key] = row["version"]
            if event["op"] != "r":
                counts[transaction] = counts.get(transaction, 0) + 1
                equal(event["transaction"]["total_order"], counts[transaction], "the number within the transaction")
        found = sorted(f"{name}|{number}|{version}" for (name, number), version in table.items())
        equal(found, sorted(self.stage.sql("select * from stock")), "the table")
        marks = self.stage.read("stock.transaction")
        equal(len(set(marks)), len(marks), "the different begins and ends")


def keyless(stage: Stage, api: rest.Rest) -> None:
    rows = 3 * ROWS_PER_FAULT
    stage.sql(f"create table heap as select generate_series(1, {rows}) id")
    api.call("POST", "/connectors", stage.connector("heap", {"max.batch.size": "1", "transaction.boundary": "connector"}))
    stage.await_more("heap.public.heap", 20)
    api.change("heap", "stop")
    true(0 < len(stage.events("heap")) < rows, "the stop has missed the snapshot")
    stage.set_batches(api, "heap", 1000)
    stage.await_text(api, "heap", "heap.public.heap", '"snapshot":"last"')
    equal([each["after"]["id"] for each in stage.events("heap")], list(range(1, rows + 1)), "the rows")


def without_transactions(stage: Stage) -> None:
    """Such a worker has smaller batches, which divide the snapshot and the transactions."""
    name, rows = "loose", 1000
    insert = lambda turn: stage.sql(f"insert into {name} select {turn * rows} + generate_series(0, {rows - 1})")
    ids = lambda: [each["after"]["id"] for each in stage.events(name)]
    settings = {"exactly.once.source.support": "disabled", "session.timeout.ms": 3000, "heartbeat.interval.ms": 300}
    with case("without exactly once, a stop repeats no row, and a kill loses none"), stage.new_worker(name, settings) as worker:
        await_turns = lambda turns: worker.rest.wait_until(name, lambda: len(set(ids())) == turns * rows, "all rows")
        stage.sql(f"create table {name} (id int primary key)")
        insert(0)
        worker.rest.create(stage.connector(name))
        await_turns(1)
        insert(1)
        worker.rest.change(name, "stop")
        worker.rest.change(name, "resume")
        await_turns(2)
        equal(ids(), list(range(2 * rows)), "the rows")
        insert(2)
        worker.kill()
        worker.start()
        await_turns(3)
