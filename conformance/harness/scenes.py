"""A *scene* is a function whose docstring is the title of its case.

No scene builds on another. MILENA_SCENES=NAME,NAME runs single ones.
"""

import os
from collections.abc import Callable, Sequence

from harness import checks

Scene = Callable[..., None]


def title(scene: Scene) -> str:
    return " ".join((scene.__doc__ or scene.__name__).split())


def is_named(name: str) -> bool:
    return name in (os.environ.get("MILENA_SCENES") or name).split(",")


def chosen(*scenes: Scene) -> list[Scene]:
    return [it for it in scenes if checks.is_asked_for(title(it)) and is_named(it.__name__)]


def play(scenes: Sequence[Scene], *arguments: object) -> None:
    for scene in chosen(*scenes):
        with checks.case(title(scene)):
            scene(*arguments)
