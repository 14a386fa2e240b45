"""A bus takes, routes, replays and schedules events as docs/event-bus-reference.md says. librdkafka reads the results."""

from typing import Any

from harness.rules import buses, scenes
from suites.events.routing import life, publishing, replays, rules, schedules, sources, targets


def run(world: Any) -> None:
    with world.Node() as node, buses.worker(node) as worker:
        scenes.play(node, worker, schedules, life, publishing, rules, targets, sources, replays)
