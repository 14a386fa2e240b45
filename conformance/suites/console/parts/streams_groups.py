"""The pages of a streams group, and `milena group`, with two instances of Kafka Streams. kafka-streams-groups is the witness."""

import contextlib
import json

from harness.checks import case, equal
from harness.clients import streams
from harness.clients.browser import Tab
from harness.nodes.clusters import Cluster
from suites.console.parts import looks, stock, tour, witness

GROUP = "counters"
OVERVIEW, TASKS, TOPOLOGY = (f"/group{part}?name={GROUP}" for part in ("", "/tasks", "/topology"))


def play(tab: Tab, cluster: Cluster, is_milena: bool) -> None:
    with contextlib.closing(streams.Application(cluster, GROUP)) as application:
        application.configure("streams.num.standby.replicas=1")
        application.start("one")
        application.start("two")
        with tab.case("a streams group shows its tasks and standbys as kafka-streams-groups does"):
            tasks(tab, application)
        with tab.case("a streams group shows its topology, as far as its brokers keep it"):
            processors = r"Processor: \S+ \(stores: \[sums\]\)" if is_milena else "need a plugin"
            tour.visit(tab, TOPOLOGY, rf"0\s+words\s.*by-word-repartition.*sums-changelog.*{processors}")
        with tab.case("a streams group shows its offsets, and who reads each partition"):
            application.counts_on()
            tour.visit(tab, OVERVIEW, r"words\s+\d\s+(\d+)\s+\1\s+0\s+(one|two)-StreamThread")
        looks.check(tab, [OVERVIEW, TASKS, TOPOLOGY])
        application.stop()
        verbs(cluster)
        with tab.case("a streams group without its source topic is not ready, and its page says what that means"):
            stock.milena(cluster, "topic delete", "words")
            # The instance soon gives up, but stays a member until its session ends.
            application.start("one")
            tour.visit(tab, "/groups", rf"{GROUP}\s+NotReady\s+streams\s+1\s")
            tour.visit(tab, OVERVIEW, "It gets no tasks")


def tasks(tab: Tab, application: streams.Application) -> None:
    expected = {
        (f"{subtopology}_{partition}", role, name)
        for name, thread in application.settled().items()
        for role in ("active", "standby")
        for subtopology, partition in getattr(thread, role)
    }
    tour.visit(tab, TASKS, r"Stable\s+Active\s+6\s+Standbys\s+3\s")
    equal({(row[0], row[1], row[4].split("-")[0]) for row in tab.cells()}, expected, "the tasks")


def verbs(cluster: Cluster) -> None:
    described = lambda: json.loads(stock.milena(cluster, "group describe", GROUP, "-o", "json"))[0]
    offsets = lambda: [it["committed"] for it in described()["offsets"] if it["topic"] == "words"]
    with case("milena group resets a streams group, deletes its offsets, and deletes it"):
        witness.becomes(lambda: described()["state"], "Empty", "its state")
        plan = json.loads(stock.milena(cluster, "group reset", GROUP, "--to-earliest", "-o", "json"))
        equal({it["group"] for it in plan if it["topic"] == "words"}, {GROUP}, "the plan")
        stock.group(cluster, GROUP, "words", 0)
        equal((described()["type"], offsets()), ("streams", [0] * streams.PARTITIONS), "its type and its offsets")
        stock.milena(cluster, "group delete-offsets", GROUP, "words")
        equal(offsets(), [], "its offsets")
        stock.milena(cluster, "group delete", GROUP)
        equal(stock.milena(cluster, "group list", "--type=streams"), b"", "streams groups")
