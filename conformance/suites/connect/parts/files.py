"""From a file through a topic to a file, with a transform on each side and dead letters."""

import json
import pathlib
from collections.abc import Iterable, Sequence

from harness.checks import case, equal
from harness.clients import kcat
from harness.connect.rest import path_of
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from harness.nodes.clusters import Cluster
from suites.connect.parts import page

SOURCE, SINK = "lines-in", "lines-out"


def play(cluster: Cluster | Node, group: Sequence[Worker]) -> None:
    rest, directory = group[0].rest, group[0].directory
    lines = [f"line {number}" for number in range(1000)]
    copied = lambda: (directory / "out.txt").read_text().splitlines()

    with case("a source writes the lines of a file, through a transform"):
        append(directory / "in.txt", lines)
        rest.create(page.connector("source.json"))
        rest.wait_until(SOURCE, lambda: rest.offsets(SOURCE)["offsets"], "a commit")
        rest.wait_until(SOURCE, lambda: len(kcat.consume(cluster, "lines")) >= len(lines), "all records")
        equal([json.loads(value) for value in kcat.consume(cluster, "lines")], [{"line": line} for line in lines], "the records")

    with case("a sink writes them into a file, and the workers share the tasks"):
        # With two workers, one of the two requests has to be forwarded to the leader.
        group[-1].rest.create(page.connector("sink.json"))
        rest.wait_until(SINK, lambda: len(copied()) >= len(lines), "all lines")
        equal(copied(), lines, "the file")
        busy = lambda: {task["worker_id"] for name in (SOURCE, SINK) for task in rest.statuses(name)[1:]}
        rest.wait_until(SINK, lambda: busy() == {worker.id for worker in group}, "a task for each worker")

    with case("records that the converter or the transform refuses become dead letters, and the sink goes on"):
        kcat.produce(cluster, "lines", [b"no JSON", b"17", b'{"line":"last"}'])
        letters = lambda: [json.loads(line) for line in kcat.run(cluster, "-CJqe", "-t", "lines-dead").splitlines()]
        rest.wait_until(SINK, lambda: copied()[-1] == "last" and len(letters()) >= 2, "the dead letters and the next line")
        stage = lambda headers: headers[headers.index("__connect.errors.stage") + 1]
        found = [(letter["payload"], stage(letter["headers"])) for letter in letters()]
        equal(found, [("no JSON", "VALUE_CONVERTER"), ("17", "TRANSFORMATION")], "the dead letters")
        equal(copied(), [*lines, "last"], "the file")

    with case("a stopped sink has committed its offset, and reads again from an offset that is written over REST"):
        rest.change(SINK, "stop")
        (end,) = cluster.end_offsets("lines", 1)
        partition = {"kafka_topic": "lines", "kafka_partition": 0}
        at = lambda offset: {"offsets": [{"partition": partition, "offset": {"kafka_offset": offset}}]}
        rest.wait_until(SINK, lambda: rest.offsets(SINK) == at(end), "the last commit")
        rest.call("PATCH", path_of(SINK, "offsets"), at(end - 1))
        rest.change(SINK, "resume")
        rest.wait_until(SINK, lambda: copied() == [*lines, "last", "last"], "the last line again")

    for name in rest.call("GET", "/connectors"):
        rest.delete(name)


def append(file: pathlib.Path, lines: Iterable[str]) -> None:
    """Adds lines to the file of a source."""
    with file.open("a") as opened:
        opened.writelines(f"{line}\n" for line in lines)
