"""What ACLs for groups allow and deny, on a broker with a separate controller."""

from harness.checks import equal, true
from harness.nodes.group_clusters import GroupCluster
from harness.nodes.token_clusters import wait
from harness.security.token_sessions import TokenSession
from harness.security.users import User
from suites.security.parts.token_requests import HOUR


def check_access(topic: str, allowed: list[User], refused: list[User]) -> None:
    for user in allowed:
        user.call("write", topic=topic)
        equal(user.call("read", topic=topic), "one", "the first record")
    for user in refused:
        for verb in ("write", "read"):
            user.is_refused("TopicAuthorization", verb, topic=topic)


def claims(cluster: GroupCluster) -> None:
    """groups come from a nested claim, and belong to the login and not to the user's name"""
    cluster.guard("claims")
    refused = [cluster.member("ann", *groups) for groups in ([], ["Staff"], ["staff2"], ["*"], ["staff", "guests"])]
    refused += [cluster.member("staff"), cluster.member("Group:staff"), cluster.user("ann")]
    refused.append(cluster.bearer(cluster.signer.token("ann", groups=["staff"])))
    check_access("claims", [cluster.member("ann", "staff"), cluster.member("bob", "other", "staff")], refused)


def certificates(cluster: GroupCluster) -> None:
    """every OU of a certificate is a group, and no other field is"""
    cluster.guard("units")
    allowed = [cluster.over_tls("ann", "staff", "other"), cluster.over_tls("bob", "other", "staff")]
    refused = [cluster.over_tls("carl", "staff", "guests"), cluster.over_tls("staff"), cluster.over_tls("eve", "a,OU=staff")]
    check_access("units", allowed, refused)


def precedence(cluster: GroupCluster) -> None:
    """a DENY for a user or a group wins over an ALLOW for the other, except for super users"""
    acls = cluster.guard("denied")
    cluster.change_acls("allow User:ann all topic denied", "deny User:bob all topic denied")
    guest, staff = cluster.member("ann", "guests"), cluster.member("carl", "staff")
    refused = [guest, cluster.user("ann"), cluster.member("bob", "staff"), cluster.member("eve", "root", "ann")]
    check_access("denied", [staff, cluster.member("ann"), cluster.member("root", "guests")], refused)
    cluster.change_acls(*acls, exist=False)
    check_access("denied", [guest], [staff])


def operations(cluster: GroupCluster) -> None:
    """the authorized operations of a topic are those of the user and of all its groups"""
    cluster.anonymous.call("create_topic", topic="sum")
    cluster.change_acls("allow Group:a read topic sum", "allow Group:b write topic sum", "allow User:ann delete topic sum")
    found = cluster.member("ann", "a", "b").call("operations", topic="sum")
    equal(sorted(found), ["DELETE", "DESCRIBE", "READ", "WRITE"], "the operations")


def forwarded(cluster: GroupCluster) -> None:
    """the controller knows the groups of forwarded requests: from claims, certificates and delegation tokens"""
    delegated = lambda *names: cluster.holder(cluster.issue(cluster.member(*names)))
    for topic, login in (("by-claim", cluster.member), ("by-unit", cluster.over_tls), ("by-token", delegated)):
        cluster.change_acls(f"allow Group:staff create topic {topic}", f"deny Group:guests create topic {topic}")
        for groups in ([], ["staff", "guests"]):
            login("ann", *groups).is_refused("TopicAuthorization", "create_topic", topic=topic)
        login("ann", "staff").call("create_topic", topic=topic)


def other_owner(cluster: GroupCluster) -> None:
    """a token for another user has unknown groups: no group's ALLOW applies, and every group's DENY does"""
    cluster.anonymous.call("create_topic", topic="lent")
    cluster.change_acls("allow Group:staff all topic lent", "allow Group:staff create_tokens user User:bob")
    requester = cluster.member("ann", "staff")
    lent, own = (cluster.holder(cluster.issue(user, owner="User:bob")) for user in (requester, cluster.member("bob")))
    check_access("lent", [requester], [lent])
    cluster.change_acls("allow User:bob all topic lent")
    check_access("lent", [lent], [])
    cluster.change_acls("deny Group:guests all topic lent")
    check_access("lent", [own], [lent])


def former_member(cluster: GroupCluster) -> None:
    """a token gets the present groups of an owner who renews it or sets its expiry"""
    cluster.guard("left")
    port = cluster.broker(1).ports["USERS"]
    for verb in ("renew", "expire"):
        kept, lost = (cluster.issue(cluster.member("ann", "staff")) for _ in range(2))
        with TokenSession(port) as lasting, TokenSession(port) as ending:
            lasting.log_in(kept)
            ending.log_in(lost)
            true(ending.is_served(), "the session is served at first")
            cluster.set_expiry(cluster.member("ann", "staff"), verb, kept, HOUR)
            cluster.set_expiry(cluster.member("ann", "other"), verb, lost, HOUR)
            wait(lambda: not ending.is_served(), "the end of the session with the former groups")
            true(lasting.is_served(), "the session with the same groups goes on")
        check_access("left", [cluster.holder(kept)], [cluster.holder(lost)])


def bad_claims(cluster: GroupCluster) -> None:
    """a login fails if its groups cannot all be read"""
    for realm in ({"groups": ["staff", 1]}, {"groups": {}}, ["staff"]):
        cluster.bearer(cluster.signer.token("ann", realm=realm)).is_refused("SaslAuthentication", "describe")


SCENES = [claims, certificates, precedence, operations, forwarded, other_owner, former_member, bad_claims]
