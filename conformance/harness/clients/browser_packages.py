"""The Python packages of browser/requirements.txt: a virtual environment in the cache, from which this process imports."""

import functools
import hashlib
import pathlib
import shutil
import sys

from harness import processes
from harness.nodes import kafka

REQUIREMENTS = kafka.HERE / "browser/requirements.txt"


@functools.cache
def install() -> pathlib.Path:
    """Installs the packages unless they are there, and lets `import` find them. Returns their directory."""
    python = f"python{sys.version_info.major}.{sys.version_info.minor}"
    environment = kafka.CACHES / "milena-browser" / f"{python}-{hashlib.sha256(REQUIREMENTS.read_bytes()).hexdigest()[:12]}"
    complete = environment / "complete"
    if not complete.exists():
        shutil.rmtree(environment, ignore_errors=True)
        processes.run([sys.executable, "-m", "venv", environment], seconds=120)
        processes.run([environment / "bin/pip", "install", "--quiet", "--no-deps", "-r", REQUIREMENTS], seconds=600)
        complete.touch()
    packages = environment / "lib" / python / "site-packages"
    sys.path.insert(0, str(packages))
    return packages
