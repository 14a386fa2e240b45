"""`milena export` and `milena apply` with Apache Kafka and with a Connect worker, and the JSON Schema against the parser."""

import copy
import itertools
import json
import os
import re
import secrets
import subprocess
from collections.abc import Iterator
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import libraries
from harness.connect.workers import Worker
from harness.nodes import brokers, kafka
from harness.rules import buses
from harness.security import protection

INCLUDES_KAFKA = "applies one file to a node of Milena and to one of Kafka"

SCHEMA = brokers.ROOT / "packaging/cluster.schema.json"
# Its environment has the package jsonschema.
PYTHON = libraries.Python("registry-python", "2.16.2")
VALIDATE = """import json, sys, jsonschema
schema, documents = json.load(sys.stdin)
jsonschema.Draft7Validator.check_schema(schema)
print(json.dumps(list(map(jsonschema.Draft7Validator(schema).is_valid, documents))))"""

SECRET = secrets.token_hex(12)
SIGNING = "whsec_" + "QUJD" * 8
CLUSTER: dict[str, Any] = {
    "topics": [{"name": "orders", "partitions": 3, "config": {"retention.ms": "30d", "cleanup.policy": "compact, delete"}}],
    "settings": [
        {"broker": "all", "config": {"log.retention.ms": "14d"}},
        {"broker": 1, "config": {"log.cleaner.threads": 2}},
        {"group": "workers", "config": {"share.delivery.count.limit": 3}},
        {"clientMetrics": "all", "config": {"interval.ms": 60000}},
    ],
    "users": [{"name": "ann", "password": {"env": "SECRET"}, "mechanisms": ["SCRAM-SHA-512"], "iterations": 8192}],
    "acls": [{"user": "ann", "operations": ["read", "write"], "topic": "ord", "group": "g", "prefix": True}],
    "quotas": [
        {"user": "ann", "clientDefaults": True, "config": {"producer_byte_rate": "1MB"}},
        {"ipDefaults": True, "config": {"connection_creation_rate": 1000}},
    ],
}
WEBHOOK = {"url": "http://127.0.0.1:1/hook", "rate": 5, "login": {"basic": {"user": "u", "password": {"env": "SECRET"}}}}
SINK = {"connector.class": "FileStreamSink", "topics": "orders", "file": "out.txt", "some.password": {"env": "SECRET"}}
SERVICES: dict[str, Any] = {
    "topics": [{"name": "orders"}],
    "connectors": [{"name": "sink", "config": SINK}, {"name": "idle", "state": "stopped", "config": SINK}],
    "buses": [{"name": "shop", "description": "Orders"}],
    "rules": [
        {
            "name": "large",
            "bus": "shop",
            "pattern": {"data": {"total": [{"numeric": [">", 100]}]}},
            "targets": [{"topic": "large"}],
        },
        {"name": "crm", "enabled": False, "notes": '{"a":1}', "targets": [{"topic": "copy", "key": 5}, {"webhook": WEBHOOK}]},
    ],
}
SCHEMAS = [{"subject": "s", "mode": "READWRITE", "versions": [{"schema": '"int"', "id": 1, "version": 1, "deleted": False}]}]


class Site:
    """A node, and possibly its worker."""

    def __init__(self, node: brokers.Node, worker: Worker | None = None):
        self.node, self.options = node, ["--connect", worker.id] if worker else []

    def ends(self, code: int, *words: str, stdin: bytes | None = None, **variables: str) -> subprocess.CompletedProcess[bytes]:
        command = [brokers.Milena.binary(), *words, "-b", self.node.bootstrap, *self.options]
        done = processes.finish(command, stdin, 120, os.environ | {"SECRET": SECRET} | variables)
        equal(done.returncode, code, f"the exit code of {words}: {done.stderr.decode()[-1500:]}")
        true(SECRET.encode() not in done.stdout + done.stderr, "the output has no secret")
        return done

    def export(self) -> dict[str, Any]:
        return json.loads(self.ends(0, "export", "-o", "json").stdout)

    def apply(self, document: object, *options: str, code: int = 0, **variables: str) -> list[str]:
        """The lines of the plan without their details, and the errors other than drift."""
        text = document if isinstance(document, bytes) else json.dumps(document, indent=1).encode()
        done = self.ends(code, "apply", "-", *options, stdin=text, **variables)
        if done.stdout and code == 0:
            kafka.await_changes(("--bootstrap-server", self.node.bootstrap))
        return re.findall(r"^(?:[-+~] |error\[(?!drift)).*", (done.stdout + done.stderr).decode(), re.MULTILINE)


