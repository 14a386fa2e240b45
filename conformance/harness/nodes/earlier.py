"""Milena as it was at an earlier commit, from which clusters are upgraded: built once, into the cache."""

import os
import pathlib

from harness import processes
from harness.nodes import brokers, kafka

# The second release. It has the feature levels of this version of Kafka.
COMMIT, KAFKA_VERSION = "71c85848", "4.3.1"
TREE = kafka.CACHES / f"milena-{COMMIT}"
SECONDS_TO_BUILD = 3600


def binary() -> str:
    """Its program, or the one that MILENA_OLD_BINARY names."""
    if given := os.environ.get("MILENA_OLD_BINARY"):
        return given
    # Any profile will do if it is there; a new one is that of the binary under test.
    own = "debug" if pathlib.Path(brokers.Milena.binary()).parent.name == "debug" else "release"
    programs = {profile: TREE / "target" / profile / "milena" for profile in (own, "release", "debug")}
    built = next((program for program in programs.values() if program.exists()), None)
    if built is None:
        build(own)
        built = programs[own]
    return str(built)


def build(profile: str) -> None:
    """Builds it from the history of this repository."""
    if not TREE.exists():
        processes.run(["git", "-C", str(brokers.ROOT), "worktree", "add", "--detach", str(TREE), COMMIT])
    options = ["--release"] if profile == "release" else []
    words = ["cargo", "build", "--package", "milena", *options, "--manifest-path", str(TREE / "Cargo.toml")]
    processes.run([*words, "--target-dir", str(TREE / "target")], seconds=SECONDS_TO_BUILD)
