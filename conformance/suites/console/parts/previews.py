"""Changes of topics, groups and records do what their forms and previews say."""

import re

from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.browser import Tab, expect, with_query
from suites.console.parts import stock, witness


def play(tab: Tab, node: stock.Brokers) -> None:
    for part in (groups, sending, deleting):
        part(tab, node)
    with tab.case("a retention without a unit is rejected"):
        for label, units in (("Keep records for", "7 days or 7 hours"), ("Keep at most", "7 GiB or 7 MiB")):
            tab.open("/change/create-topic")
            tab.fill({"Name": "weekly", label: "7"})
            equal(tab.press("Preview"), 400, "the status")
            expect(tab.main.get_by_role("alert")).to_contain_text(f"{label}: 7 needs a unit, such as {units}")
        tab.fill({"Keep records for": "7 days", "Keep at most": "-1"})
        equal(tab.press("Preview"), 200, "the status with a unit")
    stock.topic(node, "original", [], 1, "--config=retention.ms=5d", "--config=cleanup.policy=compact,delete")
    with tab.case("a changed retention needs its unit, too"):
        tab.open(with_query("/change/set", resource="topic", name="original", key="retention.ms", value="7"))
        equal(tab.press("Preview"), 400, "the status")
        expect(tab.main.get_by_role("alert")).to_contain_text("7 needs a unit")
    with tab.case("a copy of a topic has the retention and the cleanup policy of its form"):
        tab.open("/change/create-topic?like=original")
        equal(tab.field("Keep records for").input_value(), "5d", "the suggested retention")
        tab.fill({"Name": "copy", "Keep records for": "no limit", "Settings": "retention.ms=1000"})
        tab.field("Old records are").select_option("delete")
        equal(tab.press("Preview"), 400, "the status with two retentions")
        tab.fill({"Settings": ""})
        tab.press("Preview")
        tab.press("Create a topic")
        expected = {"cleanup.policy": "delete", "retention.ms": "-1"}
        witness.becomes(lambda: witness.settings(node, "topics", "copy"), expected, "the settings")


def groups(tab: Tab, node: stock.Brokers) -> None:
    stock.topic(node, "thirds", [], 3)
    for partition in range(3):
        kcat.produce(node, "thirds", [b"x"] * 10, "-p", partition)
    stock.group(node, "partial", "thirds:1", 10)
    with tab.case("a reset without topics moves all partitions, also those without an offset"):
        tab.open("/change/reset-offsets?group=partial")
        tab.fill({re.compile("^Time"): "2020-01-01T00:00"})
        tab.press("Preview")
        tab.press("Reset offsets")
        equal(tab.column("Offsets", "Lag"), ["10"] * 3, "the lags")
    with tab.case("a negative offset has no preview"):
        tab.open("/change/reset-offsets?group=partial&to=offset&number=-5")
        equal(tab.press("Preview"), 400, "the status")
        expect(tab.main.get_by_role("alert")).to_contain_text("expected an offset")
    with tab.case("a group without members is not said to catch up after a reset"):
        tab.open("/change/reset-offsets?group=partial&to=offset&number=6")
        tab.press("Preview")
        tab.press("Reset offsets")
        true("has no members." in tab.text() and "catches up" not in tab.text(), "the page has no forecast")
    with tab.case("a reset ignores a space after the name of a group"):
        tab.open(with_query("/change/reset-offsets", group="partial ", topics="thirds", to="offset", number="7"))
        tab.press("Preview")
        tab.press("Reset offsets")
        equal(witness.offsets(node, "partial", "thirds"), [7] * 3, "the offsets")
    with tab.case("Create a group rejects an existing name"):
        tab.open("/groups")
        tab.follow("Create a group")
        tab.fill({"Group": "partial ", "Topics": "thirds"})
        tab.press("Preview")
        expect(tab.main.get_by_role("alert")).to_contain_text("partial already exists")
        tab.fill({"Group": "newcomer"})
        tab.press("Preview")
        tab.press("Create a group")
        equal(tab.column("Offsets", "Committed"), ["0"] * 3, "the offsets of the new group")


def sending(tab: Tab, node: stock.Brokers) -> None:
    stock.topic(node, "keyed", [], 3)
    # Java's partitioner sends the key a to partition 1, and b to partition 2.
    with tab.case("Send another with a new key uses the partition of that key"):
        tab.open("/change/send?topic=keyed&key=a&value=1")
        tab.press("Preview")
        tab.press("Send a record")
        tab.follow("Send another")
        tab.fill({"Key": "b"})
        tab.press("Preview")
        tab.press("Send a record")
        equal(sorted(witness.records(node, "keyed", "%k %p")), ["a 1", "b 2"], "keys and partitions")
    with tab.case("a record outside the partition of its key is sent there again, with a warning"):
        kcat.produce(node, "keyed", [b"a=2"], "-K", "=", "-p", 0)
        tab.open("/topics/keyed/records/0/0")
        tab.follow("Send again")
        tab.press("Preview")
        expect(tab.main).to_contain_text("goes to partition 0, but the Java producer sends its key to partition 1")
    with tab.case("a key can be deleted only in a compacted topic"):
        tab.open("/topics/keyed/records/1/0")
        equal([tab.link(name).count() for name in ("Send again", "Delete its key")], [1, 0], "the links")
        tab.open("/change/send?topic=keyed&key=a&value-form=null")
        tab.press("Preview")
        expect(tab.main).to_contain_text("a tombstone deletes no earlier record")


def deleting(tab: Tab, node: stock.Brokers) -> None:
    stock.topic(node, "unread", stock.orders(10))
    stock.group(node, "slow", "unread", 2)
    with tab.case("the preview of a deletion names a group that loses records, and its lag then omits them"):
        tab.open("/change/delete-records?topic=unread&partition=0&offset=7")
        tab.press("Preview")
        expect(tab.main).to_contain_text("group slow has not read 5 of these records")
        tab.press("Delete old records")
        tab.open_until("/groups?find=slow", lambda: tab.rows().count() and tab.column("Groups", "Lag") == ["3"], "a lag of 3")
        tab.follow("slow")
        expect(tab.main).to_contain_text("not part of its lag: 5 records")
    with tab.case("the preview of a shorter retention announces no records that their segment keeps"):
        old = [{"value": "old", "timestamp": 1_600_000_000_000}] * 500
        stock.topic(node, "aged", [*old, {"value": "new"}], 1, "--config=retention.ms=-1", "--config=segment.ms=9999d")
        tab.open(with_query("/change/set", resource="topic", name="aged", key="retention.ms", value="1 hour"))
        tab.press("Preview")
        expect(tab.main).to_contain_text("lets the brokers delete no records yet")
