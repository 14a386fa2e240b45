"""Brokers refuse records without a valid schema id: with Confluent's serializers and Java's producer on one node and on three,
while the registry's topic fails, with logins, and beside a broker of Kafka. The expected results are model-labelled."""

import json
import struct
import time
import urllib.error
import urllib.request
from typing import Any

from harness import checks, processes
from harness.clients import libraries, wire
from harness.clients.raw_client import text, varint
from harness.commands.sample_files import crc32c
from harness.nodes import brokers, clusters, kafka
from harness.nodes.registries import Registry
from harness.nodes.secured_clusters import SecuredCluster

MILENA_ONLY = "Kafka does not validate schema ids"

PYTHON = libraries.Python("registry-python", "2.16.2")
ON = {"confluent.value.schema.validation": "true"}
STRATEGIES = {"topic": "TopicName", "record": "RecordName", "topic_record": "TopicRecordName"}
# The error codes NONE, NOT_ENOUGH_REPLICAS and INVALID_RECORD.
ACCEPTED, RETRY, REFUSED = 0, 19, 87
UNKNOWN_ID = 9999

Site = brokers.Node | clusters.Cluster


def run(world: Any) -> None:
    PYTHON.build()
    registry, rest = Registry(), f"127.0.0.1:{processes.free_port()}"
    listeners = {"milena.registry.listener": registry.listener, "milena.rest.listener": rest}
    with checks.titled("one node"), brokers.Milena(overrides=listeners) as node:
        clients(node, registry)
        other_writers(node, registry, rest)
    with checks.case("a compacted topic is read to its end"), brokers.Milena(overrides={"log.cleaner.backoff.ms": 100}) as node:
        compacted_topic(node)
    renamed = {"milena.schema.validation.topic": "ids"}
    with checks.titled("three nodes"), clusters.Cluster(["milena"] * 3, controllers=(), overrides=renamed) as cluster:
        failing_topic(cluster)
        with Registry().alone({"kafkastore.topic": "ids"}, "-b", cluster.bootstrap) as registry:
            clients(cluster, registry)
    with (
        checks.case("ids are read from another broker with TLS, a login and ACLs"),
        SecuredCluster(["milena"] * 2, ()) as cluster,
    ):
        cluster.create_topic("_schemas", [[2]], cleanup_policy="compact")
        create_on_first(cluster)
        store(cluster.broker(2), "_schemas", 1)
        expect(cluster.broker(1), {1: ACCEPTED, 2: REFUSED})
    with checks.case("the setting is refused beside a broker of Kafka"), clusters.Cluster(["milena", "oracle"], ()) as cluster:
        create(cluster, "old", {})
        for change in ("topic create new -c", "config set topic old"):
            words = [*change.split(), "confluent.key.schema.validation=true", "-b", cluster.bootstrap]
            checks.search(rb"would check no record: 2", processes.finish([brokers.Milena.binary(), *words]).stderr)


def clients(site: Site, registry: Registry) -> None:
    registry.call("PUT", "/config", {"compatibility": "NONE"})
    for strategy, name in STRATEGIES.items():
        with checks.case(f"Confluent's serializers with {name}Strategy: three types, with ids in front and in headers"):
            settings = {
                "schema.validation": "true",
                "subject.name.strategy": f"io.confluent.kafka.serializers.subject.{name}Strategy",
            }
            create(site, name, {f"confluent.{part}.{key}": it for part in ("key", "value") for key, it in settings.items()})
            command = [
                PYTHON.command()[0],
                "-B",
                str(PYTHON.sources / "validated.py"),
                registry.url,
                site.bootstrap,
                name,
                strategy,
            ]
            found = json.loads(processes.run(command, seconds=180))
            checks.equal(found, {it: "ok" if it.startswith("good") else "INVALID_RECORD" for it in found}, "the outcomes")
            checks.equal((len(found), site.end_offsets(name, 1)), (12, [8]), "records sent and written")
    for kind, codec, stored in (("idempotent", "zstd", "producer"), ("transactional", "gzip", "snappy")):
        with checks.case(f"Java's {kind} producer learns which records are refused, and goes on"):
            create(site, kind, {**ON, "compression.type": stored})
            good, foreign = framed(register(registry, kind)).hex(), framed(register(registry, "foreign")).hex()
            arguments = [site.bootstrap, kind, codec, kind, good, f"{good},{foreign},41", good]
            output = processes.run(
                kafka.java("RefusedProducer", *arguments, classes=kafka.compiled("RefusedProducer")), seconds=180
            )
            refusals = f"InvalidRecordException: .* subject {kind}-value\nInvalidRecordException: the value has no schema id.*"
            checks.search(f"^ok\nKafkaException: .*\n{refusals}\nok\n$", output.decode())
            checks.equal(milena(site, f"consume {kind} --exit-at-end --format %s{{hex}}"), good * 2, "the values")


