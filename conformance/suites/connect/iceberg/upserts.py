"""Rows by key: from plain records and tombstones, and from change events."""

import json
from typing import Any, cast

from harness.checks import case, equal, search
from harness.connect import lake_readers, workers
from harness.services.iceberg_catalog import Gate
from suites.connect.iceberg.house import CLASS, EVOLVING, INTERVAL, PARTITION_BY, URI, House
from suites.connect.iceberg.mirror import COLUMNS, ID_COLUMNS, MAINTENANCE, UPSERTS, Mirror, Row, live_files
from suites.connect.lake.site import struct, typed

UNAVAILABLE = "__debezium_unavailable_value"


def by_key(house: House, version: int) -> Mirror:
    mirror = Mirror(house, f"keyed{version}", partitions=3)
    config = {PARTITION_BY: "region", "tasks.max": "2", "iceberg.tables.auto-create-props.format-version": str(version)}
    with case(f"two tasks upsert and delete rows that change their partitions, in format version {version}"):
        mirror.change({7: None})
        with mirror.running(config):
            mirror.arrive()
            mirror.change({1: {"region": "north", "amount": 1}})
            mirror.check()
            for _ in range(10):
                mirror.churn(200, keys=500)
                mirror.check()
            mirror.wait_until(lambda: "replace" in mirror.operations(), "a compaction")
        mirror.check_with_duckdb()
        table = house.table(mirror.name)
        kinds = {(it.content.name, it.file_format.name) for snapshot in table.snapshots() for it in live_files(table, snapshot)}
        equal(kinds, {("DATA", "PARQUET"), ("POSITION_DELETES", "PARQUET" if version == 2 else "PUFFIN")}, "the kinds of files")
        equal(table.current_snapshot().summary["total-data-files"], str(len(list(table.scan().plan_files()))), "the summary")

    with case(f"new tasks rebuild the index from the table, in format version {version}"), mirror.running(config):
        mirror.churn(300, keys=500)
        mirror.check()
    return mirror


def event(operation: str, after: Row | None = None, before: Row | None = None) -> Row:
    return {"before": before, "after": after, "source": {"table": "t"}, "op": operation}


def events(house: House) -> None:
    mirror = Mirror(house, "events")

    def has(*rows: tuple[int, int, str]) -> None:
        mirror.rows = {row[0]: dict(zip(("id", "n", "text"), row, strict=True)) for row in rows}
        mirror.check()

    def update(key: int, n: int, text: str, operation: str = "u") -> tuple[int, Row]:
        return key, event(operation, {"id": key, "n": n, "text": text})

    with mirror.running({INTERVAL: "500", "unavailable.value.placeholder": "same"}):
        with case("change events insert, update and delete; the record's key outranks a filled `before`"):
            mirror.send([update(key, 0, f"long {key}", "r") for key in range(4)])
            mirror.arrive()
            mirror.send([update(1, 1, "new"), (2, event("d", before={"id": 0})), (2, None), update(4, 0, "long 4", "c")])
            has((0, 0, "long 0"), (1, 1, "new"), (3, 0, "long 3"), (4, 0, "long 4"))

        with case("an unchanged TOAST value comes from the table or from the same commit, and a missing one is reported"):
            changes = [(0, 1, UNAVAILABLE), (0, 2, UNAVAILABLE), (1, 2, "newer"), (1, 3, "same"), (3, 1, UNAVAILABLE)]
            mirror.send(update(*it) for it in [*changes, (3, 2, "short"), (9, 1, UNAVAILABLE)])
            has((0, 2, "long 0"), (1, 3, "newer"), (3, 2, "short"), (4, 0, "long 4"), (9, 1, UNAVAILABLE))
            mirror.wait_until(lambda: "dropped 1: unchanged TOAST" in json.dumps(house.rest.statuses(mirror.name)), "the notice")

        with case("a truncate event deletes the rows before it"):
            mirror.send([update(5, 0, "lost", "c"), (None, event("t")), update(1, 0, "kept", "c")])
            has((1, 0, "kept"))
            mirror.check_with_duckdb()

    mirror = Mirror(house, "renamed")
    with case("with key columns other than the record's key, `before` tells the former row"), mirror.running(ID_COLUMNS):
        mirror.send(({"pk": key}, event("c", {"id": key, "n": 0, "text": ""})) for key in (1, 2))
        mirror.arrive()
        moved = event("u", {"id": 3, "n": 1, "text": ""}, {"id": 1, "n": 0, "text": ""})
        mirror.send([({"pk": 1}, moved), ({"pk": 2}, event("d", before={"id": 2}))])
        has((3, 1, ""))


