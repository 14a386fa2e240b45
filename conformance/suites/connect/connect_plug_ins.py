"""Plug-ins as child processes: which programs run, the examples in Python, and programs that misbehave."""

import contextlib
import json
import os
import pathlib
import re
import secrets
import shutil
import sqlite3
import sys
from typing import Any

from harness import processes
from harness.checks import case, equal, search, true
from harness.clients import kcat, wire
from harness.connect import workers
from harness.nodes.brokers import ROOT, Node
from suites.connect.parts import files, plain
from suites.connect.relays import children
from suites.connect.relays.relay import Relay, await_line, source
from suites.connect.sinks.load import SETTINGS
from suites.connect.sinks.pipe import JSON, NODE, TOLERANT, Bench, of_page

PAGE = "connect-plug-ins.md"
EXAMPLES = ROOT / "connect/connectors/plug-ins/python"
VARIABLES = {"PATH": f"{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}", "PHRASE": children.PHRASE}


def run(world: Any) -> None:
    with world.Node(overrides=NODE) as node:
        install(node.scratch / "plugins")
        settings = {"plugin.path": "plugins, missing,", "offset.flush.interval.ms": 300, "session.timeout.ms": 6000}
        with plain.worker(node, settings | children.PROVIDER, CONNECT_TOKEN=secrets.token_hex(16), **VARIABLES) as worker:
            classes(Bench(node, worker))
            examples(Bench(node, worker))
            children.play(Bench(node, worker))
            worker.stop()
        faults(world, node)


def install(path: pathlib.Path) -> None:
    shutil.copytree(EXAMPLES, path / "readings")
    shutil.copy(EXAMPLES / "protocol.py", path)
    for kind in ("Source", "Sink"):
        shutil.copy(pathlib.Path(children.__file__).with_name("unruly.py"), path / f"milena-plugin-{kind}")
    spec = lambda version, name: json.dumps({"id": 1, "result": {"protocol": version, "class": name, "kind": "sink"}})
    scripts = dict.fromkeys(["start.sh", "readings/driver.jar", "../milena-plugin-outside"], f"touch {path}/started")
    scripts["milena-plugin-broken"] = "exit 9"
    for version, name in ((1, "Shell"), (2, "Future"), (1, "FileStreamSink")):
        scripts[f"milena-plugin-{name} $(a b)"] = f"echo '{spec(version, name)}' >/dev/fd/3"
    for name, script in scripts.items():
        (path / name).write_text(f"#!/bin/sh\n{script}\n")
        (path / name).chmod(0o755)
    (path / "milena-plugin-link").symlink_to("../milena-plugin-outside")


def classes(bench: Bench) -> None:
    rest, sink = bench.worker.rest, of_page(PAGE, "readings-out", {})
    with case("the plug-ins are listed, and the log says why others are left out"):
        kinds = {each["class"]: each["type"] for each in rest.call("GET", "/connector-plugins")}
        equal([kinds.get(name) for name in ("example.ReadingsSource", "Shell", "Future")], ["source", "sink", None], "the kinds")
        for words in ("exit status: 9", "only the protocol 1", "FileStreamSink exists already", "leads out of plugin.path"):
            await_line(bench.worker, words)

    with case("validation and the form have the keys of the spec"):
        config = {"name": "a", "connector.class": "ReadingsSource", "batch.size": "0", "topik": "a"}
        rows = rest.call("PUT", "/connector-plugins/ReadingsSource/config/validate", config)["configs"]
        equal([row["value"]["name"] for row in rows if row["value"]["errors"]], ["directory", "batch.size"], "errors")
        search("batch.size", plain.milena(bench.node, "connector", "plugins", "ReadingsSource", "--connect", bench.worker.id))

    bench.refuses(sink, {"connector.class": "../milena-plugin-outside", "database": "../outside"})
    bench.remarks(sink, {"plugin.path": ".", "topik": "a"})
    bench.refuses({"connector.class": "FileStreamSink"}, {"file": "plugins/protocol.py"})
    with case("no other program has run"):
        true(not (bench.node.scratch / "plugins/started").exists(), "a program has run")


