"""The catalog, the store, the broker and workers fail. Each record has to be in each table exactly once."""

from collections.abc import Callable

from harness import processes
from harness.checks import case, equal, search
from harness.connect import workers
from harness.faults.store_proxy import StoreProxy
from harness.nodes import brokers
from harness.services.iceberg_catalog import Gate
from suites.connect.iceberg.house import INTERVAL, URI, House

POINTS = ("before commit", "after commit", "load")
TABLES = ("first", "second")


def of_servers(house: House, worker: workers.Worker) -> None:
    name = "shaky"

    def waits_for(url: str) -> None:
        house.rest.wait_until(name, lambda: "trace" not in house.rest.statuses(name)[-1], "the end of the last trace")
        house.grow(name)
        search(url, house.rest.await_trace(name, "RUNNING"))
        why = [brokers.Milena.binary(), "why", "connector", name, "--connect", worker.id, "-b", house.node.bootstrap]
        search(url, processes.finish(why).stdout.decode())

    house.grow(name)
    with (
        Gate(house.catalog) as gate,
        StoreProxy(house.server.ports["s3.port"]) as proxy,
        house.connector(name, name, house.sink(name) | {URI: gate.url, "iceberg.catalog.s3.endpoint": proxy.url}),
    ):
        with case("a commit that succeeds with an error is not repeated"):
            gate.fault = "error after success"
            house.grow(name)
            house.has_each_once(name)

        for fault in ("away", "no route", "busy", "limited", "away after success"):
            with case(f"the task waits for the catalog, and `milena why` names it: {fault}"):
                gate.fault = fault
                waits_for(gate.url)
                gate.fault = None
                house.has_each_once(name)

        for fault, key in {"unanswered": ".parquet", "slow down": "snap-"}.items():
            with case(f"the task waits for the store, and `milena why` names it: {fault}"):
                with proxy.failing(fault, key):
                    waits_for(proxy.url)
                house.has_each_once(name)

        with case("the broker stops during a commit, and returns"):
            with gate.holding("before commit", name) as hold:
                house.grow(name)
                house.rest.wait_until(name, lambda: hold.sender, "a commit")
                house.node.stop()
            house.node.start()
            house.grow(name)
            house.has_each_once(name)


def of_workers(house: House, kills: int, pauses: int) -> None:
    name = "load"
    settings = {"session.timeout.ms": 3000, "heartbeat.interval.ms": 300, "config.providers": "env"}
    provider = {"config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider"}
    provider["config.providers.env.param.allowlist.pattern"] = "CONNECT_SENDER"
    group = [house.worker(settings | provider) for _ in range(2)]
    for worker in group:
        worker.variables["CONNECT_SENDER"] = worker.id

    def grow_until(condition: Callable[[], object], what: str) -> None:
        house.rest.wait_until(name, lambda: house.grow(name, 20) or condition(), what)

    def await_delivery(by: list[workers.Worker]) -> None:
        house.rest = by[0].rest
        places = lambda: {(each["state"], each["worker_id"]) for each in house.rest.statuses(name)[1:]}
        grow_until(lambda: places() == {("RUNNING", worker.id) for worker in by}, "the move of the tasks")
        house.await_end(name, name)

    def interrupt(turn: int, is_kill: bool) -> None:
        await_delivery(group)
        with gate.holding(POINTS[turn % 3], TABLES[turn // 3 % 2]) as hold:
            grow_until(lambda: hold.sender, "a request")
            victim, survivor = sorted(group, key=lambda worker: worker.id != hold.sender)
            if is_kill:
                victim.kill()
                await_delivery([survivor])
                victim.start()
            else:
                with victim.paused():
                    await_delivery([survivor])
        house.rest.wait_until(name, lambda: hold.status, "the answer of the catalog")
        equal(hold.status, 409 if hold.point == "before commit" else 200, f"the answer at the point {hold.point}")

    with Gate(house.catalog) as gate, workers.running(group):
        house.grow(name, partitions=4)
        house.create(TABLES[1], {"id": "long"})
        own = {URI: gate.url, INTERVAL: "1500", "iceberg.catalog.header.X-Sender": "${env:CONNECT_SENDER}"}
        group[0].rest.create({"name": name, "config": house.sink(*TABLES) | own | {"topics": name, "tasks.max": "3"}})

        with case(f"{kills} kills before, between and after the commits to two tables; a late commit is refused"):
            for turn in range(kills):
                interrupt(turn, is_kill=True)

        with case(f"{pauses} times, a worker returns at those points after its tasks have moved"):
            for turn in range(pauses):
                interrupt(turn + 3, is_kill=False)
            await_delivery(group)

        with case("0 records are lost, and 0 are there twice"):
            house.rest.change(name, "stop")
            for table in TABLES:
                house.has_each_once(name, table)
            print(f"       {house.counts[name]} records in {len(house.table(TABLES[0]).snapshots())} snapshots", flush=True)
