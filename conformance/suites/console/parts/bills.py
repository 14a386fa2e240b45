"""What a diskless topic would cost in each storage mode. It needs a node with remote storage."""

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat
from harness.clients.browser import SECONDS, Browser, expect
from harness.nodes import consoles
from harness.nodes.diskless import DisklessCluster
from suites.console.parts import looks

PAGE = "/topics/clicks/tier"
RECORD = b"x" * 100_000
MEGABYTES_IN_GIB = 2**30 / 1e6
SETTINGS = {
    # A megabyte costs 3 on a disk, and 1 in the bucket.
    "milena.tiering.price.disk": 3 * MEGABYTES_IN_GIB,
    "milena.tiering.price.storage": MEGABYTES_IN_GIB,
    "milena.tiering.price.writes": 1,
    # Otherwise a slow disk could turn pointers into whole batches.
    "milena.diskless.fallback.enable": "false",
}


def play(browser: Browser) -> None:
    with (
        DisklessCluster(1, overrides=SETTINGS) as cluster,
        consoles.started("-b", cluster.bootstrap) as console,
        console.tab(browser, cluster) as tab,
    ):
        with tab.case("a diskless topic with traffic has a bill for each storage mode"):
            cluster.diskless_topic("clicks", [[1]], min_insync_replicas=1)
            costs = lambda title: list(map(float, tab.column("Bills", title)))
            # A broker has a rate once it has read its counters, which it does every ten seconds.
            sent = []

            def has_rate() -> bool:
                sent.append(RECORD)
                kcat.produce(cluster, "clicks", [RECORD])
                tab.open(PAGE, None)
                return any(costs("Requests"))

            processes.wait_until(has_rate, SECONDS, "requests have a cost", pause=1)
            equal(tab.column("Bills", "Mode"), ["local", "tiered", "diskless (now)"], "the modes")
            megabytes = sum(map(len, sent)) / 1e6
            # The diskless topic has only new records. They count as shared objects, too, and are still on the disk.
            for title, prices in (("Disks", [3, 3, 3]), ("Bucket", [0, 1, 2])):
                equal([round(cost / megabytes, 1) for cost in costs(title)], prices, f"{title}: the cost of a megabyte")
            equal(costs("Zones"), [0, 0, 0], "the traffic in a single zone")
            local, tiered, diskless = costs("Requests")
            true(0 == local <= tiered < diskless, f"requests cost {local}, {tiered} and {diskless}")
            for mode, total, *parts, _ in tab.cells("Bills"):
                true(abs(float(total) - sum(map(float, parts))) < 0.03, f"{mode}: {total} is the rounded sum of {parts}")
            expect(tab.main.get_by_role("heading", name="monthly cost, in US dollars")).to_be_visible()
            expect(tab.main).to_contain_text("too low for some minutes")
        looks.check(tab, [PAGE])