def other_writers(node: brokers.Node, registry: Registry, rest: str) -> None:
    create(node, "t", ON)
    with checks.case("a schema can be used as soon as it is registered, also in a long batch"):
        for number in range(20):
            body = {"schema": json.dumps({"type": "fixed", "name": "F", "size": number})}
            value = framed(registry.call("POST", "/subjects/t-value/versions", body)["id"])
            checks.equal(produce(node, "t", value), ACCEPTED, f"schema {number}")
        create(node, "large", {**ON, "compression.type": "gzip"})
        for schema_id, code in ((register(registry, "large"), ACCEPTED), (UNKNOWN_ID, REFUSED)):
            checks.equal(produce(node, "large", framed(schema_id) + bytes(100_000)), code, "the long batch")
    with checks.case("after a permanent deletion, only the retry of an accepted batch passes"):
        value = framed(register(registry, "t"))
        registry.call("DELETE", "/subjects/t-value")
        checks.equal(produce(node, "t", value, sequence=0), ACCEPTED, "a soft deleted id")
        registry.call("DELETE", "/subjects/t-value?permanent=true")
        processes.wait_until(lambda: produce(node, "t", value) == REFUSED, 60, "a refusal", pause=0.1)
        end = node.end_offsets("t", 1)
        checks.equal([produce(node, "t", value, sequence=it) for it in (0, 1)], [ACCEPTED, REFUSED], "a retry, and a new batch")
        checks.equal(node.end_offsets("t", 1), end, "the end")
    with checks.case("the HTTP API tells the reason"):
        try:
            answer = urllib.request.urlopen(f"http://{rest}/topics/t/messages", b"plain", timeout=60)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        checks.search(r"^4\d\d .*the value has no schema id", f"{answer.status} {answer.read()}")
    with checks.case("a dead letter is written without its copy if the copy is refused"):
        create(node, "jobs", {})
        create(node, "dlq.jobs", {**ON, "errors.deadletterqueue.group.enable": "true"})
        letters = "errors.deadletterqueue.topic.name=dlq.jobs errors.deadletterqueue.copy.record.enable=true"
        milena(node, f"config set group workers share.auto.offset.reset=earliest {letters}")
        produce(node, "jobs", b"plain")
        options = f"--bootstrap-server {node.bootstrap} --topic jobs --group workers --max-messages 1 --reject"
        processes.run([brokers.Milena.binary(), "kafka", "console-share-consumer", *options.split()])
        checks.equal(json.loads(milena(node, "consume dlq.jobs --from-beginning --count 1 --json"))["value"], None, "the copy")


def compacted_topic(node: brokers.Node) -> None:
    create(node, "_schemas", {"cleanup.policy": "compact", "max.compaction.lag.ms": "100", "delete.retention.ms": "1"})
    store(node, "_schemas", 1)
    store(node, "_schemas", 2)

    def is_compacted() -> bool:
        # Only an append begins a new segment.
        produce(node, "_schemas", None, b"an unreadable key")
        return milena(node, "consume _schemas --exit-at-end --format %o,").startswith("1,")

    processes.wait_until(is_compacted, 60, "compaction", pause=0.2)
    create(node, "t", ON)
    expect(node, {1: REFUSED, 2: ACCEPTED})


