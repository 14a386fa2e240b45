"""The schema registry loses no acknowledged schema and gives no id twice: with a killed leader, a paused leader, two leaders,
and a restart after compaction. kcat reads the topic, to show that no record of an outdated leader is in it.
The nodes also survive extreme schemas."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
from collections.abc import Callable
from typing import Any

from harness import checks, processes
from harness.nodes import brokers, clusters
from harness.nodes.registries import Registry

INCLUDES_KAFKA = "tests Milena's registry, also with a broker of Kafka"

CLEANER = {"log.cleaner.backoff.ms": 100}


def run(world: Any) -> None:
    count = world.amount(1000, 150)
    if world.target == "milena":
        three_nodes(count)
    with checks.titled("beside Kafka"), world.Oracle(overrides=CLEANER) as node, contextlib.ExitStack() as running:
        load = Load(node.bootstrap, [Registry(), Registry()])

        def start() -> None:
            # Each group elects a leader, so only the brokers keep the two apart.
            for registry in load.registries:
                running.enter_context(registry.alone({"schema.registry.group.id": registry.port}, "-b", node.bootstrap))

        start()
        with checks.case("two nodes lead at one time"):
            load.register(count, lambda: None)
        with checks.case("compaction and a restart change no answer"):
            compact(load, running.close, start)
        with checks.case("writes go on after compaction has removed the last record of the registry"):
            load.registries[0].call("DELETE", "/config/S2")
            running.close()
            load.compact_away(lambda key, value: key["keytype"] == "NOOP" and value)
            start()
            load.register_one("Last", load.registries)


def three_nodes(count: int) -> None:
    cluster = clusters.Cluster(["milena"] * 3, controllers=(), combined=3, overrides=CLEANER)
    load = Load(cluster.bootstrap, [Registry() for _ in cluster.brokers])
    for node, registry in zip(cluster.brokers, load.registries):
        node.settings = {"milena.registry.listener": registry.listener}

    def replace_leader(strike: Callable[[clusters.Member], object], heal: Callable[[clusters.Member], object]) -> None:
        # The node with the smallest URL leads.
        (first, node), (second, _), _ = sorted(zip(load.registries, cluster.brokers), key=lambda pair: pair[0].url)
        await_leader(second, first)
        strike(node)
        await_leader(second, second)
        load.register_one(f"Without{next(load.numbers)}", [second])
        heal(node)
        await_leader(first, first)

    with cluster:
        with checks.case("the leader is killed during registrations"):
            load.register(count, lambda: replace_leader(clusters.Member.kill, lambda _: cluster.start()))
        with checks.case("the leader is paused until another one has written"):
            load.register(count, lambda: replace_leader(clusters.Member.pause, clusters.Member.resume))
        with checks.case("compaction and a restart change no answer"):
            compact(load, lambda: [node.kill() for node in cluster.brokers], cluster.start)
        for (name, (kind, texts, statuses)), registry in zip(extreme_schemas().items(), itertools.cycle(load.registries)):
            with checks.case(f"a schema with {name} gets its answer, and every node goes on"):
                path = f"/subjects/Extreme{next(load.numbers)}/versions"
                answers = [registry.ask("POST", path, {"schemaType": kind, "schema": text}) for text in texts]
                checks.equal([status for status, _ in answers], statuses, f"the statuses of {answers!s:.300}")
                for node, each in zip(cluster.brokers, load.registries):
                    load.register_one(f"Next{next(load.numbers)}", [each])
                    checks.true(processes.resident_megabytes(node.pid, "VmHWM") < 500, "the node never had 500 MB")


def extreme_schemas() -> dict[str, tuple[str, list[str], list[int]]]:
    """The type of each case, the versions of a subject, and the statuses of their registrations."""

    def chain(length: int, link: Callable[[object], object], last: object) -> str:
        links = {f"d{at}": link({"$ref": f"#/definitions/d{at + 1}"}) for at in range(length)}
        return json.dumps({"$ref": "#/definitions/d0", "definitions": {**links, f"d{length}": last}})

    ends = [{"type": "array", "items": {"$ref": "#/definitions/d0"}, "maxItems": count} for count in (2, 1)]
    cycles = [chain(10_000, lambda it: {"type": "array", "items": it}, end) for end in ends]
    unions = [chain(60, lambda it: {"oneOf": [it, it]}, {"type": end}) for end in ("string", "integer")]
    long = [json.dumps({"type": "int", "note": "x" * size}) for size in (1_000_000, 1_100_000)]
    return {
        "a cycle of 10,000 references": ("JSON", cycles, [200, 409]),
        "2^60 ways through oneOf": ("JSON", unions, [200, 409]),
        "a megabyte": ("AVRO", long, [200, 422]),
        "10,000 levels of Avro": ("AVRO", ['{"type":"array","items":' * 10_000 + '"int"' + "}" * 10_000], [422]),
        "10,000 levels of JSON Schema": ("JSON", ['{"not":' * 10_000 + "{}" + "}" * 10_000], [422]),
        "10,000 levels of Protobuf": ("PROTOBUF", ["message M {" * 10_000 + "}" * 10_000], [422]),
    }


def await_leader(asked: Registry, leader: Registry) -> None:
    processes.wait_until(lambda: asked.ask("GET", "/milena/status")[1].get("leader") == leader.url, 120, "an election", pause=0.1)


def schema_of(name: str) -> str:
    return f'{{"type":"fixed","name":"{name}","size":1}}'


class Load:
    """Registrations at all nodes, and the ids that they have acknowledged."""

    def __init__(self, bootstrap: str, registries: list[Registry]):
        self.bootstrap, self.registries = bootstrap, registries
        self.ids: dict[str, int] = {}
        self.numbers = itertools.count()

    def register(self, count: int, fault: Callable[[], None]) -> None:
        """Causes the fault after a third of the registrations, and checks the result."""
        third = len(self.ids) + count // 3
        pool = concurrent.futures.ThreadPoolExecutor(12)
        try:
            orders = itertools.cycle(itertools.permutations(self.registries))
            sent = [pool.submit(self.register_one, f"S{next(self.numbers)}", list(next(orders))) for _ in range(count)]
            processes.wait_until(lambda: len(self.ids) >= third, 120, "the first registrations")
            fault()
            for each in sent:
                each.result()
        finally:
            pool.shutdown(cancel_futures=True)
        for registry in self.registries:
            for name, number in self.ids.items():
                checks.equal(registry.call("GET", f"/schemas/ids/{number}"), {"schema": schema_of(name)}, f"the id {number}")
        stored = [(key["subject"], value and value["id"]) for key, value in self.records() if key["keytype"] == "SCHEMA"]
        checks.equal(stored, sorted(self.ids.items(), key=lambda item: item[1]), "the schemas in the topic")

    def register_one(self, name: str, registries: list[Registry]) -> None:
        """Tries the nodes in turn, as clients do."""
        turns = itertools.cycle(registries)

        def is_acknowledged() -> bool:
            with contextlib.suppress(OSError, http.client.HTTPException):
                status, answer = next(turns).ask("POST", f"/subjects/{name}/versions", {"schema": schema_of(name)})
                checks.true(status in (200, 500), f"{name}: {answer}")
                if status == 200:
                    self.ids[name] = answer["id"]
            return name in self.ids

        processes.wait_until(is_acknowledged, 120, f"the registration of {name}", pause=0.05)

    def records(self) -> list[tuple[Any, Any]]:
        lines = processes.run(["kcat", "-C", "-b", self.bootstrap, "-t", "_schemas", "-e", "-q", "-f", r"%k\t%s\n"]).splitlines()
        return [(json.loads(key), json.loads(value or "null")) for key, value in (line.split(b"\t") for line in lines)]

    def compact_away(self, is_doomed: Callable[[Any, Any], object]) -> None:
        """Rolls segments with the end marker of Confluent's registry, until no record with such a key and value is left."""

        def is_compacted() -> bool:
            producer = ["kcat", "-P", "-b", self.bootstrap, "-t", "_schemas", "-K", "|", "-Z"]
            processes.run(producer, b'{"keytype":"NOOP","magic":0}|\n')
            return not any(is_doomed(*record) for record in self.records())

        processes.wait_until(is_compacted, 120, "compaction", pause=0.2)