def routes(house: House) -> None:
    mirror = Mirror(house, "routed")
    config = (
        house.sink("routed") | UPSERTS | {"iceberg.tables.dynamic-enabled": "true", "iceberg.tables.route-field": "source.to"}
    )
    del config["iceberg.tables"]
    routed = lambda table, change: change | {"source": {"to": f"db.{table}"}}
    with case("change events keep several tables current, and each table's own rows decide the types of its columns"):
        mirror.send([(1, routed("prices", event("c", {"id": 1, "n": 10}))), (1, routed("counts", event("c", {"id": 1, "n": 1})))])
        mirror.send([(2, routed("prices", event("c", {"id": 2, "n": 10.5}))), (1, routed("prices", event("d")))])
        house.copy("routed", "routed", config)
        equal([house.rows(it) for it in ("prices", "counts")], [[{"id": 2, "n": 10.5}], [{"id": 1, "n": 1}]], "the rows")
        equal(str(house.table("counts").schema().find_type("n")), "long", "the type")

    mirror = Mirror(house, "rekeyed")
    with case("a primary key with a further column fails the task, until the settings name it"):
        rows = [{"id": 1, "tenant": tenant} for tenant in (1, 2)]
        mirror.send([(1, event("c", rows[0])), (rows[1], event("c", rows[1]))])
        for config in ({"errors.tolerance": "all"}, ID_COLUMNS):
            house.fails(
                "rekeyed", "rekeyed", house.sink("rekeyed") | UPSERTS | config, "other fields than the table's key columns"
            )
        with mirror.running({"iceberg.tables.default-id-columns": "id,tenant"}):
            mirror.arrive()
        equal(sorted(house.rows("rekeyed"), key=lambda it: it["tenant"]), rows, "the rows")

    mirror = Mirror(house, "fraction")
    with case("a later record with a fraction in its key does not prevent a new table"):
        mirror.send(({"id": key}, {"id": key}) for key in (1, 1.5, 2))
        house.copy("fraction", "fraction", house.sink("fraction") | UPSERTS | {"errors.tolerance": "all"})
        equal(house.rows("fraction"), [{"id": 1}, {"id": 2}], "the rows")

    with case("upserts from two topics into two tables need a route"):
        config = house.sink("one", "other") | UPSERTS | {"name": "crossed", "topics": "one,other"}
        checked = house.rest.call("PUT", f"/connector-plugins/{CLASS}/config/validate", config)
        search("several topics into several tables", json.dumps(checked))

    mirror = Mirror(house, "lookalike")
    with case("a plain row with a field op is no change event"), mirror.running({}):
        mirror.change({1: {"op": "c"}, 2: {"op": "t"}})
        mirror.check()


def omitted_partition(house: House) -> None:
    mirror, pyarrow = Mirror(house, "hive"), lake_readers.library("pyarrow")
    house.create(mirror.name, COLUMNS)
    with house.table(mirror.name).update_spec() as update:
        update.add_identity("region")
    table, manifests = house.table(mirror.name), lake_readers.library("pyiceberg.manifest")
    path, schema = house.node.scratch / "hive.parquet", table.schema().select("id", "amount").as_arrow()
    lake_readers.library("pyarrow.parquet").write_table(pyarrow.table({"id": [-1], "amount": [0]}, schema), path)
    file = manifests.DataFile.from_args(
        content=manifests.DataFileContent.DATA,
        file_path=f"file://{path}",
        file_format=manifests.FileFormat.PARQUET,
        partition=lake_readers.library("pyiceberg.typedef").Record("north"),
        record_count=1,
        file_size_in_bytes=path.stat().st_size,
    )
    file.spec_id = table.spec().spec_id
    with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
        append.append_data_file(file)
    mirror.rows[-1] = {"id": -1, "region": "north", "amount": 0}
    with case("compaction keeps the value of a partition column that an imported file omits"), mirror.running(ID_COLUMNS):
        for key in range(5):
            mirror.change({key: {"region": "north", "amount": key}})
            mirror.arrive()
        mirror.wait_until(lambda: "replace" in mirror.operations(), "a compaction")
        mirror.check()


def rejections(house: House) -> None:
    row = {"id": 1, "region": "north", "amount": 1}
    for name, partitions, version, config, record, cause in (
        ("unordered", 2, "2", ID_COLUMNS, (None, event("t")), "one topic with one partition"),
        ("keyless", 1, "2", ID_COLUMNS, (None, None), "a delete needs a key"),
        ("nullkey", 1, "2", ID_COLUMNS, (1, {"amount": 1}), "field id: a key column needs a value"),
        ("message", 1, "2", ID_COLUMNS, (1, event("m")), "must be c, r, u, d or t"),
        ("miskeyed", 1, "2", ID_COLUMNS, (2, row), "record key differs from the key columns"),
        ("unidentified", 1, "2", {}, (1, row), "no identifier fields.*default-id-columns"),
        ("ancient", 1, "1", ID_COLUMNS, (1, row), "format version 2 or 3"),
    ):
        with case(f"what upserts cannot do fails with its reason: {name}"):
            house.create(name, COLUMNS, properties={"format-version": version})
            Mirror(house, name, partitions).send([record])
            house.fails(name, name, house.sink(name) | UPSERTS | config, cause)
            equal(house.table(name).snapshots(), [], "the snapshots")


