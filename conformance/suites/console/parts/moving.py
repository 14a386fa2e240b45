"""The changes that move replicas. They need a cluster whose brokers can become empty."""

import collections

from harness import processes
from harness.clients import kcat
from harness.clients.browser import Browser
from harness.nodes import consoles, moves
from harness.nodes.clusters import Cluster
from suites.console.parts import changes, looks
from suites.console.parts.change_table import Change

# A throttle lets one fetch pass in each window of its quota. With small fetches, a move outlasts a slow browser.
FETCH_BYTES = 32_768


def play(browser: Browser) -> set[str]:
    """Returns the names of the changes that were made."""
    with (
        moves.with_two_disks(Cluster(["milena"] * 2, (), overrides={"replica.fetch.max.bytes": FETCH_BYTES})) as cluster,
        consoles.started("-b", cluster.bootstrap) as console,
        console.tab(browser, cluster) as tab,
    ):
        cluster.create_topic("heap", [[1]] * 4)
        records = [b"%01000d" % number for number in range(4000)]
        for partition in range(4):
            kcat.produce(cluster, "heap", records, "-p", partition, "-X", f"batch.size={FETCH_BYTES}")
        confirmed = changes.by_buttons(tab, table(cluster), with_looks=True)
        slow = moves.begin(cluster, "balance", "--throttle", "1KiB")
        with tab.case("the page of moves shows what is copied, and how long it still takes"):
            tab.open_until("/moves", lambda: "heap-" in tab.text() and "takes at least" in tab.text().lower(), "the copies")
        looks.check(tab, ["/moves"])
        is_copying = lambda: moves.milena(cluster, "balance", "--status")["copy_count"] > 0
        stop = Change("stop-moves", ("/moves", "", "Stop all moves"), {}, is_copying, True, False)
        confirmed |= changes.by_buttons(tab, [stop], with_looks=True)
        processes.kill(slow)
        return confirmed


def table(cluster: Cluster) -> list[Change]:
    first, second = cluster.brokers
    replicas = lambda: dict(collections.Counter(node for each in cluster.partitions("heap") for node in each.replicas))
    cordoned = lambda: sum(disk["state"] == "cordoned" for disk in moves.milena(cluster, "node", "disks"))
    logs = lambda: len(moves.logs_in(second.data))
    return [
        Change("balance", ("/nodes", "", "Balance"), {"Throttle": "off"}, replicas, {1: 4}, {1: 2, 2: 2}),
        Change("undo-moves", ("/moves", "", "Undo"), {}, replicas, {1: 2, 2: 2}, {1: 4}),
        Change("drain", ("/nodes/1", "", "Drain"), {}, replicas, {1: 4}, {2: 4}),
        Change("use-disks", ("/moves", str(first.data), "Use again"), {}, cordoned, 2, 0),
        Change("empty-disk", ("/moves", str(moves.second_disk(second)), "Empty"), {}, logs, 2, 4),
    ]
