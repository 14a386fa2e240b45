"""The Python packages of requirements.txt. The first use installs them."""

import functools
import importlib
import pathlib
import types

from harness.clients import browser_packages


@functools.cache
def library(name: str) -> types.ModuleType:
    browser_packages.install(pathlib.Path(__file__).with_name("requirements.txt"))
    return importlib.import_module(name)
