"""What does not reach a table, or vanishes from it, is a bad record or shows in the status."""

import json

from harness.checks import case, equal, true
from harness.connect import workers
from harness.connect.rest import path_of
from harness.services.iceberg_catalog import Gate
from suites.connect.iceberg.house import DROPPING_FIELDS, EVOLVING, URI, House
from suites.connect.iceberg.offsets import set_offset
from suites.connect.parts import plain

ROUTED = {"iceberg.tables.route-field": "to"}
DYNAMIC = ROUTED | {"iceberg.tables.dynamic-enabled": "true"}


def run(house: House, worker: workers.Worker) -> None:
    drops(house)
    refusals(house)
    commits(house, worker)


def await_notice(house: House, name: str, text: str) -> None:
    house.rest.wait_until(name, lambda: text in json.dumps(house.rest.statuses(name)), f"the notice `{text}`")


def drops(house: House) -> None:
    for name, value, cause in (
        ("rounded", {"part": 1 / 3}, "does not fit the type float; milena.rounding=approximate"),
        ("truncated", {"at": "1970-01-01T00:00:00.000000001Z"}, "does not fit the type timestamptz"),
        ("unmatched", {"other": 1}, "evolve-schema-enabled"),
        ("deleted", None, "TombstoneHandler"),
    ):
        with case(f"a record is bad if the table would lose a part of it: {name}"):
            house.create(name, {"id": "long", "part": "float", "at": "timestamptz"})
            house.produce(name, [value])
            house.fails(name, name, house.sink(name), cause)

    name = "narrow"
    house.create(name, {"id": "long"})
    house.produce(name, [{"id": 0, "to": "here"}, {"to": "there"}])
    config = house.sink(name) | ROUTED | DROPPING_FIELDS | {f"iceberg.table.db.{name}.route-regex": "here"}
    with case("the status counts the fields and records that the settings drop"), house.connector(name, name, config):
        for text in ("1: fields without a column", "1: records that match no route-regex"):
            await_notice(house, name, f"dropped {text}")


def refusals(house: House) -> None:
    name = "picky"
    good = {"to": f"db.{name}"}
    bad = [{"to": "db.reserved"}, {"to": "db.unborn", "reserved": 1}, good | {"reserved": 1}]
    house.produce(name, [good | {"id": 0}, *bad, good | {"id": 1}])
    with Gate(house.catalog) as gate:
        gate.refused_word = "reserved"
        own = EVOLVING | {URI: gate.url, "errors.tolerance": "all"}
        with case("a record is bad if the catalog refuses the name of its table, its new table or its new column"):
            letters = {"errors.deadletterqueue.topic.name": "refused", "errors.deadletterqueue.topic.replication.factor": "1"}
            house.copy(name, name, house.sink() | own | DYNAMIC | letters)
            equal(house.ids(name), [0, 1], "the rows")
            equal(list(map(json.loads, plain.values(house.node, "refused", len(bad)))), bad, "the dead letters")

        with case("a refused name in the settings fails the task in spite of errors.tolerance"):
            house.fails("reserved", name, house.sink("reserved") | own, "db.reserved.*invalid name.*help: correct the table")


def commits(house: House, worker: workers.Worker) -> None:
    name = "undone"

    def append() -> None:
        house.produce(name, [{"id": house.counts[name], "to": f"db.{name}"}])
        house.await_end(name, name)

    def resume() -> None:
        house.rest.change(name, "resume")
        append()

    def stop_and_roll_back() -> None:
        house.rest.change(name, "stop")
        table = house.table(name)
        table.manage_snapshots().rollback_to_snapshot(table.current_snapshot().parent_snapshot_id).commit()

    def stop_and_drop() -> None:
        house.rest.change(name, "stop")
        house.reader.drop_table(f"db.{name}")

    house.produce(name, [])
    with house.connector(name, name, house.sink(name)):
        with case("a rewrite gives no warning, nor does a loss after which the offsets are set"):
            append()
            stop_and_drop()
            house.rest.call("DELETE", path_of(name, "offsets"))
            resume()
            table = house.table(name)
            table.overwrite(table.scan().to_arrow())
            append()
            stop_and_roll_back()
            set_offset(house, name, 2)
            resume()
            house.has_each_once(name)
            true(not any(name in line for line in worker.said("can be missing older records")), "the log has a warning")

        with case("a new task warns of a table that was rolled back, although another program has committed since"):
            append()
            stop_and_roll_back()
            table = house.table(name)
            table.overwrite(table.scan().to_arrow())
            resume()
            await_notice(house, name, f"db.{name}: the table was rolled back")
            equal(house.ids(name), [0, 1, 2, 3, 5], "the rows")

        with case("a new task warns of a table that was created again"):
            stop_and_drop()
            resume()
            await_notice(house, name, f"db.{name}: the table is new or was recreated")

    with (
        case("a running task warns of that also if records name their tables"),
        house.connector(name, name, house.sink() | DYNAMIC),
    ):
        append()
        house.reader.drop_table(f"db.{name}")
        append()
        await_notice(house, name, f"db.{name}: the table is new or was recreated")
