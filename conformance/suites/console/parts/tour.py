"""Every page with what it has to show, and the check that /api/openapi.json names none that the suite has left out."""

import re
import urllib.parse

from harness.checks import equal, true
from harness.clients.browser import Tab, expect
from harness.nodes import consoles
from suites.console.parts import stock

ORDERS = 120
# A path, a pattern for the text of its page, and a field of its JSON.
PAGES = [
    ("", r"Latency.*Busiest topics.*orders.*furthest behind.*billing", "findings"),
    ("/topics", r"orders\s+in sync\s+3\s", "topics"),
    ("/topics/orders", rf"Records\s+{ORDERS}\s.*billing\s+Empty\s+{ORDERS - 15}\s", "partitions"),
    ("/topics/orders/records", r"50 records, newest first.*order-\d+", "records"),
    ("/topics/orders/records/0/0", r'order-\d+.*source\s+shop.*"amount": \d+', "record"),
    ("/topics/orders/partitions/0", r"What orders-0 waits for", "errors"),
    (
        "/topics/orders/settings",
        r"Default\s+Actions\s+retention\.ms\n[^\n]*\s+1 day\s+topic\s+retention\s+7 days.*no limit",
        "settings",
    ),
    ("/topics/orders/producers", r"orders-0\s+\d+", "producers"),
    ("/topics/orders/tier", r"Tiered\s+no", "tier"),
    ("/topics/orders/access", r"User:ann", "acls"),
    ("/topics/orders/analysis", rf"The whole topic is read.*Records\s+{ORDERS}\s", "totals"),
    ("/groups", rf"billing\s+Empty\s[^\n]*\s{ORDERS - 15}\s", "groups"),
    ("/group?name=billing", rf"Lag\s+{ORDERS - 15}\s.*Nothing is consuming", "offsets"),
    ("/transactions", r"No transaction hangs.*checkout.*CompleteCommit", "transactions"),
    ("/transaction?name=checkout", r"CompleteCommit", "transaction"),
    ("/nodes", r"Brokers.*127\.0\.0\.1.*Controller quorum.*metadata\.version", "brokers"),
    ("/nodes/1", r"Data directories.*/data.*Settings.*min\.insync\.replicas", "settings"),
    ("/nodes/all", r"applies to every broker.*min\.insync\.replicas", "settings"),
    ("/flow", r"orders.*billing", "readers"),
    ("/links", r"has no links to other clusters", "links"),
    ("/moves", r"Data directories.*/data\s+online", "directories"),
    ("/acls", r"User:ann.*orders|orders.*User:ann", "acls"),
    ("/users", r"ann\s+SCRAM-SHA", "users"),
    ("/quotas", r"importer.*producer_byte_rate", "quotas"),
]
PATHS = [path for path, _, _ in PAGES]


def fill(cluster: stock.Brokers) -> None:
    """What these pages show."""
    stock.topic(cluster, "orders", stock.orders(ORDERS), 3, "--config=retention.ms=86400000")
    stock.topic(cluster, "receipts")
    stock.group(cluster, "billing", "orders", 5)
    stock.transaction(cluster, "checkout", "receipts")
    stock.user(cluster, "ann", "her password")
    stock.milena(cluster, "acl allow", "--topic=orders", "ann", "write")
    stock.milena(cluster, "quota set", "--client-id=importer", "producer_byte_rate=1000000")


def visit(tab: Tab, path: str, pattern: str) -> None:
    """Fails unless the page shows this, and no failure."""
    tab.open_until(path, lambda: re.search(pattern, tab.text(), re.DOTALL), f"the text {pattern}")
    equal(tab.alerts(), [], f"the failures on {path}")


