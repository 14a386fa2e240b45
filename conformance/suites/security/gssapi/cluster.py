"""A cluster whose brokers and controllers log in to each other by GSSAPI, again and again."""

from collections.abc import Sequence

from harness import processes
from harness.nodes.clusters import CONTROLLER, Cluster, Member
from harness.security.kdc import SERVICE, Kdc
from suites.security.gssapi.programs import module

# An expired ticket is accepted for as long as clocks may differ, so the default of five minutes would hide a missing renewal.
SKEW_SECONDS = 10
SESSION_SECONDS = 5


class KerberosCluster(Cluster):
    """Only the harness uses the listener PLAINTEXT. `ports` are those of the brokers' listener KERBEROS."""

    def __init__(self, kdc: Kdc, kinds: Sequence[str], controllers: Sequence[str] = ()):
        super().__init__(kinds, controllers, combined=len(kinds))
        self.kdc = kdc
        self.ports = {broker: processes.free_port() for broker in self.brokers}

    def settings_of(self, node: Member) -> dict[str, object]:
        settings = super().settings_of(node)
        for key in ("listeners", "controller.quorum.bootstrap.servers"):
            settings[key] = str(settings[key]).replace("127.0.0.1", "localhost")
        if node.role != CONTROLLER:
            settings["listeners"] = f"{settings['listeners']},KERBEROS://localhost:{self.ports[node]}"
            settings["inter.broker.listener.name"] = "KERBEROS"
        # GSSAPI is the default of all three settings for mechanisms.
        return {
            **settings,
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,KERBEROS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
            "listener.name.kerberos.gssapi.sasl.jaas.config": module(self.kdc, SERVICE),
            "listener.name.controller.gssapi.sasl.jaas.config": module(self.kdc, SERVICE),
            "sasl.kerberos.service.name": "kafka",
            "sasl.kerberos.min.time.before.relogin": 1000,
            "connections.max.reauth.ms": SESSION_SECONDS * 1000,
        }

    def formatting(self, node: Member) -> Sequence[str]:
        return [word.replace("127.0.0.1", "localhost") for word in super().formatting(node)]
