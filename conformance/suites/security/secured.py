"""Logins, users and ACLs: Apache Kafka's tools and clients against the node under test and the oracle.

Both have a listener without protection for an administrator, and one that asks for a login.
"""

import re
from types import SimpleNamespace

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers, kafka
from harness.security import client_logins
from suites.commands.admin_tools import SERVER, Pair

INCLUDES_KAFKA = "compares what Kafka's commands print for Milena and for Kafka"
MODULES = "org.apache.kafka.common.security"
# Mechanism, login module, and the password of the user ann.
LOGINS = [
    ("PLAIN", "plain.PlainLoginModule", "lion"),
    ("SCRAM-SHA-256", "scram.ScramLoginModule", "tiger"),
    ("SCRAM-SHA-512", "scram.ScramLoginModule", "tiger"),
]


def run(world):
    with secured(world.Node) as node, secured(world.Oracle) as oracle:
        both = Pair(node, oracle)
        both.same("kafka-topics", *SERVER, "--create", "--topic", "t", "--partitions", "1")
        users(both)
        acls(both)
        for kind, broker in (("node", node), ("oracle", oracle)):
            logins(kind, broker)
    if world.target == "milena":
        with case("Apache Kafka starts with a file of milena security create, and a broker of Milena joins it"):
            created()


def created():
    """One file for nodes of both kinds, and one for the commands of both."""
    node = brokers.Oracle()
    binary, files = brokers.Milena.binary(), node.scratch / "security"
    processes.run([binary, "security", "create", "localhost", "--directory", str(files)])
    settings = (files / "localhost.properties").read_text().splitlines()
    node.overrides |= dict(line.split("=", 1) for line in settings if not line.startswith("#"))
    listeners = f"SASL_SSL://localhost:{node.port},CONTROLLER://localhost:{node.controller_port}"
    node.overrides |= {"listeners": listeners, "advertised.listeners": listeners}
    administrator = files / "admin.properties"
    password = re.search(r'password="(\w+)"', administrator.read_text())[1]
    client_logins.by_port[node.port] = client_logins.Login(files / "authority.pem", "admin", password, administrator)
    with node:
        server = f"localhost:{node.port}"
        place = ("--port", "0", "--data-dir", str(node.scratch / "joined"), "--ready-file", str(node.scratch / "ready"))
        command = [binary, "start", "--config", str(files / "localhost.properties"), "--join", server, *place]
        with open(node.scratch / "joined.log", "wb") as log:
            joined = processes.start(command, stdout=log, stderr=log)
        processes.wait_until((node.scratch / "ready").exists, 60, "the broker has joined", joined)
        options = ("--create", "--topic", "both", "--replica-assignment", "1:2")
        kafka.tool("kafka-topics", "--bootstrap-server", server, *options)
        reached = ("-b", server, "--command-config", str(administrator))
        processes.run([binary, "produce", "both", *reached], stdin=b"one\n")
        read = processes.run([binary, "consume", "both", "--from-beginning", "--count", "1", *reached])
        equal(read, b"one\n", "the record that both brokers have")
        processes.stop(joined, 60)
    client_logins.by_port.pop(node.port)


def secured(kind):
    """A node with a second listener, SECURE."""
    node = kind()
    node.secure_port = processes.free_port()
    listeners = [f"PLAINTEXT://127.0.0.1:{node.port}", f"SECURE://127.0.0.1:{node.secure_port}"]
    map_of_protocols = "PLAINTEXT:PLAINTEXT,SECURE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT"
    if hasattr(node, "controller_port"):
        listeners.append(f"CONTROLLER://127.0.0.1:{node.controller_port}")
    node.overrides |= {
        "listeners": ",".join(listeners),
        "advertised.listeners": ",".join(listeners[:2]),
        "listener.security.protocol.map": map_of_protocols,
        "inter.broker.listener.name": "PLAINTEXT",
        "sasl.enabled.mechanisms": ",".join(mechanism for mechanism, _, _ in LOGINS),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
    }
    for mechanism, module, password in LOGINS:
        known = f' user_ann="{password}"' if mechanism == "PLAIN" else ""
        key = f"listener.name.secure.{mechanism.lower()}.sasl.jaas.config"
        node.overrides[key] = f"{MODULES}.{module} required{known};"
    return node


