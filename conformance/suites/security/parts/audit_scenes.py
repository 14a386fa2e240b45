"""Scenes of the audit trail on one node with both roles, a registry and the HTTP API."""

import base64
import json
import socket
import ssl
import urllib.request
from typing import Any

from harness import processes
from harness.checks import equal, search
from harness.clients import wire
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster, Member, random_id
from harness.nodes.secured_clusters import CLIENTS, USERS, SecuredCluster
from harness.security import protection

TOPIC = "__milena_audit"


class AuditedCluster(SecuredCluster):
    """It also has a listener for certificates, and the user ann, who has no rights."""

    def __init__(self) -> None:
        super().__init__(("milena",), ())
        self.file, self.password, self.key = self.scratch / "audit.jsonl", random_id(), random_id()
        self.tls, self.registry, self.rest = (processes.free_port() for _ in range(3))
        protection.write(self.scratch / "ann.properties", protection.client(self.authority, "PLAIN", "ann", self.password))
        store = protection.client(self.authority, "PLAIN", "admin", USERS["admin"])
        protection.write(self.scratch / "registry.properties", {f"kafkastore.{key}": value for key, value in store.items()})

    def settings_of(self, node: Member) -> dict[str, object]:
        settings = super().settings_of(node)
        return {
            **settings,
            **protection.logins(CLIENTS, ["PLAIN"], {**USERS, "ann": self.password}, own="node"),
            "sasl.mechanism.inter.broker.protocol": "PLAIN",
            "listeners": f"{settings['listeners']},SSL://127.0.0.1:{self.tls}",
            "listener.security.protocol.map": f"{settings['listener.security.protocol.map']},SSL:SSL",
            "listener.name.ssl.ssl.client.auth": "required",
            "offsets.topic.replication.factor": 1,
            "delegation.token.secret.key": self.key,
            "milena.audit.kinds": "login,admin,produce,refused",
            "milena.audit.interval.ms": 500,
            "milena.audit.file": self.file,
            "milena.registry.config": self.scratch / "registry.properties",
            "milena.registry.listener": f"127.0.0.1:{self.registry}",
            "milena.rest.listener": f"127.0.0.1:{self.rest}",
        }

    def login_of(self, user: str) -> list[str]:
        return ["--bootstrap-server", self.bootstrap, "--command-config", str(self.scratch / f"{user}.properties")]

    def events(self, least: int = 1, **fields: object) -> list[dict[str, Any]]:
        """The lines with these fields, as soon as they stand for enough events."""
        read = lambda: [it for it in map(json.loads, self.file.read_text().split("\n")[:-1]) if fields.items() <= it.items()]
        processes.wait_until(lambda: sum(it["count"] for it in read()) >= least, 60, f"the trail has {fields}", pause=0.1)
        return read()

    def values(self, key: str, **fields: Any) -> list[object]:
        return [event.get(key) for event in self.events(**fields)]

    def grant(self, *right: str) -> None:
        self.tool("kafka-acls", "--add", "--allow-principal", "User:ann", "--operation", *right)


def certificates(cluster: AuditedCluster) -> None:
    """Logins by certificate are summed while the node runs, and a failed handshake has its address."""
    context = ssl.create_default_context(cafile=cluster.authority.certificate)
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    connect = lambda: context.wrap_socket(socket.create_connection(("127.0.0.1", cluster.tls), 60), server_hostname="127.0.0.1")
    with connect():
        equal(cluster.values("address", listener="SSL", outcome="refused"), ["127.0.0.1"], "addresses")
    context.load_cert_chain(cluster.authority.identity("bob"))
    with connect(), connect(), connect(), connect():
        equal(sum(it["count"] for it in cluster.events(4, mechanism="SSL", principal="User:CN=bob")), 4, "logins")


def cluster_right(cluster: AuditedCluster) -> None:
    """A combined node records a creation once, with the right on the cluster that allows it."""
    cluster.grant("Create", "--cluster")
    kafka.tool("kafka-topics", *cluster.login_of("ann"), "--create", "--topic", "of-ann")
    rules = cluster.values("rule", kind="admin", resource="of-ann")
    equal(rules, ["ALLOW User:ann CREATE on CLUSTER LITERAL kafka-cluster from *"], "rules")


