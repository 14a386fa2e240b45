"""How sessions of users begin and end."""

import re

from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.browser import Browser, Tab, expect
from harness.nodes import consoles
from harness.nodes.secured_clusters import USERS
from suites.console.parts import guests, looks, stock

ADMIN = ("admin", USERS["admin"])
# After so many wrong passwords, a user has to wait for a minute.
ATTEMPTS = 5


def log_in(tab: Tab, user: str, password: str, path: str = "") -> int:
    """Opens a page, gets the form in its place, and sends it. Returns the status of what follows."""
    tab.open(path, 401)
    tab.fill({"User": user, "Password": password})
    return tab.press("Log in")


def begin(browser: Browser, console: consoles.Console, cluster: stock.Brokers, word: str) -> None:
    """`word` is in the names of the users that are made here."""
    with Tab(browser, console.of(cluster)) as tab:
        with tab.case("the link has no token, and without a login nothing is shown or changed"):
            equal(console.link, f"{console.root}/", "the link")
            paths = guests.pages(tab, console, "public", "guests")
            statuses = {tab.context.request.get(tab.address(path)).status for path in paths}
            statuses |= {console.api(tab, path)[0] for path in paths}
            statuses.add(console.api(tab, "/change/delete-topic", {"topic": "public", "confirm": "on"})[0])
            equal(statuses, {401}, "the statuses")
        looks.check(tab, ["/topics"], 401)
        with tab.case("a wrong password and an unknown user get the same answer"):
            answers = [(log_in(tab, user, "wrong"), tab.alerts()) for user in ("node", "nobody")]
            equal(answers[0], answers[1], "the answers")
            true(answers[0][0] == 401 and answers[0][1], f"the answer is {answers[0]}")
        with tab.case("after five wrong passwords, even the right one has to wait"):
            stock.user(cluster, f"guessed-{word}", "right")
            statuses = [log_in(tab, f"guessed-{word}", password) for password in [*["wrong"] * ATTEMPTS, "right"]]
            equal(statuses, [*[401] * ATTEMPTS, 429], "the statuses")
            expect(tab.main.get_by_role("alert")).to_contain_text("wait")
        with tab.case("a user of PLAIN still logs in, and comes to the page that was asked for"):
            equal(log_in(tab, *ADMIN, "/topics/public/records?key=order-3"), 200, "the status")
            expect(tab.page.get_by_role("banner")).to_contain_text("admin")
            expect(tab.rows()).to_have_text([re.compile("order-3")])
        with tab.case("a change with the cookie of a session is refused without the console's own origin"):
            form, address = {"topic": "public", "confirm": "on"}, tab.address("/change/delete-topic")
            for headers in ({}, {"Origin": "null"}, {"Origin": tab.origin.replace("http:", "https:")}):
                equal(tab.context.request.post(address, form=form, headers=headers).status, 403, f"the status with {headers}")


def end(browser: Browser, console: consoles.Console, cluster: stock.Brokers, word: str) -> None:
    user, password = f'leaving-{word} "a=b" \\', 'a "password" \\ with ;\'='
    stock.user(cluster, user, password)
    stock.topic(cluster, f"tailed-{word}")
    stock.milena(cluster, "acl allow", f"--topic=tailed-{word}", user, "read")

    def log_out(other: Tab) -> None:
        other.press("Log out")

    ends = [
        ("logging out", password, log_out),
        ("a changed password", password, lambda _: stock.user(cluster, user, "another")),
        ("deleting the user", "another", lambda _: stock.milena(cluster, "user delete", user)),
    ]
    for title, current, ending in ends:
        with Tab(browser, console.of(cluster)) as tab, tab.case(f"{title} ends the session and its live tail"):
            equal(log_in(tab, user, current, f"/topics/tailed-{word}/records?live=on"), 200, "the status of the login")
            kcat.produce(cluster, f"tailed-{word}", [f"before {title}".encode()])
            expect(tab.rows().first).to_contain_text(f"before {title}")
            # Another tab with the same cookie, which it keeps for a last try.
            cookies = tab.context.cookies()
            with Tab(browser, tab.base) as other:
                other.context.add_cookies(cookies)
                other.open("/topics")
                ending(other)
                other.context.add_cookies(cookies)
                other.open_until("/topics", other.field("Password").count, "the form for a login")
                equal(console.api(other, "/topics")[0], 401, "the status of the JSON")
            expect(tab.button("Stop")).to_have_count(0)
            expect(tab.main).not_to_contain_text("Live: new records")
