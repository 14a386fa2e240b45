"""The console while its cluster is ill: three nodes, each of which is a broker and a controller."""

import re

from harness.checks import equal, true
from harness.clients.browser import Tab, expect
from harness.nodes.clusters import Cluster
from suites.console.parts import looks, stock, tour

# The pages that give no answer, or have a bad status without a reason. A page waits 8 s for each question.
UNANSWERED = """async (addresses) => (await Promise.all(addresses.map(async (address) => {
    try {
        const answer = await fetch(address, {signal: AbortSignal.timeout(120000)});
        const page = new DOMParser().parseFromString(await answer.text(), "text/html");
        const isExplained = answer.ok || answer.status != 500 && page.querySelector("[role=alert]");
        return page.querySelector("h1") && isExplained ? [] : [`${address}: ${answer.status}`];
    } catch (error) {
        return [`${address}: ${error}`];
    }
}))).flat()"""
WAIT_MS = 90_000


def names(tab: Tab, pattern: str) -> None:
    """The overview, which is open, comes to say this without being loaded again."""
    expect(tab.main).to_contain_text(re.compile(pattern, re.DOTALL | re.IGNORECASE), timeout=WAIT_MS)


def pages_answer(tab: Tab, fault: str) -> None:
    with tab.case(f"{fault}: every page answers, with its content or with a reason"):
        equal(tab.page.evaluate(UNANSWERED, [tab.address(path) for path in tour.PATHS]), [], "pages without an answer")


def recovers(tab: Tab, cluster: Cluster, fault: str) -> None:
    with tab.case(f"{fault}: afterwards the open overview and all pages recover"):
        cluster.await_replicas(120)
        names(tab, r"3 of 3")
        expect(tab.main.get_by_text("problem", exact=True)).to_have_count(0, timeout=WAIT_MS)
        for path in tour.PATHS:
            tab.open_until(path, lambda: not tab.alerts(), "no failure")
    tab.open("")


def play(tab: Tab, cluster: Cluster) -> None:
    first, second, third = cluster.brokers
    cluster.create_topic("lonely", [[2], [1]], min_insync_replicas=1)
    stock.send(cluster, "lonely", stock.orders(10))
    tab.open("")

    with cluster.down(first):
        with tab.case("a killed broker: the overview names it, and the partition without a leader"):
            names(tab, r"What is wrong.*(node|broker) 1\b.*Records per second")
            names(tab, r"What is wrong.*lonely-1.*Records per second")
            equal(looks.faults(tab), [], "how it looks")
        with tab.case("a killed broker: a list of records says which are missing, and an export is refused"):
            tab.open("/topics/lonely/records")
            expect(tab.main).to_contain_text("no leader, so their records are missing: 1")
            equal({row[1] for row in tab.cells()}, {"0"}, "the partitions of the records")
            true(tab.open("/topics/lonely/records.jsonl", None) >= 400, "the export is refused")
        with tab.case("a killed broker: the list of groups is saved only on request, because it is incomplete"):
            tab.open("/groups?csv=groups", 409)
            true(b"name,state" in tab.download(tab.link("Save it anyway")), "the file is the table")
        tab.open("")
        pages_answer(tab, "a killed broker")
    recovers(tab, cluster, "a killed broker")

    second.pause()
    with tab.case("a paused broker: the overview names it"):
        names(tab, r"What is wrong.*(node|broker) 2\b.*Records per second")
    pages_answer(tab, "a paused broker")
    second.resume()
    recovers(tab, cluster, "a paused broker")

    for node in (second, third):
        node.kill()
    with tab.case("a lost quorum: the overview names it"):
        names(tab, r"What is wrong.*(quorum|controller).*Records per second")
    pages_answer(tab, "a lost quorum")

    first.kill()
    with tab.case("no broker at all: the overview says so, and does not call the cluster healthy"):
        expect(tab.main.get_by_role("alert")).to_contain_text("127.0.0.1", timeout=WAIT_MS)
        expect(tab.main).not_to_contain_text("Nothing is wrong")
    pages_answer(tab, "no broker at all")
    cluster.start()
    recovers(tab, cluster, "no broker at all")
