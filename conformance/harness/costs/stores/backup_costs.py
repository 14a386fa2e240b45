"""What the archive costs one broker with a server of S3 on the same machine. Exits with 1 if a figure is above its limit.

    PYTHONPATH=conformance python3 -m harness.costs.stores.backup_costs

The archive and a tier take turns to copy the same records, each time in a new process, until `milena backup` has ended.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Iterator
from typing import NamedTuple

from harness import processes
from harness.checks import true
from harness.clients import kcat, wire
from harness.costs import rounds
from harness.faults.store_proxy import StoreProxy
from harness.nodes.diskless import USERS
from harness.nodes.sites import Site, archiving
from harness.nodes.tiers import Bucket, records
from harness.services.seaweed import Seaweed

ROUNDS = 3
RECORD_BYTES = 1000
COPIED_PARTITIONS = 4
PARTITIONS_OF_IDLE_TOPIC = 10
CPU_RATIO_MAX, MEGABYTES_MAX = 1.5, 100
# The measured time can have one round more on either broker.
REQUEST_RATIO_MAX = 1.2
SWITCHES = {
    "tier": "config set topic copied remote.storage.enable=true",
    "archive": "config set broker all milena.backup.topics=copied",
}


class Row(NamedTuple):
    """A figure, and the most that it may be."""

    title: str
    figure: float
    limit: float | None = None


def copy(store: Bucket, lines: pathlib.Path, switch: str) -> tuple[float, float]:
    """The CPU seconds of one copy, and the megabytes by which its peak is above the memory before it."""
    site = Site(1, store)
    site.features, node = (), site.broker(1)
    with site:
        site.create_topic("copied", [[1]] * COPIED_PARTITIONS)
        kcat.run(site, "-P", "-t", "copied", "-l", lines, seconds=600)
        # So the copy neither syncs the producer's records nor finds memory that they have left.
        node.stop()
        site.start()
        # Creates the internal topics.
        site.do("backup")
        seconds, megabytes = processes.cpu_seconds(node.pid), processes.resident_megabytes(node.pid)
        site.do(switch)
        site.do("backup --require-all")
        return processes.cpu_seconds(node.pid) - seconds, processes.resident_megabytes(node.pid, "VmHWM") - megabytes


def copies(server: Seaweed, megabytes: int) -> Iterator[Row]:
    with (lines := server.scratch / "lines").open("w") as file:
        file.writelines(f"{os.urandom(RECORD_BYTES // 2).hex()}\n" for _ in range(megabytes * 1_000_000 // RECORD_BYTES))
    peaks = dict.fromkeys(SWITCHES, 0.0)

    def cost(name: str) -> float:
        seconds, added = copy(Bucket(server), lines, SWITCHES[name])
        print(f"{name}: {seconds:.3f} s, {added:.0f} MB", file=sys.stderr, flush=True)
        peaks[name] = max(peaks[name], added)
        return seconds * 1000 / megabytes

    costs = rounds.in_turns({"tier": lambda: cost("tier"), "archive": lambda: cost("archive")}, ROUNDS)
    for name, seconds in costs.items():
        yield Row(f"CPU seconds per GB, {name}", statistics.median(seconds))
    ratios = (archive / tier for archive, tier in zip(costs["archive"], costs["tier"]))
    yield Row("archive ÷ tier", statistics.median(ratios), CPU_RATIO_MAX)
    yield Row("added peak memory in MB, tier", peaks["tier"])
    yield Row("added peak memory in MB, archive", peaks["archive"], MEGABYTES_MAX)


@contextlib.contextmanager
def idle(server: Seaweed, partitions: int) -> Iterator[tuple[Site, StoreProxy]]:
    """A broker with so many partitions whose records are archived, and the topic `busy`."""
    with StoreProxy(server.ports["s3.port"]) as proxy, archiving(1, Bucket(server, proxy.url)) as site:
        keyed = [b"%d:x" % number for number in range(20 * PARTITIONS_OF_IDLE_TOPIC)]
        topics = [f"idle{number}" for number in range(partitions // PARTITIONS_OF_IDLE_TOPIC)]
        for topic in topics:
            wire.create_topic(site.port, topic, PARTITIONS_OF_IDLE_TOPIC, {})
        site.create_topic("busy", [[1]])
        site.write("busy", 0, 1)
        for topic in topics:
            kcat.produce(site, topic, keyed, "-K:")
        true(all(it["end_offset"] for it in site.do("backup --require-all")["partitions"]), "each partition has records")
        yield site, proxy


def requests(server: Seaweed, partitions: int) -> Iterator[Row]:
    """Both brokers run during the same minute, with the default intervals, and get a record each second."""
    with idle(server, partitions) as many, idle(server, PARTITIONS_OF_IDLE_TOPIC) as few:
        # The catalog that follows new topics is no regular cost.
        time.sleep(10)
        for _, proxy in (few, many):
            proxy.counts.clear()
        began = time.monotonic()
        while (minutes := (time.monotonic() - began) / 60) < 1:
            for site, _ in (few, many):
                kcat.produce(site, "busy", records(0, 1))
            time.sleep(1)
        rates = []
        for count, (_, proxy) in ((PARTITIONS_OF_IDLE_TOPIC, few), (partitions, many)):
            rates.append((proxy.counts.total() - proxy.counts["downloaded"]) / minutes)
            yield Row(f"requests per minute with one busy and {count:,} idle partitions", rates[-1])
            yield Row("of these, PUT", proxy.counts["PUT"] / minutes)
        yield Row("many ÷ few", rates[1] / rates[0], REQUEST_RATIO_MAX)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=300, help="of each copy (default: %(default)s)")
    parser.add_argument("--partitions", type=int, default=1000, help="the many idle ones (default: %(default)s)")
    options = parser.parse_args()
    with Seaweed(USERS) as server:
        rows = [*copies(server, options.megabytes), *requests(server, options.partitions)]
    print("| measured | figure | limit |\n|---|---:|---:|")
    for title, figure, limit in rows:
        print(f"| {title} | {figure:.{2 if figure < 10 else 0}f} | {limit or ''} |")
    return any(it.limit is not None and it.figure > it.limit for it in rows)


if __name__ == "__main__":
    sys.exit(main())
