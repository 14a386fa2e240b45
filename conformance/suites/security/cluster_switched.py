"""A running cluster goes from PLAINTEXT to SASL_SSL in the steps of docs/security.md, with the settings that are there.

Producers and members of groups work all the time: first at the old listener, then at the new one. Nothing acknowledged is lost,
and after the last step nobody enters without a login.
"""

import re
from collections.abc import Iterator

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients.group_reader import GroupReader
from harness.faults import cluster_faults, replicas
from harness.faults.cluster_load import spread
from harness.nodes import kafka
from harness.nodes.brokers import ROOT
from harness.nodes.clusters import BROKER, CONTROLLER, Cluster, Member, compositions
from harness.security import client_logins, protection
from harness.security.certificates import Authority
from harness.security.client_logins import Login
from suites.faults.cluster_replicas import told
from suites.faults.crash import Recorder, in_order, kept
from suites.security.cluster_secured import PARTITIONS, RATE, progress

PAGE, HEADING = ROOT / "docs/security.md", "## From PLAINTEXT to SASL_SSL"
# The listeners of the page, and who has them.
OF_BROKERS, OF_CONTROLLERS = ("PLAINTEXT", "SECURE"), ("CONTROLLER", "SECURE_CONTROLLER")
# The users of the page.
ADMINISTRATOR, USER = ("admin", "secret-2"), ("ann", "secret-3")


def run(world):
    steps = list(steps_of_page())
    for made in compositions(world.target):
        with titled(made.title), case("the cluster starts, and all was tried"):
            with SwitchedCluster(steps, made.brokers, made.controllers) as cluster:
                play(cluster)


def steps_of_page() -> Iterator[dict[str, str]]:
    """The settings of each step: its block on the page."""
    section = PAGE.read_text().split(f"\n{HEADING}\n")[1].split("\n## ")[0]
    for block in re.findall(r"^```\w+\n(.*?)^```$", section, re.MULTILINE | re.DOTALL):
        yield dict(line.split("=", 1) for line in block.splitlines())


class SwitchedCluster(Cluster):
    """A cluster whose nodes have taken some of the steps."""

    def __init__(self, steps: list[dict[str, str]], *of_cluster: object):
        super().__init__(*of_cluster)
        self.steps = steps
        self.taken = dict.fromkeys(self.nodes, 0)
        self.authority = Authority(self.scratch / "certificates")
        self.identity = self.authority.identity("node")
        self.ports = {
            node: {
                "PLAINTEXT": node.port,
                "CONTROLLER": node.controller_port,
                "SECURE": processes.free_port(),
                "SECURE_CONTROLLER": processes.free_port(),
            }
            for node in self.nodes
        }

    def settings_of(self, node: Member) -> dict[str, object]:
        """The server.properties of a node: those of the steps that it has taken, with the ports and files of this cluster."""
        settings = super().settings_of(node)
        for step in self.steps[: self.taken[node]]:
            settings |= {key: self.here(node, key, value) for key, value in step.items()}
        if node.role == CONTROLLER:
            settings.pop("inter.broker.listener.name", None)
        return settings

    def here(self, node: Member, key: str, value: str) -> object:
        """A value of the page as this node needs it."""
        if key.endswith("listeners"):
            names = {BROKER: OF_BROKERS, CONTROLLER: OF_CONTROLLERS}.get(node.role, OF_BROKERS + OF_CONTROLLERS)
            told = (entry.partition("://")[0] for entry in value.split(","))
            return ",".join(f"{name}://127.0.0.1:{self.ports[node][name]}" for name in told if name in names)
        if key == "controller.quorum.bootstrap.servers":
            return ",".join(f"127.0.0.1:{self.ports[each]['SECURE_CONTROLLER']}" for each in self.controllers)
        files = {"ssl.keystore.location": self.identity, "ssl.truststore.location": self.authority.certificate}
        return files.get(key, value)

    def take_step(self, number: int) -> None:
        """Restarts every node with the settings of a step, one after the other."""
        for node in self.nodes:
            node.stop()
            self.taken[node] = number
            if "PLAINTEXT://" not in str(self.settings_of(node)["listeners"]):
                node.port = self.ports[node]["SECURE" if node.role != CONTROLLER else "SECURE_CONTROLLER"]
            node.start()
            self.await_replicas(cluster_faults.SECONDS)

    def let_in(self, user: str, password: str) -> None:
        """Clients of the new listeners log in as this user from now on."""
        login = protection.client(self.authority, "PLAIN", user, password)
        settings = protection.write(self.scratch / f"{user}.properties", login)
        client_login = Login(self.authority.certificate, user, password, settings)
        client_logins.by_port.update(
            {self.ports[node][name]: client_login for node in self.nodes for name in ("SECURE", "SECURE_CONTROLLER")}
        )

    def close(self) -> None:
        """Ends every process and removes what it kept here."""
        super().close()
        for port in (port for ports in self.ports.values() for port in ports.values()):
            client_logins.by_port.pop(port, None)


