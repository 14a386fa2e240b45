"""What a user with few rights sees and changes. Everything that is not for this user has `secret` in its name."""

import json
import re

from harness.checks import equal, true
from harness.clients.browser import Tab, expect, with_query
from harness.nodes import consoles
from suites.console.parts import stock, witness

GUEST = ("guest", "password of the guest")
LAG, SECRET_LAG = 7, 4321
# The values for each change; the guest may make none of them.
FORBIDDEN = {
    "create-topic": {"topic": "new"},
    "recreate-topic": {"topic": "public"},
    "delete-topic": {"topic": "public"},
    "delete-topics": {"topics": "public"},
    "shorten-topic": {"topic": "public", "time": "2100-01-01T00:00:00Z"},
    "empty-topic": {"topic": "public"},
    "delete-records": {"topic": "public", "partition": "0", "offset": "1"},
    "add-partitions": {"topic": "public", "partitions": "2"},
    "change-replicas": {"topic": "secret-topic", "replicas": "1"},
    "send": {"topic": "public", "value": "mine"},
    "set": {"resource": "topic", "name": "public", "key": "retention.ms", "value": "1 hour"},
    "unset": {"resource": "topic", "name": "public", "key": "retention.ms"},
    "create-group": {"group": "new", "topics": "public", "to": "earliest"},
    "reset-offsets": {"group": "guests", "topics": "public", "to": "latest"},
    "edit-offsets": {"group": "guests", "offsets": "public-0=1"},
    "delete-offsets": {"group": "guests", "topic": "public"},
    "send-back": {"group": "guests"},
    "delete-group": {"group": "guests"},
    "abort": {"partition": "secret-topic-0", "start": "0"},
    "elect": {},
    "balance": {},
    "drain": {"node": "1"},
    "empty-disk": {"node": "1", "directory": "/data"},
    "use-disks": {"node": "1"},
    "stop-moves": {},
    "undo-moves": {},
    "allow-reading": {"user": "guest", "topic": "secret-topic"},
    "allow-writing": {"user": "guest", "topic": "public"},
    "allow-streams": {"user": "guest", "application": "secret", "inputs": "public"},
    "add-acl": {"user": "guest", "permission": "allow", "operation": "all", "resource": "cluster"},
    "delete-acl": {"user": "guest", "operation": "read", "resource": "topic", "name": "public"},
    "create-user": {"user": "new", "password": "a password"},
    "set-user": {"user": "new", "password": "a password"},
    "delete-user": {"user": "secret-user"},
    "set-quota": {"client-id": "secret-client", "quota": "producer_byte_rate", "value": "1"},
    "unset-quota": {"client-id": "secret-client", "quota": "producer_byte_rate"},
}


def fill(cluster: stock.Brokers) -> None:
    stock.user(cluster, *GUEST)
    stock.user(cluster, "secret-user", "its password")
    stock.topic(cluster, "public", stock.orders(LAG), 1, "--config=retention.ms=86400000")
    stock.topic(cluster, "guestbook")
    stock.topic(cluster, "listed", [{"key": "secret-key", "value": "secret-value"}])
    stock.topic(cluster, "secret-topic", [{"key": "secret-key", "value": "secret-value"}] * SECRET_LAG)
    stock.topic(cluster, "secret-written")
    stock.transaction(cluster, "secret-transaction", "secret-written")
    for group, topic in (("guests", "public"), ("guests", "secret-topic"), ("secret-group", "public")):
        stock.group(cluster, group, topic)
    stock.milena(cluster, "quota set", "--client-id=secret-client", "producer_byte_rate=1000000")
    rights = [("--topic=public", "read"), ("--topic=guestbook", "write"), ("--topic=listed", "describe")]
    for resource, operation in (*rights, ("--group=guests", "describe")):
        stock.milena(cluster, "acl allow", resource, GUEST[0], operation)


def state(cluster: stock.Brokers) -> list[object]:
    """All that the forbidden changes would change."""
    of_topics = [witness.replicas(cluster, "new"), witness.replicas(cluster, "public"), witness.records(cluster, "public")]
    of_users = [witness.acls(cluster, "guest"), *(witness.mechanisms(cluster, user) for user in ("new", "secret-user"))]
    settings = [witness.settings(cluster, "topics", "public"), witness.quotas(cluster, "secret-client")]
    return [*of_topics, *of_users, *settings, witness.offsets(cluster, "guests", "public")]


def operations(tab: Tab, console: consoles.Console, method: str) -> list[str]:
    """The paths below a cluster that /api/openapi.json has for GET or for POST."""
    paths = tab.context.request.get(f"{console.root}/api/openapi.json").json()["paths"]
    return [path.removeprefix("/clusters/{cluster}") for path, it in paths.items() if method in it and "{cluster}" in path]


def pages(tab: Tab, console: consoles.Console, topic: str, group: str) -> list[str]:
    """Every page, export and stream, for this topic and this group; not the live tail, which has no end."""
    asked = {"/group": f"?name={group}", "/transaction": "?name=secret-transaction", "/topics": "?internal=on"}
    paths = [path for path in operations(tab, console, "get") if not path.endswith("/tail")]
    asked |= {path: asked["/group"] for path in paths if path.startswith("/group/")}
    return [path.format(topic=topic, partition=0, offset=0, node=1) + asked.get(path, "") for path in paths]


