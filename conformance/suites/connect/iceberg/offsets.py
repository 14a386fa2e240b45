"""The offsets in a table, when the group, the table or the topic changes."""

import json

from harness import processes
from harness.checks import case, equal, search
from harness.connect.rest import path_of
from harness.services.iceberg_catalog import Gate
from suites.connect.iceberg.house import URI, House
from suites.connect.parts import plain

NAME = "moved"
PROPERTY = f"milena.offsets.{NAME}"


def run(house: House) -> None:
    def continues_with(expected: list[int]) -> None:
        house.rest.change(NAME, "resume")
        house.await_end(NAME, NAME)
        house.rest.change(NAME, "stop")
        equal(house.ids(NAME), sorted(expected), "the rows")

    lose_group = lambda: plain.milena(house.node, "group", "delete", f"connect-{NAME}")
    house.create(NAME, {"id": "long"})
    house.grow(NAME, 2)
    consumer = ["kcat", "-b", house.node.bootstrap, "-G", f"connect-{NAME}", "-X", "auto.offset.reset=earliest", "-e", NAME]
    processes.run(consumer)
    house.grow(NAME, 2)
    with Gate(house.catalog) as gate, house.connector(NAME, NAME, house.sink(NAME) | {URI: gate.url}):
        with case("a table without offsets continues where another program has left the group"):
            continues_with([2, 3])

        with case("the offsets outlive a rewrite by another writer, the expiry of their snapshots, and the group"):
            table = house.table(NAME)
            equal(table.current_snapshot().summary[PROPERTY], table.properties[PROPERTY], "the offsets in the snapshot")
            own = [it.snapshot_id for it in table.snapshots()]
            table.overwrite(table.scan().to_arrow())
            table.maintenance.expire_snapshots().by_ids(own).commit()
            lose_group()
            house.grow(NAME, 1)
            continues_with([2, 3, 4])

        with case("a commit that another writer overtakes is built again"):
            house.rest.change(NAME, "resume")
            with gate.holding("before commit", NAME) as hold:
                house.grow(NAME, 1)
                house.rest.wait_until(NAME, lambda: hold.sender, "a commit")
                house.table(NAME).delete("id = 2")
            continues_with([3, 4, 5])
            equal(hold.status, 409, "the answer of the catalog")

        with case("offsets that are set or reset by REST repeat records"):
            set_offset(house, NAME, 5)
            continues_with([3, 4, 5, 5])
            lose_group()
            house.rest.call("DELETE", path_of(NAME, "offsets"))
            continues_with([3, 4, 5, 5, *range(6)])

        with case("a table that is created again during a commit gets the records of that commit"):
            house.rest.change(NAME, "resume")
            with gate.holding("before commit", NAME) as hold:
                house.grow(NAME, 1)
                house.rest.wait_until(NAME, lambda: hold.sender, "a commit")
                house.reader.drop_table(f"db.{NAME}")
                house.create(NAME, {"other": "string", "id": "long"})
            continues_with([6])

        with case("a table that is ahead of its topic fails the task, and skips nothing"):
            table = house.table(NAME)
            ahead = {topic: {"0": 99} for topic in json.loads(table.properties[PROPERTY])}
            table.transaction().set_properties({PROPERTY: json.dumps(ahead)}).commit_transaction()
            house.grow(NAME, 1)
            house.rest.call("PUT", path_of(NAME, "resume"))
            search("(?s)gone back from offset 99.*set its offsets", house.rest.await_trace(NAME, "FAILED"))
            house.rest.stop_failed(NAME)
            set_offset(house, NAME, 7)
            continues_with([6, 7])

        with case("a topic that is created again is read from its start"):
            house.rest.change(NAME, "resume")
            house.grow(NAME, 1)
            house.await_end(NAME, NAME)
            plain.milena(house.node, "topic", "delete", NAME, "--yes")
            del house.counts[NAME]
            house.grow(NAME, 2)
            continues_with([0, 1, 6, 7, 8])


def set_offset(house: House, name: str, offset: int) -> None:
    entry = {"partition": {"kafka_topic": name, "kafka_partition": 0}, "offset": {"kafka_offset": offset}}
    house.rest.call("PATCH", path_of(name, "offsets"), {"offsets": [entry]})


def reused(house: House) -> None:
    """The broker gets an older copy of a partition."""
    name, node = "reused", house.node
    house.grow(name, 2)
    with plain.losing_records(node, name):
        house.grow(name, 3)
        house.copy(name, name, house.sink(name))
    for length in ("shorter", "longer"):
        with case(f"a new task fails if Kafka uses offsets again, in a log that is {length} than before"):
            house.grow(name, 2)
            house.fails(name, name, house.sink(name), "has lost the record that .* from offset 4.*set its offsets")

    with house.connector(name, name, house.sink(name)):
        with case("with the offset of the first new record, the table gets all records"):
            house.rest.stop_failed(name)
            set_offset(house, name, 2)
            house.rest.change(name, "resume")
            house.counts[name] = 6
            house.await_end(name, name)
            equal(house.ids(name), list(range(9)), "the rows")

        with case("a last record that was deleted from Kafka is no sign of a loss"):
            house.rest.change(name, "stop")
            plain.milena(node, "topic", "empty", name)
            house.produce(name, [{"id": 9}])
            house.rest.change(name, "resume")
            house.await_end(name, name)
            equal(house.ids(name), list(range(10)), "the rows")
