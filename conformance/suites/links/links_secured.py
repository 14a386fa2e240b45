"""A link from Apache Kafka with TLS, a login and ACLs, by a user who may only read and describe (docs/links.md)."""

import json
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat, wire
from harness.nodes import brokers, kafka, zookeeper
from harness.nodes.links import QUICK, SECONDS, Link, lines, milena, refused, same_bytes
from harness.security import certificates

INCLUDES_KAFKA = "the sources are Apache Kafka"
MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"
# The suite itself is anonymous, at the listeners without TLS.
STANDARD = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}


def run(world: Any) -> None:
    for source in (zookeeper.OldKafka("2.1.1"), brokers.Oracle()):
        with titled(source.name), case("all was tried"):
            file = secure(source)
            with source, brokers.Milena(overrides=STANDARD) as target:
                play(source, target, file)


def secure(source: Any) -> Any:
    """Adds a listener with TLS, client certificates and passwords. Returns the file of a client for it."""
    authority, port, password = certificates.Authority(source.scratch / "tls"), processes.free_port(), "p" + source.scratch.name
    store, trust = source.scratch / "key.p12", source.scratch / "trust.jks"
    certificates.openssl(
        "pkcs12", "-export", "-in", authority.identity("localhost"), "-out", store, "-passout", f"pass:{password}"
    )
    importing = ["-importcert", "-noprompt", "-file", str(authority.certificate), "-storetype", "JKS", "-storepass", password]
    processes.run(["keytool", *importing, "-keystore", str(trust)])
    tls = {"ssl.keystore.location": store, "ssl.keystore.type": "PKCS12", "ssl.truststore.location": trust}
    tls |= {"ssl.keystore.password": password, "ssl.truststore.password": password}
    listeners = f"PLAINTEXT://{source.bootstrap},SASL_SSL://127.0.0.1:{port}"
    source.overrides |= tls | STANDARD | {"listeners": listeners, "sasl.enabled.mechanisms": "PLAIN"}
    source.overrides["listener.name.sasl_ssl.plain.sasl.jaas.config"] = f'{MODULE} user_link="{password}";'
    if isinstance(source, brokers.Oracle):
        source.overrides["listeners"] += f",CONTROLLER://127.0.0.1:{source.controller_port}"
        source.overrides["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT"
        source.overrides["listener.name.sasl_ssl.ssl.client.auth"] = "required"
    else:
        source.overrides["authorizer.class.name"] = "kafka.security.auth.SimpleAclAuthorizer"
    client = tls | {"bootstrap.servers": f"127.0.0.1:{port}", "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN"}
    client |= {"sasl.jaas.config": f'{MODULE} username="link" password="{password}";', "group.id": "of-an-application"}
    file = source.scratch / "client.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in client.items()))
    return file


def play(source: Any, target: Any, file: Any) -> None:
    acl = lambda *words: kafka.tool("kafka-acls", "--bootstrap-server", source.bootstrap, "--force", *words)
    grant = lambda operation, *resource: acl("--add", "--allow-principal", "User:link", "--operation", operation, *resource)
    link, check = Link(target), ("link", "check", "--from-config", file)
    wire.create_topic(source.port, "orders", 1, {})
    kcat.produce(source, "orders", lines(10))
    kcat.run(source, "-G", "billing", "-X", "auto.offset.reset=earliest", "-c", "4", "-q", "orders")
    with case("a check names each right that is missing, and a wrong password"):
        grant("Describe", "--topic", "orders")
        is_listed = lambda: "1 topic" in refused(target, "DESCRIBE on the cluster", *check)
        processes.wait_until(is_listed, SECONDS, "the ACL counts", pause=0.2)
        said = refused(target, "needs DESCRIBE_CONFIGS on the topic", *check)
        true("needs READ on the topic" in said, said)
        refused(target, "refuses the login", *check, "-c", f'sasl.jaas.config={MODULE} username="link" password="wrong";')
    with case("with these rights, records, offsets and the ACLs of topics and groups are copied"):
        for operation, *resource in (
            ("Read", "--topic", "orders"),
            ("DescribeConfigs", "--topic", "orders"),
            ("Describe", "--cluster"),
        ):
            grant(operation, *resource)
        denial = ("--deny-principal", "User:eve", "--topic", "ord", "--resource-pattern-type", "prefixed")
        acl("--add", *denial)
        acl("--add", "--allow-principal", "User:ann", "--operation", "Read", "--topic", "another")
        grant("Describe", "--group", "billing")
        target_acl = ("--bootstrap-server", target.bootstrap, "--add", "--allow-principal", "User:bob", "--topic", "orders")
        kafka.tool("kafka-acls", *target_acl)
        link.do("create", "--from-config", file, *QUICK)
        same_bytes(source.data, [target.data], "orders")
        processes.wait_until(
            lambda: wire.committed_offsets(target.port, "billing", "orders", 1) == {0: 4}, SECONDS, "the offset", pause=0.2
        )
        equal(principals(target), {"User:link", "User:eve", "User:bob"}, "the principals with ACLs")
    with case("an ACL that the source removes is removed, and one that was made here stays"):
        acl("--remove", *denial)
        processes.wait_until(lambda: principals(target) == {"User:link", "User:bob"}, SECONDS, "the removal", pause=0.2)
    with case(
        "the link needs no file after a restart, keeps its password to itself, and is promoted once it can check the groups"
    ):
        link.refuses("has to be given again", "alter", "--from", target.bootstrap)
        true(source.scratch.name not in link.do("describe", "--all", "-o", "json"), "neither the password nor a path is shown")
        with target.away(target.kill):
            kcat.produce(source, "orders", lines(5))
        link.refuses("needs DESCRIBE on the topic __consumer_offsets", "promote")
        grant("Describe", "--topic", "__consumer_offsets")
        link.until("the permission counts", lambda it: "__consumer_offsets" not in json.dumps(it["findings"]))
        link.do("promote")
        same_bytes(source.data, [target.data], "orders")


def principals(node: Any) -> set[str]:
    return {each["principal"] for each in json.loads(milena(node, "acl", "list", "-o", "json"))}
