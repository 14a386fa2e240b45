"""Clusters whose users have groups, from signed tokens and from certificates."""

import secrets
from collections.abc import Mapping, Sequence

from harness.nodes.clusters import Member
from harness.nodes.token_clusters import PASSWORDS, TokenCluster
from harness.security import protection
from harness.security.users import User
from harness.services.token_service import Signer

SOURCES = {"milena.user.groups.claim": "realm.groups", "milena.user.groups.certificate.field": "OU"}


class GroupCluster(TokenCluster):
    """Only Milena's brokers have OAUTHBEARER and the settings for groups."""

    def __init__(self, kinds: Sequence[str], controllers: Sequence[str] = (), more: Mapping[str, object] | None = None):
        super().__init__(kinds, controllers, more)
        self.sources = SOURCES
        self.signer, self.keys = Signer(self.scratch), self.scratch / "keys.json"
        self.keys.write_text(self.signer.keys())

    def settings_of(self, node: Member) -> dict[str, object]:
        if node.kind != "milena" or node not in self.brokers:
            return super().settings_of(node)
        logins = protection.logins("USERS", list(protection.MODULES), PASSWORDS) | protection.signed_tokens("USERS", self.keys)
        return {**super().settings_of(node), **logins, **self.sources}

    def signed(self, name: str, *groups: str) -> str:
        return self.signer.token(name, realm={"groups": groups})

    def bearer(self, signed: str) -> User:
        (file := self.scratch / secrets.token_hex(8)).write_text(signed)
        handler = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler"
        source = {"sasl.oauthbearer.token.endpoint.url": f"file://{file}", "sasl.login.callback.handler.class": handler}
        return User({**self.login("OAUTHBEARER").settings, **source})

    def member(self, name: str, *groups: str) -> User:
        return self.bearer(self.signed(name, *groups))

    def guard(self, topic: str) -> list[str]:
        """Creates a topic that is open to `staff` and closed to `guests`, and returns its ACLs."""
        self.anonymous.call("create_topic", topic=topic)
        acls = [f"allow Group:staff all topic {topic}", f"deny Group:guests all topic {topic}"]
        self.change_acls(*acls)
        return acls
