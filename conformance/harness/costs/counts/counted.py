"""A node under valgrind."""

import pathlib
from collections.abc import Mapping, Sequence

from harness import processes
from harness.nodes import brokers

# Callgrind counts by address, and only while it is told to. It aborts with the static program.
ON_DEMAND = ("callgrind", "--dump-instr=yes", "--instr-atstart=no")
WHOLE_LIFE = ("cachegrind", "--cache-sim=no")


class Counted(brokers.Milena):
    """`tool` is ON_DEMAND or WHOLE_LIFE."""

    def __init__(self, tool: Sequence[str], overrides: Mapping[str, str] | None = None):
        super().__init__(overrides=overrides)
        self.tool = tool

    def command(self) -> list[str]:
        name, *options = self.tool
        return ["valgrind", f"--tool={name}", *options, f"--{name}-out-file={self.counts}", *super().command()]

    @property
    def counts(self) -> pathlib.Path:
        """What the tool writes at the end."""
        return self.scratch / "counts"

    def count(self, switch: str) -> None:
        """Begins to count ("on"), or ends it ("off")."""
        processes.run(["callgrind_control", "-i", switch, str(self.pid)])
