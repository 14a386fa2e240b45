"""`milena-connect` in rare situations that could lose, repeat or expose data, and with the commands of `milena`. No JVM runs."""

import os
import secrets
from typing import Any

from harness import processes
from harness.checks import case, equal, search, true
from harness.clients import kcat, wire
from harness.connect import workers
from harness.connect.rest import Rest, path_of
from harness.nodes import brokers
from harness.nodes.brokers import Node
from harness.nodes.registries import Registry
from suites.connect.parts import files, mirror_acls, mirror_losses, plain, sizes, two_clusters

SETTINGS = {
    "exactly.once.source.support": "enabled",
    # A paused worker keeps its tasks.
    "session.timeout.ms": 120_000,
    "config.providers": "file,dir",
    "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
    "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
}


class LaunchedWorker(workers.MilenaWorker):
    """The command `milena connect`."""

    def command(self) -> list[str]:
        return [str(brokers.Milena.binary()), "connect", "--config", str(self.properties_file)]


def run(world: Any) -> None:
    quick = {"group.initial.rebalance.delay.ms": 0}
    with world.Node(overrides=quick) as node, world.Node() as other, case("everything starts, and all was tried"):
        files.append(node.scratch / "one", ["1"])
        wire.create_topic(node.port, "connect-offsets", 1, {"cleanup.policy": "compact"})
        two_clusters.abandon_transaction(node, "connect-offsets", "connect-cluster-killed-0")
        worker = plain.worker(node, SETTINGS)
        worker.properties_file = node.scratch / "worker.properties"
        with worker:
            with case("a worker starts although its killed task has left a transaction open in the offsets"):
                worker.rest.create(plain.connector("killed", "FileStreamSource", {"file": "one", "topic": "killed"}))
                equal(plain.values(node, "killed", 1), ["1"], "the records")
            out_of_reach(node, worker.rest)
            rotated(node, worker.rest)
            without_registry(node, worker.rest)
            commands(node, worker)
            two_clusters.play(node, other, worker)
            mirror_losses.play(node, other, worker.rest)
    with world.Node(overrides=quick) as node:
        takeover(node)
    sizes.play(world)
    mirror_acls.play(world)


def takeover(node: Node) -> None:
    """The session takes 10 seconds. Java's workers wait five more minutes."""
    group = [plain.worker(node) for _ in range(2)]
    with case("with the default settings, the task of a killed worker goes on within 30 seconds"), workers.running(group):
        group[0].rest.create(plain.connector("taken", "FileStreamSource", {"file": "taken", "topic": "taken"}))
        owner = group[0].rest.statuses("taken")[-1]["worker_id"]
        next(worker for worker in group if worker.id == owner).kill()
        files.append(node.scratch / "taken", ["1"])
        processes.wait_until(lambda: node.end_offsets("taken", 1) == [1], 30, "the record", pause=0.1)


def out_of_reach(node: Node, rest: Rest) -> None:
    with case("neither a source nor dead letters go into a topic of the worker"):
        for name, config in {
            "FileStreamSource": {"file": "one", "topic": "connect-configs"},
            "FileStreamSink": {"file": "out", "topics": "killed", "errors.deadletterqueue.topic.name": "connect-status"},
        }.items():
            rest.call("POST", "/connectors", plain.connector(name, name, config))
            search("is a topic of the worker", rest.await_trace(name, "FAILED"))
            rest.delete(name)

    with case("connectors and their providers reach neither the worker's file nor a hidden one"):
        for name in (".hidden", "shown"):
            (node.scratch / name).write_text(f"key={secrets.token_hex(8)}")
        (node.scratch / "link").symlink_to(".hidden")

        def mistakes(file: str) -> int:
            config = {"name": "a", "connector.class": "FileStreamSource", "topic": "a", "file": file}
            return rest.call("PUT", "/connector-plugins/FileStreamSource/config/validate", config)["error_count"]

        equal([mistakes("${file:shown:key}"), mistakes("${dir:.:shown}")], [0, 0], "the mistakes with an ordinary file")
        hidden = ("${file:.hidden:key}", "${dir:.:.hidden}", "${dir:.hidden}", "${dir:.:link}")
        for file in ("worker.properties", "${file:worker.properties:key.converter}", *hidden):
            true(mistakes(file), f"{file} is accepted")


def rotated(node: Node, rest: Rest) -> None:
    with case("a file that is replaced by a longer one during a stop fails the next task, and no line is skipped"):
        files.append(node.scratch / "rotated", ["old"])
        rest.create(plain.connector("rotated", "FileStreamSource", {"file": "rotated", "topic": "rotated"}))
        plain.values(node, "rotated", 1)
        rest.change("rotated", "stop")
        (node.scratch / "rotated").write_text("one\ntwo\n")
        two_clusters.fails_until_reset(rest, "rotated", "was cut or replaced")
        equal(plain.values(node, "rotated", 3), ["old", "one", "two"], "the records")


def without_registry(node: Node, rest: Rest) -> None:
    with case("a sink whose registry is down delivers earlier records, can be paused, and then loses nothing"):
        registry, copied = Registry(), lambda: plain.lines(node.scratch / "avro")
        # A tombstone needs no registry. The other values are strings of Avro with the schema 1.
        kcat.produce(node, "avro", [b"k:", b"k:\0\0\0\0\1\2a", b"k:\0\0\0\0\1\2b"], "-K:", "-Z")
        converter = {"value.converter": "AvroConverter", "value.converter.schema.registry.url": registry.url}
        rest.create(plain.connector("avro", "FileStreamSink", {"file": "avro", "topics": "avro"} | converter))
        search(registry.listener, rest.await_trace("avro", "RUNNING"))
        rest.wait_until("avro", copied, "the tombstone")
        rest.change("avro", "pause")
        with registry.alone({}, "-b", node.bootstrap):
            equal(registry.call("POST", "/subjects/avro-value/versions", {"schema": '"string"'})["id"], 1, "the id")
            rest.change("avro", "resume")
            rest.wait_until("avro", lambda: len(copied()) >= 3, "all lines")
        equal(copied(), ["null", "a", "b"], "the file")


def commands(node: Node, old: workers.Worker) -> None:
    def milena(worker: workers.Worker, *words: str) -> str:
        return plain.milena(node, *words, "--connect", worker.id)

    own = {"group.id": "new"} | {f"{kind}.storage.topic": f"new-{kind}" for kind in ("config", "offset", "status")}
    path = os.pathsep.join([os.path.dirname(workers.binary()), os.environ["PATH"]])
    with (
        case("`milena connector` creates, lists, explains and moves a connector, to a worker of `milena connect`"),
        LaunchedWorker(plain.properties(node, own), node.scratch, {"PATH": path}) as new,
    ):
        files.append(node.scratch / "moved", ["before"])
        milena(old, "connector", "create", "moved", "connector.class=FileStreamSource", "file=moved", "topic=moved")
        plain.values(node, "moved", 1)
        search("moved .*RUNNING", milena(old, "connector", "list"))
        milena(old, "connector", "pause", "moved")
        search(r"connector\.paused", milena(old, "why", "connector", "moved", "-o", "json"))
        milena(old, "connector", "resume", "moved")
        milena(old, "connector", "move", "moved", "--to", new.id)
        files.append(node.scratch / "moved", ["after"])
        equal(plain.values(node, "moved", 2), ["before", "after"], "the records")
        search("moved .*RUNNING", milena(new, "connector", "list"))
        equal(old.rest.ask("GET", path_of("moved")).status, 404, "the status at the old worker")
