"""What an earlier release has written, and a bucket in another region."""

import contextlib

from harness.checks import equal, true
from harness.faults.store_proxy import StoreProxy
from harness.nodes import earlier
from harness.nodes.sites import Site, archiving, by_partition
from harness.nodes.tiers import Bucket, await_value

# The last release without archives and owners.
COMMIT = "dd95feba"
TOPICS = ("tiered", "diskless")


def fill(site: Site) -> None:
    """Leaves segments, a catalog, and a tail that is newer."""
    site.tiered_topic("tiered", [[1, 2]])
    site.diskless_topic("diskless", [[2, 1]])
    for topic in TOPICS:
        site.send(topic, 0, 4)
        site.transact(topic, 3)
    site.do("acl allow ann read --topic tiered")
    site.do("group reset readers --execute -t tiered -t diskless --to-offset 3")
    site.do("backup --require-all")
    site.send("diskless", 4, 6)
    # The earlier release does not report whether a restore is complete.
    plan = f"{site.restoring} --dry-run"
    await_value(lambda: by_partition(site.do(plan))["diskless-0"]["end_offset"], 18, "the saved end")
    equal([key for key in site.keys() if key.endswith("/owner")], [], "the owner markers of the earlier release")


def state(site: Site) -> list[object]:
    return [*site.contents(*TOPICS), site.positions("readers"), site.do("acl list")]


def earlier_bucket(store: Bucket) -> None:
    """the segments, tails and catalogs of an earlier release are restored"""
    with earlier.programs(COMMIT), Site(2, store) as old:
        fill(old)
        expected = state(old)
        old.erase()
    with Site(2, store, old) as new:
        new.restore_all()
        equal(state(new), expected, "the restored cluster")
        new.do("backup --require-all")
        true(new.do("backup --verify")["intact"], "the next backup is intact")


def earlier_disks(store: Bucket) -> None:
    """nodes of an earlier release are upgraded one by one, keep their bucket, and archive the records that they had"""
    with contextlib.ExitStack() as ending:
        with earlier.programs(COMMIT):
            fill(old := ending.enter_context(Site(2, store)))
            old.create_topic("local", [[1, 2]])
            old.write("local", 0, 3)
            expected = state(old)
        for node in reversed(old.nodes):
            node.stop()
            old.start().await_replicas()
            equal(state(old), expected, f"the cluster after the upgrade of {node.name}")
        true(old.do("backup --verify")["intact"], "the earlier backup is intact")
        old.do("config set broker all milena.backup.topics=*")
        for topic in TOPICS:
            old.send(topic, 6, 8)
        old.do("backup --require-all")
        expected = state(old)
        old.erase()
    with Site(2, store, old) as new:
        new.restore_all()
        equal(state(new), expected, "the restored cluster")
        new.is_read("local", 0, 3)


def distant(store: Bucket) -> None:
    """a bucket in another region is restored, whether its URL or the store names the region, and stays as it is"""
    bucket, region = "distant", "eu-north-1"
    store.server.shell(f"s3.bucket.create -name {bucket}")
    objects = lambda: sorted(store.files(f"/buckets/{bucket}"))
    with StoreProxy(store.server.ports["s3.port"]) as proxy:
        proxy.regions[bucket] = region
        old = archiving(1, proxied := Bucket(store.server, proxy.url))
        old.overrides |= {"rsm.config.storage.s3.bucket.name": bucket, "rsm.config.storage.s3.region": region}
        with old:
            old.create_topic("local", [[1]])
            old.tiered_topic("tiered", [[1]])
            for topic in ("local", "tiered"):
                old.write(topic, 0, 4)
            old.do("backup --require-all")
            old.broker(1).stop()
        before = objects()
        for query in ("", f"?region={region}"):
            new = Site(1, proxied)
            new.overrides["milena.restore.sources"] = source = f"s3://{bucket}/{old.prefix}{query}"
            with new:
                equal(new.do(f"restore --from {source}")["objects"], "copied", "what became of the objects")
                for topic in ("local", "tiered"):
                    new.is_read(topic, 0, 4)
        equal(objects(), before, "the objects of the source")


SCENES = [earlier_bucket, earlier_disks, distant]
