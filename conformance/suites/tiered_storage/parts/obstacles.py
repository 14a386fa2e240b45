"""Restores meet a full disk and packs that are merged, and clusters lose their rights at the store."""

import pathlib
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from harness import processes
from harness.checks import equal, search, true
from harness.faults.store_proxy import StoreProxy
from harness.nodes import moves
from harness.nodes.sites import Site
from harness.nodes.tiers import SECONDS, Bucket, await_value
from harness.services.seaweed import BUCKET
from suites.tiered_storage.parts.relocations import BALLAST, TOPIC, await_saved, comes_back, eager, write


def packs(site: Site) -> set[str]:
    return {key for key in site.keys() if "/archive/" in key}


def refuses_records(site: Site) -> None:
    """Fails if a producer gets an acknowledgement."""
    (file := site.scratch / "line").write_text("refused\n")
    search("unanswered|NOT_ENOUGH_REPLICAS|NOT_LEADER", site.refusal("produce", TOPIC, file, "--timeout", "3s"))


def full_disk(store: Bucket) -> None:
    """a restore that fills the disk of a replica says so and leaves the topic closed; with room, the same command completes it"""
    with eager(2, store) as old:
        moves.ballast(old, TOPIC, [[1, 2], [2, 1]])
        old.do("backup --require-all")
        expected = old.read(TOPIC)
        old.erase()
    new = Site(2, store, old)
    moves.on_small_disk(node := new.broker(2))
    with new:
        stone = pathlib.Path(f"/proc/{node.pid}/root{moves.second_disk(node)}/stone")
        # One of the two partitions fits.
        stone.write_bytes(bytes(10 << 20))
        told = new.refusal(*new.restoring.split())
        search("node 2.*No space left.*not complete", told)
        equal(new.end_offsets(TOPIC, 2), [-1, -1], "the ends that clients get")
        refuses_records(new)
        true(new.has_cause(TOPIC, "tier-not-restored"), "why names the unfinished restore")
        true(all(it.runs for it in new.nodes), "all nodes run")
        stone.unlink()
        new.restore_all()
        for replicas in ([1, 2], [2, 1]):
            new.move(TOPIC, [replicas] * 2)
            equal(new.read(TOPIC), expected, f"the records at broker {replicas[0]}")
        write(new, BALLAST, BALLAST + 1)
        new.check_logs()


class WatchingProxy(StoreProxy):
    """Calls `watch` with the path of each request, which waits meanwhile."""

    def __init__(self, store: Bucket):
        super().__init__(store.server.ports["s3.port"])
        self.bucket = Bucket(store.server, self.url)
        self.watch: Callable[[str], object] = lambda _: None

    def fault_at(self, keys: str, first_byte: int) -> str | None:
        self.watch(keys)
        return super().fault_at(keys, first_byte)

    def await_looks(self) -> None:
        """Returns when the only broker has looked for its owner, and has acted on the answers."""
        paths: list[str] = []
        self.watch = paths.append
        processes.wait_until(lambda: sum(it.endswith("/adoption") for it in paths) >= 2, SECONDS, "a second look", pause=0.1)


def revoked_replaced(store: Bucket) -> None:
    """a replaced cluster still refuses records when the store denies all its requests, also after a restart"""
    proxy = WatchingProxy(store)
    with proxy, eager(1, proxy.bucket) as old:
        old.create_topic(TOPIC, [[1], [1]])
        write(old, 0, 3)
        old.do("backup --require-all")
        old.broker(1).stop()
        with Site(1, store, old) as new:
            new.restore_all()
            old.start()
            await_value(lambda: old.metric("backup_faults"), {1: 1}, "the faults of the replaced cluster")
            with proxy.failing("denied"):
                proxy.await_looks()
                refuses_records(old)
                search("a failure stops the backup", old.refusal("doctor"))
                equal(old.read(TOPIC), new.read(TOPIC), "the records of the replaced cluster")
                old.broker(1).kill()
                old.start()
                refuses_records(old)
                await_value(lambda: old.metric("backup_faults"), {1: 1}, "the faults after the restart")
                refuses_records(old)
                old.erase()
            write(new, 3, 6)
            comes_back(new, store, 6)


def revoked_owner(store: Bucket) -> None:
    """an owner whose requests are all denied takes records, also after a restart, deletes nothing, and catches up afterwards"""
    proxy = WatchingProxy(store)
    site = eager(1, proxy.bucket)
    site.overrides["milena.tiering.sweep.interval.ms"] = 1000
    with proxy, site:
        site.create_topic(TOPIC, [[1], [1]])
        write(site, 0, 3)
        site.do("backup --require-all")
        before = packs(site)
        with proxy.failing("denied"):
            proxy.counts.clear()
            proxy.await_looks()
            write(site, 3, 6)
            await_value(lambda: "AccessDenied" in str(site.do("doctor")), True, "whether doctor names the cause")
            search("AccessDenied", site.refusal("backup", "--wait", "1s"))
            site.broker(1).kill()
            site.start()
            proxy.await_looks()
            write(site, 6, 9)
            equal(site.metric("backup_faults"), {1: 0}, "the faults")
            equal(proxy.counts["DELETE"] + proxy.counts["POST"], 0, "the attempts to delete")
        await_saved(site, 9)
        equal(before - packs(site), set(), "the deleted packs")
        comes_back(site, store, 9)


def restore_across_merge(store: Bucket, is_due: Callable[[Site], object]) -> None:
    """Once `is_due` holds of the new cluster, its reads of packs wait until the source has replaced one."""
    proxy = WatchingProxy(store)
    old = eager(1, store)
    old.overrides["milena.backup.topics"] = ""
    new = Site(1, proxy.bucket)
    new.overrides["milena.restore.sources"] = f"s3://{BUCKET}/{old.prefix}"

    def hold(path: str) -> None:
        if f"{old.prefix}milena/archive/" in path and is_due(new):
            proxy.holds.set()
            proxy.free.wait()

    with ThreadPoolExecutor() as background, proxy, old, new:
        old.create_topic(TOPIC, [[1], [1]])
        old.write(TOPIC, 0, 9)
        old.write(TOPIC, 0, 3, partition=1)
        # Both partitions get into one pack, most of which can then expire.
        old.do("config set broker all milena.backup.topics=*")
        await_value(lambda: len(packs(old)), 1, "the number of packs")
        (first,) = packs(old)
        old.write(TOPIC, 9, 12)
        old.delete_records(TOPIC, 9)
        old.do("backup --require-all")
        proxy.watch = hold
        # The proxy itself holds nothing; the end of the block ends `hold`.
        with proxy.holding("no path"):
            restoring = background.submit(new.do, old.restoring)
            true(proxy.holds.wait(SECONDS), "the restore reads a pack")
            old.do("config set broker all milena.backup.retention.ms=2000")
            await_value(lambda: first in packs(old), False, "whether the first pack exists")
        equal(restoring.result()["losses"], [], "the losses")
        equal(new.read(TOPIC), old.read(TOPIC), "the restored records")
        new.is_read(TOPIC, 9, 12)
        new.is_read(TOPIC, 0, 3, partition=1)
        new.check_logs()


def merged_early(store: Bucket) -> None:
    """a restore has all records if its running source merges packs between the listing and the reads of their indexes"""
    restore_across_merge(store, lambda _: True)


def merged_late(store: Bucket) -> None:
    """a restore has all records if its running source merges packs after the topic is created"""
    restore_across_merge(store, lambda new: new.broker(1).log_of(TOPIC, 0).exists())


SCENES = [full_disk, revoked_replaced, revoked_owner, merged_early, merged_late]
