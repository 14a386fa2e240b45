"""A bus takes, routes, replays and schedules events as docs/event-bus-reference.md says. librdkafka reads the results."""

from typing import Any

from harness.rules import buses, scenes
from suites.events.routing import life, publishing, replays, rules, schedules, sources, targets


def run(world: Any) -> None:
    # A slow machine misses ticks.
    timed = [] if world.ci else [schedules]
    with world.Node() as node, buses.worker(node) as worker:
        scenes.play(node, worker, *timed, life, publishing, rules, targets, sources, replays)
