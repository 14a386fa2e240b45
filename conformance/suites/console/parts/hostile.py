"""Names and records that would be markup, paths or options if the console took them for more than text."""

import json
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.browser import Locator, Tab, expect, with_query
from suites.console.parts import stock

# Each has a word by which its row is found.
NAMES = {
    "markup": "</title></pre><img src=x onerror=alert(1)><script>alert(2)</script>markup&amp;",
    "quotes": 'quotes" onfocus="alert(3)" autofocus \' `x` $(x) \\',
    "dots": "../../dots/..",
    "signs": "/signs?a=b&c#d+100% %2e%2F%zz",
    "lines": "lines\nand more",
    "bidi": "bidi\u202egpj.exe\u2066",
    "option": "--option",
}
# Clients and users have all of it in one name.
ALL = " ".join(reversed(NAMES.values()))
TOPIC = "--..topic"


def fill(cluster: stock.Brokers) -> None:
    """Gives each name to a record, a group and a transactional id, and all of them to a user."""
    records = [{"key": name, "value": name, "headers": [{"key": name, "value": name}]} for name in NAMES.values()]
    stock.topic(cluster, TOPIC, [*records, {"key": "json", "value": json.dumps({ALL: ALL})}])
    stock.topic(cluster, "written")
    with ThreadPoolExecutor(len(NAMES)) as at_once:
        list(at_once.map(lambda name: stock.group(cluster, name, TOPIC), NAMES.values()))
        list(at_once.map(lambda name: stock.transaction(cluster, name, "written"), NAMES.values()))
    stock.user(cluster, ALL, "a password")
    stock.milena(cluster, "acl allow", f"--group={ALL}", "--", ALL, "read")
    stock.milena(cluster, "quota set", f"--client-id={ALL}", "producer_byte_rate=1000000")


def is_text(tab: Tab) -> None:
    """Fails if a name has become an element or an attribute."""
    equal(tab.page.locator("main img, body script, [onerror], [onfocus]").count(), 0, f"markup in {tab.page.url}")


def shows(element: Locator, name: str) -> None:
    """Fails unless the name is there. What cannot be seen may be there as an escape."""
    text = "".join(element.all_text_contents())
    parts = name.translate(dict.fromkeys(map(ord, "\u202e\u2066\\"), "\n")).split("\n")
    equal([part for part in parts if part not in text], [], f"the parts of a name that are not in {text!r}")


def parameter(tab: Tab, name: str) -> str:
    """A parameter of the page's address."""
    return urllib.parse.parse_qs(urllib.parse.urlsplit(tab.page.url).query)[name][0]


def play(tab: Tab, cluster: stock.Brokers) -> None:
    """The cases, for a cluster that `fill` has filled."""
    records(tab, cluster)
    for listed, kind, table in (("/groups", "group", "Groups"), ("/transactions", "transactional id", "Transactions")):
        with tab.case(f"hostile names: the link of each {kind} leads to its own page, and its name stays text"):
            tab.open_until(listed, lambda: all(tab.rows(table, word).count() for word in NAMES), "all names")
            is_text(tab)
            links = {}
            for word, name in NAMES.items():
                shows(tab.rows(table, word), name)
                links[name] = tab.rows(table, word).get_by_role("link").first.evaluate("(link) => link.href")
            for name, link in links.items():
                tab.open(link)
                equal(parameter(tab, "name"), name, "the name in the address")
                shows(tab.heading(), name)
                is_text(tab)
    with tab.case("hostile names: a client id stays text"), stock.member(cluster, "readers", "written", ALL):
        tab.open_until(with_query("/group", name="readers"), tab.rows("Members").count, "the member")
        shows(tab.rows("Members"), ALL)
        is_text(tab)
    with tab.case("hostile names: users, ACLs and quotas stay text"):
        for path in ("/users", "/acls", "/quotas"):
            tab.open_until(path, tab.rows(having="markup").count, "the name")
            shows(tab.rows(having="markup"), ALL)
            is_text(tab)
    with tab.case("hostile names: the link Delete of a user deletes this user"):
        tab.open("/users")
        tab.follow("Delete", tab.rows(having="markup"))
        equal(tab.press("Preview"), 200, "the status of the preview")
        is_text(tab)
        tab.press("Delete the user")
        is_text(tab)
        tab.open_until("/users", lambda: not tab.alerts() and not tab.rows(having="markup").count(), "the user is gone")
    with tab.case("hostile names: what is typed or in an address comes back as text"):
        tab.open(with_query("/topics", find=NAMES["quotes"]))
        expect(tab.field("Find topics by name")).to_have_value(NAMES["quotes"])
        is_text(tab)
        for path in (with_query("/group", name=f"no {ALL}"), f"/topics/{urllib.parse.quote(ALL, safe='')}"):
            true(400 <= tab.open(path, None) < 500 and tab.alerts(), f"{path} is refused with a reason")
            is_text(tab)


def records(tab: Tab, cluster: stock.Brokers) -> None:
    """Keys, headers and values."""
    path = f"/topics/{TOPIC}/records"
    with tab.case("hostile records: keys, headers and values stay text in the list and on their own pages"):
        tab.open(path)
        expect(tab.rows()).to_have_count(len(NAMES) + 1)
        is_text(tab)
        for offset, name in enumerate(NAMES.values()):
            tab.open(f"{path}/0/{offset}")
            for part in (tab.main.locator("pre").first, tab.main.locator("pre").last, tab.main.get_by_role("term").last):
                shows(part, name)
            is_text(tab)
    with tab.case("hostile records: the live tail shows them as text"):
        tab.open(with_query(path, live="on", key=ALL))
        stock.send(cluster, TOPIC, [{"key": ALL, "value": ALL, "headers": [{"key": ALL, "value": ALL}]}])
        expect(tab.rows()).to_have_count(1)
        shows(tab.rows(), ALL)
        is_text(tab)
    with tab.case("hostile records: one that is sent again has the same bytes"):
        tab.open(f"{path}/0/{len(NAMES) + 1}")
        tab.follow("Send again")
        tab.fill({"Topic": "written"})
        tab.press("Preview")
        is_text(tab)
        tab.press("Send a record")
        sent = json.loads(kcat.run(cluster, "-C", "-t", "written", "-o", "-1", "-c", "1", "-J"))
        equal((sent["key"], sent["payload"], sent["headers"]), (ALL, ALL, [ALL, ALL]), "what kcat reads")
