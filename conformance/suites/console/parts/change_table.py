"""Every change of the console: what it needs, the links that lead to it, its fields, and what others see before and after."""

import json
import re
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from harness.clients import hanging, kcat
from harness.clients.browser import Name, with_query
from harness.nodes.clusters import Cluster
from suites.console.parts import queues, records, stock, witness

PASSWORD = "it's a $ecret"
SCRAM = ["SCRAM-SHA-256", "SCRAM-SHA-512"]


class Change(NamedTuple):
    """One use of a change. Each builds on those before it."""

    name: str
    # The page, a text of the row ("" for none, MENU for the menu of changes), and the link to the form.
    way: tuple[str, str, str]
    fields: Mapping[Name, str | bool]
    ask: Callable[[], object]
    before: object
    after: object
    prepare: Callable[[], object] = lambda: None


MENU = "in the menu"


def all_of(cluster: Cluster, word: str) -> list[Change]:
    """The changes, for things with this word in their names."""
    # A shell would read much into it.
    odd = f'-{word} it\'s "$HOME" `id`;*'
    topic = f"-{word}"
    topics = [*of_topics(cluster, topic, odd), *of_old_topics(cluster, word)]
    groups = [*of_groups(cluster, odd), *of_queues(cluster, f"{odd} queue", f"{word}-jobs")]
    return [*topics, *groups, *of_access(cluster, odd), *of_brokers(cluster, word)]


def of_topics(cluster: Cluster, topic: str, odd: str) -> Sequence[Change]:
    page, replicas = f"/topics/{topic}", lambda: witness.replicas(cluster, topic)
    settings, offsets = lambda: witness.settings(cluster, "topics", topic), lambda: witness.records(cluster, topic)
    own = {"min.insync.replicas": "1", "retention.ms": "604800000"}
    form = {"Name": topic, "Partitions": "1", "Replicas of each partition": "1"}
    form["Settings"] = "retention.ms=7d\nmin.insync.replicas=1"
    record = {"Key": odd, "Value": f"{odd} \\n %s ü", "Headers": "a=b=c\nd=", "Partition": "0"}
    sent = lambda: witness.records(cluster, topic, "%k|%s|%h")
    more = lambda: kcat.produce(cluster, topic, [b"1", b"2"], "-p", 0)
    whole = lambda: (replicas(), settings())
    emptied = lambda: (whole(), offsets() if replicas() else None)
    return [
        Change("create-topic", ("/topics", "", "Create a topic"), form, whole, ([], {}), ([1], own)),
        Change("send", (page, "", "Send a record"), record, sent, [], [f"{odd}|{record['Value']}|a=b=c,d="]),
        Change(
            "delete-records",
            (page, "Why", "Delete old records"),
            {"The first offset that stays": "2"},
            offsets,
            ["0", "1", "2"],
            ["2"],
            more,
        ),
        Change("empty-topic", (page, MENU, "Delete all records"), {}, offsets, ["2"], []),
        Change("add-partitions", (page, MENU, "Add partitions"), {"Partitions": "2"}, replicas, [1], [1, 1]),
        Change(
            "change-replicas",
            (page, MENU, "Change the number of replicas"),
            {"Replicas of each partition": "2"},
            replicas,
            [1, 1],
            [2, 2],
        ),
        Change(
            "set",
            (f"{page}/settings", "cleanup.policy", "Change"),
            {"Value": "compact,delete"},
            settings,
            own,
            {**own, "cleanup.policy": "compact,delete"},
        ),
        Change(
            "unset",
            (f"{page}/settings", "cleanup.policy", "Reset"),
            {},
            settings,
            {**own, "cleanup.policy": "compact,delete"},
            own,
        ),
        Change(
            "recreate-topic",
            (page, MENU, "Delete and recreate"),
            {},
            emptied,
            (([2, 2], own), ["3", "4"]),
            (([2, 2], own), []),
            more,
        ),
        Change("delete-topic", (page, MENU, "Delete the topic"), {}, replicas, [2, 2], []),
    ]


def of_old_topics(cluster: Cluster, word: str) -> Sequence[Change]:
    old, older = f"{word}-old", f"{word}-older"
    hourly = [{"value": "", "timestamp": records.MIDNIGHT_MS + hour * records.HOUR_MS} for hour in range(3)]
    create = lambda: [stock.topic(cluster, name, hourly, 1, records.FOR_EVER) for name in (old, older)]
    offsets = lambda: witness.records(cluster, old)
    existing = lambda: [name for name in (old, older) if witness.replicas(cluster, name)]
    shorten, time = (f"/topics/{old}", MENU, "Delete records before a time"), {re.compile("^Time"): "2026-03-01T01:30"}
    delete = (f"/topics?find={old}", MENU, "Delete or empty the topics found")
    return [
        Change("shorten-topic", shorten, time, offsets, ["0", "1", "2"], ["2"], create),
        Change("delete-topics", delete, {"Topics": f"{old}\n{older}"}, existing, [old, older], []),
    ]


def of_groups(cluster: Cluster, group: str) -> Sequence[Change]:
    page = with_query("/group", name=group)
    offsets = lambda: (witness.offsets(cluster, group, "hours"), witness.offsets(cluster, group, "odd"))
    new = {"Group": group, "Topics": "hours\nodd:0", "Start at": "the end"}
    back = {"Topics": "hours", "Move to": "a number of records from the committed offset", "Offset, or number of records": "-4"}
    each = {"Offsets": "hours-0=11\nodd-0=3"}
    return [
        Change("create-group", ("/groups", "", "Create a group"), new, offsets, ([], []), ([24], [7])),
        Change("reset-offsets", (page, "", "Reset offsets"), back, offsets, ([24], [7]), ([20], [7])),
        Change("edit-offsets", (page, MENU, "Edit the offsets"), each, offsets, ([20], [7]), ([11], [3])),
        Change("delete-offsets", (page, "odd", "Delete the offsets"), {}, offsets, ([11], [3]), ([11], [])),
        Change("delete-group", (page, MENU, "Delete the group"), {}, lambda: witness.has_group(cluster, group), True, False),
    ]


