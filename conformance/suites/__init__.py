"""The suites, in a folder for each subject. A suite is a module with a docstring that says what it proves, and `run(world)`.

The name of a suite is the name of its module, without the folder.

`run.py --target oracle` runs a suite with Kafka in Milena's place, unless its module has one of two constants. Their value is a
string literal with the reason, which report.py puts into docs/conformance.md:

INCLUDES_KAFKA  The run against Milena starts Kafka, too, and tests both. The suite runs against Kafka alone only if it is named.
MILENA_ONLY     Kafka cannot take Milena's place. The suite never runs against Kafka.
"""

import ast
import importlib
import pathlib
import types
from typing import NamedTuple


class Exemption(NamedTuple):
    """Why a suite has no run of its own against Kafka."""

    is_milena_only: bool
    reason: str

    def __str__(self) -> str:
        return f"{'Milena only' if self.is_milena_only else 'in the same run'}: {self.reason}"


def load(name: str) -> types.ModuleType:
    """Imports the suite of this name, such as `cluster_wire`."""
    return importlib.import_module(f"suites.{file_of(name).parent.name}.{name}")


def exemption(name: str) -> Exemption | None:
    """What the suite declares, if anything. The module is only parsed: the import of some suites installs packages."""
    for statement in ast.parse(file_of(name).read_text()).body:
        match statement:
            case ast.Assign(targets=[ast.Name(id="INCLUDES_KAFKA" | "MILENA_ONLY" as constant)], value=reason):
                return Exemption(constant == "MILENA_ONLY", ast.literal_eval(reason))
    return None


def file_of(name: str) -> pathlib.Path:
    (file,) = pathlib.Path(__file__).parent.glob(f"*/{name}.py")
    return file