def token_requests(cluster: AuditedCluster) -> None:
    """Each request about a token has a line with its id."""
    ask = lambda *words: kafka.tool("kafka-delegation-tokens", *cluster.login_of("ann"), *words)
    token, hmac = search(r"(\S+) +(\S{86}==)", ask("--create", "--max-life-time-period", -1)).groups()
    ask("--renew", "--renew-time-period", -1, "--hmac", hmac)
    ask("--expire", "--expiry-time-period", -1, "--hmac", hmac)
    expected = [f"{verb}DelegationToken" for verb in ("Create", "Renew", "Expire")]
    equal(cluster.values("request", least=3, resource=token), expected, "requests")
    equal(cluster.file.read_text().count(hmac), 0, "HMACs in the trail")


def writers(cluster: AuditedCluster) -> None:
    """The client id __admin_client neither opens the topic, nor hides a super user's write."""
    cluster.grant("Write", "--topic", "*")
    words = ("--topic", TOPIC, "--command-property", "client.id=__admin_client")
    for user, outcome in (("ann", "refused"), ("admin", "allowed")):
        kafka.finish("kafka-console-producer", *cluster.login_of(user), *words, stdin=b"no event\n")
        found = cluster.values("outcome", request="Produce", resource=TOPIC, principal=f"User:{user}")
        equal(set(found), {outcome}, f"outcomes of {user}")


def abort(cluster: AuditedCluster) -> None:
    """A super user's abort of a transaction is a change."""
    cluster.tool("kafka-topics", "--create", "--topic", "hanging")
    producer = ("--producer-id", 7, "--producer-epoch", 0, "--coordinator-epoch", 0)
    kafka.finish("kafka-transactions", *cluster.login_of("admin"), "abort", "--topic", "hanging", "--partition", 0, *producer)
    found = {(it["kind"], it["detail"]) for it in cluster.events(request="WriteTxnMarkers")}
    equal(found, {("admin", "abort for producer 7 in topic hanging")}, "events")


def reset(cluster: AuditedCluster) -> None:
    """A reset of offsets is a change, and the commits of a member are none."""
    cluster.tool("kafka-topics", "--create", "--topic", "read", "--partitions", 1)
    kafka.tool("kafka-console-producer", *cluster.login_of("admin"), "--topic", "read", stdin=b"one\n")
    place = ("--group", "readers", "--topic", "read")
    cluster.tool("kafka-console-consumer", *place, "--from-beginning", "--max-messages", 1)
    cluster.tool("kafka-consumer-groups", *place, "--reset-offsets", "--to-earliest", "--execute")
    equal(cluster.values("detail", kind="admin", resource="readers"), ["read-0 to 0"], "changes")


def follow(cluster: AuditedCluster) -> None:
    """milena audit --follow prints new events."""
    command, printed = [brokers.Milena.binary(), "audit", *cluster.login_of("admin")], cluster.scratch / "followed"
    processes.wait_until(lambda: processes.finish(command).returncode == 0, 60, "the topic can be read", pause=0.1)
    with printed.open("w") as output:
        follower = processes.start([*command, "--follow", "-o", "json"], stdout=output)
    try:
        wire.create_topic(cluster.port, "followed-1", 1, {})
        processes.wait_until(lambda: "followed-1" in printed.read_text(), 60, "the first event is printed")
        wire.create_topic(cluster.port, "followed-2", 1, {})
        processes.wait_until(lambda: "followed-2" in printed.read_text(), 60, "the second event is printed")
    finally:
        processes.kill(follower)