def failing_topic(cluster: clusters.Cluster) -> None:
    """The first broker checks records. The others have the registry's topic, which this function writes itself."""
    first, second, third = cluster.brokers
    create_on_first(cluster)
    with checks.case("without the registry's topic, ids have to wait, and no later batch overtakes"):
        checks.equal([produce(first, "t", it) for it in (None, b"plain")], [ACCEPTED, REFUSED], "records without an id")
        both = lambda: [produce(first, "t", value, sequence=at) for at, value in enumerate([framed(1), None])]
        checks.equal(both(), [RETRY, RETRY], "the first attempts")
        cluster.create_topic("ids", [[2, 3]], cleanup_policy="compact", min_insync_replicas=1)
        store(second, "ids", 1)
        expect(first, {1: ACCEPTED, 2: REFUSED})
        checks.equal(both(), [ACCEPTED, ACCEPTED], "the second attempts")
    with checks.case("while the topic's leader hangs or is missing, known ids pass and others have to wait"):
        for strike in (clusters.Member.pause, clusters.Member.kill):
            strike(second)
            strike(third)
            expect(first, {2: RETRY, 1: ACCEPTED})
        cluster.start()
        expect(first, {2: REFUSED, 1: ACCEPTED})
    with checks.case("the ids of a deleted topic are forgotten"):
        kafka.tool("kafka-topics", "--bootstrap-server", cluster.bootstrap, "--delete", "--topic", "ids")
        processes.wait_until(lambda: produce(first, "t", framed(1)) == RETRY, 60, "the id is forgotten", pause=0.1)
        cluster.create_topic("ids", [[3, 2]], cleanup_policy="compact")
        store(third, "ids", 2)
        expect(first, {1: REFUSED, 2: ACCEPTED})


def milena(site: Site, words: str) -> str:
    return processes.run([brokers.Milena.binary(), *words.split(), "-b", site.bootstrap]).decode()


def create(site: Site, topic: str, settings: dict[str, str]) -> None:
    milena(site, f"topic create {topic} " + " ".join(f"-c {key}={value}" for key, value in settings.items()))
    processes.wait_until(lambda: site.end_offsets(topic, 1) == [0], 60, f"a leader of {topic}")


def create_on_first(cluster: clusters.Cluster) -> None:
    """Makes the validated topic `t` on the first broker, with Kafka's commands."""
    cluster.create_topic("t", [[1]])
    change = ["--alter", "--topic", "t", "--add-config", "confluent.value.schema.validation=true"]
    kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, *change)
    processes.wait_until(lambda: produce(cluster.broker(1), "t", b"plain") == REFUSED, 60, "a refusal", pause=0.1)


def register(registry: Registry, topic: str) -> int:
    schema = json.dumps({"type": "record", "name": topic, "fields": []})
    return registry.call("POST", f"/subjects/{topic}-value/versions", {"schema": schema})["id"]


def framed(schema_id: int) -> bytes:
    return struct.pack(">bi", 0, schema_id)


def store(leader: brokers.Node, topic: str, schema_id: int) -> None:
    """Writes the record with which a registry gives the subject `t-value` this id."""
    place = {"subject": "t-value", "version": 1}
    key, value = {"keytype": "SCHEMA", **place, "magic": 1}, {**place, "id": schema_id, "schema": '"int"'}
    is_written = lambda: produce(leader, topic, json.dumps(value).encode(), json.dumps(key).encode()) == ACCEPTED
    processes.wait_until(is_written, 60, "the schema is written", pause=0.1)


def expect(leader: brokers.Node, codes: dict[int, int]) -> None:
    """Checks the answer for each id in the topic `t`. Retriable errors may come first."""
    for schema_id, code in codes.items():

        def is_answered(schema_id: int = schema_id, code: int = code) -> bool:
            found = produce(leader, "t", framed(schema_id))
            checks.true(found == code or found not in (ACCEPTED, REFUSED), f"id {schema_id} got {found}, not {code}")
            return found == code

        processes.wait_until(is_answered, 60, f"the code {code} for id {schema_id}", pause=0.1)


def produce(leader: brokers.Node, topic: str, value: bytes | None, key: bytes | None = None, sequence: int = -1) -> int:
    """The error code for one record (Produce version 3). Libraries hide retriable errors, and choose sequences themselves."""
    sized = lambda data: b"\1" if data is None else varint(2 * len(data)) + data
    times = [int(time.time() * 1000)] * 2
    producer = (-1, -1) if sequence < 0 else (1_000_000, 0)
    checked = struct.pack(">hiqqqhii", 0, 0, *times, *producer, sequence, 1) + sized(bytes(3) + sized(key) + sized(value) + b"\0")
    batch = struct.pack(">qiibI", 0, 9 + len(checked), -1, 2, crc32c(checked)) + checked
    body = struct.pack(">hhii", -1, -1, 30_000, 1) + text(topic) + struct.pack(">iii", 1, 0, len(batch)) + batch
    return struct.unpack_from(">h", wire.ask(leader.port, 0, 3, body, 60), 4 + len(text(topic)) + 8)[0]
