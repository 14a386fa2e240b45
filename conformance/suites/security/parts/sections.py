"""The sections of docs/security.md."""

import re
from collections.abc import Mapping

from harness.checks import search
from harness.nodes import brokers


def blocks(heading: str, local: Mapping[str, object]) -> list[str]:
    """The blocks of a section, in which each key of `local` is replaced by its value."""
    section = search(rf"(?s)\n## {heading}\n(.*?)(\n## |$)", (brokers.ROOT / "docs/security.md").read_text())[1]
    section = re.sub("|".join(map(re.escape, local)), lambda found: str(local[found[0]]), section)
    return re.findall(r"(?ms)^```[^\n]+\n(.*?)^```$", section)
