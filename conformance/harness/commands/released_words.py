"""What a release accepts on its command line and in its settings, as its documents list it."""

import re
from typing import NamedTuple

from harness import checks
from harness.clients import released

HEADING = re.compile(r"^### `milena ([^`]*)`$", re.MULTILINE)
ROW = re.compile(r"^\| ((?:`[^`]+`(?:, )?)+) \| (.*) \|$", re.MULTILINE)
SETTING = re.compile(r'^### <a id="[^"]*"></a>`([^`]+)`\n\n(.*?)(?=^#|\Z)', re.DOTALL | re.MULTILINE)


class Argument(NamedTuple):
    """An option or a positional argument of a verb."""

    # `-c` and `--config`, or none.
    spellings: list[str]
    takes_value: bool
    # The only values that it accepts, if there are any.
    values: list[str]


class Verb(NamedTuple):
    """A command such as `milena topic create`."""

    words: list[str]
    options: list[Argument]
    positionals: list[Argument]


def verbs(commit: str) -> list[Verb]:
    """The verbs in the reference of a release."""
    _, *sections = HEADING.split(released.text(commit, "docs/commands.md"))
    found = []
    for usage, section in zip(sections[::2], sections[1::2], strict=True):
        arguments = [argument(*row) for row in ROW.findall(section)]
        words = checks.search(r"^[a-z0-9-]+(?: [a-z0-9-]+)*", usage)
        options = [each for each in arguments if each.spellings]
        found.append(Verb(words[0].split(), options, [each for each in arguments if not each.spellings]))
    return found


def shared_options(commit: str) -> list[Argument]:
    """The options that nearly all verbs have."""
    page = released.text(commit, "docs/commands.md").partition("\n## Contexts")[0]
    return [argument(*row) for row in ROW.findall(page)]


def argument(spelled: str, meaning: str) -> Argument:
    """An argument by its row: its spellings, the last one with the name of its value."""
    spellings = [each.partition(" ") for each in re.findall(r"`([^`]+)`", spelled)]
    values = re.search(r"One of (`[^`]+`(?:, `[^`]+`)*)\.", meaning)
    return Argument(
        [word for word, _, _ in spellings if word.startswith("-")],
        any(value for _, _, value in spellings),
        re.findall(r"`([^`]+)`", values[1]) if values else [],
    )


def settings(commit: str) -> dict[str, bool]:
    """The keys in the reference of a release, and whether it implemented them."""
    return {key: "**implemented.**" in text for key, text in SETTING.findall(released.text(commit, "docs/settings.md"))}
