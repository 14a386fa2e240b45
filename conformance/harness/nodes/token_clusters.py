"""Clusters that issue delegation tokens. Nodes and the harness use PLAINTEXT; users have listeners with SASL and with TLS."""

import secrets
from collections.abc import Callable, Mapping, Sequence

from harness import processes
from harness.checks import equal
from harness.nodes import kafka
from harness.nodes.clusters import CONTROLLER, Cluster, Member
from harness.security import protection, token_sessions
from harness.security.certificates import Authority
from harness.security.users import SECONDS, Token, User

SECRET_KEY = "delegation.token.secret.key"
# `root` is a super user.
PASSWORDS = {user: secrets.token_hex(16) for user in ("root", "ann", "bob", "carl", "dora", "eve")}
SHORT_LOG = {
    "metadata.log.max.record.bytes.between.snapshots": 2000,
    "internal.metadata.log.segment.bytes": 40_000,
    "metadata.max.retention.bytes": 30_000,
}


def wait(condition: Callable[[], object], what: str) -> None:
    processes.wait_until(condition, SECONDS, what, pause=0.1)


class TokenCluster(Cluster):
    """Its methods that change something return when all running brokers have applied the change."""

    def __init__(
        self, kinds: Sequence[str], controllers: Sequence[str] = (), more: Mapping[str, object] | None = None, combined: int = 1
    ):
        super().__init__(kinds, controllers, combined=combined)
        self.authority = Authority(self.scratch / "certificates")
        self.overrides = {
            SECRET_KEY: secrets.token_hex(),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT,TLS:SSL",
            "super.users": "User:ANONYMOUS;User:root",
            "auto.create.topics.enable": "false",
            "ssl.client.auth": "requested",
            **protection.AUTHORIZER,
            **protection.tls(self.authority, self.authority.identity("node")),
            **protection.logins("USERS", ["PLAIN", *protection.SCRAM], PASSWORDS),
            **(more or {}),
        }
        for node in self.brokers:
            node.ports = {"USERS": processes.free_port(), "TLS": processes.free_port()}
            node.ready_pause_seconds = 0.1

    def settings_of(self, node: Member) -> dict[str, object]:
        settings = super().settings_of(node)
        if node.role != CONTROLLER:
            added = (f"{name}://127.0.0.1:{port}" for name, port in node.ports.items())
            settings |= {"listeners": ",".join([str(settings["listeners"]), *added]), "inter.broker.listener.name": "PLAINTEXT"}
        return settings

    def client(self, listener: str, settings: Mapping[str, object]) -> User:
        return User({"bootstrap.servers": ",".join(f"127.0.0.1:{it.ports[listener]}" for it in self.asked), **settings})

    @property
    def anonymous(self) -> User:
        return User({"bootstrap.servers": self.bootstrap})

    def login(self, mechanism: str, **options: str) -> User:
        sasl = {"sasl.mechanism": mechanism, "sasl.jaas.config": protection.module(mechanism, **options)}
        return self.client("USERS", {"security.protocol": "SASL_PLAINTEXT", **sasl})

    def user(self, name: str) -> User:
        return self.login("PLAIN", username=name, password=PASSWORDS[name])

    def holder(self, token: Token, mechanism: str = "SCRAM-SHA-512") -> User:
        return self.login(mechanism, username=token.id, password=token.hmac, tokenauth="true")

    def over_tls(self, name: str | None = None, *units: str) -> User:
        """Without a name, the client has no certificate."""
        identity = self.authority.identity(name, *units) if name else None
        return self.client("TLS", {"security.protocol": "SSL", **protection.tls(self.authority, identity)})

    def await_changes(self) -> None:
        kafka.await_changes(("--bootstrap-server", self.bootstrap))

    def change_acls(self, *acls: str, exist: bool = True) -> None:
        """An ACL has the form `allow User:ann read topic orders`."""
        for acl in acls:
            self.anonymous.call("add_acl" if exist else "remove_acl", acl=acl)
        self.await_changes()
        wait(lambda: self.anonymous.call("count_acls", acl=acls[-1]) == int(exist), "the change of the ACLs")

    def issue(self, user: User, **options: object) -> Token:
        token = Token(**user.call("create", **options))
        self.await_logins(token, True)
        return token

    def set_expiry(self, user: User, verb: str, token: Token, ms: int = -1) -> Token:
        """Calls `renew` or `expire`, and returns the changed token."""
        changed = token._replace(expiry=user.call(verb, hmac=token.hmac, ms=ms))
        self.await_changes()
        wait(lambda: self.user("root").tokens().get(token.id) == changed, "the new expiry")
        return changed

    def revoke(self, user: User, token: Token) -> None:
        user.call("expire", hmac=token.hmac)
        self.await_logins(token, False)

    def logins(self, token: Token) -> set[bool]:
        return {token_sessions.admits(it.ports["USERS"], token) for it in self.asked}

    def await_logins(self, token: Token, are_admitted: bool) -> None:
        wait(lambda: self.logins(token) == {are_admitted}, f"all brokers {'admit' if are_admitted else 'refuse'} the token")

    def check_tokens(self, valid: Sequence[Token], invalid: Sequence[Token] = ()) -> None:
        """Fails unless the cluster has exactly the valid tokens, and every broker admits only those."""
        equal(self.user("root").tokens(), {it.id: it for it in valid}, "the tokens")
        for token in (*valid, *invalid):
            equal(self.logins(token), {token in valid}, f"whether the brokers admit {token}")

    def await_snapshots(self) -> None:
        """With SHORT_LOG: returns when the changes so far are only in snapshots."""
        segments = [file for node in self.nodes for file in node.data.glob("__cluster_metadata-0/*.log")]
        filler = [f"allow User:{secrets.token_hex(2500)} read topic filler" for _ in range(24)]
        self.change_acls(*filler)
        self.change_acls(*filler, exist=False)
        wait(lambda: segments and not any(file.exists() for file in segments), "the deletion of old metadata segments")

    def restart(self, kind: str | None = None) -> None:
        """Stops all nodes, and starts them on the same directories, perhaps as another kind."""
        for node in reversed(self.nodes):
            node.stop()
            node.kind = kind or node.kind
        self.start()
