"""Local topics are archived in a server of S3, and come back after accidents and mistakes."""

from typing import Any

from harness import results
from harness.nodes.diskless import USERS
from harness.nodes.tiers import Bucket
from harness.scenes import play
from harness.services.seaweed import Seaweed
from suites.tiered_storage.parts import accidents, manual, mistakes, sources

MILENA_ONLY = "Kafka has no backups"


def run(world: Any) -> None:
    results.note_selection("backup", "MILENA_SCENES")
    with Seaweed(USERS) as server:
        # The page has no key prefix, so it needs the bucket while that is empty.
        play([manual.page, *mistakes.SCENES, *sources.SCENES, *accidents.SCENES], Bucket(server))
