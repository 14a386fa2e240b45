"""The schema registry with other people's clients, in a node and alone beside Apache Kafka; and with TLS and logins.

Every client writes a record of each type, and reads what all of them wrote. The expected results of the tour are model-labelled.
"""

import base64
import contextlib
import json
import pathlib
import secrets
import ssl
import tempfile
from typing import Any

from harness import checks, processes
from harness.clients import libraries
from harness.nodes import brokers
from harness.nodes.registries import Registry
from harness.security import authority, protection

INCLUDES_KAFKA = "tests Milena's registry, also with a broker of Kafka"

PYTHON = libraries.Python("registry-python", "2.16.2")
JAVASCRIPT = libraries.Node("registry-js", "1.10.1")
GO = libraries.Go("registry-go", "1.9.0", "registry")

FIELDS = [{"name": "id", "type": "int"}, {"name": "item", "type": "string"}]
SCHEMAS = {
    "AVRO": json.dumps({"type": "record", "namespace": "shop", "name": "Order", "fields": FIELDS}),
    "JSON": json.dumps(
        {"title": "Order", "type": "object", "properties": {"id": {"type": "integer"}, "item": {"type": "string"}}}
    ),
    "PROTOBUF": 'syntax = "proto3"; package shop; message Order { int32 id = 1; string item = 2; }',
}
# The command of each client, and its types. KafkaJS's client writes Protobuf without the indexes of the message.
CLIENTS = {
    "confluent-python": (PYTHON.command(), [*SCHEMAS]),
    "confluent-js": ([*JAVASCRIPT.command(), "confluent"], [*SCHEMAS]),
    "kafkajs": ([*JAVASCRIPT.command(), "kafkajs"], ["AVRO", "JSON"]),
    "franz-go": (GO.command(), [*SCHEMAS]),
}
TOUR = {
    "types": 3,
    "refusal": 409,
    "found": True,
    "text": '"int"',
    "subjects": ["tour"],
    "referrers": 0,
    "compatible": False,
    "level": "FULL",
    "mode": "IMPORT",
    "imported": 500,
    "hidden": [7],
    "removed": [1, 7],
}


def run(world: Any) -> None:
    # Debian's Go is too old for franz-go.
    clients = {name: client for name, client in CLIENTS.items() if not (world.ci and name == "franz-go")}
    for program in (PYTHON, JAVASCRIPT) if world.ci else (PYTHON, JAVASCRIPT, GO):
        program.build()
    if world.target == "milena":
        registry = Registry()
        with checks.titled("in a node"), brokers.Milena(overrides={"milena.registry.listener": registry.listener}) as node:
            exchange(registry, node, clients)
            refusals(node)
    with checks.titled("beside Kafka"), world.Oracle() as node, Registry().alone({}, "-b", node.bootstrap) as registry:
        exchange(registry, node, clients)
    for kind in dict.fromkeys([world.Node, world.Oracle]):
        with (
            checks.case(f"with {kind.name}: a login is forwarded with TLS, and ACLs apply"),
            tempfile.TemporaryDirectory() as scratch,
        ):
            secured(kind, pathlib.Path(scratch))


def perform(command: list[str], verb: str, registry: Registry, tasks: list[dict[str, Any]]) -> list[Any]:
    return json.loads(processes.run([*command, verb, registry.url], json.dumps(tasks).encode(), seconds=120))


def exchange(registry: Registry, node: brokers.Node, clients: dict[str, Any]) -> None:
    with checks.case("the program of docs/schemas.md writes a record"):
        program = checks.search(r"(?s)```text\n(from confluent_kafka.*?)```", (brokers.ROOT / "docs/schemas.md").read_text())[1]
        program = program.replace("localhost:8081", registry.listener).replace("localhost:9092", node.bootstrap)
        processes.run([PYTHON.command()[0], "-c", program])
        checks.equal(
            (registry.call("GET", "/subjects"), node.end_offsets("orders", 1)), (["orders-value"], [1]), "subjects and offsets"
        )
    written = []
    for name, (command, types) in clients.items():
        with checks.case(f"{name} writes {', '.join(types)}"):
            value = {"id": 1 + len(written), "item": f"Füße of {name}"}
            tasks = [{"topic": f"{name}-{kind}", "type": kind, "schema": SCHEMAS[kind], "value": value} for kind in types]
            written += [
                {**task, "bytes": data} for task, data in zip(tasks, perform(command, "write", registry, tasks), strict=True)
            ]
    with checks.case("Milena's commands decode what all wrote, and encode it again"):
        written += [through_commands(registry, node, task) for task in written]
    for name, (command, types) in clients.items():
        with checks.case(f"{name} reads what all wrote"):
            tasks = [task for task in written if task["type"] in types]
            checks.equal(perform(command, "read", registry, tasks), [task["value"] for task in tasks], "the values")
    with checks.case("all clients got one id for the schema of Avro"):
        checks.equal(len({task["bytes"][:10] for task in written if task["type"] == "AVRO"}), 1, "different ids")
    if "franz-go" in clients:
        with checks.case("franz-go administers a subject"):
            checks.equal(perform(GO.command(), "tour", registry, [{"topic": "tour"}]), [TOUR], "the results")


