"""The same requests to Java's worker and to ours, the bytes that both write, and a group that moves from Java to us and back."""

import json
import re
from collections.abc import Iterator
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.connect import workers
from harness.connect.rest import Answer, Rest
from harness.nodes.brokers import Node
from suites.connect.parts import files, page, plain

SOURCE = {"connector.class": "FileStreamSource", "file": "same.txt", "topic": "same"}
SINK = {"connector.class": "FileStreamSink", "file": "same.out", "topics": "fixed"}
POSITION = {"offsets": [{"partition": {"filename": "same.txt"}, "offset": {"position": 4}}]}
OFFSET = {"offsets": [{"partition": {"kafka_topic": "fixed", "kafka_partition": 0}, "offset": {"kafka_offset": 1}}]}
# Only the presence of these members is compared.
OWN_MEMBERS = {"message", "version", "commit", "worker_id", "last_modified"}


def play(world: Any) -> None:
    with world.Node() as node:
        properties = page.worker(node.bootstrap)
        java, ours = workers.JavaWorker(properties, node.scratch), workers.MilenaWorker(properties, node.scratch)
        with workers.running([java]):
            with workers.MilenaWorker(properties.replace("=connect", "=ours"), node.scratch) as other:
                compare(node, java, other)
                move(node, java, other)
            try:
                take_turns(node, java, ours)
            finally:
                ours.close()


def requests(rest: Rest) -> Iterator[tuple[Any, ...]]:
    """Method, path and perhaps a body. Between requests it waits until the worker is at rest."""
    source, sink = "/connectors/in", "/connectors/out%20%C3%A4"
    yield from [("GET", "/"), ("GET", "/health"), ("GET", "/connectors"), ("GET", "/nothing"), ("DELETE", "/connectors")]
    yield from [("GET", source + path) for path in ("", "/config", "/status", "/tasks", "/tasks/0/status", "/offsets", "/topics")]
    yield from [("PUT", f"{source}/{verb}") for verb in ("pause", "resume", "stop")]
    yield from [("DELETE", source), ("POST", f"{source}/restart"), ("PATCH", f"{source}/config", {"topic": "a"})]
    yield "POST", "/connectors", {"name": "in", "config": {"connector.class": "FileStreamSource"}}
    yield "POST", "/connectors", {"name": "in", "config": SOURCE | {"name": "other"}}
    yield "PUT", f"{source}/config", SOURCE | {"tasks.max": "0"}
    yield "POST", "/connectors", {"name": "in", "config": SOURCE | {"batch.size": 7}}
    rest.await_state("in", "RUNNING")
    rest.wait_until(
        "in", lambda: rest.offsets("in")["offsets"] and rest.call("GET", f"{source}/topics")["in"]["topics"], "a commit"
    )
    yield "POST", "/connectors", {"name": "in", "config": SOURCE}
    yield from [("GET", source + path) for path in ("", "/config", "/status", "/tasks", "/tasks/0/status", "/offsets", "/topics")]
    yield from [("GET", "/connectors?expand=status&expand=info"), ("GET", "/connectors?expand=info"), ("GET", "/connectors/")]
    yield from [("GET", f"{source}/tasks/1/status"), ("POST", f"{source}/tasks/1/restart")]
    yield from [("PATCH", f"{source}/offsets", POSITION), ("DELETE", f"{source}/offsets")]
    for path in ("restart?includeTasks=true&onlyFailed=true", "restart", "tasks/0/restart", "restart?includeTasks=true"):
        yield "POST", f"{source}/{path}"
        rest.await_state("in", "RUNNING")
    for verb, state in (("pause", "PAUSED"), ("resume", "RUNNING"), ("stop", "STOPPED")):
        yield "PUT", f"{source}/{verb}"
        rest.await_state("in", state)
    yield from [("GET", f"{source}/status"), ("GET", f"{source}/tasks"), ("PATCH", f"{source}/offsets", {"offsets": []})]
    yield from [("PATCH", f"{source}/config", {"batch.size": None, "topic": "b"}), ("PUT", f"{source}/config", SOURCE)]
    yield "POST", "/connectors", {"name": "out ä", "config": SINK, "initial_state": "STOPPED"}
    rest.await_state("out ä", "STOPPED")
    for path, offsets in ((f"{source}/offsets", POSITION), (f"{sink}/offsets", OFFSET)):
        yield from [("PATCH", path, offsets), ("GET", path), ("DELETE", path), ("GET", path)]
    yield from [("PATCH", f"{sink}/offsets", POSITION), ("PUT", f"{source}/topics/reset"), ("DELETE", sink), ("DELETE", source)]
    logger = "/admin/loggers/a.b"
    yield from [("GET", logger), ("PUT", logger, {}), ("PUT", logger, {"level": "LOUD"}), ("PUT", logger, {"level": "DEBUG"})]
    yield from [("GET", logger), ("PUT", f"{logger}?scope=cluster", {"level": "WARN"}), ("GET", "/connector-plugins/None/config")]
    processes.wait_until(lambda: rest.call("GET", logger)["level"] == "WARN", 120, "the level of the group", pause=0.1)
    yield "PUT", "/connector-plugins/FileStreamSink/config/validate", SOURCE


