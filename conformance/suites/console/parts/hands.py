"""Two ways to work with a page: by the mouse, and by the keyboard alone."""

import datetime
import re

from harness.checks import Mismatch, true
from harness.clients.browser import Locator, Name, Tab, expect

# A user gives up if something needs more presses of Tab.
TABS_MAX = 60
# The key that leads towards an element, unless it has the focus or an update of the page has replaced it.
WAY = """(element) => element === document.activeElement ? "there" : !element.isConnected ? "gone"
    : document.activeElement.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_FOLLOWING ? "Tab" : "Shift+Tab"
"""
SHOWS_FOCUS = "(element) => [getComputedStyle(element)].some((it) => it.outlineStyle != 'none' || it.boxShadow != 'none')"


class Mouse:
    """Clicks on everything, and types only into fields."""

    name = "mouse"

    def __init__(self, tab: Tab):
        self.tab, self.keyboard = tab, tab.page.keyboard

    def use(self, target: Locator) -> None:
        """Activates a link, a button or a menu."""
        target.click()

    def enter(self, field: Locator) -> None:
        """Moves into a field, with its text selected."""
        field.click()
        field.select_text()

    def choose(self, label: Name, choice: str) -> None:
        self.tab.field(label).select_option(label=choice)

    def set_time(self, label: Name, time: datetime.datetime) -> None:
        # The calendar of a browser is outside of the page.
        self.tab.field(label).fill(time.strftime("%Y-%m-%dT%H:%M"))

    def type(self, label: Name, text: str) -> None:
        self.enter(self.tab.field(label))
        self.keyboard.type(text)
        expect(self.tab.field(label)).to_have_value(text)

    def follow(self, name: Name, within: Locator | None = None) -> None:
        self.tab.go(lambda: self.use(self.tab.link(name, within)))

    def press(self, name: str) -> None:
        self.tab.go(lambda: self.use(self.tab.button(name)))

    def unfold(self, text: str) -> None:
        self.use(self.tab.summary(text))

    def to_place(self, name: str) -> None:
        """Follows an entry of the navigation."""
        self.follow(name, self.tab.navigation("Cluster"))

    def to_part(self, name: str) -> None:
        """Follows a tab of the page."""
        self.follow(name, self.tab.navigation("Parts"))

    def to_topic(self, topic: str, part: str | None = None) -> None:
        self.to_place("Topics")
        self.type("Find topics by name", topic)
        self.press("Find")
        self.follow(topic)
        if part is not None:
            self.to_part(part)

    def to_group(self, group: str) -> None:
        self.to_place("Groups")
        self.follow(group)

    def confirm(self, title: str) -> None:
        """Asks for the preview of a form, and confirms it."""
        self.press("Preview")
        self.press(title)


class Keyboard(Mouse):
    """Only Tab, Shift+Tab, Enter and typing. What it reaches has to show that it has the focus."""

    name = "keyboard"

    def enter(self, field: Locator) -> None:
        element = field.element_handle()
        for _ in range(TABS_MAX):
            match element.evaluate(WAY):
                case "there":
                    return true(element.evaluate(SHOWS_FOCUS), f"the focus is seen on {field}")
                case "gone":
                    element = field.element_handle()
                case key:
                    self.keyboard.press(key)
        raise Mismatch(f"{TABS_MAX} presses of Tab do not reach {field}")

    def use(self, target: Locator) -> None:
        self.enter(target)
        self.keyboard.press("Enter")

    def choose(self, label: Name, choice: str) -> None:
        field = self.tab.field(label)
        self.enter(field)
        # Its first letter leads to each choice that begins with it, in turn.
        for _ in range(field.get_by_role("option").count()):
            if field.evaluate("(select) => select.selectedOptions[0].text") != choice:
                self.keyboard.type(choice[0])
        expect(field.get_by_role("option", selected=True)).to_have_text(choice)

    def set_time(self, label: Name, time: datetime.datetime) -> None:
        field = self.tab.field(label)
        self.enter(field)
        # The parts of the field in American English. A year may be longer, so only Tab ends it.
        self.keyboard.type(time.strftime("%m%d%Y"))
        self.keyboard.press("Tab")
        self.keyboard.type(time.strftime("%I%M") + "AP"[time.hour // 12])
        expect(field).to_have_value(re.compile(time.strftime("^%Y-%m-%dT%H:%M")))
