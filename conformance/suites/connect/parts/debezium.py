"""Debezium follows a table of PostgreSQL, and continues at its offset after a restart and under another name."""

import json
from collections.abc import Sequence

from harness.checks import case, equal, true
from harness.clients import kcat
from harness.connect.rest import path_of
from harness.connect.workers import Worker
from harness.nodes.clusters import Cluster
from harness.services.postgres import Postgres
from suites.connect.parts import page

TOPIC = "shop.public.orders"
# The operation, the id in the key, and the item after the change.
Event = tuple[str, int, str | None]


def play(cluster: Cluster, group: Sequence[Worker], database: Postgres) -> None:
    """Leaves only the first worker running."""
    rest = group[0].rest
    connector = page.connector("postgres.json", {"localhost": "127.0.0.1", "5432": str(database.port)})
    expected: list[Event] = []

    def expect(name: str, *more: Event) -> None:
        expected.extend(more)
        rest.wait_until(name, lambda: cluster.partitions(TOPIC) and len(events(cluster)) >= len(expected), f"the events {more}")
        equal(events(cluster), expected, "all events")

    with case("Debezium takes a snapshot"):
        database.sql("create table orders (id int primary key, item text); insert into orders values (1, 'bell'), (2, 'pump')")
        rest.create(connector)
        expect("shop", ("r", 1, "bell"), ("r", 2, "pump"))

    with case("Debezium reports an insert, an update and a delete"):
        database.sql("insert into orders values (3, 'lamp')")
        database.sql("update orders set item = 'horn' where id = 1")
        database.sql("delete from orders where id = 2")
        expect("shop", ("c", 3, "lamp"), ("u", 1, "horn"), ("d", 2, None), ("tombstone", 2, None))

    with case("the database's password is neither in the REST API nor in the topic of settings"):
        for text in (str(rest.call("GET", path_of("shop", "tasks"))), str(kcat.consume(cluster, "connect-configs"))):
            true("database.password" in text and database.password not in text, "only the name of the variable is shown")

    with case("after a stop of all workers, Debezium reports what it has missed, without a second snapshot"):
        for worker in group:
            worker.stop()
        database.sql("insert into orders values (4, 'lock')")
        group[0].start()
        expect("shop", ("c", 4, "lock"))

    with case("a new stopped connector accepts Debezium's offsets over REST, and continues there"):
        rest.change("shop", "stop")
        offsets = rest.offsets("shop")
        equal([each["partition"] for each in offsets["offsets"]], [{"server": "shop"}], "the partitions")
        database.sql("insert into orders values (5, 'tyre')")
        rest.create(connector | {"name": "moved", "initial_state": "STOPPED"})
        rest.call("PATCH", path_of("moved", "offsets"), offsets)
        equal(rest.offsets("moved"), offsets, "the offsets of the new connector")
        rest.change("moved", "resume")
        expect("moved", ("c", 5, "tyre"))

    # Shows that the offsets have prevented the snapshots above, and not the database's replication slot.
    with case("without its offsets, Debezium takes a snapshot again"):
        rest.change("moved", "stop")
        rest.call("DELETE", path_of("moved", "offsets"))
        rest.change("moved", "resume")
        rows = [row.split("|") for row in database.sql("select id, item from orders")]
        expect("moved", *(("r", int(key), item) for key, item in rows))


def events(cluster: Cluster) -> list[Event]:
    """The committed records of the table's topic."""
    found = []
    for line in kcat.consume(cluster, TOPIC, "-Z", format="%k\\t%s\\n"):
        key, value = line.split(b"\t")
        change = {"op": "tombstone", "after": None} if value == b"NULL" else json.loads(value)
        found.append((change["op"], json.loads(key)["id"], change["after"] and change["after"]["item"]))
    return found
