"""Pipes copy exactly once, keep what they do not change, and fail before they expose a hidden field.

kcat, Confluent's serializers for Python, PostgreSQL and Chromium judge the results. `MILENA_SCENES=NAME` runs single scenes.
"""

from typing import Any

from harness import scenes
from harness.nodes.registries import Registry
from suites.connect.parts import plain
from suites.connect.sinks.pipe import NODE
from suites.events.pipes import changes, faults, operating, permissions, records, schemas
from suites.events.pipes.site import WORKER, Site

MILENA_ONLY = "tests Milena's commands, with its registry"


def run(world: Any) -> None:
    registry = Registry()
    with world.Node(overrides=NODE | {"milena.registry.listener": registry.listener}) as node:
        with plain.worker(node, WORKER | plain.topics("pipes")) as worker:
            site = Site(node, worker, registry)
            scenes.play([*records.SCENES, *schemas.SCENES, *changes.SCENES, *operating.SCENES], site)
        scenes.play([faults.kills], node, world.amount(40, 4))
    scenes.play([permissions.least], world)
