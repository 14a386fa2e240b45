"""Part of the suite `released`: the commands still print the fields of the released versions with `-o json`.

released/fields.tsv lists commands, the fields that they printed in the first released version, and those that each later one
added. A field of an inner object has the name of the outer field before it. Fields that depend on the moment are left out.
"""

import contextlib
import csv
import json
import os
import secrets
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.nodes import brokers, kafka, listeners
from harness.rules import buses
from harness.security import protection

LIST = kafka.HERE / "released/fields.tsv"
# ACLs need an authorizer, and this client its rights.
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "milena.audit.kinds": "admin",
    "remote.log.storage.system.enable": "true",
    "remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
    "rsm.config.chunk.size": "4194304",
    "rsm.config.storage.backend.class": "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
}
# What the commands find in the folder FILES.
FILES = {
    "int.avsc": '"int"',
    "long.avsc": '"long"',
    "event.json": '{"specversion": "1.0", "id": "1", "source": "shop", "type": "order"}',
}


def run(world: Any) -> None:
    with case("every field of -o json is there"), open(LIST, newline="") as file:
        wanted = {command: set(" ".join(fields).split()) for command, *fields in list(csv.reader(file, delimiter="\t"))[1:]}
        missing = {command: lost for command, found in printed_fields(world, list(wanted)) if (lost := wanted[command] - found)}
        equal(missing, {}, "missing fields by command")


def printed_fields(world: Any, commands: list[str]) -> Iterator[tuple[str, set[str]]]:
    """Runs the commands in their order, on a node with a registry, a worker and a bucket."""
    tokens = [command for command in commands if command.startswith("token ")]
    yield from printed_after_login(world, tokens)
    with tempfile.TemporaryDirectory() as bucket, with_registry(world, {**SETTINGS, "rsm.config.storage.root": bucket}) as both:
        node, url = both
        with buses.worker(node, {"offset.flush.interval.ms": 500}) as worker:
            tell(node, "ctx", "set", "node", "--bootstrap-server", node.bootstrap, "--connect", worker.id)
            tell(node, "ctx", "use", "node")
            fill(node, url)
            fill_worker(node)
            for command in (it for it in commands if it not in tokens):
                # Some commands report a state by their exit code, too.
                printed = ask(node, *words_of(command.replace("BUCKET", bucket), node, url)).stdout.decode()
                yield command, names(objects(printed))


def printed_after_login(world: Any, commands: list[str]) -> Iterator[tuple[str, set[str]]]:
    """Runs the commands as a user who may have delegation tokens."""
    password = secrets.token_hex(16)
    settings = {"delegation.token.secret.key": secrets.token_hex(16), **protection.logins("USERS", ["PLAIN"], {"ann": password})}
    with listeners.add(world.Node(overrides=settings), USERS="SASL_PLAINTEXT") as node:
        login = node.scratch / "login"
        module = protection.module("PLAIN", username="ann", password=password)
        login.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config={module}\n")
        tell(node, "ctx", "set", "ann", "-b", f"127.0.0.1:{node.ports['USERS']}", "--command-config", str(login))
        tell(node, "ctx", "use", "ann")
        for command in commands:
            yield command, names(objects(ask(node, *command.split()).stdout.decode()))


@contextlib.contextmanager
def with_registry(world: Any, settings: dict[str, str] | None = None) -> Iterator[tuple[brokers.Node, str]]:
    """A node whose schema registry answers, and the URL of that."""
    listener = f"127.0.0.1:{processes.free_port()}"
    url = f"http://{listener}"
    with world.Node(overrides={**(settings or {}), "milena.registry.listener": listener}) as node:
        listing = ["schema", "list", "--registry", url, "--bootstrap-server", node.bootstrap]
        processes.wait_until(lambda: ask(node, *listing).returncode == 0, 120, "the registry answers")
        yield node, url


def words_of(command: str, node: brokers.Node, url: str) -> list[str]:
    """A command of the list, with the places of this node."""
    return command.replace("DATA", str(node.data)).replace("FILES", str(node.scratch)).replace("URL", url).split()


def fill(node, url: str) -> None:
    """Gives the node something of each kind to tell about."""
    tell(node, "topic", "create", "orders", "bills", "--partitions", "1")
    tell(node, "topic", "create", "saved", "--partitions", "1", "--config", "remote.storage.enable=true")
    tell(node, "config", "set", "topic", "orders", "retention.ms=7000000")
    kcat.produce(node, "orders", [b"paid"], "-X", "transactional.id=billing")
    tell(node, "consume", "orders", "--group", "readers", "--exit-at-end")
    tell(node, "quota", "set", "producer_byte_rate=1000000", "--user", "ann")
    password = node.scratch / "password"
    password.write_text("secret\n")
    tell(node, "user", "set", "ann", "--password-file", str(password))
    tell(node, "acl", "allow", "ann", "read", "--topic", "orders")
    for name, text in FILES.items():
        (node.scratch / name).write_text(text)
    tell(node, "schema", "register", "sums-value", str(node.scratch / "int.avsc"), "--registry", url)
    processes.wait_until(
        lambda: b"orders" in ask(node, "audit", "--resource", "orders").stdout, 120, "the audit trail has the topic"
    )


def fill_worker(node: brokers.Node) -> None:
    """A connector that has committed an offset, and a bus with a rule."""
    for command in [
        "connector create lines connector.class=FileStreamSource file=password topic=lines",
        "bus create shop",
        'rule create copies --bus shop --pattern {"type":["order"]} --to bills',
    ]:
        tell(node, *command.split())
    processes.wait_until(lambda: b"position" in ask(node, "connector", "offsets", "lines").stdout, 120, "the source commits")


def tell(node, *words: str) -> None:
    """Runs a command that has to succeed."""
    done = ask(node, *words)
    true(done.returncode == 0, f"milena {' '.join(words)}: {done.stderr.decode()}")


def ask(node, *words: str) -> subprocess.CompletedProcess:
    """Runs a command, whose cluster is the node by its context."""
    environment = {**os.environ, "XDG_CONFIG_HOME": str(node.scratch / "settings")}
    return processes.finish([brokers.Milena.binary(), *words], environment=environment)


def objects(printed: str) -> object:
    """The answer: one value, or for some commands one on each line."""
    try:
        return json.loads(printed)
    except json.JSONDecodeError:
        return [json.loads(line) for line in printed.splitlines()]


def names(value: object, prefix: str = "") -> set[str]:
    """The names of all fields."""
    if isinstance(value, list):
        return {name for item in value for name in names(item, prefix)}
    if isinstance(value, dict):
        return {name for key, item in value.items() for name in {prefix + key} | names(item, f"{prefix}{key}.")}
    return set()
