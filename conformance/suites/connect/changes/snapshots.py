"""Incremental snapshots, with any of the three databases: by the command, by a table and by a topic, while rows change."""

import json
import random
import re
from concurrent.futures import ThreadPoolExecutor

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat, wire
from harness.nodes.brokers import Milena
from suites.connect.changes.stage import AnyStage
from suites.connect.parts import plain

ROWS = 3000
SMALL = {"snapshot.mode": "no_data", "incremental.snapshot.chunk.size": "20"}


def play(stage: AnyStage) -> None:
    for check in (while_rows_change, by_signals, refusals, added_table, renamed_secret, shared_topic):
        with stage.case(str(check.__doc__)):
            check(stage)


def ask(stage: AnyStage, name: str, *words: str) -> None:
    stage.rest.wait_until(name, lambda: stage.rest.offsets(name)["offsets"], "the first offset")
    plain.milena(stage.node, "connector", "snapshot", name, *words, "--connect", f"http://{stage.worker.id}")


def while_rows_change(stage: AnyStage) -> None:
    """a table that was added later gets its rows, over restarts and changes, and no row goes back"""
    stage.sql("create table late (name varchar(40), id int, version int, primary key (name, id))")
    stage.sql(f"insert into late select concat(substring('aBé', n % 3 + 1, 1), n % 50, '-x'), n, 0 from {stage.numbers(1, ROWS)}")
    chance, is_done = random.Random(1), False

    def change() -> None:
        while not is_done:
            some = lambda count: f"id in {tuple(chance.sample(range(ROWS), count))}"
            stage.sql(f"update late set version = version + 1 where {some(60)};" * 5 + f"delete from late where {some(2)}")

    with stage.following("late", SMALL), ThreadPoolExecutor() as pool:
        ask(stage, "late", f"{stage.schema}.la.*")
        changing = pool.submit(change)
        try:
            for _ in range(3):
                stage.rest.change("late", "stop")
                stage.rest.change("late", "resume")
            # A restart forgets the notice of a snapshot that has ended before it.
            stage.rest.wait_until("late", lambda: any(it["op"] == "r" for it in stage.events("late")), "the snapshot begins")
            stage.rest.wait_until("late", lambda: "milena_snapshots" not in str(stage.rest.offsets("late")), "it ends")
        finally:
            is_done = True
        changing.result()
        stage.sql("insert into late values ('the end', 0, 0)")
        stage.await_text(stage.rest, "late", f"late.{stage.schema}.late", "the end")
        table, read = dict[int, int](), set()
        for event in stage.events("late"):
            row = event["after"] or event["before"]
            if event["op"] == "d":
                table[row["id"]] = 2**31
                continue
            true(table.get(row["id"], 0) <= row["version"], f"{event} is older than an earlier record")
            true(event["op"] != "r" or (event["source"]["snapshot"] == "incremental" and row["id"] not in read), f"{event} twice")
            read |= {row["id"]} if event["op"] == "r" else set()
            table[row["id"]] = row["version"]
        equal(
            {f"{id}|{version}" for id, version in table.items() if version < 2**31},
            set(stage.sql("select id, version from late")),
            "the table",
        )
        ask(stage, "late", f"{stage.schema}.late")
        stage.await_notice("late", "is complete")
        metrics = stage.rest.ask("GET", "/metrics").body.decode()
        for name in ("lag_seconds", "log_unread_bytes", "log_retained_bytes", "snapshot_tables"):
            true(re.search(rf'^milena_connect_source_{name}{{connector="late"', metrics, re.MULTILINE), f"the metric {name}")


