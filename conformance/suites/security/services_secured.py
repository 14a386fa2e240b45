"""Services with the files of `milena security create`: their rights, teams, the audit trail, and revoked users."""

import json
import subprocess
from typing import Any

from harness import processes
from harness.checks import case, equal, search, true
from harness.nodes.whole import ADMIN, SECONDS, Secured
from harness.security import protection

MILENA_ONLY = "tests Milena's services together"
SOURCE = ("connector.class=FileStreamSource", "value.converter=StringConverter", "topic=shop-lines")
SINK = ("connector.class=FileStreamSink", "value.converter=StringConverter", "key.converter=StringConverter")
# Nothing is sent there: no such connector is created.
HTTP = ("http.api.url=http://127.0.0.1:1/",)
ANN, BOB = (("--command-config", f"{user}.properties") for user in ("ann", "bob"))


def run(world: Any) -> None:
    with Secured() as node:
        own, password = node.scratch / "shop", node.scratch.name
        own.mkdir()
        (node.scratch / "payroll").mkdir()
        team = {"classes": "FileStreamSource,FileStreamSink", "directories": own, "sasl.mechanism": "SCRAM-SHA-512"}
        team["sasl.jaas.config"] = protection.module("SCRAM-SHA-512", username="shop", password=password)
        provider = "org.apache.kafka.common.config.provider.EnvVarConfigProvider"
        providers = {"config.providers": "env", "config.providers.env.class": provider}
        node.add("localhost.services/connect", {f"milena.team.shop.{key}": value for key, value in team.items()} | providers)
        node.add("localhost.services/connect", {"milena.files.directories": node.scratch / "payroll"})
        node.add("localhost", {"milena.audit.kinds": "admin"})
        with case("after one command for the rights, every service runs with TLS, and is found"):
            node.start().until(node.addresses["connect"], "doctor", *ADMIN)
            true("milena security grant" in node.said(), "the log names the missing step")
            node.milena("security", "grant")
            for part in ("a worker runs at https://", "has a leader", "an HTTP API runs at https://"):
                node.until(part, "doctor", "--all", *ADMIN)
            true(node.addresses["console"].startswith("https://"), "the console has TLS")
            node.milena("user", "set", "shop", "--password-file", "/dev/stdin", *ADMIN, stdin=password.encode())
            for user in ("ann", "bob"):
                node.milena("user", "set", user, "--client-config", f"{user}.properties", *ADMIN)
        repeated_grant(node)
        announcing(node)
        teams(node)
        with case("a bus works once the worker may use its topics"):
            node.milena("topic", "create", "late", *ADMIN)
            topics = ("--topic", "events", "--topic", "late")
            node.milena("acl", "allow", "connect", "read", "write", "describe-configs", *topics, *ADMIN)
            node.milena("bus", "create", "events", *ADMIN)
            node.milena("rule", "create", "all", "--bus", "events", "--to", "late", "--pattern", '{"data":{"n":[1]}}', *ADMIN)
            node.milena("produce", "events", *ADMIN, stdin=b'{"n":1}\n')
            node.until('{"n":1}', "consume", "late", "--from-beginning", "--exit-at-end", *ADMIN)
        with case("a password change names the rules that the user has saved"):
            node.milena("user", "set", "carl", "--client-config", "carl.properties", *ADMIN)
            node.milena("acl", "allow", "carl", "read", "write", *topics, *ADMIN)
            node.milena("rule", "create", "own", "--bus", "events", "--to", "late", "--command-config", "carl.properties")
            said = node.attempt("user", "set", "carl", "--client-config", "carl-2.properties", *ADMIN).stderr.decode()
            true("keep running: rule own of the bus events." in said, f"the warning: {said}")
        with case("the audit trail names the user who changed a connector"):
            events = node.until("/connectors", "audit", "--principal", "ann", "-o", "json", *ADMIN)
            true("shop-in" in events and "in.txt" not in events, f"it has the name, and no setting: {events[-600:]}")
        disconnect(node)


def repeated_grant(node: Secured) -> None:
    with case("a repeated grant sets only the passwords that differ"):
        password = search(r"(?m)^registry=(.+)$", (node.scratch / "security/services.conf").read_text())[1]
        options = ("--password-file", "/dev/stdin", "--iterations", "5000", *ADMIN)
        node.milena("user", "set", "registry", *options, stdin=password.encode())
        node.milena("user", "set", "amqp", *options, stdin=b"another password")
        node.milena("security", "grant")
        described = lambda user: node.milena("user", "list", user, "-o", "json", *ADMIN)
        equal(["4096" in described(user) for user in ("registry", "amqp")], [False, True], "whose password was set")