def grown(turn: int, key: int, text: str) -> object:
    """A record whose schema gets a nested field at turn 2, a wider one at turn 3, and a wider key at turn 4."""
    string = {"type": "string", "optional": True}
    inner = struct(a={"type": "int64" if turn > 2 else "int32"}, **({"b": string} if turn > 1 else {}))
    lists = {"items": {"type": "array", "items": inner}, "by": {"type": "map", "keys": {"type": "string"}, "values": inner}}
    schema, item = struct(id={"type": "int64" if turn > 3 else "int32"}, text=string, **lists), {"a": turn, "b": "b"}
    item = {field["field"]: item[field["field"]] for field in cast(Any, inner["fields"])}
    return typed(schema, {"id": key, "text": text, "items": [item], "by": {"k": item}})


def evolution(house: House) -> None:
    mirror, keys = Mirror(house, "growing"), {"key.converter": "StringConverter", "value.converter.schemas.enable": "true"}

    def expect(turn: int, key: int, text: str) -> None:
        item = {"a": turn, "b": "b" if turn > 1 else None}
        mirror.rows[key] = {"id": key, "text": text, "items": [item], "by": [("k", item)]}

    with (
        case("a plain key, a key column that widens, and new nested columns outlast a compaction"),
        mirror.running(EVOLVING | ID_COLUMNS | keys),
    ):
        mirror.send([(None, grown(0, 100, "long"))])
        for turn in range(1, 8):
            mirror.arrive()
            # The first row waits for its text while the second one changes the schema.
            mirror.send([(None, grown(turn - 1, 100, UNAVAILABLE)), (None, grown(turn, turn, "own"))])
            expect(turn - 1, 100, "long")
            expect(turn, turn, "own")
            if turn > 1:
                mirror.check()
        mirror.wait_until(lambda: "replace" in mirror.operations(), "a compaction")
        mirror.send([(2.0, None)])
        del mirror.rows[2]
        mirror.check()


def other_writers(house: House) -> None:
    mirror, pyarrow = Mirror(house, "shared"), lake_readers.library("pyarrow")
    house.create(mirror.name, COLUMNS)
    with mirror.running(ID_COLUMNS | {MAINTENANCE: "false"}):
        with case("an upsert replaces all rows that another engine has added with its key"):
            rows = [{"id": key, "region": "old", "amount": 0} for key in (1, 1, 2, 2, 3)]
            house.table(mirror.name).append(pyarrow.Table.from_pylist(rows))
            mirror.rows[3] = rows[-1]
            mirror.change({1: {"region": "new", "amount": 1}, 2: None, 4: {"region": "new", "amount": 4}})
            mirror.check()

        with case("keys are found after another engine has rewritten all files"):
            mirror.churn(100, keys=50)
            mirror.check()
            table = house.table(mirror.name)
            table.overwrite(table.scan().to_arrow().sort_by("amount"))
            mirror.churn(100, keys=50)
            mirror.check()

        with case("keys are found after a rollback has brought rows back"):
            earlier, rows_then = house.table(mirror.name).current_snapshot().snapshot_id, dict(mirror.rows)
            mirror.churn(100, keys=50)
            mirror.check()
            house.table(mirror.name).manage_snapshots().rollback_to_snapshot(earlier).commit()
            mirror.rows = rows_then
            mirror.churn(100, keys=50)
            mirror.check()


def zombie(house: House, worker: workers.Worker) -> None:
    mirror = Mirror(house, "haunted")
    house.create(mirror.name, COLUMNS)
    with Gate(house.catalog) as gate, mirror.running(ID_COLUMNS | {URI: gate.url, MAINTENANCE: "false"}):
        for point, status in (("before commit", 409), ("after commit", 200)):
            with case(f"a worker is killed {point}, and its request ends after later upserts of the same keys"):
                with gate.holding(point, mirror.name) as hold:
                    mirror.churn(50, keys=20)
                    mirror.wait_until(lambda: hold.sender, "a commit")
                    worker.kill()
                    worker.start()
                    mirror.churn(50, keys=20)
                    mirror.check()
                mirror.wait_until(lambda: hold.status, "the response of the catalog")
                equal(hold.status, status, "the response")
                mirror.check()


def index_on_disk(house: House) -> None:
    mirror, pyarrow, rows = Mirror(house, "large"), lake_readers.library("pyarrow"), 300_000
    house.create(mirror.name, {"id": "long", "amount": "long"})
    house.table(mirror.name).append(pyarrow.table({"id": range(rows), "amount": [0] * rows}))
    mirror.change({key: {"amount": 1} for key in range(0, rows, 1000)})
    config = ID_COLUMNS | {"milena.index.directory": "index"}
    with case("an index that outgrows its memory needs its directory, and leaves no file there"):
        search(
            "milena.index.directory", house.fails(mirror.name, mirror.name, house.sink(mirror.name) | UPSERTS | config, "index")
        )
        (house.node.scratch / "index").mkdir()
        with mirror.running(config):
            mirror.arrive()
            equal(list((house.node.scratch / "index").iterdir()), [], "the files")
        found = house.table(mirror.name).scan().to_arrow()
        equal((found.num_rows, sum(found["amount"].to_pylist())), (rows, len(mirror.rows)), "the rows and their sum")
