"""The changes of a table of MySQL. In Java's worker, the connector is Debezium."""

import statistics
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import wire
from harness.costs import rounds
from harness.costs.connect.postgres_costs import TRANSACTION_ROWS, round_rows
from harness.costs.connect.stage import Cost, Stage
from harness.costs.throughput import Figure
from harness.services.mariadb import BINLOG, DATABASE, USER
from harness.services.mysql import GTIDS, MySql

NAME = "orders"
TOPIC = f"{NAME}.{DATABASE}.{NAME}"
COLUMNS = "id bigint primary key auto_increment, customer int, item text, price decimal(10, 2), paid boolean, written datetime(3)"
INSERT = f"""set cte_max_recursion_depth = {{0}}; insert into {NAME} with recursive numbers (n) as
    (select 1 union all select n + 1 from numbers where n < {{0}})
    select null, n % 1000, concat('item number ', n), n % 10000 / 100, n % 2, now(3) from numbers;"""


def changes(stage: Stage, rows: int) -> Iterator[Figure]:
    """The memory for one large transaction, and then the CPU time of a change in small ones."""
    transactions, large, total = round_rows(rows) // TRANSACTION_ROWS, max(1, rows // 10), 1
    arrived = lambda: stage.node.end_offsets(TOPIC, 1)[0]
    shares: list[float] = []

    def change(count: int, size: int) -> Cost:
        nonlocal total
        total += count * size

        def work() -> None:
            database.sql(INSERT.format(size) * count)
            stage.wait_until(NAME, lambda: arrived() >= total)

        return stage.cost(work)

    def microseconds(_: int) -> float:
        cost = change(transactions, TRANSACTION_ROWS)
        shares.append(cost.compiler_share)
        return cost.cpu_seconds * 1e6 / (transactions * TRANSACTION_ROWS)

    with MySql(BINLOG | GTIDS) as database:
        wire.create_topic(stage.node.port, TOPIC, 1, {})
        database.sql(f"create table {NAME} ({COLUMNS}); {INSERT.format(1)}")
        config = {
            "connector.class": "io.debezium.connector.mysql.MySqlConnector",
            **{"database.hostname": "127.0.0.1", "database.port": str(database.port), "database.server.id": "7"},
            **{"database.user": USER, "database.password": database.password, "topic.prefix": NAME},
            **{"table.include.list": f"{DATABASE}.{NAME}", "schema.history.internal.kafka.topic": "history"},
            "schema.history.internal.kafka.bootstrap.servers": stage.node.bootstrap,
        }
        stage.worker.rest.call("POST", "/connectors", {"name": NAME, "config": config})
        stage.wait_until(NAME, lambda: arrived() >= total)
        change(1, large)
        yield (
            f"most memory for a transaction of {large:,} rows in MySQL",
            processes.resident_megabytes(stage.worker.pid, "VmHWM"),
            "MB",
        )
        stage.warm("changes", lambda: change(transactions, TRANSACTION_ROWS), 10)
        yield "CPU time of a change in MySQL", rounds.cheapest(f"{stage.worker.name}: changes", microseconds, 7), "µs"
        stage.note_if_cold("changes", statistics.median(shares))
        checks.equal(arrived(), total, "the number of records")