def through_commands(registry: Registry, node: brokers.Node, task: dict[str, Any]) -> dict[str, Any]:
    """Checks `consume --decode` with the bytes of a client, and returns the task with the bytes of `produce --schema`."""

    def milena(verb: str, *options: str, stdin: bytes | None = None) -> bytes:
        places = ["-b", node.bootstrap, "--registry", registry.url, "--partition", "0"]
        return processes.run([brokers.Milena.binary(), verb, task["topic"], *places, *options], stdin)

    record = {"value_base64": base64.b64encode(bytes.fromhex(task["bytes"])).decode()}
    milena("produce", "--json", stdin=json.dumps(record).encode())
    decoded = milena("consume", "--exit-at-end", "--decode")
    checks.equal(json.loads(decoded), task["value"], f"the value in {task['topic']}")
    milena("produce", "--schema", stdin=decoded)
    return {**task, "bytes": milena("consume", "--exit-at-end", "--offset", "1", "--format", "%s{hex}").decode()}


def refusals(node: brokers.Node) -> None:
    for setting in (
        "authentication.method=BASIC",
        "authentication.roles=admin",
        "resource.extension.class=a.B",
        "listeners=ftp://localhost:0",
    ):
        with checks.case(f"{setting} is refused"):
            options = ["-b", node.bootstrap, "--listener", "127.0.0.1:0", "--override", setting]
            done = processes.finish([brokers.Milena.binary(), "registry", *options])
            checks.true(done.returncode == 2 and setting.partition("=")[0] in done.stderr.decode(), f"it ended with {done}")


def secured(kind: type[brokers.Node], scratch: pathlib.Path) -> None:
    """The harness uses the listener without logins, and the registry another one. With Milena, the leader is inside the node."""
    signer, password, users = authority.Authority(scratch, "ours"), secrets.token_hex(), f"127.0.0.1:{processes.free_port()}"
    leader, follower = (Registry(tls=ssl.create_default_context(cafile=signer.path)) for _ in range(2))
    module = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    own = {
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": signer.issue("registry", "subjectAltName=IP:127.0.0.1"),
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": signer.path,
        "kafkastore.sasl.mechanism": "PLAIN",
        "kafkastore.sasl.jaas.config": f'{module} username="registry" password="{password}";',
    }
    (scratch / "own").write_text("".join(f"{key}={value}\n" for key, value in own.items()))
    own |= {"kafkastore.bootstrap.servers": f"SASL_PLAINTEXT://{users}", "kafkastore.security.protocol": "SASL_PLAINTEXT"}
    node = kind()
    listeners = f"PLAINTEXT://{node.bootstrap},SASL_PLAINTEXT://{users}"
    node.overrides = {
        **protection.AUTHORIZER,
        "super.users": "User:ANONYMOUS",
        "listeners": f"{listeners},CONTROLLER://127.0.0.1:{getattr(node, 'controller_port', 0)}",
        "advertised.listeners": listeners,
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": f'{module} user_registry="{password}" user_ann="{password}";',
        "milena.registry.listener": leader.listener,
        "milena.registry.config": scratch / "own",
    }
    with node, contextlib.ExitStack() as running:
        for rights in (
            "ann write --topic orders",
            "registry read --group schema-registry",
            "registry read write create describe-configs --topic _schemas",
        ):
            processes.run([brokers.Milena.binary(), "acl", "allow", *rights.split(), "-b", node.bootstrap])
        if kind is brokers.Oracle:
            running.enter_context(leader.alone(own))
        ann, body = "Basic " + base64.b64encode(f"ann:{password}".encode()).decode(), {"schema": '"int"'}
        processes.wait_until(
            lambda: "leader" in leader.ask("GET", "/milena/status", Authorization=ann)[1], 60, "a leader", pause=0.1
        )
        running.enter_context(follower.alone({**own, "leader.eligibility": "false"}))
        checks.equal(follower.call("POST", "/subjects/orders-value/versions", body, Authorization=ann), {"id": 1}, "the id")
        checks.equal(follower.ask("POST", "/subjects/wages-value/versions", body, Authorization=ann)[0], 403, "another topic")
        checks.equal(leader.ask("DELETE", "/subjects/orders-value", Authorization=ann)[0], 403, "a deletion")
        checks.equal(leader.ask("GET", "/subjects")[0], 401, "no login")
        opened = running.enter_context(Registry().alone({**own, "authentication.method": "NONE", "leader.eligibility": "false"}))
        checks.equal(opened.call("GET", "/subjects"), ["orders-value"], "the subjects of a node without logins")
