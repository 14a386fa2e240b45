"""Dedupe by id around the sink, whose rows wait for a commit."""

from harness.checks import case, equal, true
from harness.connect.workers import Worker
from harness.services.iceberg_catalog import Gate
from harness.services.redis import Redis
from suites.connect.iceberg.house import INTERVAL, URI, House

NAME = "unique"


def run(house: House, worker: Worker) -> None:
    def send(ids: list[int], partition: int = 0, size: object = 1) -> None:
        house.produce(NAME, [{"id": it, "size": size} for it in ids], "-p", str(partition), partitions=2)

    def has(count: int) -> None:
        house.await_end(NAME, NAME)
        equal(house.ids(NAME), list(range(count)), "the rows")

    def kill_at(point: str, ids: list[int]) -> None:
        with gate.holding(point, NAME) as hold:
            send(ids)
            house.rest.wait_until(NAME, lambda: hold.sender, "a commit")
            worker.kill()
            worker.start()
            house.await_end(NAME, NAME)

    house.create(NAME, {"id": "long", "size": "long"})
    for partition in range(2):
        send([*range(100)] * 2, partition)
    with Redis() as redis, Gate(house.catalog) as gate:
        own = {"dedupe.id": "field:id", "dedupe.redis.url": redis.url, "errors.tolerance": "all", "tasks.max": "2"}
        with house.connector(NAME, NAME, house.sink(NAME) | own | {URI: gate.url, INTERVAL: "1000"}):
            with case("with dedupe, the copies in two partitions give one row for each id"):
                has(100)

            with case("with dedupe, a record that does not fit frees its id"):
                send([100], size="large")
                send([100, 100])
                has(101)

            with case("with dedupe, a kill before a commit loses and repeats no id"):
                kill_at("before commit", [101, 101, 0])
                has(102)

            with case("with dedupe, a kill after a commit loses no id, and at most one copy of each id in that commit passes"):
                kill_at("after commit", [102, 103, 103, 0])
                send([0, 101, 102, 103] * 3)
                house.await_end(NAME, NAME)
                ids = house.ids(NAME)
                equal(ids[:102], list(range(102)), "the rows of earlier commits")
                true({ids.count(102), ids.count(103)} <= {1, 2}, f"the last rows are {ids[102:]}")
