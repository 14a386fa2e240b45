"""Twelve tasks of operators, each from the overview to its result: once by the mouse, and once by the keyboard alone.

A task's docstring is its name. What it changes has the name of the hands in its own.
"""

import csv
import datetime
import io
import re
from collections.abc import Callable
from typing import Any

from harness.checks import equal
from harness.clients import kcat
from harness.clients.browser import chromium, expect
from harness.nodes import consoles
from suites.console.parts import stock, witness
from suites.console.parts.hands import Keyboard, Mouse

MILENA_ONLY = "tests Milena's console"

# Of the browser, which is in Tokyo. It has no summer time.
ZONE = datetime.timezone(datetime.timedelta(hours=9))
MORNING = datetime.datetime.now(ZONE).replace(hour=8, minute=0, second=0, microsecond=0)
Node = consoles.NodeWithConsole


def run(world: Any) -> None:
    with Node(overrides=consoles.WITH_ACLS) as node, chromium() as browser:
        fill(node)
        with consoles.of_node(node).tab(browser, node, timezone_id="Asia/Tokyo") as tab:
            tab.open_until("/groups", tab.link("stuck-keyboard").count, "the last group")
            for hands in (Mouse(tab), Keyboard(tab)):
                for task in TASKS:
                    with tab.case(f"by {hands.name}: {task.__doc__}"):
                        tab.open("")
                        task(hands, node)


def fill(node: Node) -> None:
    stock.topic(node, "orders", stock.orders(200))
    hour_ms = lambda hour: int((MORNING + datetime.timedelta(hours=hour)).timestamp() * 1000)
    # One record in each hour of the day before, and then one at eight.
    hourly = [{"value": f"{hour} hours", "timestamp": hour_ms(hour)} for hour in range(-24, 1)]
    stock.topic(node, "clicks", hourly, 1, "--config=message.timestamp.after.max.ms=86400000")
    stock.topic(node, "dead-letters", [{"key": "order-9", "value": "failed", "headers": [{"key": "why", "value": "late"}]}])
    stock.milena(node, "acl allow", "--topic=ord", "--prefix", "shop", "write")
    stock.milena(node, "acl allow", "--topic=orders", "auditor", "read")
    stock.group(node, "billing", "orders", 150)
    for hands in (Mouse, Keyboard):
        stock.topic(node, f"retries-{hands.name}")
        stock.topic(
            node, f"customers-{hands.name}", [{"key": "ann", "value": "her address"}], 1, "--config=cleanup.policy=compact"
        )
        stock.group(node, f"reports-{hands.name}", "clicks", 25)
        stock.group(node, f"stuck-{hands.name}", "orders", 13)


def find_record(hands: Mouse, _: Node) -> None:
    """find a record by its key"""
    hands.to_topic("orders")
    hands.type("Key", "order-42")
    hands.press("Search")
    hands.follow("42")
    expect(hands.tab.main).to_contain_text('"amount": 420')


def explain_lag(hands: Mouse, _: Node) -> None:
    """why does this group lag?"""
    hands.follow("billing")
    expect(hands.tab.main).to_contain_text("Nothing is consuming: the group has no members.")
    equal(hands.tab.cells("Offsets")[0][:5], ["orders", "0", "150", "200", "50"], "its offsets")


def who_may_write(hands: Mouse, _: Node) -> None:
    """who may write here?"""
    hands.to_topic("orders", "Access")
    expect(hands.tab.rows(having="WRITE")).to_contain_text("User:shop")
    for user, answer in (("shop", r"shop may write"), ("auditor", r"auditor may not write")):
        hands.type("User", user)
        hands.choose("Operation", "write")
        hands.press("Ask")
        expect(hands.tab.main).to_contain_text(re.compile(answer, re.IGNORECASE))


def reset_to_morning(hands: Mouse, node: Node) -> None:
    """reset offsets to this morning"""
    hands.to_group(f"reports-{hands.name}")
    hands.follow("Reset offsets")
    hands.set_time("Time (Asia/Tokyo)", MORNING - datetime.timedelta(hours=2))
    hands.confirm("Reset offsets")
    equal(witness.offsets(node, f"reports-{hands.name}", "clicks"), [22], "the offset of the record at six")


