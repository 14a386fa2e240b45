"""The start of a worker, and a worker whose connectors have nothing to do."""

import statistics
import time
from collections.abc import Iterator

from harness import processes
from harness.clients import wire
from harness.costs.connect.stage import Java, Stage
from harness.costs.throughput import Figure

CONNECTORS = 100
IDLE_SECONDS = 5


def start(stage: Stage, _: int) -> Iterator[Figure]:
    """From exec until /health answers 200, with topics that exist and without connectors."""
    worker, starts = stage.worker, []
    for _ in range(3 if isinstance(worker, Java) else 9):
        worker.stop()
        begun = time.monotonic()
        worker.start()
        starts.append((time.monotonic() - begun, processes.cpu_seconds(worker.pid), processes.resident_megabytes(worker.pid)))
    seconds, cpu_seconds, megabytes = map(statistics.median, zip(*starts))
    yield "start until healthy", seconds * 1000, "ms"
    yield "CPU time of the start", cpu_seconds * 1000, "ms"
    yield "memory after the start", megabytes, "MB"


def idle(stage: Stage, _: int) -> Iterator[Figure]:
    """Pairs of a source and a sink for files, each of which has copied one line."""
    api, topics = stage.worker.rest, [f"lines-{number}" for number in range(CONNECTORS // 2)]
    for topic in topics:
        wire.create_topic(stage.node.port, topic, 1, {})
        (stage.node.scratch / f"{topic}.in").write_text(f"{topic}\n")
        for name, kind, key in ((f"{topic}.in", "Source", "topic"), (f"{topic}.out", "Sink", "topics")):
            config = {"connector.class": f"FileStream{kind}", "file": name, key: topic}
            api.call("POST", "/connectors", {"name": name, "config": config})
    for topic in topics:
        copy = stage.node.scratch / f"{topic}.out"
        api.wait_until(copy.name, lambda: copy.exists() and topic in copy.read_text().split(), "the copied line")
    time.sleep(IDLE_SECONDS)
    cost = stage.cost(lambda: time.sleep(IDLE_SECONDS))
    megabytes = processes.resident_megabytes(stage.worker.pid)
    for name in api.call("GET", "/connectors"):
        api.await_state(name, "RUNNING")
    yield f"memory with {CONNECTORS} idle connectors", megabytes, "MB"
    yield f"share of one core with {CONNECTORS} idle connectors", cost.cpu_seconds / cost.seconds * 100, "%"
