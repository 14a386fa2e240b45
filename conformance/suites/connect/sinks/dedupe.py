"""Dedupe around other sinks, and in the example of a plain consumer."""

import json
import pathlib
import textwrap

from harness import processes
from harness.checks import case, equal, search, true
from harness.clients import kcat, wire
from harness.connect import rest, workers
from harness.nodes import brokers
from harness.services.redis import Redis
from suites.connect.parts import plain
from suites.connect.sinks.pipe import JSON, TOLERANT, Bench, of_page

LAKE = JSON | {"connector.class": "DirectorySink", "format.class": "JsonFormat"}
# The sink rejects a record without this field.
BY_KIND = {"partitioner.class": "FieldPartitioner", "partition.field.name": "kind", "rotate.schedule.interval.ms": "300"}


def rows(directory: pathlib.Path) -> list[str]:
    """The lines of all finished files."""
    return sorted(row for file in directory.rglob("[!.]*.json") for row in plain.lines(file))


def play(bench: Bench) -> None:
    with Redis() as redis:
        around_a_file(bench, redis)
        around_a_lake(bench, redis, LAKE | {"dedupe.id": "key", "dedupe.redis.url": redis.url})
        consumer(bench.node, redis)


def around_a_file(bench: Bench, redis: Redis) -> None:
    base = of_page("connect-redis.md", "payments-file", {"redis://localhost:6379": redis.url, "payments.txt": "paid"})
    bench.refuses(base, {"dedupe.id": "offset", "dedupe.redis.url": "", "dedupe.redis.ssl.misspelt": "1"})
    mark = lambda id: redis.call("KEYS", "milena:dedupe:*/paid:mark:paid:*:id:7")[0].removesuffix("7") + id
    with bench.pipe("paid", base | {"dedupe.lease.ms": "8000"}, partitions=2) as pipe:
        with case("the connector of the page delivers the first record of each id, and all without an id"):
            pipe.deliver(("", "a"), ("", "a"), ("", "changed"), header="id=7")
            pipe.send(("", "elsewhere"), header="id=7", partition=1)
            pipe.send(("", "b"), header="id=07")
            pipe.deliver(("", "c"), ("", "c"))
            equal(pipe.lines(), [*"abcc"], "the file")
            true(86000 < redis.call("TTL", mark("7")) <= 86400, "the lifetime of the id")

        with case("a copy waits for a pending id, and is delivered when the lease ends"):
            redis.call("SET", mark("8"), "taken gone 1 0")
            pipe.send(("", "d"), header="id=8")
            pipe.waits("waits for another with its id")
            pipe.deliver()
            equal(pipe.lines()[4:], ["d"], "the new lines")

        with case("the task waits while Redis is away"):
            with redis.away(redis.kill):
                pipe.send(("", "d"), header="id=8")
                pipe.send(("", "e"), header="id=9")
                pipe.waits_for(redis.bootstrap)
            pipe.deliver()
            equal(pipe.lines()[5:], ["e"], "the new lines")

        with case("after Redis has lost its keys, one copy is delivered"):
            redis.call("FLUSHALL")
            pipe.send(("", "e"), ("", "e"), header="id=9")
            pipe.deliver()
            equal(pipe.lines()[6:], ["e"], "the new lines")

        with case("a topic that is created again is read from its start, and has no ids yet"):
            with bench.worker.paused():
                pipe.recreate()
                pipe.send(("", "f"), header="id=9")
                pipe.send(*[("", "g")] * 20, header="id=10")
            pipe.deliver()
            equal(pipe.lines()[7:], ["f", "g"], "the new lines")


