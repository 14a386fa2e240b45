"""The connector for PostgreSQL writes Debezium's records, continues at its offsets, and neither loses nor repeats a change."""

from typing import Any

from harness.checks import case
from harness.connect import workers
from harness.scenes import is_named
from harness.services.postgres import Postgres
from suites.connect.changes import snapshots
from suites.connect.changes.postgres import (
    contents,
    corners,
    failovers,
    faults,
    full_disk,
    logins,
    moves,
    operating,
    oracle,
    publications,
    slots,
    toast,
)
from suites.connect.changes.postgres.stage import Stage

BROKER = {"group.min.session.timeout.ms": 2000, "group.initial.rebalance.delay.ms": 0}
SERVER = {"max_replication_slots": 30, "max_wal_senders": 30, "timezone": "Asia/Kolkata", "datestyle": "German"}
# A prepared transaction holds locks without a session.
SERVER |= {"max_prepared_transactions": 1}


def run(world: Any) -> None:
    for play in [beside_debezium] if world.ci else [beside_debezium, with_own_publications, alone, reading_again]:
        if not is_named(play.__name__):
            continue
        title = f"{play.__name__.replace('_', ' ')}: everything starts, and all was tried"
        with case(title), world.Node(overrides=BROKER) as node, Postgres(**SERVER) as database:
            play(world, Stage(node, database))
    if world.ci or not is_named("full_disk"):
        return
    with world.Node(overrides=BROKER) as node:
        full_disk.play(node)


def beside_debezium(world: Any, stage: Stage) -> None:
    java = stage.new_worker("java")
    with workers.running([stage.worker, java]):
        oracle.play(stage, java.rest, transactions=world.amount(200, 5))
        if not world.ci:
            moves.play(stage, java)
            moves.by_topics(stage, java)


def with_own_publications(_world: Any, stage: Stage) -> None:
    """These cases need a database without a publication of all tables."""
    with stage.worker:
        publications.play(stage)
        contents.play(stage)
        failovers.play(stage)


def alone(world: Any, stage: Stage) -> None:
    with stage.worker:
        operating.play(stage, large_megabytes=world.amount(5000, 150))
        corners.play(stage)
        slots.play(stage)
        logins.play(stage)
    faults.play(stage, kills=world.amount(100, 4))
    faults.without_transactions(stage)


def reading_again(_world: Any, stage: Stage) -> None:
    with stage.worker:
        snapshots.play(stage)
        toast.play(stage)
