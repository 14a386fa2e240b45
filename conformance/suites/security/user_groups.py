"""ACLs for groups of users, with Java's clients and curl. Such ACLs and Java brokers exclude each other."""

import json
from typing import Any

from harness import processes, results
from harness.checks import equal, search, true
from harness.nodes import brokers, kafka
from harness.nodes.group_clusters import SOURCES, GroupCluster
from harness.nodes.token_clusters import SHORT_LOG, wait
from harness.scenes import chosen, play
from harness.security import protection
from harness.security.users import SECONDS
from suites.security.parts import group_rights
from suites.security.parts.group_rights import check_access
from suites.security.parts.token_requests import HOUR

MILENA_ONLY = "Kafka has no groups of users"


def run(world: Any) -> None:
    results.note_selection("user_groups", "MILENA_SCENES")
    if scenes := chosen(*group_rights.SCENES):
        with GroupCluster(["milena"], ["milena"]) as cluster:
            play(scenes, cluster)
    play([without_settings, uneven_settings, kept_by_tokens, services, java_controller, java_broker, way_back])


def without_settings() -> None:
    """without the settings, claims and certificates give no groups"""
    with GroupCluster(["milena"]) as cluster:
        cluster.guard("orders")
        users = [cluster.member("ann", "staff"), cluster.over_tls("ann", "staff")]
        check_access("orders", users, [])
        cluster.sources = {}
        cluster.restart()
        check_access("orders", [], users)
        doctor = [brokers.Milena.binary(), "doctor", "-b", cluster.bootstrap, "--data-dir", cluster.broker(1).data]
        search(b"no broker knows", processes.finish(doctor).stdout)


def uneven_settings() -> None:
    """every group's DENY applies to passwords, and to the logins for which a broker lacks the setting of another node"""
    cluster = GroupCluster(["milena"], ["milena"])
    cluster.controllers[0].settings.update(SOURCES)
    with cluster:
        cluster.guard("orders")
        cluster.change_acls("allow User:* all topic orders")
        by_claim, by_unit = cluster.member("ann", "staff"), cluster.over_tls("ann", "staff")
        for (key, value), (read, unread) in zip(SOURCES.items(), [(by_claim, by_unit), (by_unit, by_claim)]):
            cluster.sources = {key: value}
            cluster.restart()
            check_access("orders", [read], [unread, cluster.user("ann"), cluster.holder(cluster.issue(unread))])
            unread.is_refused("TopicAuthorization", "create_topic", topic="orders")


def kept_by_tokens() -> None:
    """a delegation token keeps its groups over a renewal by another user, a restart and a snapshot, which Kafka can read"""
    with GroupCluster(["milena"], more=SHORT_LOG) as cluster:
        acls = cluster.guard("orders")
        owners = [cluster.member("ann", *groups) for groups in (["staff"], ["staff", "guests"], [])]
        tokens = [cluster.issue(owner, renewers=["User:bob"]) for owner in owners]
        staff, *others = map(cluster.holder, tokens)
        check_access("orders", [staff], others)
        for verb, renewer in (("renew", cluster.member("bob", "staff")), ("expire", cluster.user("bob"))):
            tokens = [cluster.set_expiry(renewer, verb, token, HOUR) for token in tokens]
            check_access("orders", [staff], others)
        for step in (cluster.restart, cluster.await_snapshots, cluster.restart):
            step()
            check_access("orders", [staff], others)
        cluster.change_acls(*acls, exist=False)
        cluster.restart("oracle")
        cluster.check_tokens(tokens)


def status(url: str, signed: str, *options: str) -> int:
    command = ["curl", "-s", "--noproxy", "*", "-w", "%{http_code}", "-H", f"Authorization: Bearer {signed}", *options, url]
    return int(processes.finish(command, seconds=SECONDS).stdout[-3:])


