"""Every page and every change of `milena console`, for three nodes of Milena and two of Apache Kafka, both under load."""

import contextlib
import importlib
from collections.abc import Iterator
from typing import Any

from harness.checks import case, equal, titled
from harness.clients import hanging, streams
from harness.clients.browser import Browser, Tab, chromium, expect
from harness.clients.feeder import ClusterFeeder, Feeder
from harness.nodes import consoles
from harness.nodes.clusters import Cluster
from suites.console.parts import (
    bills,
    change_table,
    changes,
    faults,
    hostile,
    looks,
    moving,
    queues,
    records,
    stock,
    streams_groups,
    tour,
    witness,
)

MILENA_ONLY = "tests Milena's console, also with a cluster of Kafka"
SETTINGS = {
    **consoles.WITH_ACLS,
    **hanging.OVERRIDES,
    **queues.SETTINGS,
    **streams.TIMES,
    "auto.leader.rebalance.enable": "false",
}
# Beside those of the tour: pages with long names and wide values.
WIDE = [f"/topics/{hostile.TOPIC}/records", "/topics/odd/records/0/1", "/topics/odd/records?live=on", "/group?name=followers"]


def run(world: Any) -> None:
    with (
        Cluster(["milena"] * 3, (), overrides=SETTINGS, combined=3) as ours,
        Cluster(["oracle"] * 2, (), overrides=SETTINGS) as kafkas,
        consoles.started("-b", ours.bootstrap, "-b", kafkas.bootstrap) as console,
        chromium() as browser,
    ):
        bills.play(browser)
        moved = moving.play(browser)
        for title, cluster in (("Milena", ours), ("Kafka", kafkas)):
            with titled(title), case("all was tried"), under_load(cluster):
                play(browser, console, cluster, moved, with_looks=cluster is ours)
        with console.tab(browser, ours) as tab:
            side_by_side(tab, console, ours, kafkas)
            kafkas.close()
            with under_load(ours, "fed-in-faults", ClusterFeeder):
                faults.play(tab, ours)


@contextlib.contextmanager
def under_load(cluster: Cluster, topic: str = "fed", kind: type[Feeder] = Feeder) -> Iterator[None]:
    """A producer writes to a new topic, and the group `followers` reads it."""
    stock.topic(cluster, topic, partitions=6)
    feeder = kind(cluster, topic, 100)
    try:
        with stock.member(cluster, "followers", topic, "follower"):
            yield
    finally:
        feeder.finish()


def described(tab: Tab, console: consoles.Console) -> dict:
    """The description of the JSON API."""
    return tab.context.request.get(f"{console.root}/api/openapi.json").json()


def play(browser: Browser, console: consoles.Console, cluster: Cluster, moved: set[str], with_looks: bool) -> None:
    """`moved` are the changes that were made in another cluster."""
    for part in (tour, records, hostile):
        part.fill(cluster)
    with console.tab(browser, cluster) as tab:
        tour.play(tab, console)
        records.play(tab, cluster)
        if with_looks:
            looks.check(tab, [*tour.PATHS, *WIDE])
            looks.check(tab, ["/topics/none"], 404)
            looks.themes(tab)
        hostile.play(tab, cluster)
        confirmed = changes.by_buttons(tab, change_table.all_of(cluster, "button"), with_looks)
        changes.by_shell(tab, cluster)
        changes.refusals(tab, cluster)
        for kind in (queues, streams_groups):
            kind.play(tab, cluster, is_milena=cluster.broker(1).kind == "milena")
        tour.is_complete(tab, described(tab, console), confirmed | moved)
    with console.tab(browser, cluster, timezone_id="Asia/Kolkata") as tab:
        records.in_india(tab, cluster)
    with console.tab(browser, cluster, java_script_enabled=False) as tab:
        tour.without_script(tab)
        with tab.case("without JavaScript, a change is made"):
            tab.open("/topics/receipts")
            tab.summary("Change").click()
            tab.follow("Delete the topic")
            tab.press("Preview")
            changes.confirm(tab)
            witness.becomes(lambda: witness.replicas(cluster, "receipts"), [], "its partitions")


def side_by_side(tab: Tab, console: consoles.Console, ours: Cluster, kafkas: Cluster) -> None:
    with tab.case("/api/openapi.json is valid OpenAPI"):
        # It can be imported only after harness/clients/browser.py has installed it.
        validator = importlib.import_module("openapi_spec_validator").OpenAPIV31SpecValidator
        equal([error.message for error in validator(described(tab, console)).iter_errors()], [], "errors")
    with tab.case("the first page has both clusters, and the menu leads from one to the other"):
        names = [cluster.broker(1).bootstrap for cluster in (ours, kafkas)]
        tab.open(f"{console.root}/")
        expect(tab.main.get_by_role("heading", level=2)).to_have_text(names)
        tab.follow(names[0])
        expect(tab.main).to_contain_text(ours.id)
        tab.summary(names[0]).click()
        tab.follow(names[1], tab.page.get_by_role("banner"))
        expect(tab.main).to_contain_text(kafkas.id)
    looks.check(tab, [f"{console.root}/"])
