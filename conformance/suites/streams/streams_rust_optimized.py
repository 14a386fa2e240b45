"""Part of the suite `streams-rust`: Java and Rust take turns with a table whose changelog is its source topic."""

from harness import processes
from harness.checks import case, equal, is_asked_for
from harness.clients import kcat, streams_rust
from harness.clients.programs import Program
from harness.clients.streams import PROJECT, SECONDS
from harness.nodes import brokers, kafka
from suites.streams.streams import OVERRIDES

TITLE = "Java with topology.optimization and Rust take turns in a streams group"


def run(world) -> None:
    if not is_asked_for(TITLE):
        return
    with case(TITLE), world.Node(overrides=OVERRIDES) as node:
        streams_rust.create_topics(node, dict.fromkeys(("labels", "prices", "orders", "bills"), 1))
        kcat.produce(node, "prices", [b"tea:0"], "-K:")
        bills = [b"0"]
        for turn, language in enumerate(["java", "rust", "java"]):
            # The order needs the restored price. A restore that passed the committed offset would give it the next one.
            kcat.produce(node, "orders", [b"tea:2"], "-K:")
            kcat.produce(node, "prices", [b"tea:%d" % (turn + 1)], "-K:")
            bills += [b"2tea%d" % turn, b"%d" % (turn + 1)]
            take_turn(node, language, bills)


def take_turn(node: brokers.Node, language: str, bills: list[bytes]) -> None:
    state = node.scratch / f"state-{len(bills)}"
    quiet = ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    java = PROJECT.java(str(kafka.HERE / "java/OptimizedStreams.java"), node.bootstrap, state, jvm=quiet)
    rust = streams_rust.command(node, {"state.dir": state, "commit.interval.ms": 200})
    program = Program(java if language == "java" else rust, "optimized", {})
    try:
        program.wait(lambda _: len(kcat.consume(node, "bills")) >= len(bills), SECONDS, "the bills")
        if language == "java":
            program.tell("leave")
            program.finish(SECONDS)
        else:
            equal(processes.stop(program.process, SECONDS), 0, "the exit code")
    finally:
        program.kill()
    equal(kcat.consume(node, "bills"), bills, f"the bills after {language}")
