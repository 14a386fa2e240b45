"""A cluster is lost without a last backup, and an archive is damaged."""

import time

from harness.checks import equal, guaranteed, search, true
from harness.faults import cluster_faults
from harness.faults.anomalies import Outcome
from harness.faults.cluster_load import spread
from harness.faults.zoned_load import Record, ZonedLoad
from harness.nodes.sites import Site, archiving
from harness.nodes.tiers import Bucket

UNSAVED_SECONDS_MAX = 60
PLAIN, COMPACTED = "plain", "compacted"


def having(load: ZonedLoad, outcome: Outcome) -> set[Record]:
    return {record for record, sent in load.written().items() if sent.outcome is outcome}


def accident(store: Bucket) -> None:
    """under load with transactions and killed leaders, the default intervals save every record that is older than 60 s"""
    with archiving(3, store, combined=3) as old:
        old.create_topic(PLAIN, spread(3, 3))
        old.create_topic(COMPACTED, [[1, 2, 3]], cleanup_policy="compact", segment_ms=3000, min_cleanable_dirty_ratio=0.1)
        with ZonedLoad(old, [PLAIN], COMPACTED) as load:
            load.progress()
            for node in reversed(old.brokers):
                cluster_faults.killed(old, node, load.progress)
            old.move(PLAIN, spread(3, 3))
            load.progress()
            due = having(load, Outcome.WRITTEN)
            # It leads, has unsaved records, and writes the catalogs.
            old.broker(1).kill()
            # The time is what is promised.
            time.sleep(UNSAVED_SECONDS_MAX)
            old.erase()
    with Site(3, store, old) as new:
        new.restore()
        load.cluster = new
        plain, compacted = load.audit(PLAIN, None), load.audit(COMPACTED, None)
        new.check_logs()
    true(aborted := having(load, Outcome.ABORTED), "transactions were aborted")
    guaranteed(aborted.intersection(plain + compacted), set(), "the aborted records that are read")
    guaranteed(len(plain), len({it.name for it in plain}), "the number of records, and that of different ones")
    ends = {it.partition: it.offset for it in plain}
    single = {it for it, sent in load.written().items() if it.topic == PLAIN and not sent.transaction}
    guaranteed([it for it in single.difference(plain) if it.offset <= ends.get(it.partition, -1)], [], "the gaps")
    latest = {it.key: it.offset for it in compacted}
    is_replaced = lambda it: it.topic == COMPACTED and it.offset < latest.get(it.key, -1)
    equal(sorted(it for it in due.difference(plain, compacted) if not is_replaced(it)), [], "the old records that are missing")
    print(f"       {len(due)} records were due; {len(single.difference(plain))} newer ones of {PLAIN} are lost", flush=True)


def damaged(store: Bucket) -> None:
    """`--verify` finds a flipped bit and a missing pack, and the next backup archives the missing records again"""
    with archiving(1, store) as old:
        old.create_topic("orders", [[1]])
        for first in (0, 3):
            old.write("orders", first, first + 3)
            old.do("backup --require-all")
        true(old.do("backup --verify")["intact"], "the backup is intact")
        pack = next(key for key in old.keys() if "/archive/" in key)
        store.ask("PUT", pack, store.get(pack).replace(b"0" * 100, b"0" * 99 + b"1", 1))
        search("the backup is corrupt.*orders", old.refusal("backup", "--verify"))
        store.ask("DELETE", pack)
        search("the backup is corrupt.*orders", old.refusal("backup", "--verify"))
        old.do("backup --require-all")
        old.erase()
    with Site(1, store, old) as new:
        new.restore_all()
        new.is_read("orders", 0, 6)


SCENES = [damaged, accident]
