"""Every client library over TLS: with a certificate of its own, and with a login by each mechanism of SASL.

Each protection has a scenario of the suite `clients`, and the client has the ACLs that this scenario needs, and no others. The
node has a listener without protection for the harness. MILENA_CLIENTS and MILENA_SCENARIOS choose as in `clients`.
"""

from concurrent.futures import ThreadPoolExecutor

from harness import processes, results
from harness.checks import case, equal, is_asked_for, true
from harness.clients import wire
from harness.clients.libraries import CLIENTS
from harness.clients.scenario import Scene, numbered
from harness.nodes import brokers, kafka
from harness.security import protection
from harness.security.certificates import Authority
from harness.services.token_service import Signer
from scenarios import administration, groups, positions, transactions
from suites.clients.clients import SETTINGS, SIDE_BY_SIDE, asked_for

PASSWORDS = {"ann": "ann's password;", "bob": "lion"}
TOPIC_CLIENT = ("topic", "Read", "Write")
TOPIC_OWNER = ("topic", "Create", "Delete", "Alter", "AlterConfigs", "DescribeConfigs", "Write")
# How a client is known, what it does then, what the library must be able to do for it, and the rights that this takes.
PROTECTIONS = {
    "certificate": ("seeks", positions.seeks, "produce", [TOPIC_CLIENT]),
    "PLAIN": ("commit and resume", groups.commit_and_resume, "member", [TOPIC_CLIENT, ("group", "Read")]),
    "SCRAM-SHA-256": (
        "transactions",
        transactions.committed_and_aborted,
        "transactions",
        [TOPIC_CLIENT, ("transactional-id", "Write")],
    ),
    "SCRAM-SHA-512": ("administration", administration.administration, "admin", [TOPIC_OWNER]),
    "OAUTHBEARER": ("the end", positions.waiting_at_the_end, "produce", [TOPIC_CLIENT]),
}
# For a client that cannot do the other.
ALWAYS = PROTECTIONS["PLAIN"]


def run(world):
    chosen = [client for client in CLIENTS if asked_for("MILENA_CLIENTS", client.name)]
    results.note_selection("clients_secured", "MILENA_CLIENTS", "MILENA_SCENARIOS")
    for client in chosen:
        with case(f"{client.name} {client.version}: the program is built"):
            client.build()
    with Secured(world) as secured, ThreadPoolExecutor(SIDE_BY_SIDE) as side_by_side:
        for done in [side_by_side.submit(everything, secured, client) for client in chosen]:
            done.result()


def everything(secured, client):
    """All protections with one client."""
    for name, of_protection in PROTECTIONS.items():
        scenario, play, ability, rights = ALWAYS if of_protection[2] in client.lacks else of_protection
        title = f"{client.name}, {name}: {scenario}"
        if name in protection.SCRAM and "SCRAM" in client.lacks:
            continue
        if not asked_for("MILENA_SCENARIOS", scenario) or not is_asked_for(title):
            continue
        with case(title):
            scene = secured.scene(client, name, scenario)
            try:
                # The programs name such a group after the topic.
                grouped = [("group", "Read")] if "reading without a group" in client.lacks else []
                secured.allow(name, scene.prefix, rights + grouped)
                play(scene)
            finally:
                scene.close()
    title = f"{client.name}: without a right, it gets Kafka's error"
    if "produce" not in client.lacks and is_asked_for(title):
        with case(title):
            refused(secured.scene(client, "PLAIN", "refused"))


def refused(scene):
    """A client that nobody has given a right may not even know the topic."""
    reports = scene.attempt({"topic": scene.topic("closed"), "records": numbered(1)})
    codes = [report["code"] for report in reports if "failed" in report]
    equal(codes, [29], f"errors of the record (TOPIC_AUTHORIZATION_FAILED): {reports}")


class Secured:
    """A node with a listener for each kind of protection, and one without for the harness."""

    def __init__(self, world):
        self.world, self.node = world, world.Node(overrides=SETTINGS)
        self.ports = {"SASL": processes.free_port(), "SIGNED": processes.free_port(), "TLS": processes.free_port()}
        self.authority = Authority(self.node.scratch / "certificates")
        self.identity = self.authority.identity("ann")
        signer = Signer(self.node.scratch)
        self.token = signer.token("ann")
        self.token_file = self.node.scratch / "token"
        self.token_file.write_text(self.token)
        keys = self.node.scratch / "keys.json"
        keys.write_text(signer.keys())
        addresses = {"PLAINTEXT": self.node.port, **self.ports}
        listeners = [f"{name}://127.0.0.1:{port}" for name, port in addresses.items()]
        ours = []
        if hasattr(self.node, "controller_port"):
            ours = [f"CONTROLLER://127.0.0.1:{self.node.controller_port}"]
            # Kafka reads no file of keys that this property does not name.
            allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file://{keys}"
            self.node.jvm = [*kafka.TOOL_JVM, "-Xmx1G", allowed, brokers.archived_classes()]
        self.node.overrides |= {
            "listeners": ",".join(listeners + ours),
            "advertised.listeners": ",".join(listeners),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SASL:SASL_SSL,SIGNED:SASL_SSL,TLS:SSL,CONTROLLER:PLAINTEXT",
            "listener.name.tls.ssl.client.auth": "required",
            "super.users": "User:ANONYMOUS",
            **protection.AUTHORIZER,
            **protection.tls(self.authority, self.authority.identity("node")),
            **protection.logins("SASL", list(protection.MODULES), PASSWORDS),
            **protection.logins("SIGNED", ["OAUTHBEARER"], PASSWORDS),
            **protection.signed_tokens("SIGNED", keys),
        }

    def __enter__(self):
        self.node.__enter__()
        for mechanism in protection.SCRAM:
            credential = f"{mechanism}=[password={PASSWORDS['ann']}]"
            self.administer(
                "kafka-configs", "--alter", "--entity-type", "users", "--entity-name", "ann", "--add-config", credential
            )
        return self

    def __exit__(self, *failure):
        self.node.__exit__(*failure)

    def administer(self, tool, *arguments):
        """Runs a command of Kafka's for the node, and waits until the node works by what it has changed."""
        kafka.tool(tool, "--bootstrap-server", self.node.bootstrap, *arguments)
        processes.wait_until(lambda: wire.works_by_its_metadata(self.node.port), 60, "the change is applied")

    def allow(self, name, prefix, rights):
        """Gives the user of a protection these rights to what has names with this prefix."""
        who = "User:CN=ann" if name == "certificate" else "User:ann"
        for resource, *operations in rights:
            allowed = [word for operation in operations for word in ("--operation", operation)]
            where = (f"--{resource}", prefix, "--resource-pattern-type", "prefixed")
            self.administer("kafka-acls", "--add", "--allow-principal", who, *allowed, *where)

    def scene(self, client, name, scenario):
        """A scenario whose client is protected in this way."""
        common = {"authority": str(self.authority.certificate)}
        if name == "certificate":
            port, security = self.ports["TLS"], {**common, "protocol": "SSL", "identity": str(self.identity)}
        else:
            login = {"mechanism": name, "user": "ann", "password": PASSWORDS["ann"]}
            has_token = name == "OAUTHBEARER" and "signed tokens" not in client.lacks
            tokens = {"token": self.token, "token_file": str(self.token_file)} if has_token else {}
            port = self.ports["SIGNED" if has_token else "SASL"]
            security = {**common, "protocol": "SASL_SSL", **login, **tokens}
        true(port != self.node.port, "the client uses a protected listener")
        return Scene(self.world, self.node, client, f"{name} {scenario}", port, security)