def services(cluster: AuditedCluster) -> None:
    """Changes through the registry and the HTTP API of a node name their user."""
    login = base64.b64encode(f"admin:{USERS['admin']}".encode()).decode()
    headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}

    def is_served(port: int, path: str, body: object = None) -> bool:
        request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode() if body else None, headers)
        try:
            with urllib.request.urlopen(request, timeout=60):
                return True
        except OSError:
            return False

    register = lambda: is_served(cluster.registry, "/subjects/orders/versions", {"schema": '"int"'})
    processes.wait_until(register, 120, "the registry takes a schema", pause=0.5)
    processes.wait_until(lambda: is_served(cluster.rest, "/v3/clusters"), 120, "the HTTP API serves", pause=0.5)
    equal(is_served(cluster.rest, f"/v3/clusters/{cluster.id}/topics", {"topic_name": "by-http"}), True, "the creation")
    for source in ("registry", "rest"):
        equal(set(cluster.values("principal", kind="admin", source=source, address="127.0.0.1")), {"User:admin"}, source)


def java_controller() -> None:
    """milena audit warns of a Java controller, and the broker records the changes that it forwards to it."""
    with Cluster(("milena",), overrides={"milena.audit.kinds": "admin", "offsets.topic.replication.factor": 1}) as cluster:
        command = [brokers.Milena.binary(), "audit", "-b", cluster.bootstrap]
        processes.wait_until(lambda: b"record nothing" in processes.finish(command).stderr, 60, "it warns", pause=0.2)
        cluster.tool("kafka-topics", "--create", "--topic", "orders", "--partitions", 1, "--replication-factor", 1)
        cluster.tool("kafka-topics", "--alter", "--topic", "orders", "--partitions", 2)
        cluster.tool("kafka-configs", "--alter", "--topic", "orders", "--add-config", "retention.ms=1000")
        cluster.tool("kafka-configs", "--alter", "--client", "app", "--add-config", "producer_byte_rate=1000")
        cluster.tool("kafka-topics", "--delete", "--topic", "orders")
        processes.wait_until(lambda: b"DeleteTopics" in processes.finish(command).stdout, 60, "the last change", pause=0.2)
        events = json.loads(processes.run([*command, "--kind", "admin", "-o", "json"]))
        expected = [
            ("CreateTopics", "orders", ""),
            ("CreatePartitions", "orders", ""),
            ("IncrementalAlterConfigs", "orders", "set retention.ms"),
            ("AlterClientQuotas", "kafka-cluster", "client-id app, set producer_byte_rate"),
            ("DeleteTopics", "orders", ""),
        ]
        equal([(it["request"], it["resource"], it.get("detail") or "") for it in events], expected, "changes")
        cluster.tool("kafka-configs", "--alter", "--topic", TOPIC, "--add-config", "retention.ms=1000")
        warnings = lambda: "".join(cluster.broker(1).said("a change of the audit topic"))
        processes.wait_until(lambda: "set retention.ms" in warnings(), 60, "the broker logs a change of the topic", pause=0.1)


def java_controller_denials() -> None:
    """A denied ACL counts once, whether a Java controller denies it or, for a group, the broker."""
    cluster = SecuredCluster(("milena",), overrides={"milena.audit.kinds": "admin,refused"})
    file, password = cluster.scratch / "audit.jsonl", random_id()
    cluster.broker(1).settings = {"milena.audit.file": file}
    with cluster:
        cluster.tool("kafka-configs", "--alter", "--user", "ann", "--add-config", f"SCRAM-SHA-256=[password={password}]")
        right = ("--add", "--operation", "Describe", "--cluster", "--allow-principal")
        # The command lists the ACLs before it adds one.
        cluster.tool("kafka-acls", *right, "User:ann")
        kafka.await_changes(("--bootstrap-server", cluster.bootstrap))
        ann = protection.client(cluster.authority, "SCRAM-SHA-256", "ann", password)
        login = ("--bootstrap-server", cluster.bootstrap, "--command-config", protection.write(cluster.scratch / "ann", ann))
        for principal in ("User:bob", "Group:ops"):
            kafka.finish("kafka-acls", *login, *right, principal)
        cluster.broker(1).stop()
        events = [it for it in map(json.loads, file.read_text().splitlines()) if it.get("request") == "CreateAcls"]
        equal(sum(it["count"] for it in events if it["outcome"] == "refused"), 2, "denials")


SCENES = (certificates, cluster_right, token_requests, writers, abort, reset, follow, services)
