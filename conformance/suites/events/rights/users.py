"""A node with users, and a bus that gives them rights. `root` is a super user, and `operator` may alter the cluster."""

import base64
import functools
import secrets

from harness.connect.rest import Rest
from harness.connect.workers import Worker
from harness.nodes import kafka, listeners
from harness.nodes.brokers import Node
from harness.rules.buses import Bus, eventually
from harness.rules.scenes import Scene
from harness.rules.topics import Topics
from harness.security import protection
from harness.services.token_service import Signer

PASSWORDS = {user: secrets.token_hex(16) for user in ("connect", "root", "operator", "ann", "bob", "carl", "dora")}
# The first three are those of any worker.
WORKER = (
    ("create read write describe_configs", "topic", "connect-*"),
    ("read", "group", "connect-cluster"),
    ("write", "transactional_id", "connect-cluster-*"),
    ("all", "topic", "_bus*"),
    ("all", "transactional_id", "_bus*"),
    ("all", "group", "connect-bus-*"),
    ("all", "transactional_id", "connect-bus-*"),
    ("create read write describe_configs", "topic", "default"),
    ("describe", "broker", "kafka-cluster"),
)


@functools.cache
def signer(node: Node) -> Signer:
    return Signer(node.scratch)


def secure(node: Node) -> Node:
    """The suite itself uses the listener without logins."""
    node.overrides |= {**protection.AUTHORIZER, "super.users": "User:ANONYMOUS;User:root", "auto.create.topics.enable": "false"}
    keys = node.scratch / "keys.json"
    keys.write_text(signer(node).keys())
    node.overrides |= protection.logins("USERS", ["PLAIN", "OAUTHBEARER"], PASSWORDS) | protection.signed_tokens("USERS", keys)
    node.jvm = [*kafka.TOOL_JVM, "-Xmx1G", f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://{keys}"]
    return listeners.add(node, USERS="SASL_PLAINTEXT")


def admit_worker(node: Node) -> dict[str, object]:
    """Gives the worker its rights, and returns its settings."""
    topics = Topics(node.bootstrap)
    for right in WORKER:
        change(topics, "connect", *right)
    change(topics, "operator", "alter", "broker", "kafka-cluster")
    return {
        "bootstrap.servers": f"127.0.0.1:{node.ports['USERS']}",
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.jaas.config": protection.module("PLAIN", username="connect", password=PASSWORDS["connect"]),
        "milena.logins": "always",
        "milena.bus.allowed.addresses": "127.0.0.1",
    }


def login(worker: Worker, user: str) -> Rest:
    return Rest(worker.port, {"Authorization": "Basic " + base64.b64encode(f"{user}:{PASSWORDS.get(user)}".encode()).decode()})


def change(
    topics: Topics, user: str, operations: str, kind: str, name: str, host: str = "*", exists: bool = True, effect: str = "allow"
) -> None:
    """Creates or deletes ACLs, and waits until the broker knows it. A name that ends with a star is a prefix."""
    for operation in operations.split():
        fields = (kind, name.rstrip("*"), "prefixed" if "*" in name else "literal", f"User:{user}", host, operation, effect)
        acl, matching = topics.requests.AclBinding(*fields), topics.requests.AclBindingFilter(*fields)
        (done,) = (topics.admin.create_acls([acl]) if exists else topics.admin.delete_acls([matching])).values()
        done.result()
        eventually(lambda: bool(topics.admin.describe_acls(matching).result()), exists, f"whether {acl} exists")


class Secured(Scene):
    """The bus as `root` sees it. The worker may use it and its topic `out`, which exists."""

    def __init__(self, node: Node, worker: Worker, name: str):
        super().__init__(node, worker, name)
        self.topics.create(self.out)
        self.allow("connect", "read write describe_configs")
        self.allow("connect", "write", self.out)

    def of(self, user: str) -> Bus:
        return Bus(login(self.worker, user), self.name)

    def with_token(self, user: str) -> Bus:
        return Bus(Rest(self.worker.port, {"Authorization": f"Bearer {signer(self.node).token(user)}"}), self.name)

    def allow(self, user: str, operations: str, topic: str = "", host: str = "*") -> Bus:
        change(self.topics, user, operations, "topic", topic or self.name, host)
        return self.of(user)

    def revoke(self, user: str, operations: str, topic: str = "") -> None:
        change(self.topics, user, operations, "topic", topic or self.name, exists=False)