class Entrance:
    """The new listeners of a cluster, in place of a node: whom clients are given to."""

    def __init__(self, cluster: SwitchedCluster):
        self.bootstrap = ",".join(f"127.0.0.1:{cluster.ports[broker]['SECURE']}" for broker in cluster.brokers)
        self.scratch = cluster.scratch


class Pair:
    """A producer and a member of a group on a topic of their own."""

    def __init__(self, cluster: SwitchedCluster, topic: str, strategy: str, entrance: object):
        self.topic = topic
        cluster.create_topic(topic, spread(PARTITIONS, 3))
        self.producer = Recorder(entrance, topic, True, PARTITIONS, RATE)
        self.reader = GroupReader(entrance, "java", topic, strategy)

    def check(self, cluster: SwitchedCluster) -> None:
        """Both end well, and everything is there."""
        self.producer.finish()
        ends = cluster.end_offsets(self.topic, PARTITIONS)
        self.reader.finish(ends, 120)
        self.reader.check(ends)
        kept(cluster, self.producer)
        in_order(cluster, self.topic, range(self.producer.sent))

    def close(self) -> None:
        """Ends both."""
        processes.kill(self.producer.process)
        self.reader.close()


def play(cluster):
    pairs = []
    try:
        old = Pair(cluster, "old", "range", cluster)
        pairs.append(old)
        progress(old.producer)
        with case("step 1: every node gets new listeners, while clients work at the old one"):
            cluster.take_step(1)
            progress(old.producer)
        with case("step 2: users get their rights, and clients move to the new listener"):
            rights = ("--producer", "--consumer", "--group", "readers", "--resource-pattern-type", "prefixed", "--topic", "new")
            kafka.tool("kafka-acls", "--bootstrap-server", cluster.bootstrap, "--add", "--allow-principal", "User:ann", *rights)
            cluster.let_in(*USER)
            new = Pair(cluster, "new", "server", Entrance(cluster))
            pairs.append(new)
            progress(new.producer)
            old.check(cluster)
            cluster.let_in(*ADMINISTRATOR)
        for number, what in ((2, "step 3: the nodes reach each other by the new listeners"), (3, "step 4: the old listeners go")):
            with case(f"{what}, while clients work"):
                cluster.take_step(number)
                progress(new.producer)
        with case("nothing acknowledged is lost, doubled or out of order, and everything was read"):
            new.check(cluster)
            for topic in ("old", "new"):
                told(replicas.Judge(cluster).equal(topic))
        with case("nobody is served at an old listener"):
            open_ports = [ports[name] for ports in cluster.ports.values() for name in ("PLAINTEXT", "CONTROLLER")]
            equal([port for port in open_ports if processes.answers(port)], [], "old ports that answer")
            true(all(client_logins.by_port[node.port] for node in cluster.nodes), "the harness logs in")
    finally:
        for pair in pairs:
            pair.close()
