"""The example of the page, routes, branches, format versions and merged manifests."""

from harness.checks import case, equal, search, true
from harness.connect.rest import path_of
from harness.nodes import brokers
from suites.connect.iceberg.house import CREATE, URI, House


def run(house: House) -> None:
    with case("the settings of the page fill a table"):
        text = search(r"(?s)```text\n(.*?)```", (brokers.ROOT / "docs/connect-iceberg.md").read_text())[1]
        config = dict(line.split("=", 1) for line in text.splitlines())
        here = {key: value for key, value in house.sink().items() if key == URI or ".s3." in key}
        house.grow("orders")
        house.copy(config["name"], "orders", config | here)
        equal(house.reader.load_table("shop.orders").scan().to_arrow()["id"].to_pylist(), [0, 1, 2], "the rows")
    routes(house)
    snapshots(house)


def routes(house: House) -> None:
    names = ["db.Red", "db.deep.blue", "db.red", "db.../up"]
    house.produce("routed", [{"id": at, "to": {"name": name}} for at, name in enumerate(names)])
    field = {"iceberg.tables.route-field": "to.name"}
    with case("patterns choose no, one or several tables"):
        patterns = {"iceberg.table.db.reds.route-regex": ".*ed", "iceberg.table.db.lower.route-regex": "[a-z.]*"}
        house.copy("patterns", "routed", house.sink("reds", "lower") | field | patterns)
        equal([house.ids("reds"), house.ids("lower")], [[0, 2], [1, 2]], "the rows")

    dynamic = house.sink() | field | {"iceberg.tables.dynamic-enabled": "true"}
    with case("a field names the table; a missing table or a path makes the record bad"):
        house.fails("missing", "routed", dynamic | {CREATE: "false"}, "db.red: the table does not exist")
        house.fails("dynamic", "routed", dynamic, "must be NAMESPACE.TABLE")
        equal([house.ids("red"), house.ids("deep.blue")], [[0, 2], [1]], "the rows")

    house.produce("late", [{"id": 0, "to": {"name": "db.late"}}] * 3)
    with (
        case("a table that was missing gets the records that follow its creation"),
        house.connector("late", "late", dynamic | {CREATE: "false", "errors.tolerance": "all"}),
    ):
        house.await_end("late", "late")
        house.create("late", {"id": "long", "to": "string"})
        house.produce("late", [{"id": 1, "to": {"name": "db.late"}}])
        house.await_end("late", "late")
        equal(house.ids("late"), [1], "the rows")

    with (
        case("a reset finds the tables that records have named"),
        house.connector("dynamic", "routed", dynamic | {"errors.tolerance": "all"}),
    ):
        house.await_end("dynamic", "routed")
        house.rest.change("dynamic", "stop")
        house.rest.call("DELETE", path_of("dynamic", "offsets"))
        house.rest.change("dynamic", "resume")
        house.await_end("dynamic", "routed")
        equal([house.ids("red"), house.ids("deep.blue")], [[0, 0, 2, 2], [1, 1]], "the rows")


def snapshots(house: House) -> None:
    for version in "123":
        name = f"v{version}"
        with case(f"format {version}: merged manifests keep files, snapshots, sequence numbers and row ids"):
            house.create(name, {"id": "long"}, properties={"format-version": version, "commit.manifest.min-count-to-merge": "3"})
            house.produce(name, [])
            with house.connector(name, name, house.sink(name)):
                for _ in range(7):
                    house.grow(name, 1)
                    house.await_end(name, name)
                house.has_each_once(name)
            table = house.table(name)
            manifests = table.current_snapshot().manifests(table.io)
            true(len(manifests) <= 3, f"there are {len(manifests)} manifests")
            entries = [entry for manifest in manifests for entry in manifest.fetch_manifest_entry(table.io)]
            numbers = lambda some: sorted((it.snapshot_id, it.sequence_number) for it in some)
            equal(numbers(entries), numbers(table.snapshots()), "the origins of the files")
            equal(table.current_snapshot().summary["total-records"], "7", "the total")
            equal(len(files := house.planned_by_java(name)), 7, "the files in Java")
            if version == "3":
                equal(sorted(file["first-row-id"] for file in files)[:3], [0, 1, 2], "the ids of the first rows")

    with case("another writer and the sink take turns, before and after an upgrade of the format"):
        for version in (1, 2):
            table = house.table("v1")
            table.transaction().upgrade_table_version(version).commit_transaction()
            table.append(table.scan("id = 0", limit=1).to_arrow())
            house.grow("v1", 1)
            house.copy("v1", "v1", house.sink("v1"))
        equal(house.ids("v1"), [0, 0, *range(9)], "the rows")

    with case("a branch begins at main, and keeps its retention"):
        table = house.table("v2")
        table.manage_snapshots().create_branch(table.current_snapshot().snapshot_id, "kept", min_snapshots_to_keep=5).commit()
        for branch in ("kept", "new"):
            house.copy(branch, "orders", house.sink("v2") | {"iceberg.table.db.v2.commit-branch": branch})
        table.refresh()
        equal([len(table.scan().use_ref(it).to_arrow()) for it in ("main", "kept", "new")], [7, 10, 10], "the rows")
        equal(table.refs()["kept"].min_snapshots_to_keep, 5, "the retention")