def compact(load: Load, stop: Callable[[], object], start: Callable[[], object]) -> None:
    registry, (last, highest) = load.registries[0], max(load.ids.items(), key=lambda item: item[1])
    for path in ("/config", "/config/S1", "/config/S2"):
        registry.call("PUT", path, {"compatibility": "FULL"})
    for path in (
        "/config",
        "/config/S1",
        "/subjects/S3",
        "/subjects/S4/versions/1",
        f"/subjects/{last}",
        f"/subjects/{last}?permanent=true",
    ):
        registry.call("DELETE", path)
    paths = ["/config", "/config/S1", "/config/S2", "/subjects", f"/schemas/ids/{highest}"]
    paths += [f"/schemas?deleted=true&offset={offset}" for offset in range(0, highest, 1000)]
    before = [registry.ask("GET", path) for path in paths]
    eager = ["segment.ms=100", "min.cleanable.dirty.ratio=0", "delete.retention.ms=0"]
    processes.run(
        [brokers.Milena.binary(), "topic", "alter", "_schemas", *(f"--config={each}" for each in eager), "-b", load.bootstrap]
    )
    load.compact_away(lambda key, _: key["keytype"] == "SCHEMA" and key["subject"] == last)
    # The leader repairs the foreign marker before it answers a write.
    registry.call("PUT", "/config/S2", {})
    stop()
    start()
    for each in load.registries:
        checks.equal([each.ask("GET", path) for path in paths], before, f"the answers of {each.url}")
    load.register_one("After", load.registries)
    checks.equal(load.ids["After"], highest + 1, "the id after that of a removed schema")
