"""Diskless topics keep Kafka's semantics: three brokers in three zones, with a server of S3."""

from typing import Any

from harness import results
from harness.faults.zoned_load import RACK_AWARE
from harness.nodes.diskless import USERS, DisklessCluster
from harness.nodes.tiers import Bucket
from harness.scenes import play
from harness.services.seaweed import Seaweed
from suites.diskless.parts import absences, first_steps, load, pending, play_in, protected, semantics, zones

MILENA_ONLY = "Kafka has no diskless topics"


def run(world: Any) -> None:
    results.note_selection("diskless", "MILENA_SCENES")
    with Seaweed(USERS) as server:
        store = Bucket(server)
        play(first_steps.SCENES, store)
        play_in(lambda: DisklessCluster(3, store, RACK_AWARE), [*zones.SCENES, *semantics.SCENES, *pending.SCENES, load.switches])
        play([zones.addresses, *protected.SCENES, *absences.SCENES], store)
