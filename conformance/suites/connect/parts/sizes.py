"""The large batches of a source's producer, with a topic that takes only small ones, and with many partitions."""

from typing import Any

from harness import processes
from harness.checks import case, equal, search, titled, true
from harness.clients import kcat, wire
from suites.connect.parts import files, plain
from suites.connect.sinks.pipe import NODE, TOLERANT, Bench, Pipe

PARTITIONS = 2000
# A whole batch for each partition would take 524 MB.
GROWTH_MEGABYTES_MAX = 150


def play(world: Any) -> None:
    with world.Node(overrides=NODE) as node:
        for mode in ("disabled", "enabled"):
            with titled(f"exactly once {mode}"), plain.worker(node, {"exactly.once.source.support": mode}) as worker:
                narrow(Bench(node, worker), f"narrow-{mode}")
                created(Bench(node, worker), f"created-{mode}")
                wide(Bench(node, worker), f"wide-{mode}")
                worker.stop()


def narrow(bench: Bench, name: str) -> None:
    node, rest, lines = bench.node, bench.worker.rest, [f"{number:0100}" for number in range(20_000)]
    with case("20,000 records reach a topic with max.message.bytes=20000 once and in order"):
        wire.create_topic(node.port, name, 1, {"max.message.bytes": 20_000})
        files.append(node.scratch / name, lines)
        rest.create(plain.connector(name, "FileStreamSource", {"file": name, "topic": name}))
        plain.values(node, name, len(lines))
        rest.change(name, "stop")
        equal(plain.values(node, name, len(lines)), lines, "the records")

    with case("a record that is one byte too large for that topic fails the task, or is skipped"):
        # A batch adds 72 bytes to this value.
        largest = "x" * 19_928
        rest.change(name, "resume")
        files.append(node.scratch / name, [largest + "x"])
        search("help: raise .*max.message.bytes", rest.await_trace(name, "FAILED"))
        files.append(node.scratch / name, [largest, "end"])
        Pipe(bench, name).restart(TOLERANT)
        equal(plain.values(node, name, len(lines) + 2), [*lines, largest, "end"], "the records")
    rest.delete(name)


def created(bench: Bench, name: str) -> None:
    node, rest = bench.node, bench.worker.rest
    config = {"file": name, "topic": name, "producer.override.max.request.size": "2000000"}
    with case("a record is also skipped if it is too large for a topic that the first record has created"):
        # The default limit of a topic is 1,048,588 bytes.
        files.append(node.scratch / name, ["first", "x" * 1_048_550, "end"])
        rest.create(plain.connector(name, "FileStreamSource", config | TOLERANT))
        equal(plain.values(node, name, 2), ["first", "end"], "the records")
    rest.delete(name)


def wide(bench: Bench, name: str) -> None:
    node, rest, lines = bench.node, bench.worker.rest, [f"{number:0100}" for number in range(40_000)]
    keyed = {"transforms": "line,key,bare", "transforms.line.type": "HoistField$Value", "transforms.line.field": "n"}
    keyed |= {"transforms.key.type": "ValueToKey", "transforms.key.fields": "n"}
    keyed |= {"transforms.bare.type": "ExtractField$Value", "transforms.bare.field": "n"}
    with case("a source writes to 2,000 partitions with the default batch.size, in bounded memory"):
        wire.create_topic(node.port, name, PARTITIONS, {}, seconds=120)
        files.append(node.scratch / name, lines)
        before = processes.resident_megabytes(bench.worker.pid)
        rest.create(plain.connector(name, "FileStreamSource", {"file": name, "topic": name} | keyed))
        read = lambda: sorted(value.decode() for value in kcat.consume(node, name))
        is_done = lambda: sum(node.end_offsets(name, PARTITIONS)) >= len(lines) and len(read()) >= len(lines)
        rest.wait_until(name, is_done, "all records")
        equal(read(), lines, "the records")
        true(min(node.end_offsets(name, PARTITIONS)) > 0, "a partition is empty")
        growth = processes.resident_megabytes(bench.worker.pid, "VmHWM") - before
        print(f"       the worker has grown by {growth:.0f} MB", flush=True)
        true(growth < GROWTH_MEGABYTES_MAX, "the worker holds too much")
    rest.delete(name)
