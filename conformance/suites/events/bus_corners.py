"""A bus where it meets other features: schemas, topics that refuse records or change, transactions, a cluster, and a tier."""

from typing import Any

from harness.connect import workers
from harness.nodes import clusters, tiers
from harness.rules import buses, scenes
from suites.events.corners import changing_topics, placement, refusals, schemas, transactions, two_workers, validation


def run(world: Any) -> None:
    modules = [changing_topics, refusals, transactions, schemas, *([validation] if world.target == "milena" else [])]
    with world.Node() as node, buses.worker(node, {"milena.bus.schema.registry.url": schemas.REGISTRY.url}) as worker:
        scenes.play(node, worker, *([refusals] if world.ci else modules))
    if world.ci:
        return
    if scenes.chosen(two_workers):
        with clusters.Cluster([world.target] * 3, controllers=()) as cluster:
            group = [buses.worker(cluster, {"exactly.once.source.support": "enabled"}) for _ in range(2)]
            with workers.running(group):
                scenes.play(cluster, group[0], two_workers, kind=lambda node, _, name: scenes.Shared(node, group, name))
    if world.target == "milena" and scenes.chosen(placement):
        with tiers.TieredCluster(["milena"] * 3) as tiered, buses.worker(tiered) as worker:
            scenes.play(tiered, worker, placement)
