"""The four APIs for delegation tokens: who may do what, lifetimes, and errors."""

import base64
import hmac
import time

from harness.checks import equal, true
from harness.nodes.token_clusters import SECRET_KEY, TokenCluster, wait

HOUR = 3_600_000
DAY = 24 * HOUR
VERBS = ("create", "renew", "expire", "describe")
UNKNOWN_HMAC = base64.b64encode(bytes(64)).decode()


def now() -> int:
    return time.time_ns() // 1_000_000


def hmac_of(cluster: TokenCluster, token_id: str) -> str:
    return base64.b64encode(hmac.digest(cluster.overrides[SECRET_KEY].encode(), token_id.encode(), "sha512")).decode()


def created(cluster: TokenCluster) -> None:
    """a token has its owner, requester and renewers, and the HMAC of its id"""
    ann, before = cluster.user("ann"), now()
    token = cluster.issue(ann, renewers=["User:carl", "User:bob"])
    equal((token.owner, token.requester), ("User:ann", "User:ann"), "owner and requester")
    equal((len(token.id), token.hmac), (22, hmac_of(cluster, token.id)), "the length of the id, and the HMAC")
    true(before <= token.issued <= now(), f"it was issued during the call: {token}")
    equal(ann.tokens()[token.id], token, "its description")
    ann.is_refused("InvalidPrincipalType", "create", renewers=["User:bob", "Group:staff"])


def lifetimes(cluster: TokenCluster) -> None:
    """the settings and the maximum lifetime limit every period"""
    ann = cluster.user("ann")
    for asked, granted in ((-1, 7 * DAY), (0, 7 * DAY), (HOUR, HOUR), (2 * DAY, 2 * DAY), (2**63 - 1, 7 * DAY)):
        token = cluster.issue(ann, ms=asked)
        equal((token.expiry - token.issued, token.latest - token.issued), (min(granted, DAY), granted), f"lifetimes for {asked}")
    renewals = [("renew", HOUR, HOUR), *(("renew", asked, DAY) for asked in (-1, 0, 2**63 - 1))]
    for verb, asked, granted in (*renewals, ("expire", HOUR, HOUR), ("expire", 2 * DAY, 2 * DAY)):
        before = now()
        expiry = cluster.set_expiry(ann, verb, token, asked).expiry
        true(before <= expiry - granted <= now(), f"{verb} by {asked} ms gives {granted} ms, not {expiry - before}")
    short = cluster.issue(ann, ms=HOUR)
    for verb in ("renew", "expire"):
        equal(ann.call(verb, hmac=short.hmac, ms=2**63 - 1), short.latest, f"the expiry after {verb}")


def renewers(cluster: TokenCluster) -> None:
    """owner and renewers may renew and expire a token; others may not, not even a super user"""
    for name in ("ann", "bob"):
        token = cluster.issue(cluster.user("ann"), renewers=["User:bob"])
        for verb in ("renew", "expire"):
            for other in ("eve", "root"):
                cluster.user(other).is_refused("DelegationTokenOwnerMismatch", verb, hmac=token.hmac)
        cluster.set_expiry(cluster.user(name), "renew", token, HOUR)
        cluster.revoke(cluster.user(name), token)
        true(token.id not in cluster.user("ann").tokens(), "the token is gone")
    for verb in ("renew", "expire"):
        for unknown in (token.hmac, UNKNOWN_HMAC, ""):
            cluster.user("ann").is_refused("DelegationTokenNotFound", verb, hmac=unknown)


def requester(cluster: TokenCluster) -> None:
    """a token for another user needs CreateTokens on this user"""
    carl = cluster.user("carl")
    equal(cluster.issue(carl, owner="User:carl").owner, "User:carl", "the owner of an own token")
    carl.is_refused("DelegationTokenAuthorization", "create", owner="User:ann")
    cluster.change_acls("allow User:carl create_tokens user User:ann")
    carl.is_refused("DelegationTokenAuthorization", "create", owner="User:bob")
    token = cluster.issue(carl, owner="User:ann")
    equal((token.owner, token.requester), ("User:ann", "User:carl"), "owner and requester")
    for name in ("ann", "carl"):
        equal(cluster.user(name).tokens().get(token.id), token, f"what {name} sees")
    for verb in ("renew", "expire"):
        carl.is_refused("DelegationTokenOwnerMismatch", verb, hmac=token.hmac)
    cluster.revoke(cluster.user("ann"), token)


def visibility(cluster: TokenCluster) -> None:
    """a token is shown to owner and renewers, and by Describe on the token or DescribeTokens on its owner"""
    first = cluster.issue(cluster.user("ann"), renewers=["User:bob"]).id
    second, third = (cluster.issue(cluster.user(name)).id for name in ("ann", "bob"))

    def sees(name: str, *ids: str, **options: object) -> None:
        equal(cluster.user(name).tokens(**options).keys() & {first, second, third}, set(ids), f"what {name} sees with {options}")

    sees("ann", first, second)
    sees("bob", first, third)
    sees("root", first, second, third)
    sees("root", first, third, owners=["User:bob"])
    sees("bob", first, owners=["User:ann"])
    sees("root", owners=[])
    sees("root", owners=["User:nobody"])
    sees("dora")
    sees("dora", owners=["User:ann"])
    cluster.change_acls(f"allow User:dora describe delegation_token {second}")
    sees("dora", second)
    cluster.change_acls("allow User:dora describe_tokens user User:bob")
    sees("dora", second, third)


def expired(cluster: TokenCluster) -> None:
    """before the sweep, an expired token gives no access and cannot be prolonged, but it can be removed"""
    ann = cluster.user("ann")
    token = cluster.set_expiry(ann, "expire", cluster.issue(ann), 0)
    wait(lambda: now() > token.expiry, "the expiry")
    equal(cluster.logins(token), {False}, "whether it gives access")
    for verb in ("renew", "expire"):
        ann.is_refused("DelegationTokenExpired", verb, hmac=token.hmac, ms=HOUR)
    ann.call("expire", hmac=token.hmac)
    wait(lambda: token.id not in ann.tokens(), "the removal")


def channels(cluster: TokenCluster) -> None:
    """requests are refused over PLAINTEXT, anonymous TLS and logins by token, and allowed over mutual TLS"""
    certified = cluster.over_tls("fred")
    token = cluster.issue(certified)
    equal(certified.tokens()[token.id].owner, "User:CN=fred", "the owner")
    for user in (cluster.anonymous, cluster.over_tls(), cluster.holder(token)):
        for verb in VERBS:
            user.is_refused("UnsupportedByAuthentication", verb, hmac=token.hmac)
    cluster.revoke(certified, cluster.set_expiry(certified, "renew", token, HOUR))


SCENES = [created, lifetimes, renewers, requester, visibility, expired, channels]