def run(world: Any) -> None:
    overrides = {**protection.AUTHORIZER, "super.users": "User:ANONYMOUS"}
    with world.Oracle(overrides=overrides) as theirs, world.Node(overrides=overrides) as ours:
        exports = [with_kafka(Site(theirs), Site(ours))]
    allowed = {"milena.bus.allowed.addresses": "127.0.0.1"}
    with world.Node() as one, buses.worker(one, allowed) as first, world.Node() as two, buses.worker(two, allowed) as second:
        exports.append(with_workers(Site(one, first), Site(two, second)))
    with case("the JSON Schema and the parser accept the same files"):
        agreement(exports)


def with_kafka(theirs: Site, ours: Site) -> dict[str, Any]:
    server = ("--bootstrap-server", theirs.node.bootstrap)
    with case("apply changes Apache Kafka as its own tools confirm, and only once"):
        equal(theirs.apply(CLUSTER, "--dry-run", code=9), theirs.apply(CLUSTER), "the plans")
        described = kafka.tool("kafka-topics", *server, "--describe", "--topic", "orders")
        true("PartitionCount: 3" in described and "retention.ms=2592000000" in described, described)
        true(
            "SCRAM-SHA-512=iterations=8192" in kafka.tool("kafka-configs", *server, "--describe", "--entity-type", "users"), "ann"
        )
        equal(kafka.tool("kafka-acls", *server, "--list").count("principal=User:ann"), 4, "the ACLs")
        equal(theirs.apply(CLUSTER, "--prune", "--dry-run"), [], "the second plan")
    with case("an export of Apache Kafka reproduces it in Milena"):
        ours.apply(theirs.ends(0, "export").stdout, USER_ANN_PASSWORD=SECRET)
        equal(ours.export(), theirs.export(), "the exports")
    with case("a mistake changes nothing in Apache Kafka, and --prune empties it"):
        wrong = {"topics": [{"name": "valid"}, {"name": "odd", "config": {"retention.mss": 1}}]}
        true("-:9: " in theirs.apply(wrong, code=4)[0], "the line")
        empty: dict[str, object] = {section: [] for section in CLUSTER}
        theirs.apply(empty, "--prune", code=2)
        equal(ours.export(), theirs.export(), "the exports")
        theirs.apply(empty, "--prune", "--yes")
        equal(theirs.export(), empty | {"settings": [{"broker": "all", "config": {"min.insync.replicas": "1"}}]}, "the rest")
    return ours.export()


