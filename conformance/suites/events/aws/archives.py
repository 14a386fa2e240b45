"""Archives promise no more than their topic keeps, and replays deliver their events again."""

import time
from typing import Any

from harness.checks import case, equal
from harness.connect.workers import Worker
from harness.nodes.brokers import Node
from harness.rules.buses import Bus, await_members
from harness.rules.topics import Topics
from suites.connect.parts import plain
from suites.events.aws.clients import ARN, QUEUE, entry, has, publish, received, refused, route

BUS, ARCHIVE, DAY_MS = ARN + "event-bus/past", ARN + "archive/kept", 86_400_000


def play(node: Node, worker: Worker, aws: Any) -> None:
    bus, archive = Bus(worker.rest, "past").create(retention_ms=3 * DAY_MS), {"ArchiveName": "kept"}
    with case("an archive lengthens the retention of its topic, by default for ever, and never shortens it"):
        refused("ResourceNotFound", "past2", aws.create_archive, **archive, EventSourceArn=BUS + "2")
        for name, days, retention_ms in (("a", 1, 3 * DAY_MS), ("b", 30, 30 * DAY_MS), ("kept", None, -1), ("c", 40, -1)):
            created = aws.create_archive(ArchiveName=name, EventSourceArn=BUS, **({"RetentionDays": days} if days else {}))
            has(created, ArchiveArn=f"{ARN}archive/{name}", State="ENABLED")
            has(aws.describe_archive(ArchiveName=name), RetentionDays=days or 0, StateReason=None)
            equal(int(Topics(node.bootstrap).setting("past", "retention.ms")), retention_ms, "the retention")
        for name in "abc":
            aws.delete_archive(ArchiveName=name)
        refused("InvalidEventPattern", "", aws.update_archive, **archive, EventPattern="{")
        members = {"RetentionDays": 2, "EventPattern": '{"detail":{"n":[1,3]}}', "Description": "odd"}
        aws.update_archive(**archive, **members)
        has(aws.describe_archive(**archive), **members, StateReason=None)
        has(aws.list_archives(EventSourceArn=BUS, State="ENABLED")["Archives"][0], **archive)
        has(aws.list_archives(EventSourceArn=ARN + "event-bus/default"), Archives=[])
    now = int(time.time())
    replay = {"EventSourceArn": ARCHIVE, "EventStartTime": now - 600, "EventEndTime": now + 600, "Destination": {"Arn": BUS}}
    with case("a replay gives the events of the archive to the chosen rules, in order"):
        ids = publish(aws, entry("other", "past", n=1), *(entry("late", "past", n=n) for n in range(4)))
        route(aws, "other", QUEUE + "again", "past")
        chosen = {"Destination": {"Arn": BUS, "FilterArns": [route(aws, "late", QUEUE + "again", "past")]}, "Description": "d"}
        has(aws.start_replay(ReplayName="first", **replay | chosen), ReplayArn=ARN + "replay/first")
        await_members(lambda: aws.describe_replay(ReplayName="first"), {"State": "COMPLETED", **chosen}, "the replay")
        equal(
            [(it["id"], it["replay-name"]) for it in received(node, "again", 2)],
            [(id, "first") for id in ids[2::2]],
            "the events",
        )
        (listed,) = aws.list_replays(EventSourceArn=ARCHIVE, State="COMPLETED")["Replays"]
        equal(listed["EventStartTime"].timestamp(), now - 600, "the start")
    with case("a replay needs a new name, its own bus, and a time within the archive"):
        refused("ResourceAlreadyExists", "first", aws.start_replay, ReplayName="first", **replay)
        for words, change in {
            "Destination.Arn": {"Destination": {"Arn": ARN + "event-bus/default"}},
            "FilterArns": {"Destination": {"Arn": BUS, "FilterArns": [ARN + "rule/late"]}},
            "EventEndTime": {"EventStartTime": 1, "EventEndTime": 2},
        }.items():
            refused("Validation", words, aws.start_replay, ReplayName="second", **replay | change)
    with case("a replay can be cancelled until it has ended"):
        bus.call("POST", "/replays", {"name": "slow", "rate": 0.001, "to_ms": 2**62})
        has(aws.cancel_replay(ReplayName="slow"), State="CANCELLED")
        equal([it["State"] for it in aws.list_replays()["Replays"]], ["COMPLETED", "CANCELLED"], "the states")
        refused("IllegalStatus", "ended", aws.cancel_replay, ReplayName="first")
    with case("an archive shows a later change of the retention, and its deletion leaves the events"):
        for setting, expected in [
            (f"retention.ms={DAY_MS}", {"RetentionDays": 1}),
            ("retention.ms=-1", {"RetentionDays": 2}),
            ("retention.bytes=1000000000", {"State": "DISABLED"}),
        ]:
            plain.milena(node, "topic", "alter", "past", "--config", setting)
            await_members(lambda: aws.describe_archive(**archive), expected, setting)
            if "RetentionDays" in expected:
                aws.update_archive(**archive, Description=setting)
        aws.delete_archive(**archive)
        refused("ResourceNotFound", "kept", aws.describe_archive, **archive)
        equal(len(received(node, "past", 5)), 5, "the events")
