"""A *scene* is a function whose docstring is the title of its case.

No scene builds on another. MILENA_SCENES=NAME,NAME runs single ones.
"""

import os
from collections.abc import Callable, Sequence

from harness import checks

Scene = Callable[..., None]


def title(scene: Scene) -> str:
    return " ".join((scene.__doc__ or scene.__name__).split())


def chosen(*scenes: Scene) -> list[Scene]:
    names = os.environ.get("MILENA_SCENES")
    return [it for it in scenes if checks.is_asked_for(title(it)) and (not names or it.__name__ in names.split(","))]


def play(scenes: Sequence[Scene], *arguments: object) -> None:
    for scene in chosen(*scenes):
        with checks.case(title(scene)):
            scene(*arguments)
