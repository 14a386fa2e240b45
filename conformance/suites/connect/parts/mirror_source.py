"""The connector for another cluster and Java's MirrorMaker each continue where the other has stopped; what a copy refuses."""

import json

from harness import processes
from harness.checks import case, equal, search
from harness.clients import kcat, wire
from harness.connect import workers
from harness.connect.rest import path_of
from harness.nodes import brokers
from suites.connect.parts import mirror, page, plain

# MirrorMaker's names.
NAME, OFFSETS = "MirrorSourceConnector", "mm2-offsets.kafka.internal"


def play(apache: brokers.Node, node: brokers.Node) -> None:
    flow = mirror.Flow("kafka", apache, node)
    wire.create_topic(apache.port, mirror.TOPIC, mirror.PARTITIONS, mirror.SETTINGS)
    mirror.write(flow, range(100))
    offsets = lambda: dict(line.split() for line in kcat.consume(node, OFFSETS, format="%k %s\\n") if b'"orders"' in line)
    is_at = lambda last: [json.loads(offset)["offset"] for offset in offsets().values()] == [last] * mirror.PARTITIONS
    properties = page.file("mirror.properties", {"localhost:9192": apache.bootstrap, "localhost:9092": node.bootstrap})
    properties += "milena->kafka.enabled=false\nemit.heartbeats.enabled=false"

    def copy_by_java(last: int) -> None:
        with workers.MirrorMaker(properties, node.scratch) as maker:
            processes.wait_until(
                lambda: node.end_offsets(flow.copy, 1)[0] > last and is_at(last), 180, "Java's offsets", maker.process, 0.5
            )

    def compare() -> None:
        records = lambda broker, topic, index: kcat.consume(broker, topic, "-p", index, format="%k %s %h %T\\n")
        for index in range(mirror.PARTITIONS):
            equal(records(node, flow.copy, index), records(apache, mirror.TOPIC, index), f"partition {index}")

    copy_by_java(99)
    config = {"source.cluster.alias": "kafka", "source.cluster.bootstrap.servers": apache.bootstrap, "topics": "orders,new.*"}
    config |= {"tasks.max": "2", "exactly.once.support": "required", "refresh.topics.interval.seconds": "1"}
    with plain.worker(node, {"offset.storage.topic": OFFSETS, "exactly.once.source.support": "enabled"}) as worker:
        with case("the copy goes on at Java's offsets, under the same keys, with partition, key, headers and time"):
            mirror.write(flow, range(100, 150))
            worker.rest.create(plain.connector(NAME, NAME, config))
            worker.rest.wait_until(NAME, lambda: is_at(149), "our offsets")
            compare()

        with case("a new topic is found, and its copy gets its settings"):
            wire.create_topic(apache.port, "news", 1, mirror.SETTINGS)
            kcat.produce(apache, "news", [b"first"])
            equal(plain.values(node, "kafka.news", 1), ["first"], "the copy")
            equal(mirror.settings_of(node, "kafka.news"), mirror.SETTINGS, "the settings")

        with case("an offset that the other cluster does not have stops its topic"):
            worker.rest.change(NAME, "stop")
            partition = {"topic": "news", "partition": 0, "cluster": "kafka"}
            worker.rest.call("PATCH", path_of(NAME, "offsets"), {"offsets": [{"partition": partition, "offset": {"offset": 50}}]})
            worker.rest.call("PUT", path_of(NAME, "resume"))
            search("(?s)news: it is no longer copied.*news-0.*set its offsets", worker.rest.await_trace(NAME, "FAILED"))

    with case("MirrorMaker goes on at our offsets, which have the id of the topic and the leader epoch"):
        equal(
            {tuple(sorted(json.loads(offset))) for offset in offsets().values()},
            {("copy_id", "leader_epoch", "offset", "topic_id")},
            "the members",
        )
        mirror.write(flow, range(150, 160))
        copy_by_java(159)
        compare()


def refusals(node: brokers.Node) -> None:
    for support in ("disabled", "enabled"):
        with case(f"a large record arrives, and a refused one holds up only its topic; exactly once is {support}"):
            refuse_and_correct(node, support)


def refuse_and_correct(node: brokers.Node, name: str) -> None:
    """`name` is the worker's support for exactly once, and begins the names of the topics."""
    value = "x" * 2_000_000
    roomy = {"max.message.bytes": 3_000_000}
    limits = {f"{name}-narrow": {"max.message.bytes": 1000}, f"{name}-recent": {"message.timestamp.before.max.ms": 1}}
    for topic in (*limits, f"{name}-wide"):
        wire.create_topic(node.port, topic, 1, roomy)
        wire.create_topic(node.port, f"own.{topic}", 1, roomy | limits.get(topic, {}))
        kcat.produce(node, topic, [value.encode()], "-X", "message.max.bytes=3000000")
    config = {"source.cluster.alias": "own", "source.cluster.bootstrap.servers": node.bootstrap, "topics": f"{name}-.*"}
    settings = plain.topics(f"of-{name}") | {"group.id": name, "exactly.once.source.support": name}
    with plain.worker(node, settings) as worker:
        worker.rest.call("POST", "/connectors", plain.connector(name, NAME, config | {"sync.topic.configs.enabled": "false"}))
        status = lambda: str(worker.rest.statuses(name))
        processes.wait_until(
            lambda: all(f"{it}: it is no longer copied" in status() for it in limits), 120, "the notices", pause=0.1
        )
        equal(plain.values(node, f"own.{name}-wide", 1)[0] == value, True, "the large record is whole")
        for topic, (key,) in limits.items():
            search(key, status())
            plain.milena(node, "topic", "alter", f"own.{topic}", "--config", f"{key}=3000000")
        worker.rest.call("POST", path_of(name, "tasks", "0", "restart"))
        for topic in limits:
            equal(plain.values(node, f"own.{topic}", 1) == [value], True, f"{topic} is copied")