def examples(bench: Bench) -> None:
    sensors, database = bench.node.scratch / "sensors", bench.node.scratch / "readings.db"
    sensors.mkdir()
    files.append(sensors / "hall.readings", ["21"])
    with case("the example source gives the answers on the page"):
        text = (ROOT / "docs" / PAGE).read_text().replace("\n    ", "").replace("/data/sensors", str(sensors))
        program = EXAMPLES / "milena-plugin-readings-source.py"
        requests = "".join(re.findall(r"(?m)^→ (.*\n)", text)).encode()
        answers = processes.run(["sh", "-c", '"$0" -B "$1" 3>&1', sys.executable, program], requests).splitlines()
        true(answers, "the page has no requests")
        equal(list(map(json.loads, answers)), list(map(json.loads, re.findall(r"(?m)^← (.*)", text))), "the answers")

    sink = of_page(PAGE, "readings-out", {})
    with bench.pipe("readings", sink), source(bench, "readings-in", of_page(PAGE, "readings-in", {})) as pipe:
        with case("the examples of the page bring typed records from files into a table, also from a new file"):
            pipe.rest.wait_until(pipe.name, lambda: stored(database) == [21], "the first row")
            equal(json.loads(plain.values(bench.node, "readings", 1)[0])["schema"]["fields"][1]["type"], "int64", "the type")
            files.append(sensors / "roof.readings", [str(2**63 - 1)])
            pipe.rest.wait_until(pipe.name, lambda: stored(database) == [21, 2**63 - 1], "the second row")

        with case("a record that does not fit its schema fails the source"):
            files.append(sensors / "roof.readings", [str(2**63)])
            search("record 0: .* not a valid int64", pipe.rest.await_trace(pipe.name, "FAILED"))

        with case("a file that has become shorter fails the source"):
            (sensors / "roof.readings").write_text("")
            pipe.restart()
            search("has become shorter", pipe.rest.await_trace(pipe.name, "FAILED"))

    reading = lambda value: {"sensor": "a", "value": value}
    with bench.pipe("mixed", sink | JSON | TOLERANT) as pipe:
        with case("a sink waits for its target, which milena why names; a rejected record is a dead letter"):
            with contextlib.closing(sqlite3.connect(database)) as other:
                other.execute("begin exclusive")
                pipe.send(("a", reading(1)), ("b", reading("x")), ("c", None), ("d", reading(2)))
                pipe.waits_for("database is locked")
            pipe.deliver()
            equal((stored(database)[:3], pipe.dead_keys()), ([1, 2, 21], ["b", "c"]), "the rows and the dead letters")

        with case("without tolerance, a rejected record fails the sink"):
            pipe.restart({"errors.tolerance": "none"})
            pipe.send(("e", reading("x")))
            pipe.fails("not a reading")


def faults(world: Any, node: Node) -> None:
    settings = SETTINGS | {"plugin.path": "plugins/readings", "exactly.once.source.support": "enabled"}
    group, directory = [plain.worker(node, settings, **VARIABLES) for _ in range(2)], node.scratch / "numbers"
    directory.mkdir()

    def feed(numbers: range) -> None:
        for half in range(2):
            files.append(directory / f"{half}.readings", map(str, numbers[half::2]))

    relay = Relay(node, group, feed, lambda: stored(node.scratch / "numbers.db"))
    relay.grow()
    wire.create_topic(node.port, "relay", 1, {})
    exact = {"exactly.once.support": "required", "transaction.boundary": "interval", "transaction.boundary.interval.ms": "700"}
    committed = {"consumer.override.isolation.level": "read_committed"}
    with workers.running(group):
        relay.create(
            of_page(PAGE, "readings-in", {}) | exact | {"directory": "numbers", "topic": "relay", "tasks.max": "2"},
            of_page(PAGE, "readings-out", {}) | committed | {"database": "numbers.db", "topics": "relay"},
        )
        relay.disturb(kills=world.amount(100, 2), pauses=world.amount(10, 1))
        with case("0 numbers are lost, and 0 are there twice"):
            equal(relay.arrived(), list(range(relay.count)), "the rows")
            aborted = len(kcat.consume(node, "relay", "-X", "isolation.level=read_uncommitted")) - relay.count
            print(f"       {relay.count} records, and {aborted} aborted", flush=True)
            true(aborted > 0, "no fault has hit uncommitted records")


def stored(database: pathlib.Path) -> list[int]:
    """The sorted values in the table of the example sink."""
    with contextlib.closing(sqlite3.connect(database, timeout=60)) as connection:
        if not connection.execute("select * from sqlite_master").fetchall():
            return []
        return [value for (value,) in connection.execute("select value from readings order by 1")]
