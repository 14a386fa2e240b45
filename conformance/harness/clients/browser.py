"""Chromium, driven by Playwright: tabs that find things by role and label, and that notice what no page may do."""

import contextlib
import functools
import os
import re
import shutil
import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from harness import checks, processes
from harness.checks import equal, true
from harness.clients import browser_packages

PACKAGES = browser_packages.install()

from playwright.sync_api import Browser, ConsoleMessage, Dialog, Locator, Response, expect, sync_playwright  # noqa: E402

# A bound for every wait, not an expectation.
SECONDS = int(os.environ.get("MILENA_BROWSER_SECONDS", 90))
OPTIONS = [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-quic",
    "--no-proxy-server",
    # Whatever a page asks for, the browser finds only this machine.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
]
DESKTOP, PHONE = {"width": 1280, "height": 900}, {"width": 390, "height": 844}
REPORT_VIOLATIONS = """addEventListener("securitypolicyviolation",
    (event) => console.error(`the CSP refused ${event.blockedURI} by ${event.violatedDirective}`))"""
# Live pages replace their parts. What axe-core has found while this happened is looked for again.
RUN_AXE = """async () => {
    for (let attempt = 1; ; attempt++) {
        let hasChanged = false;
        const observer = new MutationObserver(() => (hasChanged = true));
        observer.observe(document.body, {childList: true, subtree: true});
        const {violations} = await axe.run({preload: false, resultTypes: ["violations"]});
        observer.disconnect();
        if (violations.length && hasChanged && attempt < 5) continue;
        return violations.map(({id, nodes: [node]}) => `${id} at ${node.html.slice(0, 120)}: ${node.failureSummary}`);
    }
}"""

Name = str | re.Pattern[str]
expect.set_options(timeout=SECONDS * 1000)


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """The Chromium of this machine; Playwright downloads none."""
    program = os.environ.get("MILENA_CHROMIUM") or shutil.which("chromium")
    true(program, "Chromium is needed: install the package chromium, or set MILENA_CHROMIUM")
    with sync_playwright() as playwright:
        with contextlib.closing(playwright.chromium.launch(executable_path=program, args=OPTIONS)) as browser:
            yield browser


@functools.cache
def axe_source() -> str:
    """The script of axe-core."""
    return (PACKAGES / "axe_playwright_python/axe.min.js").read_text()


def with_query(path: str, **query: object) -> str:
    """An address with parameters."""
    return f"{path}?{urllib.parse.urlencode(query)}"


