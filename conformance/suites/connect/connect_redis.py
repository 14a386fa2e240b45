"""The sinks for Redis, and dedupe by id: no record is lost when workers are killed or paused, or when Redis loses its keys."""

import json
from typing import Any

from harness.checks import case, equal, titled, true
from harness.nodes.brokers import Node
from harness.services.redis import Redis
from suites.connect.parts import plain
from suites.connect.sinks import dedupe, redis_sink
from suites.connect.sinks.load import TOPIC, Load
from suites.connect.sinks.pipe import JSON, NODE, Bench, line


def run(world: Any) -> None:
    with world.Node(overrides=NODE) as node:
        with plain.worker(node, {"offset.flush.interval.ms": 300}) as worker:
            redis_sink.play(Bench(node, worker))
            with titled("dedupe"):
                dedupe.play(Bench(node, worker))
            worker.stop()
        with Redis() as redis:
            faults(world, node, redis)


def copies(number: int) -> list[bytes]:
    """Each number comes three times: again at once, and later. The keys spread the copies over the partitions."""
    return [line(f"{turn}-{number}", {"id": each}) for turn, each in enumerate([number, number, max(0, number - 25)])]


def faults(world: Any, node: Node, redis: Redis) -> None:
    stream = redis_sink.of_redis(redis) | JSON
    ids = {"dedupe.id": "field:id", "dedupe.redis.url": f"{redis.url}/2", "dedupe.lease.ms": "5000"}
    configs = {
        "unique": stream | {"dedupe.id": "field:id"},
        "exact": stream | {"dedupe.id": "offset", "redis.keyspace": "exact"},
        "plain": stream | {"redis.keyspace": "plain"},
        "lake": dedupe.LAKE | ids | {"directory": "lake", "rotate.schedule.interval.ms": "2500"},
    }
    in_lake = lambda: sorted(json.loads(row)["id"] for row in dedupe.rows(node.scratch / "lake"))

    def has_every_id() -> None:
        with case("the files have every id"):
            load.await_end()
            equal(sorted(set(in_lake())), list(range(load.numbers)), "the ids")
            print(f"       {load.numbers} ids, and {len(in_lake()) - load.numbers} copies", flush=True)

    with Load(node, configs, copies).running() as load:
        with case("without faults, files that stay open over commits have each id exactly once"):
            load.await_delivery(load.group)
            load.await_end()
            equal(in_lake(), list(range(load.numbers)), "the ids")

        load.disturb(kills=world.amount(100, 3), pauses=world.amount(10, 1))
        load.restart_broker()

        with case("the tasks outlive a kill of Redis"):
            load.grow()
            with redis.away(redis.kill):
                load.grow()
            load.await_end()

        with case("a stream in Redis has each id, or each record, exactly once"):
            found = sorted(int(fields[1]) for _, fields in redis.call("XRANGE", TOPIC, "-", "+"))
            equal((found, redis.call("XLEN", "exact")), (list(range(load.numbers)), load.records), "the streams")
            repeated = redis.call("XLEN", "plain") - load.records
            print(f"       {load.records} records; without dedupe, {repeated} are repeated", flush=True)
            true(repeated > 0, "no fault has hit uncommitted records")

        has_every_id()

        with titled("Redis loses its keys each time"):
            load.disturb(world.amount(10, 1), world.amount(3, 1), meanwhile=lambda: redis.call("FLUSHDB", database=2))
            has_every_id()
