"""The console's pages and changes for event buses, in Chromium. The REST API and a listener on loopback judge the effects."""

import json
import re
import urllib.parse
from collections.abc import Mapping
from typing import Any

from harness.checks import equal, search, true
from harness.clients.browser import Name, Tab, chromium, expect
from harness.nodes import consoles
from harness.rules import buses
from harness.rules.buses import Bus, event
from harness.rules.webhooks import Listener
from suites.console.parts import changes, guests, looks

MILENA_ONLY = "tests Milena's console"

MARKUP = "</pre><img src=x onerror=alert(1)>"
LARGE = '{"data": {"total": [{"numeric": [">", 100]}]}}'
BUS, RULE = "/bus?bus=shop", "/rule?bus=shop&rule=large"
LOOKED_AT = ["/buses", BUS, RULE, "/rule/dead-letters?bus=shop&rule=large", "/change/create-rule?bus=shop"]


def run(world: Any) -> None:
    with (
        world.Node() as node,
        buses.worker(node) as worker,
        Listener() as hook,
        consoles.started("-b", node.bootstrap, "--connect", worker.id) as console,
        chromium() as browser,
        console.tab(browser, node) as tab,
    ):
        bus = Bus(worker.rest, "shop")
        rules(tab, bus, hook)
        failures(tab, bus, hook, console)
        the_rest(tab, bus, hook)
        is_complete(tab, console, world)


def preview(tab: Tab, fields: Mapping[Name, str | bool]) -> None:
    tab.fill(fields)
    equal((tab.press("Preview"), tab.alerts()), (200, []), "status and failures of the preview")


def change(tab: Tab, link: str, fields: Mapping[Name, str | bool] | None = None, warns: str = "") -> None:
    """Follows a link to a form, and takes that through its preview to the page that follows."""
    if not tab.link(link).is_visible():
        tab.summary("Change").click()
    tab.follow(link)
    preview(tab, fields or {})
    true(warns in tab.text(), f"the preview says: {warns}")
    equal((changes.confirm(tab), tab.alerts()), (200, []), "status and failures of the page that follows")


def secret_shown_once(tab: Tab) -> str:
    secret = search(r"whsec_\S+", tab.text())[0]
    tab.go(tab.page.reload)
    true(secret not in tab.page.content(), "the secret is shown only once")
    return secret


def rules(tab: Tab, bus: Bus, hook: Listener) -> None:
    with tab.case("a bus is created, and takes events"):
        tab.follow("Buses", tab.navigation("Cluster"))
        tab.follow("default")
        equal(tab.alerts(), [], "the failures of a bus before its first use")
        tab.open("/buses")
        change(tab, "Create a bus", {"Name": "shop", "Partitions": "1", "Keep events for": "30 days", "Description": MARKUP})
        change(tab, "Publish events", {"Events": json.dumps([{"total": 5}, {"total": 250, "who": MARKUP}]), "Type": "order"})
        expect(tab.main).to_contain_text("2 events published")
    with tab.case("the form for a rule names the place of a mistake, and previews recent events as text"):
        tab.follow("Create a rule")
        tab.fill({"Name": "large", "Pattern": '{"type": "order"}', "Targets": f"{hook.url}/hook\nlarge"})
        equal(tab.press("Preview"), 400, "the status")
        search("line 1, column 10", tab.alerts()[0])
        preview(tab, {"Pattern": LARGE, "Template": "from <who>", "Variables": "who=$.data.who"})
        for words in ("matches 1 of 2 recent events", f"from {MARKUP}", "data.total is 5, but"):
            expect(tab.main).to_contain_text(words)
        equal((bus.call("GET", "/rules"), looks.faults(tab)), ([], []), "saved rules, and faults of the page")
    with tab.case("the new secret is shown once, and signs"):
        changes.confirm(tab)
        hook.secret = secret_shown_once(tab)
        bus.publish(event(1, data={"total": 300, "who": "ann"}))
        equal(hook.await_accepted(1)[0].body, b"from ann", "the body")
        change(tab, "New secret", warns="one more day")
        hook.secret = secret_shown_once(tab)
        tab.follow("Recent events")
        expect(tab.main).to_contain_text("matches 2 of 3")
    with tab.case("forms keep what they do not change, and an emptied field removes its part"):
        saved = bus.rule("large")["rule"]
        saved["targets"][0]["webhook"] |= {"headers": {"x-shop": "1"}, "rate": 50.5, "order": "key", "max_attempts": 7}
        bus.call("PUT", "/rules/large", saved | {"condition": "true"})
        change(tab, "Edit", {"Condition": ""})
        change(tab, "Change")
        equal(bus.rule("large")["rule"], saved, "the rule")
        change(tab, "Change", {"Requests per second": "", "Order at a webhook": "any", re.compile("^No transform"): True})
        saved["targets"][0]["webhook"] |= {"rate": None, "order": "none"}
        saved["targets"][0]["template"] = None
        equal(bus.rule("large")["rule"], saved, "the rule")


