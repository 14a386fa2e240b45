"""The suite kafka_commands at a cluster with TLS, logins and ACLs: an administrator, a wrong password, a guest without rights."""

import secrets

from harness import processes
from harness.checks import case, equal, titled
from harness.nodes import kafka
from harness.nodes.secured_clusters import USERS, SecuredCluster
from harness.security import protection
from suites.commands.kafka_commands import play

INCLUDES_KAFKA = "runs at a cluster of Milena and at one of Kafka"


def run(world) -> None:
    settings = {"delegation.token.secret.key": secrets.token_hex()}
    for kind in dict.fromkeys((world.target, "oracle")):
        with titled(f"with a cluster of {kind}"), case("the cluster starts, and all was tried"):
            with SecuredCluster((kind, kind), controllers=(), overrides=settings) as cluster:
                for name, password in (("guest", "tiger"), ("wrong", "lion")):
                    login = protection.client(cluster.authority, "SCRAM-SHA-512", "guest", password)
                    protection.write(cluster.scratch / f"{name}.properties", login)
                play(cluster, ["secured/rights", "secured/tokens"])
                login_file(cluster)


def login_file(cluster: SecuredCluster) -> None:
    with case("a file that KAFKA_OPTS names has the login"):
        jaas = cluster.scratch / "jaas.conf"
        jaas.write_text(f"KafkaClient {{\n  {protection.module('PLAIN', username='admin', password=USERS['admin'])}\n}};\n")
        settings = {"security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", **protection.tls(cluster.authority)}
        file = protection.write(cluster.scratch / "without-login.properties", settings)
        words = ["--bootstrap-server", cluster.bootstrap, "--command-config", str(file), "--list"]
        option = f"-Djava.security.auth.login.config={jaas}"
        of_kafka = kafka.java(kafka.TOOLS["kafka-topics"], *words, jvm=[*kafka.TOOL_JVM, option], version=kafka.NEWEST)
        of_milena = ["env", f"KAFKA_OPTS=-Xmx1G {option}", str(cluster.scratch / "bin/kafka-topics.sh"), *words]
        expected, found = (processes.finish(command, seconds=90) for command in (of_kafka, of_milena))
        equal((expected.returncode, b"mqxzhidden" in expected.stdout), (0, True), "what Kafka's command does")
        equal((found.returncode, found.stdout, found.stderr), (0, expected.stdout, b""), "what Milena's does")
