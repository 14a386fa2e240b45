"""The blocks `console example=NAME` of docs/kubernetes.md, whose commands may have here-documents."""

import re
from collections.abc import Mapping

from harness import processes
from harness.checks import true
from harness.connect.examples import blocks
from harness.kubernetes.control_plane import ControlPlane


def follow(name: str, plane: ControlPlane, replaced: Mapping[str, str] | None = None) -> None:
    """A command has to succeed. If the page shows its output, it is repeated until it prints that."""
    text = blocks()[name]
    for shown, actual in (replaced or {}).items():
        true(shown in text, f"the example {name} lacks {shown}")
        text = text.replace(shown, actual)
    for command, output in re.findall(r"(?m)^\$ (.*<<EOF\n(?:.*\n)*?EOF|.*)\n((?:(?!\$ ).*\n)*)", text):
        if output:
            processes.wait_until(
                lambda: plane.finish(command).stdout.decode() == output, 60, f"{command} prints {output}", pause=1
            )
        else:
            plane.run(command)
