"""Helm, etcd and the programs of Kubernetes, which micromamba installs from conda-forge into the cache."""

import fcntl
import pathlib
import shutil

from harness import processes
from harness.checks import true
from harness.nodes import kafka

VERSION = "1.34.3"
HELM = ["kubernetes-helm=4.2.0"]
ALL = [*HELM, f"kubernetes-server={VERSION}", f"kubernetes-client={VERSION}", "etcd=3.4.16"]


def directory(packages: list[str]) -> pathlib.Path:
    """The directory with the programs of these packages."""
    prefix = kafka.CACHES / "milena-kubernetes" / "-".join(package.partition("=")[2] for package in packages)
    prefix.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / "complete").exists():
            true(shutil.which("micromamba"), "Helm and Kubernetes are installed with micromamba, which is missing")
            shutil.rmtree(prefix, ignore_errors=True)
            processes.run(
                ["micromamba", "create", "--yes", "--prefix", prefix, "--channel", "conda-forge", *packages], seconds=900
            )
            (prefix / "complete").touch()
    return prefix / "bin"
