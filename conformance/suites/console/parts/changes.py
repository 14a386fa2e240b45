"""Makes every change twice: by its button, and by the command that its preview shows. Other clients judge both."""

import os
import pathlib
import re
from collections.abc import Sequence

from harness import processes
from harness.checks import equal, true
from harness.clients.browser import Tab, expect
from harness.nodes import brokers
from harness.nodes.clusters import Cluster
from suites.console.parts import change_table, looks, stock, witness
from suites.console.parts.change_table import MENU, PASSWORD, Change


def to_form(tab: Tab, change: Change) -> None:
    """Follows the links to its form."""
    path, row, name = change.way
    within = tab.main if row in ("", MENU) else tab.rows(having=row)
    tab.open_until(path, lambda: within.get_by_text(name, exact=True).count(), f"the link {name}")
    if row == MENU:
        tab.summary("Change").click()
    equal(tab.follow(name, within), 200, "the status of the form")
    true(f"/change/{change.name}?" in f"{tab.page.url}?", f"the link leads to {change.name}")


def preview(tab: Tab, change: Change) -> None:
    """Fills the form and asks for the preview, which must change nothing."""
    tab.fill(change.fields)
    equal((tab.press("Preview"), tab.alerts()), (200, []), "status and failures of the preview")
    equal(change.ask(), change.before, "after the preview")


def confirm(tab: Tab) -> int:
    """Presses the button that has the page's title."""
    if tab.field("Password").count():
        tab.fill({"Password": PASSWORD})
    return tab.press(tab.heading().inner_text())


def by_buttons(tab: Tab, table: Sequence[Change], with_looks: bool) -> set[str]:
    """Returns the names of the changes that were made."""
    confirmed, faults = set(), []
    look = lambda name: faults.extend(f"{name}, {fault}" for fault in (looks.faults(tab) if with_looks else []))
    for change in table:
        with tab.case(f"{change.name} from {shortly(change)} does what it says, and only when it is confirmed"):
            change.prepare()
            witness.becomes(change.ask, change.before, "before")
            to_form(tab, change)
            look(f"form of {change.name}")
            preview(tab, change)
            look(f"preview of {change.name}")
            status = confirm(tab)
            confirmed.add(change.name)
            witness.becomes(change.ask, change.after, "afterwards")
            equal((status, tab.alerts()), (200, []), "status and failures of the page that follows")
            expect(tab.main.get_by_role("status")).to_contain_text(re.compile(r"\w"))
    if with_looks:
        with tab.case("every form and preview passes axe-core and fits: light, dark, phone"):
            true(not faults, "\n       ".join(faults))
    return confirmed


def by_shell(tab: Tab, cluster: Cluster) -> None:
    programs = cluster.scratch / "bin"
    programs.mkdir()
    (programs / "milena").symlink_to(pathlib.Path(brokers.Milena.binary()).absolute())
    environment = {**os.environ, "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}"}
    for change in change_table.all_of(cluster, "shell"):
        with tab.case(f"{change.name} from {shortly(change)}: the command of the preview does the same in sh"):
            change.prepare()
            witness.becomes(change.ask, change.before, "before")
            to_form(tab, change)
            preview(tab, change)
            command = tab.main.get_by_text(re.compile(r"^(printf .*\| )?milena ")).last.inner_text()
            processes.run(["sh", "-ec", command], stdin=f"{PASSWORD}\n".encode(), environment=environment)
            witness.becomes(change.ask, change.after, f"after {command}")


def refusals(tab: Tab, cluster: Cluster) -> None:
    with tab.case("a change that the cluster would refuse comes back as its form, with the reason and all values"):
        wrong = [{"Name": "orders"}, {"Name": "a b"}, {"Name": "new", "Replicas of each partition": "9"}]
        for fields in (*wrong, {"Name": "new", "Settings": "retention.ms=soon"}):
            tab.open("/change/create-topic")
            tab.fill(fields)
            status = tab.press("Preview")
            true(400 <= status < 500 and tab.alerts(), f"{fields} has status {status} and the reasons {tab.alerts()}")
            equal({label: tab.field(label).input_value() for label in fields}, fields, "the values")
    with tab.case("a topic is not deleted if it could not be created again"):
        stock.topic(cluster, "kept", stock.orders(3))
        for fields in ({"Settings": "no.such.setting=1"}, {"Replicas of each partition": "9"}):
            tab.open_until("/topics/kept", tab.summary("Change").count, "the menu")
            tab.summary("Change").click()
            tab.follow("Delete and recreate")
            tab.fill(fields)
            if tab.press("Preview") == 200:
                confirm(tab)
            true(tab.alerts(), "a reason is shown")
            equal(len(witness.records(cluster, "kept")), 3, "the records")
    with tab.case("the offsets of a group with members are not reset, and the preview says why"):
        tab.open("/group?name=followers")
        tab.follow("Reset offsets")
        tab.fill({"Move to": "the first record"})
        true(tab.press("Preview") >= 400, "the preview is refused")
        expect(tab.main.get_by_role("alert")).to_contain_text("member")


def shortly(change: Change) -> str:
    """The page on which it begins, for a title."""
    return f"/{re.split('[/?]', change.way[0])[1]}"
