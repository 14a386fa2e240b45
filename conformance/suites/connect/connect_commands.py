"""`milena connector` and the console with two Connect clusters of Java's workers. The REST API and kcat judge the effects."""

from typing import Any

from harness.connect import workers
from harness.nodes.clusters import Cluster
from harness.services.postgres import Postgres
from suites.connect.parts import console, moves, page, verbs
from suites.connect.parts.shell import Shell

MILENA_ONLY = "tests Milena's commands and console"


def run(world: Any) -> None:
    with Cluster([world.target], controllers=(), combined=1) as cluster, Postgres() as database:
        both = [workers.JavaWorker(properties(cluster, group), cluster.scratch) for group in ("old", "new")]
        with workers.running(both):
            shell = Shell(cluster, both[0], both[1], database.password)
            verbs.play(shell)
            moves.play(shell, database)
            console.play(shell, database)


def properties(cluster: Cluster, group: str) -> str:
    """Those of the page, for a Connect cluster of this name."""
    topics = [f"{kind}.storage.topic={group}-{kind}" for kind in ("config", "offset", "status")]
    return "\n".join([page.worker(cluster.bootstrap), f"group.id={group}", "offset.flush.interval.ms=500", *topics])