def skip_record(hands: Mouse, node: Node) -> None:
    """look at the record at which a group is stuck, and skip it"""
    hands.to_group(f"stuck-{hands.name}")
    hands.follow("Next records")
    expect(hands.tab.rows().first).to_contain_text("order-13")
    hands.to_group(f"stuck-{hands.name}")
    hands.follow("Reset offsets")
    hands.choose("Move to", "a number of records from the committed offset")
    hands.type("Offset, or number of records", "1")
    hands.confirm("Reset offsets")
    equal(witness.offsets(node, f"stuck-{hands.name}", "orders"), [14], "the offsets")


def create_topic(hands: Mouse, node: Node) -> None:
    """create a compacted topic"""
    hands.to_place("Topics")
    hands.follow("Create a topic")
    hands.type("Name", f"prices-{hands.name}")
    hands.type("Partitions", "4")
    hands.type("Settings", "cleanup.policy=compact")
    hands.confirm("Create a topic")
    equal(witness.settings(node, "topics", f"prices-{hands.name}"), {"cleanup.policy": "compact"}, "its settings")
    equal(witness.replicas(node, f"prices-{hands.name}"), [1] * 4, "its partitions")


def shorten_retention(hands: Mouse, node: Node) -> None:
    """keep the records of a topic for three days"""
    hands.to_topic(f"retries-{hands.name}", "Settings")
    hands.type(re.compile("^Find settings"), "retention.ms")
    hands.press("Find")
    hands.follow("Change", hands.tab.rows(having=re.compile(r"^retention\.ms")))
    hands.type("Value", "3d")
    hands.confirm("Change a setting")
    equal(witness.settings(node, "topics", f"retries-{hands.name}"), {"retention.ms": "259200000"}, "its settings")


def retry_dead_letter(hands: Mouse, node: Node) -> None:
    """send a dead letter to another topic"""
    hands.to_topic("dead-letters")
    hands.follow("0")
    hands.follow("Send again")
    hands.type("Topic", f"retries-{hands.name}")
    hands.confirm("Send a record")
    equal(witness.records(node, f"retries-{hands.name}", "%k %s %h"), ["order-9 failed why=late"], "the records")


def watch_records(hands: Mouse, node: Node) -> None:
    """watch for new records with an error, and stop"""
    hands.to_topic(f"retries-{hands.name}")
    hands.type("Text", "error")
    hands.press("Live tail")
    kcat.produce(node, f"retries-{hands.name}", [b"fine", b"an ERROR", b"fine"])
    expect(hands.tab.rows()).to_have_text([re.compile("an ERROR")])
    hands.use(hands.tab.button("Stop"))
    expect(hands.tab.main.get_by_role("status")).to_have_text("Stopped.")


def export_search(hands: Mouse, _: Node) -> None:
    """save the large orders as a table"""
    hands.to_topic("orders")
    hands.unfold("Filters")
    hands.type("Expression (CEL)", "record.value.amount >= 1980")
    hands.press("Search")
    hands.unfold("Export")
    with hands.tab.page.expect_download() as download:
        hands.use(hands.tab.button("CSV"))
    rows = csv.DictReader(io.StringIO(download.value.path().read_text("utf-8-sig")))
    equal([row["key"] for row in rows], ["order-198", "order-199"], "the keys")


def forget_customer(hands: Mouse, node: Node) -> None:
    """delete the key of a customer"""
    hands.to_topic(f"customers-{hands.name}")
    hands.follow("0")
    hands.follow("Delete its key")
    hands.confirm("Send a record")
    equal(witness.records(node, f"customers-{hands.name}", "%k %S"), ["ann 11", "ann -1"], "keys, and sizes of values")


def admit_user(hands: Mouse, node: Node) -> None:
    """create a user, and let it read a topic"""
    user = f"analyst-{hands.name}"
    hands.to_place("Access")
    hands.to_part("Users")
    hands.follow("Create a user")
    hands.type("User", user)
    hands.press("Preview")
    hands.type("Password", "a long password")
    hands.press("Create a user")
    hands.to_topic("clicks", "Access")
    hands.follow("Add an ACL")
    hands.type("User", user)
    hands.confirm("Add an ACL")
    equal(witness.mechanisms(node, user), ["SCRAM-SHA-256", "SCRAM-SHA-512"], "its passwords")
    equal(witness.acls(node, user), ["TOPIC clicks LITERAL * READ ALLOW"], "its ACLs")


TASKS: list[Callable[[Mouse, Node], None]] = [
    find_record,
    explain_lag,
    who_may_write,
    reset_to_morning,
    skip_record,
    create_topic,
    shorten_retention,
    retry_dead_letter,
    watch_records,
    export_search,
    forget_customer,
    admit_user,
]
