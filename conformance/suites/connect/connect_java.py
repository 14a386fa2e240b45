"""Kafka's own Connect workers, Debezium and MirrorMaker 2 work with the files of docs/connect-java.md."""

from typing import Any

from harness.checks import case, titled
from harness.connect import workers
from harness.nodes.clusters import Cluster
from harness.services.postgres import Postgres
from suites.connect.parts import debezium, exactly_once, files, mirror, page, secured


def run(world: Any) -> None:
    for title, play in {"two workers": two_workers, "SCRAM and ACLs": secured.play, "MirrorMaker": mirror.play}.items():
        with titled(title), case("everything starts, and all was tried"):
            play(world)


def two_workers(world: Any) -> None:
    """All three nodes are controllers, so that each of them can be killed."""
    with Cluster([world.target] * 3, controllers=(), combined=3) as cluster, Postgres() as database:
        variables = {"CONNECT_POSTGRES_PASSWORD": database.password}
        group = [workers.JavaWorker(page.worker(cluster.bootstrap), cluster.scratch, variables) for _ in range(2)]
        with workers.running(group):
            files.play(cluster, group)
            exactly_once.play(cluster, group)
            debezium.play(cluster, group, database)
