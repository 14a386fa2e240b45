"""A bus keeps its promises while processes die, targets fail, retention deletes, rules change and clocks jump."""

from typing import Any

from harness.rules import buses, scenes
from harness.scenes import is_named
from suites.events.faults import bad_targets, changes, clocks, descriptors, kills, retention

MILENA_ONLY = "the alerts need Milena's metrics"


def run(world: Any) -> None:
    with world.Node(overrides=retention.NODE) as node, buses.worker(node) as worker:
        scenes.play(node, worker, retention, changes, bad_targets, *([clocks] if clocks.can_jump(worker) else []))
    if scenes.chosen(descriptors):
        with world.Node() as node, descriptors.ConfinedWorker(node) as confined:
            scenes.play(node, confined, descriptors)
    if is_named("kills"):
        kills.play(kills=world.amount(100, 6), pauses=world.amount(5, 1))
