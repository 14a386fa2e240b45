"""JSON without a schema: new columns, wider columns, exact numbers and conflicts."""

import json
from decimal import Decimal

from harness.checks import case, equal, search
from harness.clients import kcat
from suites.connect.sinks.pipe import JSON, TOLERANT, Pipe
from suites.connect.sql.site import CREATE, Database, Site

EVOLVE = CREATE | JSON | {"auto.evolve": "true"}
WITH_REASONS = {"errors.deadletterqueue.context.headers.enable": "true"}
LARGE, LONG = "9007199254740993", "0.12345678901234567890123"


def play(site: Site, database: Database) -> None:
    for part in (columns, conflicts, keys):
        part(site, database)


def numbers(database: Database, column: str, table: str) -> list[Decimal | None]:
    rows = database.sql(f"select id, {column} from {table} order by id")
    return [Decimal(cell) if (cell := row.split("|")[1]) else None for row in rows]


def reasons(pipe: Pipe) -> str:
    """The headers of the dead letters."""
    return b"\n".join(kcat.consume(pipe.node, f"{pipe.name}-dead", "-X", "fetch.wait.max.ms=10", format="%h\\n")).decode()


def columns(site: Site, database: Database) -> None:
    with site.sink(database, "inferred", EVOLVE) as pipe:
        with case("plain JSON creates its table, and a new field becomes a column with its first value"):
            pipe.deliver(
                (1, {"id": 1, "price": 10, "note": None}),
                (2, f'{{"id": 2, "price": {LARGE}, "note": "it\'s \\\\ ü", "paid": true}}'),
                (3, {"id": 3, "note": None, "items": [{"n": 1}, None], "paid": False}),
            )
            equal(database.sql("select id, note from inferred order by id"), ["1|", "2|it's \\ ü", "3|"], "the notes")
            equal(database.sql("select id from inferred where paid"), ["2"], "the booleans")
            equal(json.loads(database.sql("select items from inferred where id = 3")[0]), [{"n": 1}, None], "the array")

        with case("a fraction widens a column of integers, also after a restart, and no number changes"):
            pipe.restart()
            pipe.deliver((4, f'{{"id": 4, "price": 10.50, "rate": {LONG}, "count": {2**64 - 1}, "tiny": 1e-300}}'))
            equal(numbers(database, "price", "inferred"), [10, int(LARGE), None, Decimal("10.5")], "the prices")
            found = [numbers(database, column, "inferred")[-1] for column in ("rate", "count", "tiny")]
            equal(found, [Decimal(LONG), 2**64 - 1, Decimal("1e-300")], "the other numbers")

        with case("a long decimal arrives in a widened column, or fails the task in SQLite"):
            pipe.send((5, f'{{"id": 5, "price": {LONG}}}'))
            if database.name == "sqlite":
                pipe.fails("the column `price` of inferred would round a value")
            else:
                pipe.deliver()
                equal(numbers(database, "price", "inferred")[-1], Decimal(LONG), "the price")


def conflicts(site: Site, database: Database) -> None:
    good = {"id": 1, "amount": 1, "paid": True}
    bad = {"text": {"amount": "many"}, "truth": {"amount": True}, "object": {"amount": {"a": 1}}, "number": {"paid": 2}}
    with (
        case("a conflict is a bad record that specifies its field"),
        site.sink(database, "mixed", EVOLVE | TOLERANT | WITH_REASONS) as pipe,
    ):
        wrapped = {"schema": {"type": "int32"}, "payload": 1}
        others = (("array", [1]), ("empty", {"new": None}), ("wrapped", wrapped))
        pipe.deliver((1, good), *((key, good | value) for key, value in bad.items()), *others, (2, good | {"id": 2}))
        equal(database.sql("select id, amount from mixed order by id"), ["1|1", "2|1"], "the rows")
        equal(pipe.dead_keys(), sorted([*bad, *dict(others)]), "the dead letters")
        for found in ("amount: the value is a string", "amount: the value is a boolean", "paid: the value is a number"):
            search(f"field {found}, but its column has the type", reasons(pipe))

    database.sql("create table fixed (id integer, amount integer default 7)")
    with case("without auto.evolve, no column changes"), site.sink(database, "fixed", JSON | TOLERANT) as pipe:
        pipe.deliver((1, {"id": 1, "amount": 1.5}), (2, {"id": 2, "other": None}), (3, {"id": 3, "other": 1}))
        equal(pipe.dead_keys(), database.pick(["1", "3"], ["1", "3"], ["3"]), "the dead letters")

    with (
        case("a wider column keeps its default"),
        site.sink(database, "defaulted", EVOLVE | TOLERANT | {"table.name.format": "fixed"}) as pipe,
    ):
        pipe.deliver((4, {"id": 4, "amount": 2.5}), (5, {"id": 5}))
        # MySQL would drop it, so there the record is rejected.
        equal(numbers(database, "amount", "fixed")[-2:], [database.pick(Decimal("2.5"), 7, Decimal("2.5")), 7], "the amounts")


def keys(site: Site, database: Database) -> None:
    by_key = {"key.converter": "JsonConverter", "key.converter.schemas.enable": "false"}
    by_key |= {"insert.mode": "upsert", "delete.enabled": "true"}
    key = lambda id: json.dumps({"id": id})
    with (
        case("a JSON object is a key, and null clears a column"),
        site.sink(database, "keyed", EVOLVE | by_key | {"pk.mode": "record_key"}) as pipe,
    ):
        pipe.deliver((key(1), {"a": "x"}), (key(2), {"a": "y"}), (key(1), {"a": None, "b": "z"}), (key(2), None))
        equal(database.sql("select id, a, b from keyed"), ["1||z"], "the rows")

    with (
        case("a fraction in a key of integers is never rounded"),
        site.sink(database, "halved", EVOLVE | TOLERANT | by_key | {"pk.mode": "record_key"}) as pipe,
    ):
        pipe.deliver((key(2), {"a": "x"}), (key(1.5), {"a": "y"}), (key(2.25), None))
        equal(database.sql("select a from halved where id = 2"), ["x"], "the row")

    debezium = {"connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "schema.evolution": "basic"}
    event = lambda op, after: {"op": op, "before": None, "after": after, "source": {"table": "t"}}
    config = JSON | by_key | debezium | {"primary.key.mode": "record_key"}
    with case("change events without a schema are applied"), site.sink(database, "events", config) as pipe:
        changes = [(1, "c", {"id": 1, "a": "x"}), (2, "c", {"id": 2, "a": "y"}), (1, "u", {"id": 1, "a": "z"}), (2, "d", None)]
        pipe.deliver(*((key(id), event(op, after)) for id, op, after in changes))
        equal(database.sql("select * from events"), ["1|z"], "the rows")