def failures(tab: Tab, bus: Bus, hook: Listener, console: consoles.Console) -> None:
    large = lambda id: event(id, data={"total": 500, "who": MARKUP})
    with tab.case("targets show their state, their lag and their dead letters"):
        hook.answer = lambda got: 410 if got.json()["id"] == "gone" else 400
        bus.publish(large("refused"))
        bus.await_letters(1)
        bus.publish(large("gone"))
        bus.await_target("large", state="paused")
        tab.open("/connector?name=bus-shop")
        tab.follow("Its bus")
        expect(tab.main).to_contain_text("has responded that it is gone")
        tab.follow("Targets")
        equal(
            [tab.column("Targets", title) for title in ("State", "Dead letters")], [["paused", "ok"], ["1", "0"]], "the targets"
        )
        true(int(tab.column("Targets", "Lag")[0]) > 0, "the webhook lags")
    looks.check(tab, LOOKED_AT)
    with tab.case("a paused target is resumed, and gets its dead letter back"):
        hook.answer = lambda _: 200
        tab.open(RULE)
        change(tab, "Resume")
        change(tab, "Send back", warns="1 dead letter would be sent back")
        equal({got.json()["id"] for got in hook.await_accepted(3)[1:]}, {"gone", "refused"}, "the events")
    with tab.case("a page with a part of the letters says so, and all are discarded after a warning"):
        hook.answer = lambda _: 400
        bus.publish(*map(large, range(103)))
        bus.await_report(dead_letters=103)
        equal(console.api(tab, "/bus/dead-letters?bus=shop")[1]["is_partial"], True, "is_partial")
        tab.open("/bus/dead-letters?bus=shop")
        expect(tab.main).to_contain_text("100 of 103 dead letters")
        tab.follow("Next")
        expect(tab.main.locator("pre")).to_contain_text([MARKUP] * 3)
        change(tab, "Discard all", warns="this discards 103 dead letters")
        bus.await_report(dead_letters=0)


def the_rest(tab: Tab, bus: Bus, hook: Listener) -> None:
    with tab.case("a replay is started and cancelled"):
        hook.answer = lambda _: 200
        tab.open(RULE)
        change(tab, "Replay events", {re.compile("^From"): "2020-01-01T00:00", "Events per second": "0.001"}, "targets of large")
        change(tab, "Cancel")
        equal([each["state"] for each in bus.call("GET", "/replays") if each["from_ms"]], ["cancelled"], "the states")
    with tab.case("a source is created and deleted"):
        tab.open("/bus/sources?bus=shop")
        change(tab, "Create a source", {"Name": "git", "Signature": "GitHub"})
        secret_shown_once(tab)
        equal(tab.column("Sources", "Kind"), ["github"], "the sources")
        change(tab, "Delete", warns="this deletes the secret of git")
        equal(bus.call("GET", "/sources"), [], "the sources")
    with tab.case("a rule is disabled and deleted, and then its bus"):
        tab.open(BUS)
        tab.follow("large")
        change(tab, "Disable")
        equal(bus.rule("large")["state"], "disabled", "the state")
        change(tab, "Delete", warns="this deletes the secret of target 1")
        change(tab, "Delete", {"With its rules and waiting events": True})
        equal(tab.column("Buses", "Bus"), ["default"], "the buses")
        tab.open(RULE, 404)


def is_complete(tab: Tab, console: consoles.Console, world: Any) -> None:
    with (
        tab.case("every page and every change that a worker adds to /api/openapi.json was visited, except those of connectors"),
        world.Node() as node,
        consoles.started("-b", node.bootstrap) as plain,
        plain.tab(tab.context.browser, node) as other,
    ):
        for method, status in (("get", 200), ("post", 303)):
            added = set(guests.operations(tab, console, method)) - set(guests.operations(other, plain, method))
            answered = (address for how, address, got in tab.answers if (how.lower(), got) == (method, status))
            seen = {urllib.parse.unquote(address.partition("?")[0]).removeprefix(tab.base) for address in answered}
            true(added & seen, "the description has the paths")
            equal([path for path in added - seen if "connector" not in path], [], "not visited")
