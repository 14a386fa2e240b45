"""How much faster two tasks write Parquet than one. Kafka has no such sink, so Java's worker has no figures."""

import json
import statistics
import time
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import kcat, wire
from harness.connect import lake_readers
from harness.costs.connect.stage import JSON, Stage
from harness.costs.throughput import Figure
from harness.nodes import brokers

TOPIC, PARTITIONS, FILES, ROUNDS = "orders", 2, 20, 5
PATTERN = f"{TOPIC}/*/*.parquet"
FIELDS = {"id": "int64", "customer": "int32", "item": "string", "price": "double"}
SCHEMA = json.dumps({"type": "struct", "fields": [{"field": name, "type": kind} for name, kind in FIELDS.items()]}).encode()


def parallel(stage: Stage, rows: int) -> Iterator[Figure]:
    """In each round the topic gets a fifth of `rows`, which both connectors load in turn. The first round does not count."""
    file_rows = max(1, rows // 5 // FILES)
    wire.create_topic(stage.node.port, TOPIC, PARTITIONS, {})
    seconds: dict[str, list[float]] = {paused(stage, tasks, file_rows): [] for tasks in (1, 2)}
    for number in range(ROUNDS + 1):
        for file in range(number * FILES, (number + 1) * FILES):
            records = map(record, range(file * file_rows, (file + 1) * file_rows))
            kcat.produce(stage.node, TOPIC, records, "-p", file % PARTITIONS)
        # The sinks sync their files, and must not wait for the broker's pages.
        for segment in stage.node.data.glob(f"{TOPIC}-*/*.log"):
            processes.run(["sync", segment], seconds=600)
        for name in list(seconds)[:: -1 if number % 2 else 1]:
            seconds[name].append(load(stage, name, (number + 1) * FILES))
    for name in seconds:
        found = lake_readers.query(f"select count(*), count(distinct id) from '{stage.node.scratch}/{name}/{PATTERN}'")
        checks.equal(set(found[0]), {(ROUNDS + 1) * FILES * file_rows}, "the numbers of rows and of ids in the files")
    of_one, of_two = (figures[1:] for figures in seconds.values())
    yield "Parquet, one task", FILES * file_rows / statistics.median(of_one), "records/s"
    yield "Parquet, two tasks", FILES * file_rows / statistics.median(of_two), "records/s"
    yield "Parquet, two tasks ÷ one task", statistics.median(one / two for one, two in zip(of_one, of_two)), "times"


def record(number: int) -> bytes:
    payload = b'{"id":%d,"customer":%d,"item":"item number %d","price":%d.25}' % (number, number % 1000, number, number % 100)
    return b'{"schema":%b,"payload":%b}' % (SCHEMA, payload)


def paused(stage: Stage, tasks: int, file_rows: int) -> str:
    """Creates a connector whose tasks have their partitions, so that no rebalance is measured. Returns its name."""
    name, api = f"lake{tasks}", stage.worker.rest
    config = {
        **{"connector.class": "DirectorySink", "topics": TOPIC, "directory": name, "tasks.max": str(tasks)},
        **{"value.converter": JSON, "flush.size": str(file_rows), "rotate.schedule.interval.ms": "-1"},
    }
    api.create({"name": name, "config": config})
    api.wait_until(name, lambda: owners(stage, f"connect-{name}") == tasks, "a partition for each task")
    api.change(name, "pause")
    return name


def load(stage: Stage, name: str, files: int) -> float:
    """The seconds from the request that resumes a connector until it has this number of files."""
    begun = time.monotonic()
    stage.worker.rest.call("PUT", f"/connectors/{name}/resume")
    stage.wait_until(name, lambda: len(list((stage.node.scratch / name).glob(PATTERN))) >= files)
    seconds = time.monotonic() - begun
    stage.worker.rest.change(name, "pause")
    return seconds


def owners(stage: Stage, group: str) -> int:
    """How many members of a group have a partition."""
    command = [brokers.Milena.binary(), "kafka", "consumer-groups", "--bootstrap-server", stage.node.bootstrap]
    lines = processes.finish([*command, "--describe", "--members", "--group", group]).stdout.decode().splitlines()
    return sum(line.startswith(group) and line.split()[-1] != "0" for line in lines)
