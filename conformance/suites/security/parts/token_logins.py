"""Logins with delegation tokens, and the end of their sessions."""

from harness.checks import equal, true
from harness.nodes.token_clusters import TokenCluster, wait
from harness.security import protection
from harness.security.token_sessions import TokenSession
from suites.security.parts.token_requests import HOUR, now

# Long enough for three logins and a renewal on a busy machine.
SHORT_MS = 20_000


def rights(cluster: TokenCluster) -> None:
    """with both SCRAM mechanisms, a token gives the rights of its owner, and not those of its requester"""
    token = cluster.issue(cluster.user("root"), owner="User:ann")
    for mechanism in protection.SCRAM:
        holder, topic = cluster.holder(token, mechanism), mechanism.lower()
        holder.is_refused("TopicAuthorization", "create_topic", topic=topic)
        cluster.change_acls(f"allow User:ann create topic {topic}")
        holder.call("create_topic", topic=topic)
        for verb, result in (("write", 0), ("read", "one")):
            holder.is_refused("TopicAuthorization", verb, topic=topic)
            cluster.change_acls(f"allow User:ann {verb} topic {topic}")
            equal(holder.call(verb, topic=topic), result, f"the result of {verb}")


def wrong_logins(cluster: TokenCluster) -> None:
    """a login fails with another HMAC, an unknown id, a removed token, or without tokenauth"""
    ann = cluster.user("ann")
    token, other, removed = (cluster.issue(ann) for _ in range(3))
    cluster.revoke(ann, removed)
    for mechanism in protection.SCRAM:
        for wrong in (token._replace(hmac=other.hmac), token._replace(id="ann"), removed):
            cluster.holder(wrong, mechanism).is_refused("SaslAuthentication", "describe")
    for mechanism in ("PLAIN", *protection.SCRAM):
        cluster.login(mechanism, username=token.id, password=token.hmac).is_refused("SaslAuthentication", "describe")


def sessions(cluster: TokenCluster) -> None:
    """a session ends with its token; with a renewed token, a client logs in again on the same connection"""
    root, port = cluster.user("root"), cluster.broker(1).ports["USERS"]
    root.call("create_topic", topic="sessions")
    root.call("write", topic="sessions")
    with TokenSession(port) as ending, TokenSession(port) as lasting:
        renewed = cluster.set_expiry(root, "renew", cluster.issue(root), SHORT_MS)
        producer = cluster.holder(renewed)
        producer.call("keep_writing", topic="sessions")
        try:
            lasting.log_in(renewed)
            cluster.set_expiry(root, "renew", renewed, 2 * HOUR)
            lasting.log_in(renewed)
            true(HOUR < lasting.lifetime_ms <= 2 * HOUR, f"the new session lasts for {lasting.lifetime_ms} ms")
            short = cluster.issue(root, ms=SHORT_MS)
            ending.log_in(short)
            true(0 < ending.lifetime_ms <= SHORT_MS, f"the session lasts for {ending.lifetime_ms} ms")
            wait(lambda: not ending.is_served(), "the end of the session")
            true(now() > short.expiry - 1000, "the session did not end early")
            true(lasting.is_served(), "the session with the renewed token goes on")
            true(producer.call("keep_writing", topic="sessions") > 0, "Java's producer has logged in again on its connection")
        finally:
            producer.call("close")


def revoked(cluster: TokenCluster) -> None:
    """when a token is expired early, Milena ends its sessions, and Kafka keeps them"""
    ann, node = cluster.user("ann"), cluster.broker(1)
    for period in (-1, 0):
        with TokenSession(node.ports["USERS"]) as session, TokenSession(node.ports["USERS"]) as other:
            session.log_in(token := cluster.issue(ann))
            other.log_in(cluster.issue(ann))
            true(session.is_served(), "the session is served at first")
            ann.call("expire", hmac=token.hmac, ms=period)
            cluster.await_logins(token, False)
            wait(lambda: session.is_served() == (node.kind == "oracle"), f"the session's state after an expiry in {period} ms")
            true(other.is_served(), "a session with another token of the owner goes on")


SCENES = [rights, wrong_logins, sessions, revoked]
