"""Python packages, by default those of browser/requirements.txt: an environment in the cache, from which we import."""

import fcntl
import functools
import hashlib
import pathlib
import shutil
import sys

from harness import processes
from harness.nodes import kafka

REQUIREMENTS = kafka.HERE / "browser/requirements.txt"


@functools.cache
def install(requirements: pathlib.Path = REQUIREMENTS) -> pathlib.Path:
    """Installs the packages unless they are there, and lets `import` find them. Returns their directory."""
    python = f"python{sys.version_info.major}.{sys.version_info.minor}"
    environment = (
        kafka.CACHES
        / f"milena-{requirements.parent.name}"
        / f"{python}-{hashlib.sha256(requirements.read_bytes()).hexdigest()[:12]}"
    )
    complete = environment / "complete"
    environment.parent.mkdir(parents=True, exist_ok=True)
    # Suites that run at the same time wait for each other.
    with open(f"{environment}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not complete.exists():
            shutil.rmtree(environment, ignore_errors=True)
            processes.run([sys.executable, "-m", "venv", environment], seconds=120)
            processes.run([environment / "bin/pip", "install", "--quiet", "--no-deps", "-r", requirements], seconds=600)
            complete.touch()
    packages = environment / "lib" / python / "site-packages"
    sys.path.insert(0, str(packages))
    return packages