def play(tab: Tab, console: consoles.Console) -> None:
    for path, pattern, field in PAGES:
        with tab.case(f"{path or 'the overview'} shows what is there, as a page and as JSON"):
            visit(tab, path, pattern)
            status, data = console.api(tab, path)
            equal((status, data["errors"]), (200, []), "status and errors of the JSON")
            true(field in data, f"{field} is among {list(data)}")
    with tab.case("a click on the head of a column sorts by it, and another one the other way"):
        tab.open("/topics/orders")
        for is_descending in (True, False):
            tab.follow("Records", tab.main.get_by_role("columnheader"))
            counts = list(map(int, tab.column("Partitions", "Records")))
            equal((sum(counts), counts), (ORDERS, sorted(counts, reverse=is_descending)), "the records of the partitions")
    with tab.case("charts have a scale, common settings come first, and rare filters are folded away"):
        tab.open("")
        expect(tab.main.locator(".scale").first).to_be_visible()
        tab.open("/topics/orders/settings")
        first = [row[0].split()[0] for row in tab.cells()[:3]]
        equal(first, ["retention.ms", "retention.bytes", "cleanup.policy"], "the first settings")
        tab.open("/topics/orders/records")
        expect(tab.main.get_by_label("Until")).to_be_visible()
        expect(tab.field("Header")).to_have_count(1)
        expect(tab.field("Header")).to_be_hidden()
    with tab.case("settings are limited to a category"):
        tab.open("/topics/orders/settings")
        tab.field("Category").select_option("retention")
        tab.press("Find")
        names = sorted(row[0].split()[0] for row in tab.cells())
        equal(names, ["cleanup.policy", "file.delete.delay.ms", "retention.bytes", "retention.ms"], "the settings")
    with tab.case("the form for the offsets of a group begins with those that it has"):
        tab.open("/change/edit-offsets?group=billing")
        equal(tab.field("Offsets").input_value().split(), [f"orders-{at}=5" for at in range(3)], "its lines")
    with tab.case("what does not exist has status 404 and a reason"):
        missing = ["/topics/none", "/topics/none/records", "/topics/orders/records/0/9999", "/topics/orders/records/7/0"]
        missing += ["/topics/none/settings", "/topics/none/producers", "/topics/none/analysis", "/topics/orders/partitions/7"]
        missing += ["/group?name=none", "/transaction?name=none", "/nodes/77", "/change/none", "/none"]
        found = {path: (tab.open(path, None), bool(tab.alerts())) for path in missing}
        equal({path: it for path, it in found.items() if it != (404, True)}, {}, "other statuses, or no reason")


def without_script(tab: Tab) -> None:
    """The cases for a tab in which JavaScript is off."""
    with tab.case("without JavaScript, every page shows the same"):
        for path, pattern, _ in PAGES:
            visit(tab, path, pattern)
    with tab.case("without JavaScript, a search works, and no button is seen that would need it"):
        tab.open("/topics/orders/records")
        tab.fill({"Key": "order-7"})
        tab.press("Search")
        equal([row[3] for row in tab.cells()], ["order-7"], "the keys")
        tab.summary("Filters").click()
        equal(tab.page.get_by_role("button").all_inner_texts(), ["Log out", "Search", "Apply the filters"], "the buttons")


def is_complete(tab: Tab, described: dict, confirmed: set[str]) -> None:
    """`confirmed` are the names of the changes that the tab has made."""
    with tab.case("every page and every change of /api/openapi.json was visited"):
        below = [path.removeprefix("/clusters/{cluster}") for path in described["paths"] if path.startswith("/clusters/")]
        true(len(below) > len(PAGES), "the description has the pages")
        answered = (urllib.parse.unquote(address.partition("?")[0]) for _, address, status in tab.answers if status == 200)
        seen = {address.removeprefix(urllib.parse.unquote(tab.base)) for address in answered}
        seen = {path for path in seen if not path.startswith("/change/")} | {f"/change/{name}" for name in confirmed}
        # The suite console-audit has a cluster with a trail.
        below.remove("/audit")
        is_seen = lambda template: any(re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", template), path) for path in seen)
        equal([template for template in below if not is_seen(template)], [], "not visited")
