"""A port to `milena-streams`: `check_port` and `migrate` on a Java application, and schemas with Confluent's serializers."""

import re
from typing import Any

from harness import processes
from harness.checks import case, equal, is_asked_for, true
from harness.clients import kcat, streams_rust, wire
from harness.clients.programs import Program
from harness.clients.streams import PROJECT, SECONDS
from harness.nodes.registries import Registry
from suites.clients.registry import PYTHON, SCHEMAS, perform
from suites.streams import streams
from suites.streams.streams_rust import PARTITIONS, SmokeTest

# What `check_port` has to say about the application `mistaken`.
MISTAKES = [
    r"SmokeTest-uwin-count-changelog: the changelog of the store .* does not exist",
    r"SmokeTest-uwin-cnt-changelog: the topology has no store",
    r"SmokeTest-win-sum-changelog: .* the value .* cannot be decoded: expected 4 bytes, found 8",
    r"SmokeTest-uwin-max-changelog: .* the key .* would be written as",
    r"echo: .* would go to partition 0",
]


def run(world: Any) -> None:
    for title, test in [
        ("Confluent's serializers for Python write the input, and read the output and the changelogs", exchange_orders),
        ("Java's application is checked, and migrated to a changed one in Rust and back", port_smoke_test),
    ]:
        if is_asked_for(title):
            with case(title):
                streams_rust.program()
                test(world)


def exchange_orders(world: Any) -> None:
    PYTHON.build()
    order = lambda number: {"id": number, "item": "Füße"}
    with world.Node(overrides=streams.OVERRIDES) as node, Registry().alone({}, "-b", node.bootstrap) as registry:
        streams_rust.create_topics(node, {f"{side}-{kind}": 1 for side in ("in", "out") for kind in SCHEMAS})
        tasks: list[dict[str, Any]] = [
            {"topic": f"in-{kind}", "type": kind, "schema": schema, "value": order(21)} for kind, schema in SCHEMAS.items()
        ]
        for task, data in zip(tasks, perform(PYTHON.command(), "write", registry, tasks), strict=True):
            file = node.scratch / task["topic"]
            file.write_bytes(bytes.fromhex(data))
            kcat.run(node, "-P", "-t", task["topic"], "-k", "key", str(file), str(file))
        command = streams_rust.command(node, {"state.dir": node.scratch / "state"})
        Program(command, "orders", {}, {"REGISTRY": registry.url, **SCHEMAS}).finish(SECONDS)

        last = lambda topic: kcat.run(node, "-C", "-q", "-t", topic, "-o", "-1", "-c", "1", "-f", "%s").hex()
        topics = {topic: kind for kind in SCHEMAS for topic in (f"out-{kind}", f"orders-{kind}-changelog")}
        tasks = [{"topic": topic, "type": kind, "bytes": last(topic)} for topic, kind in topics.items()]
        equal(perform(PYTHON.command(), "read", registry, tasks), [order(42)] * len(topics), "the sums")


def port_smoke_test(world: Any) -> None:
    PROJECT.build()
    with Port(world, "streams", streams.ONCE) as scene:
        scene.play([Port.start_java, Port.check_beside_java, Port.migrate_to_rust, Port.migrate_to_java, Port.kill_for_rust])


class Port(SmokeTest):
    def ask(self, name: str, *verb: str) -> str:
        """What a short run of an application prints, including its error."""
        settings = {"state.dir": self.node.scratch / "asked"}
        program = Program([*streams_rust.command(self.node, settings), *verb], name, {})
        self.programs.append(program)
        failed = program.process.wait(SECONDS)
        return program.last_words() if failed else "".join(report["noise"] for report in program.finish(SECONDS))

    def expect(self, name: str, verb: str | None, *patterns: str) -> None:
        text = self.ask(name, *filter(None, [verb]))
        for pattern in patterns:
            true(re.search(pattern, text), f"{pattern} in: {text}")

    def check_beside_java(self) -> None:
        self.drain()
        self.expect("smoke", "check-port", r"^Findings: 0\. Records examined: \d{3}")
        self.expect("mistaken", "check-port", *MISTAKES)
        self.expect("extended", "migrate", "has members")

    def migrate_to_rust(self) -> None:
        self.drain()
        streams.Scene.stop(self)
        is_possible = lambda: "can be migrated" in self.ask("extended", "dry-run")
        processes.wait_until(is_possible, SECONDS, "an empty group", pause=1)
        self.expect("extended", None, "Application::migrate")
        self.migrate("extended", "SmokeTest-echoes-changelog: the changelog .* does not exist")
        self.start_rust()

    def migrate_to_java(self) -> None:
        self.drain()
        self.stop()
        self.migrate("smoke", "SmokeTest-echoes-changelog: the topology has no store")
        self.start_java()

    def migrate(self, name: str, finding: str) -> None:
        self.name, before = name, self.committed(self.source)
        self.expect(name, "migrate", finding, "accepts another topology now")
        equal(self.committed(self.source), before, "the offsets")

    def committed(self, topic: str) -> dict[int, int]:
        return wire.committed_offsets(self.node.port, self.group, topic, PARTITIONS)

    def drain(self) -> None:
        """Waits for the topics on the way to the repartition topic. Those of the application end with a marker."""

        def lag(topic: str) -> int:
            committed, ends = self.committed(topic), self.node.end_offsets(topic, PARTITIONS)
            return max(end - max(committed.get(partition, 0), 0) for partition, end in enumerate(ends))

        is_drained = lambda: lag(self.source) == 0 and lag("cnt") <= 1 and lag("SmokeTest-cntByCnt-repartition") <= 1
        self.wait(is_drained, "the application has processed everything")
