"""The suites, in a folder for each subject. A suite is a module with a docstring that says what it proves, and `run(world)`.

The name of a suite is the name of its module, without the folder.
"""

import importlib
import pathlib
import types


def load(name: str) -> types.ModuleType:
    """Imports the suite of this name, such as `cluster_wire`, from the folder that has it."""
    (file,) = pathlib.Path(__file__).parent.glob(f"*/{name}.py")
    return importlib.import_module(f"suites.{file.parent.name}.{name}")