def services() -> None:
    """the HTTP API and the registry apply the groups of each bearer token"""
    cluster = GroupCluster(["milena"])
    rest, registry = (f"127.0.0.1:{processes.free_port()}" for _ in range(2))
    own = {f"kafkastore.{key}": value for key, value in cluster.user("root").settings.items() if key.startswith("sasl.")}
    cluster.overrides |= {"milena.rest.listener": rest, "milena.registry.listener": registry}
    cluster.overrides["milena.registry.config"] = protection.write(cluster.scratch / "registry", own)
    # The services have to use the listener with SASL.
    del cluster.broker(1).ports["TLS"]
    with cluster:
        cluster.guard("orders")
        root, body = cluster.signed("root"), json.dumps({"schema": '"long"'})
        for url in (f"http://{rest}/topics", f"http://{registry}/subjects"):
            wait(lambda: status(url, root) == 200, f"an answer from {url}")
        for url in (f"http://{rest}/topics/orders/messages", f"http://{registry}/subjects/orders-value/versions"):
            # All have the same name, so rights that are cached by name would show.
            for groups, expected in ((["staff"], 200), ([], 403), (["staff", "guests"], 403), (["other", "staff"], 200)):
                equal(status(url, cluster.signed("ann", *groups), "-d", body), expected, f"the status of {url} for {groups}")


def check_refusals(cluster: GroupCluster, java_node: str) -> None:
    for acl in ("allow Group:staff read topic orders", "deny Group:guests read topic orders"):
        search(f"InvalidRequestException.*{java_node} ", str(cluster.anonymous.answer("add_acl", acl=acl)))
        cluster.await_changes()
        equal(cluster.anonymous.call("count_acls", acl=acl), 0, "the number of such ACLs")


def java_controller() -> None:
    """under a Java controller, the broker refuses ACLs for groups, and passes others on"""
    with GroupCluster(["milena"], ["oracle"]) as cluster:
        listing = ("list-endpoints", "--bootstrap-controller", cluster.controllers[0].bootstrap)
        wait(lambda: "\n101 " in kafka.tool("kafka-cluster", *listing), "the registration of the controller")
        cluster.change_acls("allow User:bob read topic orders")
        check_refusals(cluster, "controller 101")


def java_broker() -> None:
    """ACLs for groups are refused while a Java broker is registered, which cannot join while they exist"""
    with GroupCluster(["milena", "oracle"], ["milena"]) as cluster:
        java, admin = cluster.broker(2), cluster.anonymous
        check_refusals(cluster, "broker 2")
        cluster.change_acls("allow User:bob read topic orders")
        java.stop()
        check_refusals(cluster, "broker 2")
        admin.call("unregister", broker=2)
        acls = cluster.guard("orders")
        java.settings["initial.broker.registration.timeout.ms"] = 20_000
        java.launch()
        true(java.process.wait(SECONDS) != 0 and java.said("unable to register"), f"the broker gives up:\n{java.last_words()}")
        equal(cluster.described().brokers, [1], "the brokers")
        cluster.change_acls(*acls, exist=False)
        java.settings.clear()
        cluster.start()
        check_refusals(cluster, "broker 2")


def way_back() -> None:
    """milena doctor names the ACLs for groups; without them, Kafka opens the log and admits a token that has groups"""
    with GroupCluster(["milena"]) as cluster:
        doctor = [brokers.Milena.binary(), "doctor", "--all", "-b", cluster.bootstrap, "--data-dir", cluster.broker(1).data]
        acls = cluster.guard("orders")
        token = cluster.issue(cluster.member("ann", "staff"))
        check_access("orders", [cluster.holder(token)], [])
        for group in (b"Group:staff", b"Group:guests"):
            search(group, processes.finish(doctor).stdout)
        cluster.change_acls(*acls, exist=False)
        true(b"Group:" not in processes.finish(doctor).stdout, "the finding is gone")
        cluster.change_acls("allow User:ann all topic orders")
        cluster.restart("oracle")
        cluster.check_tokens([token])
        check_access("orders", [cluster.holder(token)], [])
