"""Diskless topics with a server of S3 that fails, lies and loses objects, with lost zones, and with a full disk.

MILENA_FAULT_MINUTES is how long the load lasts, and MILENA_SEED repeats its order of faults.
"""

import os
from typing import Any

from harness import results
from harness.faults.store_proxy import StoreProxy
from harness.faults.zoned_load import RACK_AWARE
from harness.nodes.diskless import USERS, DisklessCluster
from harness.nodes.tiers import Bucket
from harness.scenes import play
from harness.services.seaweed import Seaweed
from suites.diskless.parts import limits, load, losses, outages, play_in

MILENA_ONLY = "Kafka has no diskless topics"


def run(world: Any) -> None:
    results.note_selection("diskless_faults", "MILENA_SCENES")
    minutes = float(os.environ.get("MILENA_FAULT_MINUTES") or world.amount(10, 1))
    with Seaweed(USERS) as server, StoreProxy(server.ports["s3.port"]) as proxy:
        store = Bucket(server, proxy.url)
        make = lambda: DisklessCluster(3, store, RACK_AWARE, combined=3)
        play_in(make, [*outages.SCENES, *losses.SCENES], proxy)
        play_in(make, [load.endures], proxy, minutes)
        play(limits.SCENES, store, proxy)
