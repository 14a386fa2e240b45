"""The audit trail of a secured cluster with a separate controller, while Kafka's commands and its admin client work.

A forwarded request appears once, and no secret appears. Requests go on while the topic or the file takes nothing.
"""

import json
import os
import pathlib
import resource
import secrets
import struct
import urllib.request
from typing import Any

from harness import processes, results
from harness.checks import case, equal, search, true
from harness.clients import wire
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Member
from harness.nodes.secured_clusters import CLIENTS, USERS, SecuredCluster
from harness.security import protection
from suites.diskless.parts import chosen, play
from suites.security.parts import audit_operations, audit_scenes

MILENA_ONLY = "Kafka has no audit trail"
TOPIC, SCRAM = "__milena_audit", "SCRAM-SHA-256"
PASSWORD, WRONG_PASSWORD, TOKEN_KEY = (secrets.token_hex(12) for _ in range(3))
SETTING_VALUE = "987654321987654321"
FILE_BYTES_MAX = 1 << 31
SETTINGS = {
    "milena.audit.kinds": "login,admin,produce,refused",
    "milena.audit.interval.ms": 500,
    "inter.broker.listener.name": CLIENTS,
    "offsets.topic.replication.factor": 1,
    "delegation.token.secret.key": TOKEN_KEY,
}
Event = dict[str, Any]


def run(world: object) -> None:
    results.note_selection("audit", "MILENA_SCENES")
    if scenes := chosen(*audit_scenes.SCENES):
        with audit_scenes.AuditedCluster() as cluster:
            play(scenes, cluster)
    play([separate_controller, audit_scenes.java_controller, audit_scenes.java_controller_denials, *audit_operations.SCENES])


def separate_controller() -> None:
    """A cluster with a separate controller keeps its trail."""
    cluster = SecuredCluster(("milena", "milena"), ("milena",), overrides=SETTINGS)
    for node in cluster.nodes:
        node.settings = {"milena.audit.file": file_of(node), "milena.http.listener": f"127.0.0.1:{processes.free_port()}"}
        # A write beyond the limit for files then fails, as on a full disk.
        node.within = ["sh", "-c", 'trap "" XFSZ; exec "$@"', "sh"]
    with cluster:
        hmacs = changes(cluster)
        refusals(cluster)
        contents(cluster, hmacs)
        faults(cluster, cluster.controllers[0])


def file_of(node: Member) -> pathlib.Path:
    return node.cluster.scratch / f"audit-{node.node_id}.jsonl"


def metric(node: Member, name: str, destination: str) -> int:
    with urllib.request.urlopen(f"http://{node.settings['milena.http.listener']}/metrics", timeout=60) as page:
        return int(search(rf'milena_audit_events_{name}{{destination="{destination}"}} (\d+)', page.read().decode())[1])


def await_written(cluster: SecuredCluster, destination: str) -> None:
    idle = lambda: all(metric(node, "waiting", destination) == 0 for node in cluster.nodes)
    processes.wait_until(idle, 120, f"the {destination} has all events", pause=0.1)


def matching(text: str, fields: Event) -> list[Event]:
    """The complete lines with these fields, without the repeats of retries."""
    events = {(event["run"], event["sequence"]): event for event in map(json.loads, text.split("\n")[:-1])}
    return [event for event in events.values() if all(event.get(key) == value for key, value in fields.items())]


def in_files(cluster: SecuredCluster, **fields: object) -> list[Event]:
    await_written(cluster, "file")
    return [event for node in cluster.nodes for event in matching(file_of(node).read_text(), fields)]


def in_topic(cluster: SecuredCluster, **fields: object) -> list[Event]:
    await_written(cluster, "topic")
    limits = ("--offset", "earliest", "--max-messages", cluster.end_offsets(TOPIC, 1)[0], "--timeout-ms", 60_000)
    return matching(cluster.tool("kafka-console-consumer", "--topic", TOPIC, "--partition", 0, *limits), fields)


def once(cluster: SecuredCluster, request: str, **fields: object) -> None:
    found = [{key: event.get(key) for key in fields} for event in in_files(cluster, request=request)]
    equal(found, [fields], request)


def as_user(cluster: SecuredCluster, password: str = PASSWORD) -> tuple[object, ...]:
    file = protection.write(cluster.scratch / "ann.properties", protection.client(cluster.authority, SCRAM, "ann", password))
    return "--bootstrap-server", cluster.bootstrap, "--command-config", file


def validate(cluster: SecuredCluster, names: list[str]) -> None:
    """CreateTopics v2 that only validates: an event on the controller for each name."""
    topics = b"".join(struct.pack(">h", len(name)) + name.encode() + struct.pack(">ihii", 1, 1, 0, 0) for name in names)
    answer = wire.ask(cluster.port, 19, 2, struct.pack(">i", len(names)) + topics + struct.pack(">i?", 60_000, True), 60)
    equal(struct.unpack_from(">h", answer, 10 + len(names[0]))[0], 0, "the error of the first topic")