def announcing(node: Secured) -> None:
    with case("a user with Describe on the cluster cannot announce a service"):
        node.milena("acl", "allow", "bob", "describe", "--cluster", *ADMIN)
        log, port = node.scratch / "rest.log", processes.free_port()
        command = [node.binary, "rest", "-b", node.bootstrap, "--listener", f"127.0.0.1:{port}", *BOB]
        with open(log, "wb") as output:
            stranger = processes.start(command, cwd=node.scratch, stdout=output, stderr=output)
        processes.wait_until(lambda: "may not announce" in log.read_text(), SECONDS, "its warning", alive=stranger, pause=0.1)
        true(f":{port}" not in node.attempt("doctor", "--all", *ADMIN).stdout.decode(), "the cluster does not list it")
        processes.kill(stranger)


def teams(node: Secured) -> None:
    own = node.scratch / "shop"
    with case("a member of a team runs a connector, without a right on the cluster"):
        for topic in ("shop-lines", "salaries"):
            node.milena("topic", "create", topic, *ADMIN)
        node.milena("produce", "salaries", *ADMIN, stdin=b"a secret\n")
        node.milena("acl", "allow", "connect", "read", "--topic", "salaries", *ADMIN)
        node.milena("acl", "allow", "ann", "alter", "--topic", "shop-", "--prefix", *ADMIN)
        node.milena("acl", "allow", "shop", "write", "--topic", "shop-", "--prefix", *ADMIN)
        node.milena("acl", "allow", "shop", "read", "--topic", "shop-", "--group", "connect-shop-", "--prefix", *ADMIN)
        (own / "in.txt").write_text("one\n")
        node.milena("connector", "create", "shop-in", *SOURCE, f"file={own}/in.txt", *ANN)
        node.until("one", "consume", "shop-lines", "--from-beginning", "--exit-at-end", *ADMIN)
    with case("the team sees and changes only its own connectors, and others change none"):
        node.milena("connector", "create", "payroll", *SINK, "topics=salaries", f"file={node.scratch}/payroll/out.txt", *ADMIN)
        node.is_refused("", "connector", "delete", "payroll", *ANN)
        equal(node.milena("connector", "list", "-o", "name", *ANN), "shop-in\n", "the list")
        node.is_refused("begin with shop-", "connector", "create", "other", *SOURCE, f"file={own}/in.txt", *ANN)
        node.is_refused("Alter", "connector", "pause", "shop-in", *BOB)
    with case("its connectors reach no file, secret, login, class or topic of others"):
        create = ("connector", "create", "shop-out", *SINK, "topics=shop-lines", f"file={own}/out.txt")
        node.is_refused("directories", *create, f"file={node.scratch}/security/services.conf", *ANN)
        node.is_refused("variables of the worker", *create, f"file={own}/${{env:HOME}}", *ANN)
        node.is_refused("credentials of the team", *create, "consumer.override.sasl.mechanism=PLAIN", *ANN)
        node.is_refused("may use only", "connector", "create", "shop-out", "connector.class=HttpSink", "topics=a", *HTTP, *ANN)
        node.attempt(*create, "topics=salaries", *ANN)
        node.until("TOPIC_AUTHORIZATION_FAILED", "connector", "describe", "shop-out", *ANN)
        true(not (own / "out.txt").exists() or not (own / "out.txt").read_text(), "the file has no record")


def disconnect(node: Secured) -> None:
    with case("`user disconnect` ends a user's connections, and a deletion ends them for good"):
        node.milena("acl", "allow", "bob", "read", "--topic", "salaries", *ADMIN)
        command = [node.binary, "consume", "salaries", "--from-beginning", "-b", node.bootstrap, *BOB]
        reader = processes.start(command, cwd=node.scratch, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        equal(reader.stdout.readline(), b"a secret\n", "what bob reads")
        node.is_refused("AUTHORIZATION", "user", "disconnect", "bob", *ANN)
        true(json.loads(node.milena("user", "disconnect", "bob", "-o", "json", *ADMIN))["connections"] > 0, "connections end")
        node.milena("user", "delete", "bob", *ADMIN)
        true(reader.wait(SECONDS) != 0, "bob's consumer fails")
