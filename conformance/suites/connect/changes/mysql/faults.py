"""Workers are killed inside a snapshot and inside transactions, while the rows and the columns of the table change."""

import json
import random
from collections.abc import Callable, Sequence
from typing import Any

from harness.checks import equal, true
from harness.connect import workers
from suites.connect.changes.mysql.stage import Stage

TOPIC = "stock.shop.stock"
# Many times the rows that a task sends before a fault hits it.
ROWS_PER_FAULT = 600
# The order of these keys in the table is not that of their bytes.
KEY = "concat(elt(n % 2 + 1, 'á', 'B'), left(sha2(n, 256), 32))"


def play(stage: Stage, kills: int) -> None:
    group = [stage.new_worker("pair", {"session.timeout.ms": 3000, "heartbeat.interval.ms": 300}) for _ in range(2)]
    with workers.running(group):
        load = Load(stage, group, ROWS_PER_FAULT * (kills // 2 + 1))
        with stage.case(f"{kills // 2} kills inside the snapshot: 0 lost, 0 twice"):
            for _ in range(kills // 2):
                load.kill(lambda offset: offset.get("milena_row", "[]") != "[]")
            load.judge()

        with stage.case(f"{kills // 2} kills inside a transaction: 0 lost, 0 twice"):
            stage.set_batches(load.rest, "stock", 2)
            # Each statement has its own event, and a batch ends only between events.
            keys = (row.split("|") for row in stage.sql("select hex(name), id from stock"))
            stage.sql(
                "begin;"
                + "".join(
                    f"update stock set version = version + 1 where name = _utf8mb4 x'{name}' and id = {id};" for name, id in keys
                )
                + "commit"
            )
            for _ in range(kills // 2):
                load.kill(lambda offset: "row" in offset)
            load.judge()


class Load:
    """A table in which each update counts the version of its row up."""

    def __init__(self, stage: Stage, group: Sequence[workers.Worker], rows: int):
        self.stage, self.group, self.rest, self.rows, self.chance = stage, group, group[0].rest, 0, random.Random(1)
        stage.sql(
            "create table stock (name varchar(200) collate utf8mb4_general_ci, id int, version int, x0 int, "
            "primary key (name, id))"
        )
        self.insert(rows)
        self.turn = 0
        settings = {"max.batch.size": "2", "exactly.once.support": "required", "provide.transaction.metadata": "true"}
        self.rest.call("POST", "/connectors", stage.connector("stock", settings))

    def insert(self, count: int) -> None:
        self.stage.sql(
            f"insert into stock (name, id, version) "
            f"select {KEY}, n, 0 from {self.stage.numbers(self.rows + 1, self.rows + count)}"
        )
        self.rows += count

    def kill(self, is_inside: Callable[[Any], bool]) -> None:
        """Changes rows on both sides of the snapshot's place, while no task runs."""
        self.stage.await_more(TOPIC, self.chance.randrange(50, 100))
        owner = self.rest.statuses("stock")[-1]["worker_id"]
        survivor, victim = sorted(self.group, key=lambda worker: worker.id == owner)
        self.rest = survivor.rest
        victim.kill()
        offset = json.loads(self.stage.read("pair-offset")[-1])
        true(is_inside(offset), f"the fault has come too late, at {offset}")
        self.insert(10)
        some = lambda count: f"id in {tuple(self.chance.sample(range(self.rows), count))}"
        self.turn += 1
        self.stage.sql(f"""update stock set version = version + 1 where {some(20)}; delete from stock where {some(3)};
            alter table stock change x{self.turn - 1} x{self.turn} int {"first" if self.turn % 2 else "after version"};
            update stock set name = concat('z', name) order by name limit 1;
            update stock set name = concat('0', name) order by name desc limit 2""")
        victim.start()

    def judge(self) -> None:
        """Applies the events to an empty table. Each must fit the row before it, and the result must be the database's table."""
        self.stage.set_batches(self.rest, "stock", 1000)
        self.insert(1)
        self.stage.sql(f"update stock set name = concat('zzzz', id) where id = {self.rows}")
        self.stage.await_text(self.rest, "stock", TOPIC, f"zzzz{self.rows}")
        table: dict[tuple[str, int], int] = {}
        counts = dict[str, int]()
        for event in self.stage.events("stock"):
            row = event["after"] or event["before"]
            key = (row["name"], row["id"])
            if event["op"] == "d":
                table.pop(key, None)
            else:
                equal(table.get(key), row["version"] - 1 if event["op"] == "u" else None, f"the version before {event}")
                table[key] = row["version"]
            if event["op"] != "r":
                transaction = event["transaction"]["id"]
                counts[transaction] = counts.get(transaction, 0) + 1
                equal(event["transaction"]["total_order"], counts[transaction], "the number within the transaction")
        found = sorted(f"{name}|{number}|{version}" for (name, number), version in table.items())
        equal(found, sorted(self.stage.sql("select name, id, version from stock")), "the table")
        marks = self.stage.read("stock.transaction")
        equal(len(set(marks)), len(marks), "the different begins and ends")
