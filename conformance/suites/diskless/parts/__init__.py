"""The scenes of the suites for diskless topics."""

from collections.abc import Callable, Sequence

from harness.nodes.diskless import DisklessCluster
from harness.scenes import Scene, chosen, play


def play_in(make: Callable[[], DisklessCluster], scenes: Sequence[Scene], *arguments: object) -> None:
    """The scenes share a cluster, which is their first argument. Their topics are deleted after each."""
    if not chosen(*scenes):
        return
    with make() as cluster:
        for scene in chosen(*scenes):
            play([scene], cluster, *arguments)
            cluster.start()
            cluster.tool("kafka-topics", "--delete", "--if-exists", "--topic", "[a-z].*")
        cluster.check_logs()
