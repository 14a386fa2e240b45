"""A mirror between two nodes copies no record of a topic before its ACLs."""

import json
import secrets
from typing import Any

from harness import processes
from harness.checks import case, equal, search
from harness.clients import kcat
from harness.connect.rest import Rest, path_of
from harness.nodes import listeners
from harness.nodes.brokers import Node
from harness.security import protection
from suites.connect.parts import plain

# The suite and the worker use the listeners without authentication.
GUARDED = protection.AUTHORIZER | {"super.users": "User:ANONYMOUS"}


def play(world: Any) -> None:
    password = secrets.token_hex(16)
    target = world.Node(overrides=GUARDED | protection.logins("USERS", ["PLAIN"], {"mirror": password}))
    with world.Node(overrides=GUARDED) as source, listeners.add(target, USERS="SASL_PLAINTEXT"), plain.worker(target) as worker:
        for topic in ("orders", "news"):
            kcat.produce(source, topic, [b"1"])
        plain.milena(source, "acl", "allow", "ann", "all", "--topic", "orders")
        plain.milena(source, "acl", "allow", "bob", "write", "--topic", "orders")
        plain.milena(source, "acl", "deny", "eve", "read", "--topic", "ord", "--prefix")
        plain.milena(target, "acl", "allow", "mirror", "all", "--topic", "a.", "--prefix")
        config = {
            "source.cluster.alias": "a",
            "source.cluster.bootstrap.servers": source.bootstrap,
            "topics": "orders,news",
            "refresh.topics.interval.seconds": "1",
        }
        as_mirror = {
            "target.cluster.bootstrap.servers": f"127.0.0.1:{target.ports['USERS']}",
            "target.cluster.security.protocol": "SASL_PLAINTEXT",
            "target.cluster.sasl.mechanism": "PLAIN",
            "target.cluster.sasl.jaas.config": protection.module("PLAIN", username="mirror", password=password),
        }

        with case("a topic whose ACLs the target rejects is not copied, and holds up no other"):
            worker.rest.call("POST", "/connectors", plain.connector("acls", "MirrorSource", config | as_mirror))
            search("(?s)orders: it is not copied.*sync.topic.acls.enabled=false", worker.rest.await_trace("acls", "FAILED"))
            equal(plain.values(target, "a.news", 1), ["1"], "the topic without ACLs")
            equal(has_copy(target), False, "whether the copy exists")

        with case("with Alter, the copy gets its ACLs and the prefixed denials, but no permission to write"):
            plain.milena(target, "acl", "allow", "mirror", "alter", "--cluster")
            equal(plain.values(target, "a.orders", 1), ["1"], "the copy")
            worker.rest.await_state("acls", "RUNNING")
            equal(acls_of_copy(target), [("User:ann", "READ", "ALLOW"), ("User:eve", "READ", "DENY")], "the ACLs")
            worker.rest.delete("acls")

        with world.Node() as other:
            without_authorizer(other, worker.rest, config)


def without_authorizer(other: Node, rest: Rest, config: dict[str, str]) -> None:
    with case("nothing is copied into a cluster without an authorizer, unless the user says so"):
        target = {f"{prefix}.bootstrap.servers": other.bootstrap for prefix in ("target.cluster", "producer.override")}
        rest.call("POST", "/connectors", plain.connector("open", "MirrorSource", config | target))
        search("(?s)no authorizer.*sync.topic.acls.enabled=false", rest.await_trace("open", "FAILED"))
        equal(has_copy(other), False, "whether the copy exists")
        rest.call("PATCH", path_of("open", "config"), {"sync.topic.acls.enabled": "false"})
        processes.wait_until(lambda: has_copy(other), 60, "the copy", pause=0.2)
        equal(plain.values(other, "a.orders", 1), ["1"], "the copy")


def has_copy(node: Node) -> bool:
    return "a.orders" in plain.milena(node, "topic", "list")


def acls_of_copy(node: Node) -> list[tuple[str, str, str]]:
    listed = json.loads(plain.milena(node, "acl", "list", "-o", "json"))
    return sorted((it["principal"], it["operation"], it["permission"]) for it in listed if it["name"] == "a.orders")