def compare(node: Node, java: workers.Worker, ours: workers.Worker) -> None:
    files.append(node.scratch / "same.txt", ["one", "two"])
    kcat.produce(node, "fixed", [b"1", b"2"])
    theirs = [(request, outline(java.rest.decide(*request))) for request in requests(java.rest)]
    for number, (request, (_, expected)) in enumerate(zip(requests(ours.rest), theirs, strict=True)):
        with case(f"{number}: {request[0]} {request[1]}"):
            equal(outline(ours.rest.decide(*request)), expected, "the answer")

    with case("lists of plug-ins and loggers, and forms, have the same members"):
        plug_in = "/connector-plugins/FileStreamSource/config"
        for request in (("GET", "/connector-plugins"), ("GET", plug_in), ("PUT", f"{plug_in}/validate", SOURCE)):
            equal(members(ours.rest.call(*request)), members(java.rest.call(*request)), request[1])
        equal(*(members(worker.rest.call("GET", "/admin/loggers")["root"]) for worker in (ours, java)), "a logger")
        own, of_java = (
            {(it["type"], it["class"]) for it in worker.rest.call("GET", "/connector-plugins?connectorsOnly=false")}
            for worker in (ours, java)
        )
        equal({each for each in of_java - own if each[1].startswith("org.apache.kafka")}, set(), "Kafka's classes that we lack")

    for topic in ("configs", "offsets", "status"):
        with case(f"each record in our topic of {topic} is in Java's, with the same bytes and partition"):
            own, of_java = (records(node, f"{group}-{topic}") for group in ("ours", "connect"))
            # Which of these a worker writes between two runs of a job depends on timing.
            own = {record for record in own if b'"UNASSIGNED"' not in record}
            true(len(own) >= 3, "too few records")
            equal(sorted(own - of_java), [], "the records that Java has not written")


def outline(answer: Answer) -> tuple[int, str, Any]:
    mask = lambda found: {name: None if name in OWN_MEMBERS else value for name, value in found.items() if name != "fingerprint"}
    return (
        answer.status,
        answer.headers.get("location", "").rpartition("/")[2],
        json.loads(answer.body or "null", object_hook=mask),
    )


def members(value: Any) -> set[str]:
    """The paths of all members."""
    if isinstance(value, dict):
        return {f"{name}/{below}" for name, inner in value.items() for below in {"", *members(inner)}}
    return set().union(*map(members, value)) if isinstance(value, list) else set()


def records(node: Node, topic: str) -> set[bytes]:
    """Without the values that differ from run to run, and without the member that only our offsets have."""
    lines = kcat.consume(node, topic, "-Z", format="%p %k %s\\n")
    lines = [re.sub(rb'"fingerprint":"[^"]*",', b"", line) for line in lines]
    return {re.sub(rb'("(worker_id|generation|version|discoverTimestamp)":)[^,}]*', rb"\1", line) for line in lines}


def move(node: Node, java: workers.Worker, ours: workers.Worker) -> None:
    written, copied = list[str](), lambda: plain.lines(node.scratch / "moved.out")

    def copy_more(worker: workers.Worker) -> None:
        written.append(f"line {len(written)}")
        files.append(node.scratch / "moved.txt", written[-1:])
        worker.rest.wait_until("reader", lambda: written[-1] in copied(), "the last line")
        equal(copied(), written, "the copy")
        equal(sorted(worker.rest.call("GET", "/connectors")), ["reader", "writer"], "the connectors")

    with case("`milena connector move` takes a source and a sink from Java's worker to ours and back, and nothing is repeated"):
        java.rest.create({"name": "reader", "config": SOURCE | {"file": "moved.txt", "topic": "moved"}})
        java.rest.create({"name": "writer", "config": SINK | {"file": "moved.out", "topics": "moved"}})
        copy_more(java)
        for old, new in ((java, ours), (ours, java)):
            for name in ("reader", "writer"):
                plain.milena(node, "connector", "move", name, "--connect", old.id, "--to", new.id, "--timeout=120s")
            equal(old.rest.call("GET", "/connectors"), [], "what stays behind")
            copy_more(new)
        for name in ("reader", "writer"):
            java.rest.delete(name)


def take_turns(node: Node, java: workers.Worker, ours: workers.Worker) -> None:
    written: list[str] = []

    def copy_more(worker: workers.Worker) -> None:
        new = [f"line {len(written) + number}" for number in range(100)]
        written.extend(new)
        files.append(node.scratch / "in.txt", new)
        worker.rest.wait_until(files.SINK, lambda: written[-1] in plain.lines(node.scratch / "out.txt"), "the last line")
        equal(plain.lines(node.scratch / "out.txt"), written, "the copy")

    with case("our worker waits while Java's has the group, and says why"):
        java.rest.create(page.connector("source.json"))
        ours.launch()
        processes.wait_until(lambda: ours.said("Java's workers: stop them"), 120, "the warning", ours.process, 0.1)
        equal(ours.rest.ask("GET", "/health").status, 503, "the health")
        java.rest.create(page.connector("sink.json"))
        copy_more(java)

    with case("it takes over Java's connectors, and copies nothing again"):
        java.stop()
        ours.await_start()
        copy_more(ours)
        ours.rest.create({"name": "made here", "config": SOURCE | {"topic": "here"}})
        plain.values(node, "here", 2)
        ours.rest.change("made here", "pause")

    with case("Java's worker takes them back, and also one that ours has created"):
        equal(processes.stop(ours.process, 120), 0, "the exit code")
        java.start()
        copy_more(java)
        java.rest.await_state("made here", "PAUSED")
        files.append(node.scratch / "same.txt", ["three"])
        java.rest.change("made here", "resume")
        equal(plain.values(node, "here", 3), ['"one"', '"two"', '"three"'], "the records")