def by_signals(stage: AnyStage) -> None:
    """Debezium's signals in a table and in a topic begin snapshots, with their conditions"""
    stage.sql("create table signals (id varchar(42) primary key, type varchar(32), data varchar(2048))")
    stage.sql(f"create table asked (id int primary key); insert into asked select n from {stage.numbers(1, 5)}")
    table = f"{stage.schema}.asked"
    data = lambda condition: {
        "data-collections": [table],
        "additional-conditions": [{"data-collection": table, "filter": condition}],
    }
    wire.create_topic(stage.node.port, "signals", 1, {})
    channels = {
        "signal.enabled.channels": "source,kafka",
        "signal.kafka.topic": "signals",
        "signal.data.collection": f"{stage.schema}.signals",
    }
    with stage.following("asked", SMALL | channels):
        stage.rest.wait_until("asked", lambda: "signal_offset" in str(stage.rest.offsets("asked")), "the place in the topic")
        stage.sql(f"insert into signals values ('1', 'execute-snapshot', '{json.dumps(data('id < 3'))}')")
        equal(stage.story("asked", 2), "r1 r2", "the events")
        signal = json.dumps({"type": "execute-snapshot", "data": data("id = 5")})
        kcat.run(stage.node, "-P", "-t", "signals", "-K", "|", stdin=f"other|{signal}\nasked|{signal}\n".encode())
        stage.story("asked", 3)
        stage.rest.change("asked", "stop")
        stage.rest.change("asked", "resume")
        stage.sql("insert into asked values (6)")
        equal(stage.story("asked", 4), "r1 r2 r5 c6", "the events after a restart")


def added_table(stage: AnyStage) -> None:
    """a table that is added to the lists gets its earlier rows"""
    stage.sql("create table joined (id int primary key); insert into joined values (7)")
    with stage.following("founder"):
        stage.story("founder", 1)
        stage.rest.call("PATCH", "/connectors/founder/config", {"table.include.list": f"{stage.schema}.(founder|joined)"})
        stage.await_text(stage.rest, "founder", f"founder.{stage.schema}.joined", '"after":{"id":7}')
        equal(stage.story("founder", 1), "r1", "the events of the first table")


def renamed_secret(stage: AnyStage) -> None:
    """a masked column is not published under a new name"""
    mask = lambda column: {"column.mask.with.3.chars": f"{stage.schema}.masked.{column}"}
    with stage.following("masked", mask("item")):
        stage.story("masked", 1)
        stage.sql("alter table masked rename column item to pin; insert into masked values (2, 'secret')")
        stage.rest.await_trace("masked", "FAILED")
        stage.rest.call("PATCH", "/connectors/masked/config", mask("(item|pin)"))
        processes.wait_until(lambda: len(stage.events("masked")) > 1, 60, "the new row", pause=0.3)
        equal([each["after"].get("pin") for each in stage.events("masked")], [None, "***"], "the values")


def shared_topic(stage: AnyStage) -> None:
    """two tables do not share a topic"""
    stage.sql("create table twin$ (id int primary key); create table twin_ (id int primary key); insert into twin_ values (1)")
    with stage.following("twins", {"table.include.list": f"{stage.schema}.twin[$_]"}):
        true("both have the topic" in stage.rest.await_trace("twins", "FAILED"), "the cause")


def refusals(stage: AnyStage) -> None:
    """a snapshot that cannot be taken is named, and the stream goes on"""
    stage.sql("create table bare (id int); create table keyed (id int primary key)")
    with stage.following("keyed", SMALL | {"table.include.list": f"{stage.schema}.(bare|keyed)"}):
        for words, notice in [
            ([f"{stage.schema}.bare"], "no primary key"),
            ([f"{stage.schema}.other"], "no captured table"),
            ([f"{stage.schema}.keyed", "--condition", "missing = 1"], "missing"),
        ]:
            stage.rest.wait_until("keyed", lambda: stage.rest.offsets("keyed")["offsets"], "the first offset")
            command = [
                "connector",
                "snapshot",
                "keyed",
                *words,
                "-b",
                stage.node.bootstrap,
                "--connect",
                f"http://{stage.worker.id}",
            ]
            done = processes.finish([Milena.binary(), *command])
            true(done.returncode != 0 and notice in done.stderr.decode(), done.stderr.decode())
        why = processes.finish(
            [Milena.binary(), "why", "connector", "keyed", "-b", stage.node.bootstrap, "--connect", f"http://{stage.worker.id}"]
        )
        true(b"is given up" in why.stdout, why.stdout.decode())
        stage.sql("insert into keyed values (1)")
        equal(stage.story("keyed", 1), "c1", "the events")
