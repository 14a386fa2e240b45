"""The archive and its restore while replicas move, disks fail or fill, and the store changes. `full_disk` needs root."""

from typing import Any

from harness import results
from harness.nodes.diskless import USERS
from harness.nodes.tiers import Bucket
from harness.scenes import play
from harness.services.seaweed import Seaweed
from suites.tiered_storage.parts import obstacles, relocations

MILENA_ONLY = "Kafka has no backups"


def run(world: Any) -> None:
    results.note_selection("backup_corners", "MILENA_SCENES")
    with Seaweed(USERS) as server:
        play([*relocations.SCENES, *obstacles.SCENES], Bucket(server))