def with_workers(site: Site, empty: Site) -> dict[str, Any]:
    with case("connectors, buses and rules are created once"):
        equal(len(site.apply(SERVICES)), 6, "the changes")
        equal(site.apply(SERVICES, "--prune"), [], "the second plan")
    export = site.export()
    with case("an export reproduces connectors, buses and rules"):
        equal([it["state"] for it in export["connectors"]], ["stopped", "running"], "the states")
        text = site.ends(0, "export").stdout
        names = [it["env"] for _, it in places(export) if isinstance(it, dict) and "env" in it]
        equal((len(names), len(empty.apply(text, code=2))), (4, 4), "the references, and the errors without their variables")
        empty.apply(text, code=0, **{name: SIGNING if name.endswith("_SECRET") else SECRET for name in names})
        equal(empty.export(), export, "the exports")
        equal((site.apply(text, "--prune"), empty.apply(text, "--prune")), ([], []), "the plans")
    with case("a mistake in a connector or a rule changes nothing"):
        wrong = copy.deepcopy(SERVICES) | {"topics": [{"name": "valid"}]}
        wrong["connectors"] = [
            {"name": "a", "config": SINK | {"tasks.max": "x"}},
            {"name": "b", "config": SINK | {"some.password": "x"}},
        ]
        wrong["rules"][0]["condition"] = "("
        errors = site.apply(wrong, code=2)
        true(len(errors) == 3 and all(": -:" in line for line in errors), f"the errors: {errors}")
        equal(site.export(), export, "the export")
    with case("changes are applied, and only --prune removes settings and targets"):
        changed = copy.deepcopy(SERVICES)
        changed["connectors"] = [
            {"name": "sink", "config": {key: value for key, value in SINK.items() if key != "some.password"}}
        ]
        del changed["rules"][1]["targets"][0]
        equal(site.apply(changed), [], "the plan without --prune")
        changed["connectors"][0]["state"] = "paused"
        expected = ["~ connector sink", "- connector idle", "~ rule crm of bus default"]
        equal(site.apply(changed, "--prune"), expected, "the plan")
        equal(site.apply(changed, "--prune"), [], "the second plan")
        equal(site.apply(changed, "--reset-secrets"), ["~ rule crm of bus default"], "the plan for secrets")
        site.apply({"connectors": [], "buses": [], "rules": []}, "--prune")
        equal([site.export()[section] for section in ("connectors", "buses", "rules")], [[], [], []], "the rest")
    return export


def places(value: Any, path: tuple[Any, ...] = ()) -> Iterator[tuple[tuple[Any, ...], Any]]:
    """Every part of a document, with the keys that lead to it."""
    yield path, value
    for key, inner in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        yield from places(inner, (*path, key))


def mutations(entry: Any) -> Iterator[Any]:
    """The entry with one part removed, or replaced by a value of each type."""
    for path, old in list(places([entry]))[1:]:
        unknown = [old | {"unknown": 1}] if isinstance(old, dict) else []
        for new in [..., None, "", "text", 0, 2.5, False, [], {}, *unknown]:
            parent = mutated = copy.deepcopy([entry])
            for key in path[:-1]:
                parent = parent[key]
            if new is ...:
                del parent[path[-1]]
            else:
                parent[path[-1]] = new
            yield from mutated


def validated(documents: list[dict[str, Any]]) -> list[bool]:
    """The verdicts of an independent validator."""
    PYTHON.build()
    question = json.dumps([json.loads(SCHEMA.read_text()), documents]).encode()
    return json.loads(processes.run([PYTHON.command()[0], "-c", VALIDATE], question))


def agreement(exports: list[dict[str, Any]]) -> None:
    equal(validated([*exports, {"x-notes": 1}, {"notes": 1}, {"topics": None}]), [True, True, True, False, False], "whole files")
    # The structure is checked before the address, which is invalid.
    command = [brokers.Milena.binary(), "apply", "-", "-b", "no address:"]
    for section, entries in (SERVICES | CLUSTER | {"schemas": SCHEMAS}).items():
        mutated = [it for entry in entries for it in mutations(entry)]
        verdicts = validated([{section: [it]} for it in mutated])
        equal(set(verdicts), {True, False}, f"the verdicts for {section}")
        # Each entry has its own line, and at most 50 errors are printed.
        for batch in itertools.batched(zip(mutated, verdicts, strict=True), 40, strict=False):
            text = f"{section}:\n" + "".join(f"- {json.dumps(entry)}\n" for entry, _ in batch)
            errors = processes.finish(command, text.encode()).stderr.decode()
            rejected = {int(line) for line in re.findall(r"^error\[cluster-file\]: -:(\d+):", errors, re.MULTILINE)}
            equal(
                [it for line, (it, is_valid) in enumerate(batch, 2) if is_valid == (line in rejected)], [], "the disputed entries"
            )
