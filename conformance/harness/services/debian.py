"""Debian's packages, unpacked into the cache. To install them would start servers for the whole machine, or remove others."""

import pathlib
import re
import tempfile

from harness import processes
from harness.nodes import kafka


def unpacked(*wanted: str) -> pathlib.Path:
    """`usr` of these packages, and of what they need beyond the installed ones."""
    prefix = kafka.CACHES / f"milena-{wanted[0]}"
    if not prefix.exists():
        plan = processes.run(["apt-get", "install", "--simulate", "--no-install-recommends", *wanted], seconds=600).decode()
        prefix.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=prefix.parent) as scratch:
            names = {*wanted, *re.findall(r"(?m)^Inst (\S+)", plan)}
            processes.run(["env", "-C", scratch, "apt-get", "download", *names], seconds=600)
            for package in pathlib.Path(scratch).glob("*.deb"):
                processes.run(["dpkg-deb", "--extract", package, scratch])
            pathlib.Path(scratch, "usr").rename(prefix)
    return prefix
