"""Delegation tokens stay valid between Kafka and Milena, and over restarts, a failover and a snapshot."""

import secrets
from typing import Any

from harness import results
from harness.checks import equal
from harness.nodes.token_clusters import SECRET_KEY, SHORT_LOG, TokenCluster, wait
from harness.scenes import play
from harness.security.users import Token
from suites.security.parts.token_requests import HOUR, hmac_of

INCLUDES_KAFKA = "Milena and Kafka share directories and clusters"


def run(world: Any) -> None:
    results.note_selection("delegation_tokens_cluster", "MILENA_SCENES")
    play([exchange, java_controller, own_controller, failover, snapshot, new_secret], world.target)


class History:
    """The tokens that a cluster has to admit, and those that it has to refuse."""

    def __init__(self, cluster: TokenCluster):
        self.cluster = cluster
        self.valid = [self.issue(), self.issue()]
        self.removed: list[Token] = []
        self.advance()

    def issue(self) -> Token:
        return self.cluster.issue(self.cluster.user("root"), owner="User:ann", renewers=["User:bob"])

    def advance(self) -> None:
        """Checks all tokens. Then removes one, renews one and creates one, and checks again."""
        cluster, (older, newer) = self.cluster, self.valid
        cluster.check_tokens(self.valid, self.removed)
        cluster.revoke(cluster.user("ann"), older)
        self.removed.append(older)
        self.valid = [cluster.set_expiry(cluster.user("bob"), "renew", newer, HOUR), self.issue()]
        cluster.check_tokens(self.valid, self.removed)


def exchange(kind: str) -> None:
    """Kafka's tokens are valid on the node that takes over its directory, and back"""
    with TokenCluster(["oracle"]) as cluster:
        history = History(cluster)
        for successor in (kind, "oracle"):
            cluster.restart(successor)
            history.advance()


def mixed(kind: str, controller: str) -> None:
    with TokenCluster([kind, "oracle"], [controller]) as cluster:
        history = History(cluster)
        # Java's client chooses any broker. With one of two away, the other has to forward.
        for node in cluster.brokers:
            with node.away():
                history.advance()
                holder, topic = cluster.holder(history.valid[0]), f"without-{node.node_id}"
                holder.is_refused("TopicAuthorization", "create_topic", topic=topic)
                cluster.change_acls(f"allow User:ann all topic {topic}")
                holder.call("create_topic", topic=topic)
                equal(holder.call("write", topic=topic), 0, "the offset")
        history.advance()


def java_controller(kind: str) -> None:
    """brokers of both kinds issue and admit tokens under Kafka's controller"""
    mixed(kind, "oracle")


def own_controller(kind: str) -> None:
    """brokers of both kinds issue and admit tokens under the controller that is tested"""
    mixed(kind, kind)


def failover(kind: str) -> None:
    """tokens survive kill -9 of the active controller and a rolling restart, and the next controller sweeps"""
    with TokenCluster([kind] * 3, more={"delegation.token.expiry.check.interval.ms": 500}, combined=3) as cluster:
        history = History(cluster)
        active = cluster.broker(cluster.anonymous.call("active_controller"))
        with cluster.down(active):
            wait(lambda: active.node_id not in cluster.described().brokers, "another controller fences the node")
            ann, swept = cluster.user("ann"), history.issue()
            ann.call("renew", hmac=swept.hmac, ms=1)
            wait(lambda: swept.id not in ann.tokens(), "the sweep")
            cluster.await_changes()
            history.advance()
        for node in cluster.brokers:
            with node.away():
                cluster.await_changes()
                history.advance()
        history.advance()


def snapshot(kind: str) -> None:
    """tokens that are only in a snapshot are valid after a restart, also on Kafka"""
    with TokenCluster([kind], more=SHORT_LOG) as cluster:
        history = History(cluster)
        cluster.await_snapshots()
        for successor in (kind, "oracle"):
            cluster.restart(successor)
            cluster.check_tokens(history.valid, history.removed)
        history.advance()


def new_secret(kind: str) -> None:
    """after a change of the secret, the old HMAC is refused, and the owner can look up the new one"""
    with TokenCluster([kind]) as cluster:
        ann = cluster.user("ann")
        old = cluster.issue(ann)
        cluster.overrides[SECRET_KEY] = secrets.token_hex()
        cluster.restart()
        new = old._replace(hmac=hmac_of(cluster, old.id))
        cluster.check_tokens([new], [old])
        ann.is_refused("DelegationTokenNotFound", "renew", hmac=old.hmac)
        cluster.revoke(ann, cluster.set_expiry(ann, "renew", new, HOUR))