class Tab:
    """A page with cookies and storage of its own. Paths are below `base`; `options` are those of Playwright's contexts."""

    def __init__(self, browser: Browser, base: str, **options: Any):
        self.base = base
        self.origin = "{0.scheme}://{0.netloc}".format(urllib.parse.urlsplit(base))
        self.context = browser.new_context(**{"viewport": DESKTOP, "timezone_id": "UTC", "locale": "en-US", **options})
        self.context.set_default_timeout(SECONDS * 1000)
        self.context.add_init_script(REPORT_VIOLATIONS)
        # What no page may do, since the last case began.
        self.complaints: list[str] = []
        # Method, address and status of every answer.
        self.answers: list[tuple[str, str, int]] = []
        self.context.on("console", self.on_message)
        self.context.on("dialog", self.on_dialog)
        self.context.on("weberror", lambda error: self.complaints.append(f"error in a script: {error.error}"))
        self.context.on("request", lambda request: self.on_request(request.url))
        self.context.on("response", self.on_response)
        self.page = self.context.new_page()
        self.main = self.page.get_by_role("main")

    def __enter__(self) -> Tab:
        return self

    def __exit__(self, kind, failure, trace) -> None:
        self.context.close()
        if failure is None:
            equal(self.complaints, [], "what no page may do")

    def on_message(self, message: ConsoleMessage) -> None:
        # Chromium also reports every page with a status of 400 or more; the cases look at those themselves.
        if message.type == "error" and not message.text.startswith("Failed to load resource"):
            self.complaints.append(f"{message.text} at {self.page.url}")

    def on_dialog(self, dialog: Dialog) -> None:
        self.complaints.append(f"a dialog opened: {dialog.message}")
        dialog.dismiss()

    def on_request(self, address: str) -> None:
        if not address.startswith((f"{self.origin}/", "data:")):
            self.complaints.append(f"a request to another origin: {address}")

    def on_response(self, response: Response) -> None:
        self.answers.append((response.request.method, response.url, response.status))
        if response.status >= 400 and response.request.resource_type in ("script", "stylesheet", "image", "font"):
            self.complaints.append(f"{response.url} has status {response.status}")

    @contextlib.contextmanager
    def case(self, title: str) -> Iterator[None]:
        """A case that also fails by a violation of the CSP, an error in a script, a dialog or a request to another origin."""
        with checks.case(title):
            try:
                yield
            except Exception as failure:
                raise checks.Mismatch(f"{str(failure)[:900]}\n       on {self.page.url}: {self.text()[:900]!r}") from failure
            finally:
                complaints, self.complaints = self.complaints, []
            equal(complaints, [], "what no page may do")

    def address(self, path: str) -> str:
        """A whole address stays as it is."""
        return path if path.startswith(self.origin) else self.base + path

    def open(self, path: str, status: int | None = 200) -> int:
        """Loads a page, which must have this status unless it is None. Returns its status."""
        found = self.page.goto(self.address(path)).status
        if status is not None:
            equal(found, status, f"the status of {path}")
        return found

    def open_until(self, path: str, holds: Callable[[], object], what: str) -> None:
        """Loads a page again until something holds: lists come from samples, which are some seconds old."""
        processes.wait_until(lambda: self.open(path, None) and holds(), SECONDS, f"{path or 'overview'}: {what}", pause=0.25)

    def go(self, action: Callable[[], object]) -> int:
        """Does what leads to another page, and returns its status when it has loaded."""
        with self.page.expect_navigation() as navigation:
            action()
        return 200 if navigation.value is None else navigation.value.status

    def follow(self, name: Name, within: Locator | None = None) -> int:
        """Clicks a link."""
        return self.go(self.link(name, within).click)

    def press(self, name: Name) -> int:
        """Clicks a button that sends a form."""
        return self.go(self.button(name).click)

    def link(self, name: Name, within: Locator | None = None) -> Locator:
        """The first link with this name, in the content unless `within` says where."""
        return (within or self.main).get_by_role("link", name=name, exact=True).first

    def button(self, name: Name) -> Locator:
        return self.page.get_by_role("button", name=name, exact=True)

    def field(self, label: Name) -> Locator:
        return self.main.get_by_label(label, exact=True)

    def summary(self, text: str) -> Locator:
        """What opens a menu or a folded part. ARIA has no role for it."""
        return self.page.locator("summary").filter(has_text=re.compile(rf"^{re.escape(text)}( \(\d+\))?$"))

    def navigation(self, name: str) -> Locator:
        return self.page.get_by_role("navigation", name=name, exact=True)

    def heading(self) -> Locator:
        return self.page.get_by_role("heading", level=1)

    def rows(self, table: str | None = None, having: Name | None = None) -> Locator:
        """The rows below the head of the table with this label, or of all tables."""
        within = self.main if table is None else self.main.get_by_role("group", name=table, exact=True)
        return within.get_by_role("row").filter(has=self.page.get_by_role("cell"), has_text=having)

    def cells(self, table: str | None = None) -> list[list[str]]:
        """The texts that are seen in these rows."""
        return self.rows(table).evaluate_all("(rows) => rows.map((row) => [...row.cells].map((cell) => cell.innerText.trim()))")

    def column(self, table: str, title: str) -> list[str]:
        """The texts in one column of the table with this label."""
        heads = self.main.get_by_role("group", name=table, exact=True).get_by_role("columnheader").all_text_contents()
        return [row[heads.index(title)] for row in self.cells(table)]

    def text(self) -> str:
        """All that is seen on the page."""
        return self.page.evaluate("document.body?.innerText ?? ''")

    def alerts(self) -> list[str]:
        return self.main.get_by_role("alert").all_inner_texts()

    def fill(self, fields: Mapping[Name, str | bool]) -> None:
        """Fills fields by their labels: a text, the text of a choice, or whether a box is checked."""
        for label, value in fields.items():
            field = self.field(label)
            if isinstance(value, bool):
                field.set_checked(value)
            elif field.evaluate("(field) => field.tagName") == "SELECT":
                field.select_option(label=value)
            else:
                field.fill(value)

    def download(self, link: Locator) -> bytes:
        """Clicks a link to a file, and returns the file."""
        with self.page.expect_download() as download:
            link.click()
        return download.value.path().read_bytes()

    def violations(self) -> list[str]:
        """What axe-core finds on the page, with all its rules that are on by default. The page's CSP stays in force."""
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate(f"() => {{ {axe_source()} }}")
        return self.page.evaluate(RUN_AXE)

    def overflow(self) -> int:
        """The pixels by which the page is wider than the window."""
        return self.page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth")