def leaks(tab: Tab, console: consoles.Console, paths: list[str]) -> dict[str, set[str]]:
    """The secrets in pages and in their JSON, except those that the address itself has."""
    found = {}
    for path in paths:
        for address in (tab.address(path), tab.address(path).replace("/clusters/", "/api/clusters/")):
            text = tab.context.request.get(address).body().decode(errors="replace")
            words = set(re.findall(rf"secret-[a-z]+|(?<![\w.:]){SECRET_LAG // 1000},?{SECRET_LAG % 1000}\b", text))
            if words := {word for word in words if word not in path}:
                found[address.removeprefix(console.root)] = words
    return found


def sees(guest: Tab, admin: Tab, console: consoles.Console) -> None:
    """The administrator looks first, so that the console has had all secrets in its hands."""
    with admin.case("the administrator sees every secret, so the search for them works"):
        admin.open_until("/groups", admin.link("secret-group").count, "the group")
        found = set().union(*leaks(admin, console, pages(admin, console, "secret-topic", "guests")).values())
        kinds = ("topic", "group", "value", "user", "client", "transaction")
        equal({f"secret-{kind}" for kind in kinds} - found, set(), "not seen")
    with guest.case("a guest sees its topics, its group and its records"):
        guest.open_until("/topics", guest.rows().count, "topics")
        equal([row[0] for row in guest.cells()], ["guestbook", "listed", "public"], "the topics")
        guest.open("/groups")
        equal([guest.column("Groups", it) for it in ("Group", "Lag")], [["guests"], [str(LAG)]], "the groups with their lag")
        guest.open("/topics/public/records")
        expect(guest.rows()).to_have_count(LAG)
        guest.summary("Export").click()
        equal(len(guest.download(guest.button("JSON lines")).splitlines()), LAG, "the exported lines")
    for topic, group in (
        ("public", "guests"),
        ("listed", "guests"),
        ("secret-topic", "secret-group"),
        ("__consumer_offsets", "x"),
    ):
        with guest.case(f"no page, export, stream or JSON about {topic} shows a guest a secret"):
            equal(leaks(guest, console, pages(guest, console, topic, group)), {}, "the secrets")
    with guest.case("a guest's first page, its sums and its charts count only what the guest may see"):
        guest.open_until("", lambda: "being checked" not in guest.text(), "the checks")
        _, data = console.api(guest, "")
        equal([data["cluster"][name] for name in ("topics", "groups", "lag")], [3, 1, LAG], "topics, groups and lag")
        equal({minute["value"] for minute in data["history"]["lag"]["minutes"]}, {LAG}, "the lags in the chart")
        true("secret" not in json.dumps(data) + guest.context.request.get(f"{console.root}/api/").text(), "no secret")
    with guest.case("a guest's first page has no figures of the node"):
        equal(console.api(guest, "")[1].get("node"), None, "figures of the node")
    with guest.case("a guest's first page takes no missing right for a fault"):
        equal(console.api(guest, "")[1].get("findings") or [], [], "the findings")
    with guest.case("links lead a guest from the topics to the records that it may read"):
        guest.open("/topics")
        equal(guest.follow("public"), 200, "the status of the topic's page")
        guest.follow("Records", guest.navigation("Parts"))
        expect(guest.rows()).to_have_count(LAG)
    with guest.case("a guest cannot tell a hidden topic or group from none"):
        told = lambda name: [guest.context.request.get(guest.address(it)).status for it in pages(guest, console, *name)]
        equal(told(("secret-topic", "secret-group")), told(("none", "none")), "the statuses")
    with guest.case("what a guest may not read is refused with a reason, and does not look empty"):
        paths = [f"/topics/listed/{part}" for part in ("records", "records.csv", "records/0/0", "analysis", "settings")]
        for path in (*paths, "/acls", "/users", "/quotas"):
            guest.open(path, None)
            true("AUTHORIZATION_FAILED" in "".join(guest.alerts()), f"{path} names the missing right")
        tail = guest.address(with_query("/topics/listed/events/tail", next="0.0"))
        events = guest.context.request.get(tail).text()
        true("secret" not in events and "AUTHORIZATION_FAILED" in events, f"the live tail is {events[-300:]}")


def changes_nothing(tab: Tab, console: consoles.Console, cluster: stock.Brokers) -> None:
    """Fails unless every change is refused as not allowed, and the cluster stays as it is."""
    equal(sorted(f"/change/{name}" for name in FORBIDDEN), sorted(operations(tab, console, "post")), "the changes")
    before = state(cluster)
    answers = {name: console.api(tab, f"/change/{name}", {**form, "confirm": "on"}) for name, form in FORBIDDEN.items()}
    equal(state(cluster), before, "the cluster")
    equal({name: answer for name, answer in answers.items() if answer[0] != 403}, {}, "other answers than 403")


def changes(guest: Tab, console: consoles.Console, cluster: stock.Brokers) -> None:
    with guest.case("every change that a guest may not make is refused"):
        changes_nothing(guest, console, cluster)
    with guest.case("a guest sends a record to the topic that it may write"):
        before = witness.records(cluster, "guestbook", "%s")
        guest.open("/topics/guestbook/records", None)
        guest.follow("Send a record")
        guest.fill({"Value": "I was here"})
        guest.press("Preview")
        true(GUEST[1] not in guest.page.content(), "the command has no password")
        guest.press("Send a record")
        expect(guest.main.get_by_role("status")).to_contain_text("was sent")
        equal(witness.records(cluster, "guestbook", "%s"), [*before, "I was here"], "the records")