def of_queues(cluster: Cluster, group: str, topic: str) -> Sequence[Change]:
    page, create = with_query("/group/dead-letters", name=group), lambda: queues.with_letters(cluster, group, topic, 3)
    sent_back = lambda: witness.records(cluster, topic, "%k %h")[3:]
    second, first, third = (f"order-{at} source=shop" for at in (1, 0, 2))
    return [
        Change("send-back", (page, "0:1waiting", "Send back"), {}, sent_back, [], [second], create),
        Change("send-back", (page, "", "Send all back"), {}, sent_back, [second], [second, first, third]),
    ]


def of_access(cluster: Cluster, name: str) -> Sequence[Change]:
    acls, quotas = lambda: witness.acls(cluster, name), lambda: witness.quotas(cluster, name)
    mechanisms = lambda: witness.mechanisms(cluster, name)
    removal = ("--alter", "--entity-type", "users", f"--entity-name={name}", "--delete-config", SCRAM[1])
    keep_one = lambda: witness.tool(cluster, "configs", *removal)
    acl = {"User": name, "Permission": "deny", "Operation": "describe settings", "Resource": "group", "Name": name}
    acl |= {"Every name that starts with this one": True, "Only from this address": "127.0.0.1"}
    listed = [f"GROUP {name} PREFIXED 127.0.0.1 DESCRIBE_CONFIGS DENY"]
    quota, limit = {"Client id": name, "Quota": "bytes read per second", "Limit": "2MB"}, {"consumer_byte_rate": 2e6}
    reader, writer = f"{name} reads", f"{name} writes"
    reading = {"User": reader, "Topic": "orders", "As a member of the group": "team"}
    writing = {"User": writer, "Topic": "orders", "With the transactional id": "shop"}
    to_read = ["GROUP team LITERAL * READ ALLOW", "TOPIC orders LITERAL * READ ALLOW"]
    to_write = ["TOPIC orders LITERAL * WRITE ALLOW", "TRANSACTIONAL_ID shop LITERAL * WRITE ALLOW"]
    streamer, to_streams = f"{name} streams", ("/acls", MENU, "Allow a Kafka Streams application")
    streams = {"User": streamer, "Application id": "app", "Topics that it reads": "in", "Topics that it writes": "out"}
    own = [f"{kind} app PREFIXED * ALL ALLOW" for kind in ("GROUP", "TOPIC", "TRANSACTIONAL_ID")]
    to_stream = sorted([*own, "TOPIC in LITERAL * READ ALLOW", "TOPIC out LITERAL * WRITE ALLOW"])
    of_reader, of_writer = lambda: witness.acls(cluster, reader), lambda: witness.acls(cluster, writer)
    return [
        Change("add-acl", ("/acls", "", "Add an ACL"), acl, acls, [], listed),
        Change("delete-acl", ("/acls", name, "Delete"), {}, acls, listed, []),
        Change("allow-reading", ("/acls", "", "Allow reading"), reading, of_reader, [], to_read),
        Change("allow-writing", ("/acls", "", "Allow writing"), writing, of_writer, [], to_write),
        Change("allow-streams", to_streams, streams, lambda: witness.acls(cluster, streamer), [], to_stream),
        Change("create-user", ("/users", "", "Create a user"), {"User": name}, mechanisms, [], SCRAM),
        Change("set-user", ("/users", name, "Set the password"), {}, mechanisms, SCRAM[:1], SCRAM, keep_one),
        Change("delete-user", ("/users", name, "Delete"), {}, mechanisms, SCRAM, []),
        Change("set-quota", ("/quotas", "", "Set a quota"), quota, quotas, {}, limit),
        Change("unset-quota", ("/quotas", name, "Remove"), {}, quotas, limit, {}),
    ]


def of_brokers(cluster: Cluster, word: str) -> Sequence[Change]:
    topic, key = f"{word}-on-two", "log.cleaner.backoff.ms"

    def hang() -> None:
        cluster.create_topic(topic, [[1, 2]])
        hanging.hang(cluster.broker(1), topic, 0, 4711)
        kcat.produce(cluster, topic, [b"behind it"])

    def prefer_another() -> None:
        plan = cluster.scratch / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": [2, 1]}]}))
        witness.tool(cluster, "reassign-partitions", "--reassignment-json-file", plan, "--execute")
        cluster.await_partitions(topic, lambda partition: partition.replicas == [2, 1], 60, "another order")

    committed = lambda: witness.records(cluster, topic, "%s")
    leader = lambda: witness.partitions(cluster, topic)[0]["leader"]
    setting, page = lambda: witness.settings(cluster, "brokers", "2").get(key), f"/nodes/2?find={key}"
    return [
        Change("abort", ("/transactions?silent=1ms", topic, "Abort"), {}, committed, [], ["behind it"], hang),
        Change("elect", ("/nodes", "", "Elect the preferred leaders"), {}, leader, 1, 2, prefer_another),
        Change("set", (page, key, "Change"), {"Value": "20s"}, setting, None, "20000"),
        Change("unset", (page, key, "Reset"), {}, setting, "20000", None),
    ]