def changes(cluster: SecuredCluster) -> list[str]:
    """Returns the HMACs of the tokens that it has created."""
    with case("a forwarded request appears once, with its client"):
        cluster.tool("kafka-topics", "--create", "--topic", "orders")
        who = {"principal": "User:admin", "address": "127.0.0.1", "rule": "super user"}
        once(cluster, "CreateTopics", source="controller", resource="orders", outcome="allowed", count=1, **who)
    with case("changes of settings, users and ACLs say what changes"):
        cluster.tool("kafka-configs", "--alter", "--topic", "orders", "--add-config", f"retention.bytes={SETTING_VALUE}")
        once(cluster, "IncrementalAlterConfigs", resource="orders", detail="set retention.bytes")
        cluster.tool("kafka-configs", "--alter", "--user", "ann", "--add-config", f"{SCRAM}=[password={PASSWORD}]")
        once(cluster, "AlterUserScramCredentials", detail=f"set {SCRAM} of ann")
        cluster.tool("kafka-acls", "--add", "--allow-principal", "User:ann", "--operation", "Write", "--topic", "*")
        once(cluster, "CreateAcls", detail="ALLOW User:ann WRITE on TOPIC LITERAL * from *")
    hmacs = []
    with case("a token for another user appears once, by its id"):
        words = ("--create", "--max-life-time-period", -1, "--owner-principal", "User:ann")
        created = cluster.tool("kafka-delegation-tokens", "--command-config", cluster.scratch / "admin.properties", *words)
        token, hmac = search(r"(\S+) +(\S{86}==)", created).groups()
        hmacs.append(hmac)
        once(cluster, "CreateDelegationToken", resource=token, rule="super user", detail="owner User:ann")
    return hmacs


def refusals(cluster: SecuredCluster) -> None:
    rules = lambda **fields: {(event["outcome"], event["rule"]) for event in in_files(cluster, **fields)}
    kafka.await_changes(("--bootstrap-server", cluster.bootstrap))
    with case("a failed login names the claimed user"):
        kafka.finish("kafka-topics", *as_user(cluster, WRONG_PASSWORD), "--list")
        true(in_files(cluster, kind="login", outcome="refused", principal="User:ann", mechanism=SCRAM), "it is in the trail")
    with case("a refusal and an access name their rules"):
        kafka.finish("kafka-topics", *as_user(cluster), "--delete", "--topic", "orders")
        once(cluster, "DeleteTopics", principal="User:ann", outcome="refused", rule="no ACL")
        kafka.tool("kafka-console-producer", *as_user(cluster), "--topic", "orders", stdin=b"one\n")
        expected = {("allowed", "ALLOW User:ann WRITE on TOPIC LITERAL * from *")}
        equal(rules(request="Produce", resource="orders", mechanism=SCRAM), expected, "rules")
    with case("an ACL for all topics does not open the trail, and the nodes' own writes are not in it"):
        await_written(cluster, "topic")
        kafka.finish("kafka-console-producer", *as_user(cluster), "--topic", TOPIC, stdin=b"no event\n")
        equal(rules(resource=TOPIC), {("refused", "the audit topic needs an ACL with its name")}, "rules")


def contents(cluster: SecuredCluster, hmacs: list[str]) -> None:
    with case("the topic has the changes that the files have"):
        equal(in_topic(cluster, kind="admin"), in_files(cluster, kind="admin"), "events")
    with case("no secret is in the topic, the files or the logs"):
        text = json.dumps([in_topic(cluster), in_files(cluster)])
        true(SETTING_VALUE not in text, "values of settings are left out")
        for secret in (PASSWORD, WRONG_PASSWORD, TOKEN_KEY, *USERS.values(), *hmacs):
            true(secret not in text and not any(node.said(secret) for node in cluster.nodes), f"{secret} is left out")
    with case("milena audit -o json reads the topic and a file"):
        login = ["-b", cluster.bootstrap, "--command-config", str(cluster.scratch / "admin.properties")]
        for source in (login, ["--file", str(file_of(cluster.controllers[0]))]):
            command = [brokers.Milena.binary(), "audit", *source, "--kind", "admin", "--resource", "orders", "-o", "json"]
            requests = [event["request"] for event in json.loads(processes.run(command))]
            equal(requests, ["CreateTopics", "IncrementalAlterConfigs", "DeleteTopics"], "requests")


def faults(cluster: SecuredCluster, controller: Member) -> None:
    with case("requests go on while the file cannot grow, and it gets their events afterwards"):
        file, full = file_of(controller), cluster.scratch / "full"
        full.touch()
        os.truncate(full, FILE_BYTES_MAX)
        resource.prlimit(controller.pid, resource.RLIMIT_FSIZE, (FILE_BYTES_MAX, FILE_BYTES_MAX))
        full.replace(file)
        try:
            validate(cluster, ["while-full"])
            equal(len(in_topic(cluster, resource="while-full")), 1, "events in the topic")
            true(metric(controller, "waiting", "file") > 0, "the event waits for the file")
        finally:
            file.unlink()
        equal(len(in_files(cluster, resource="while-full")), 1, "events in the file")
    leader = cluster.broker(cluster.partitions(TOPIC)[0].leader)
    with case("requests go on while the topic has no leader, and the trail says what is missing"):
        with leader.away():
            for batch in range(40):
                validate(cluster, [f"{batch}-{index}-".ljust(240, "x") for index in range(500)])
            missing = metric(controller, "missing_total", "topic")
            true(missing > 0, "the metric counts dropped events")
        events = in_topic(cluster, node=controller.node_id)
        equal(sum(event["count"] for event in events if event.get("request") == "missing"), missing, "missing events")
        equal(sum(event.get("resource", "").endswith("xxx") for event in events) + missing, 40 * 500, "all events")
    with case("after kill -9 the written events are there, and the run has no end"):
        before = in_topic(cluster, kind="admin")
        leader.kill()
        leader.start()
        true(in_topic(cluster, kind="admin") == before, "the changes are kept")
        marks = [event["request"] for event in in_files(cluster, kind="trail", node=leader.node_id)]
        equal(marks, ["started", "stopped", "started", "started"], "the broker's runs")
