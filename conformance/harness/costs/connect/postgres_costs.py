"""The changes and the snapshot of a table of PostgreSQL. In Java's worker, the connector is Debezium."""

import io
import itertools
import json
import statistics
from collections.abc import Iterator, Mapping

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs import rounds
from harness.costs.connect.stage import SECONDS, Cost, Stage
from harness.costs.throughput import Figure
from harness.nodes import brokers
from harness.services.postgres import DATABASE, USER, Postgres

ROWS = 10_000_000
ROUND_ROWS_MAX = 100_000
TRANSACTION_ROWS = 100
# The load for delays: transactions of one row.
RATE, PACED_ROWS_MAX = 500, 3_000
# The defaults decide the delay: 500 ms in Debezium, and 20 ms in Milena.
SHORT_POLL_MS = 5
SHORT_POLLS = {"poll.interval.ms": str(SHORT_POLL_MS)}

COLUMNS = "id bigint primary key, customer int, item text, price numeric(10, 2), paid boolean, written timestamp(3)"
VALUES = (
    "id, id % 1000, 'item number ' || id, id % 10000 / 100.0, id % 2 = 0, date_trunc('ms', clock_timestamp() at time zone 'UTC')"
)
numbers = itertools.count()


class Table:
    """A new table with ids from 0, its topic, and its connector."""

    def __init__(self, stage: Stage, database: Postgres, rows: int):
        self.stage, self.database, self.rows = stage, database, rows
        self.name = name = f"orders{next(numbers)}"
        self.topic = f"{name}.public.{name}"
        wire.create_topic(stage.node.port, self.topic, 1, {"message.timestamp.type": "LogAppendTime"})
        # Otherwise the first reader would write every page again.
        database.sql(f"create table {name} ({COLUMNS}); {self.insert(0, rows)}; vacuum {name}; checkpoint")

    def insert(self, first: object, count: int) -> str:
        return f"insert into {self.name} select {VALUES} from generate_series({first}, {first} + {count - 1}) id"

    def snapshot(self, more: Mapping[str, str]) -> Cost:
        """From the request that creates the connector until the broker has all rows."""
        config = {
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            **{"database.hostname": "127.0.0.1", "database.port": str(self.database.port), "database.dbname": DATABASE},
            **{"database.user": USER, "database.password": self.database.password, "plugin.name": "pgoutput"},
            **{"topic.prefix": self.name, "slot.name": self.name, "table.include.list": f"public.{self.name}", **more},
        }

        def work() -> None:
            self.stage.worker.rest.call("POST", "/connectors", {"name": self.name, "config": config})
            self.await_rows()

        return self.stage.cost(work)

    def change(self, transactions: int, rows: int, period_seconds: float = 0) -> Cost:
        """Inserts `rows` in each transaction, and waits until the broker has all."""
        pause = f"pg_sleep_until(statement_timestamp() + n * interval '{period_seconds} s')"
        step = f"perform {pause}; {self.insert(f'{self.rows} + n * {rows}', rows)}; commit;"
        self.rows += transactions * rows

        def work() -> None:
            self.database.sql(f"do $$ begin for n in 0..{transactions - 1} loop {step} end loop; end $$")
            self.await_rows()

        return self.stage.cost(work)

    def delay_ms(self, rows: int) -> float:
        """The 99th percentile of the time from an insert until the broker appends its record. Both clocks have whole ms."""
        # The first half warms the code for small transactions.
        self.change(2 * rows, 1, 1 / RATE)
        records = [line.split(b" ", 1) for line in kcat.consume(self.stage.node, self.topic, "-o", -rows, format="%T %s\\n")]
        delays = [int(appended) - json.loads(value)["after"]["written"] for appended, value in records]
        return statistics.quantiles(delays, n=100, method="inclusive")[98]

    def await_rows(self) -> None:
        self.stage.wait_until(self.name, lambda: self.stage.node.end_offsets(self.topic, 1)[0] >= self.rows)

    def finish(self) -> None:
        """Checks that the topic has each id once, and deletes the connector and the topic."""
        self.stage.worker.rest.delete(self.name)
        # librdkafka pauses for a second whenever its queue is full.
        options = ("-C", "-q", "-e", "-t", self.topic, "-f", "%k\\n", "-X", "queued.max.messages.kbytes=500000")
        counts = bytearray(self.rows)
        for key in io.BytesIO(kcat.run(self.stage.node, *options, "-X", "queued.min.messages=1000000", seconds=SECONDS)):
            counts[int(key.strip(b'{"id:}\n'))] += 1
        checks.equal(counts.count(1), self.rows, "the ids that have arrived once")
        processes.run([brokers.Milena.binary(), "topic", "delete", self.topic, "--yes", "-b", self.stage.node.bootstrap])


def round_rows(rows: int) -> int:
    """The size of a round. It shrinks only for small amounts, because a JVM needs many rows to become warm."""
    return max(TRANSACTION_ROWS, min(ROUND_ROWS_MAX, rows // 10))


def changes(stage: Stage, rows: int) -> Iterator[Figure]:
    """The CPU time of a change, and then the delays of the warm worker."""
    transactions, paced = round_rows(rows) // TRANSACTION_ROWS, min(PACED_ROWS_MAX, round_rows(rows))
    shares: list[float] = []

    def microseconds(_: int) -> float:
        cost = table.change(transactions, TRANSACTION_ROWS)
        shares.append(cost.compiler_share)
        return cost.cpu_seconds * 1e6 / (transactions * TRANSACTION_ROWS)

    with Postgres(autovacuum="off") as database:
        table = Table(stage, database, 1)
        table.snapshot({})
        stage.warm("changes", lambda: table.change(transactions, TRANSACTION_ROWS), 10)
        yield "CPU time of a change", rounds.cheapest(f"{stage.worker.name}: changes", microseconds, 7), "µs"
        stage.note_if_cold("changes", statistics.median(shares))
        yield "delay of a change, p99", table.delay_ms(paced), "ms"
        table.finish()
        table = Table(stage, database, 1)
        table.snapshot(SHORT_POLLS)
        yield f"delay of a change, p99, if both poll every {SHORT_POLL_MS} ms", table.delay_ms(paced), "ms"
        table.finish()


def snapshot(stage: Stage, rows: int) -> Iterator[Figure]:
    """One snapshot, after smaller ones of other tables. Polls are short, so that Debezium does not sleep beside rows."""

    def taken(count: int) -> Cost:
        table = Table(stage, database, count)
        cost = table.snapshot(SHORT_POLLS)
        table.finish()
        return cost

    with Postgres(autovacuum="off") as database:
        stage.warm("snapshot", lambda: taken(2 * round_rows(rows)), 3)
        cost = taken(rows)
    stage.note_if_cold("snapshot", cost.compiler_share)
    yield f"time of a snapshot of {rows:,} rows", cost.seconds, "s"
    yield "CPU time of the snapshot", cost.cpu_seconds, "s"
    yield "most memory until the end of the snapshot", processes.resident_megabytes(stage.worker.pid, "VmHWM"), "MB"
