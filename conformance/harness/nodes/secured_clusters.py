"""Clusters whose nodes reach each other with TLS and logins, and admit clients in the same way."""

from collections.abc import Sequence
from typing import Any

from harness.nodes.clusters import BROKER, CONTROLLER, Cluster, Member
from harness.security import client_logins, protection
from harness.security.certificates import Authority
from harness.security.client_logins import Login

USERS = {"node": "secret-1", "admin": "secret-2"}
CLIENTS, CONTROLLERS = "SECURE", "CONTROLLER"
# Of the listener for clients; brokers use the last one.
MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]


class SecuredCluster(Cluster):
    """A cluster without a listener that admits strangers. The harness is its administrator."""

    def __init__(self, *of_cluster: Any, **more: Any):
        super().__init__(*of_cluster, **more)
        self.authority = Authority(self.scratch / "certificates")
        self.identity = self.authority.identity("node")
        login = protection.client(self.authority, "PLAIN", "admin", USERS["admin"])
        settings = protection.write(self.scratch / "admin.properties", login)
        self.administrator = Login(self.authority.certificate, "admin", USERS["admin"], settings)
        self.ports = {port for node in self.nodes for port in (node.port, node.controller_port)}
        client_logins.by_port.update(dict.fromkeys(self.ports, self.administrator))

    def settings_of(self, node: Member) -> dict[str, object]:
        """The server.properties of a node, as text by key."""
        settings = super().settings_of(node)
        settings["listeners"] = str(settings["listeners"]).replace("PLAINTEXT://", f"{CLIENTS}://")
        if node.role != CONTROLLER:
            settings["inter.broker.listener.name"] = CLIENTS
        return {
            **settings,
            "listener.security.protocol.map": f"{CLIENTS}:SASL_SSL,{CONTROLLERS}:SASL_SSL",
            "sasl.mechanism.inter.broker.protocol": MECHANISMS[-1],
            "sasl.mechanism.controller.protocol": "PLAIN",
            "super.users": "User:node;User:admin",
            **protection.AUTHORIZER,
            **protection.tls(self.authority, self.identity),
            **protection.logins(CLIENTS, MECHANISMS, USERS, own="node"),
            **protection.logins(CONTROLLERS, ["PLAIN"], USERS, own="node"),
        }

    def formatting(self, node: Member) -> Sequence[str]:
        """The options of kafka-storage; controllers know from the beginning as whom brokers log in at each other."""
        if node.role == BROKER:
            return super().formatting(node)
        return (*super().formatting(node), "--add-scram", f"{MECHANISMS[-1]}=[name=node,password={USERS['node']}]")

    def close(self) -> None:
        """Ends every process and removes what it kept here."""
        super().close()
        for port in self.ports:
            client_logins.by_port.pop(port, None)