def users(both):
    ann = ("--entity-type", "users", "--entity-name", "ann")
    with case("kafka-configs makes, shows and removes users with SCRAM as Kafka does"):
        for credential in ("SCRAM-SHA-256=[iterations=8192,password=tiger]", "SCRAM-SHA-512=[password=tiger]"):
            both.same("kafka-configs", *SERVER, "--alter", *ann, "--add-config", credential)
        both.same("kafka-configs", *SERVER, "--describe", *ann, mask=credentials)
        bob = ("--entity-type", "users", "--entity-name", "bob")
        both.same("kafka-configs", *SERVER, "--alter", *bob, "--add-config", "SCRAM-SHA-256=[password=x]")
        both.same("kafka-configs", *SERVER, "--alter", *bob, "--delete-config", "SCRAM-SHA-256")
        both.same("kafka-configs", *SERVER, "--describe", "--entity-type", "users", mask=credentials)
    with case("kafka-configs is refused where Kafka refuses it"):
        few = "SCRAM-SHA-256=[iterations=100,password=x]"
        both.both_refuse("kafka-configs", *SERVER, "--alter", *ann, "--add-config", few)


def credentials(text):
    """A user's mechanisms are in no order."""
    before, are, after = text.partition(" are ")
    return before + are + "\n".join(sorted(re.split(", |\n", after)))


def acls(both):
    with case("kafka-acls adds, lists and removes rules as Kafka does"):
        rules = [
            ("--allow-principal", "User:ann", "--producer", "--topic", "t"),
            ("--allow-principal", "User:ann", "--consumer", "--topic", "t", "--group", "g"),
            ("--deny-principal", "User:eve", "--deny-host", "10.0.0.1", "--operation", "All", "--cluster"),
            ("--allow-principal", "User:bob", "--operation", "Read", "--topic", "p", "--resource-pattern-type", "prefixed"),
        ]
        for rule in rules:
            both.same("kafka-acls", *SERVER, "--add", *rule, mask=lines)
        both.same("kafka-acls", *SERVER, "--list", mask=lines)
        both.same("kafka-acls", *SERVER, "--list", "--topic", "pq", "--resource-pattern-type", "match", mask=lines)
        both.same("kafka-acls", *SERVER, "--list", "--principal", "User:ann", mask=lines)
        both.same("kafka-acls", *SERVER, "--remove", "--force", *rules[2], mask=lines)
        both.same("kafka-acls", *SERVER, "--list", "--cluster", mask=lines)


def lines(text):
    """Rules are in no order."""
    return "\n".join(sorted(text.splitlines()[:-1]) + text.splitlines()[-1:])


def logins(kind, node):
    """A client of Java's logs in by each mechanism, and may do what its rules allow."""
    for mechanism, module, password in LOGINS:
        with case(f"{kind}: {mechanism} lets in with the right password, and the rules count"):
            ann = login(node, mechanism, module, "ann", password)
            written = ask(ann, "kafka-console-producer", "--topic", "t", stdin=mechanism.encode() + b"\n")
            equal(written.returncode, 0, written.stderr.decode())
            options = ("--topic", "t", "--group", "g", "--from-beginning", "--max-messages", "1", "--timeout-ms", "60000")
            read = ask(ann, "kafka-console-consumer", *options)
            equal(read.stdout.decode().strip(), mechanism, read.stderr.decode())
            other = ask(ann, "kafka-console-consumer", "--topic", "t", "--group", "other", "--timeout-ms", "60000")
            true(b"GroupAuthorizationException" in other.stderr, other.stderr.decode())
            stranger = login(node, mechanism, module, "ann", "wrong")
            refused = ask(stranger, "kafka-console-consumer", "--topic", "t", "--timeout-ms", "60000")
            true(b"SaslAuthenticationException" in refused.stderr, refused.stderr.decode())


def login(node, mechanism, module, user, password):
    """The listener with logins, and a file with the settings of a client."""
    config = node.scratch / f"{user}-{password}-{mechanism}.properties"
    jaas = f'{MODULES}.{module} required username="{user}" password="{password}";'
    config.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config={jaas}\n")
    return SimpleNamespace(server=f"127.0.0.1:{node.secure_port}", config=config)


def ask(client, tool, *arguments, stdin=None):
    command = kafka.java(kafka.TOOLS[tool], "--bootstrap-server", client.server, *arguments, "--command-config", client.config)
    return processes.finish(command, stdin=stdin, seconds=120)