def around_a_lake(bench: Bench, redis: Redis, base: dict[str, str]) -> None:
    kinds = lambda name: [json.loads(row)["kind"] for row in rows(bench.node.scratch / name)]
    with (
        case("a rejected record frees its id for a corrected one"),
        bench.pipe("mended", base | BY_KIND | TOLERANT | {"directory": "mended"}) as pipe,
    ):
        pipe.deliver(("a", {}), ("a", {"kind": 1}), ("b", {}), ("a", {"kind": 2}))
        pipe.deliver(("b", {"kind": 3}), ("b", {"kind": 4}))
        equal((kinds("mended"), pipe.dead_keys()), ([1, 3], ["a", "b"]), "rows and dead letters")

    with (
        case("a record at which the task has failed is delivered after the repair"),
        bench.pipe("failed", base | BY_KIND | {"directory": "failed", "partition.field.name": "other"}) as pipe,
    ):
        pipe.send(("a", {"kind": 1}), ("a", {"kind": 1}), ("b", {"kind": 2}))
        pipe.fails("offset 0")
        pipe.restart(BY_KIND)
        pipe.deliver(("a", {"kind": 3}))
        equal(kinds("failed"), [1, 2], "the rows")

    with (
        case("an owner that a new target rejects frees its id"),
        bench.pipe("again", base | BY_KIND | TOLERANT | {"directory": "before"}) as pipe,
    ):
        pipe.deliver(("a", {"kind": 1}))
        pipe.restart({"directory": "after", "partition.field.name": "other"})
        pipe.replay()
        pipe.deliver(("a", {"kind": 2, "other": 0}))
        equal(kinds("after"), [2], "the rows")

    expire = lambda name: equal(redis.call("DEL", *redis.call("KEYS", f"*:mark:{name}:*:id:a")), 1, "the expired ids")
    # A task may replace the files that it repeats after a crash. These cases repeat files by a change of offsets.
    repeating = base | {"flush.size": "2", "rotate.schedule.interval.ms": "-1", "milena.replace.files": "true"}
    with (
        case("a replay gives the same files after a later record has taken an expired id"),
        bench.pipe("taken", repeating | {"directory": "taken"}) as pipe,
    ):
        pipe.deliver(("a", {"kind": 1}), ("b", {"kind": 2}))
        expire("taken")
        pipe.deliver(("a", {"kind": 3}), ("c", {"kind": 4}))
        pipe.replay()
        equal(kinds("taken"), [1, 2, 3, 4], "the rows")

    with (
        case("a replay gives the same files after the id of a skipped copy has expired"),
        bench.pipe("skipped", repeating | {"directory": "skipped", "flush.size": "1"}) as pipe,
    ):
        pipe.deliver(("a", {"kind": 1}))
        pipe.deliver(("a", {"kind": 1}), ("b", {"kind": 2}))
        expire("skipped")
        pipe.replay(offset=1)
        equal(kinds("skipped"), [1, 2], "the rows")

    config = base | {"directory": "open", "flush.size": "2", "rotate.schedule.interval.ms": "86400000"}
    config |= {"consumer.override.session.timeout.ms": "4000", "consumer.override.heartbeat.interval.ms": "300"}
    with bench.pipe("open", config | {"dedupe.lease.ms": "3600000"}, 2) as pipe:
        await_claim = lambda id: pipe.rest.wait_until("open", lambda: redis.call("KEYS", f"*:mark:open:*:id:{id}"), "the claim")
        with case("a copy in another partition ends the open file of its owner, and is then skipped"):
            pipe.send(("a", {"kind": 1}))
            await_claim("a")
            pipe.deliver(("a", {"kind": 9}), partition=1)
            equal(kinds("open"), [1], "the rows")

        with case("a copy is delivered if the offsets have passed its unwritten owner"):
            pipe.send(("b", {"kind": 2}), ("b", {"kind": 3}))
            await_claim("b")
            bench.worker.kill()
            with redis.away(redis.kill):
                bench.worker.start()
                pipe.waits(redis.bootstrap)
                pipe.rest.change("open", "stop")
            pipe.send(("c", {"kind": 4}))
            pipe.resume_at(2)
            equal(kinds("open"), [1, 3, 4], "the rows")


def consumer(node: brokers.Node, redis: Redis) -> None:
    with case("the page shows the loop of the example"):
        shown = search(r"(?s)```text\n(let mut ledger.*?)```", (brokers.ROOT / "docs/connect-redis.md").read_text())[1]
        source = (brokers.ROOT / "connect/connectors/redis/examples/payments.rs").read_text()
        true(textwrap.indent(shown, "    ") in source, "the page differs from the example")

    with case("the example prints each payment once, and waits for Redis"):
        printed, said = node.scratch / "printed", node.scratch / "said"
        wire.create_topic(node.port, "payments", 1, {})
        with printed.open("wb") as out, said.open("wb") as errors:
            process = processes.start([workers.example("payments"), node.bootstrap, redis.url], stdout=out, stderr=errors)

        def pay(ids: str) -> None:
            for each in ids:
                kcat.produce(node, "payments", [each.encode()], "-H", f"id={each}")

        def await_text(file: pathlib.Path, text: str) -> None:
            processes.wait_until(lambda: text in file.read_text(), rest.SECONDS, text, process, 0.1)

        try:
            pay("abac")
            await_text(printed, "c")
            with redis.away(redis.kill):
                pay("bcd")
                await_text(said, redis.bootstrap)
            await_text(printed, "d")
        finally:
            processes.kill(process)
        equal(plain.lines(printed), [*"abcd"], "the payments")
