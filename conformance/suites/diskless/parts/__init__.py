"""The cases of the suites for diskless topics. A *scene* is a function whose docstring is the title of its case.

No scene builds on another. MILENA_SCENES=NAME,NAME runs single ones.
"""

import os
from collections.abc import Callable, Sequence

from harness import checks
from harness.nodes.diskless import DisklessCluster

Scene = Callable[..., None]


def title(scene: Scene) -> str:
    return " ".join(scene.__doc__.split())


def chosen(*scenes: Scene) -> list[Scene]:
    names = os.environ.get("MILENA_SCENES")
    return [it for it in scenes if checks.is_asked_for(title(it)) and (not names or it.__name__ in names.split(","))]


def play(scenes: Sequence[Scene], *arguments: object) -> None:
    for scene in chosen(*scenes):
        with checks.case(title(scene)):
            scene(*arguments)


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
