"""Milena as it was at an earlier commit, from which clusters are upgraded: built once, into the cache."""

import os
import pathlib

from harness import processes
from harness.nodes import brokers, kafka

# The second release. It has the feature levels of this version of Kafka.
COMMIT, KAFKA_VERSION = "71c85848", "4.3.1"
SECONDS_TO_BUILD = 3600


def binary(commit: str = COMMIT, variable: str = "MILENA_OLD_BINARY") -> str:
    """Its program, or the one that the variable names."""
    if given := os.environ.get(variable):
        return given
    tree = kafka.CACHES / f"milena-{commit}"
    # Any profile will do if it is there; a new one is that of the binary under test.
    own = "debug" if pathlib.Path(brokers.Milena.binary()).parent.name == "debug" else "release"
    programs = {profile: tree / "target" / profile / "milena" for profile in (own, "release", "debug")}
    built = next((program for program in programs.values() if program.exists()), None)
    if built is None:
        build(commit, tree, own)
        built = programs[own]
    return str(built)


def build(commit: str, tree: pathlib.Path, profile: str) -> None:
    """Builds it from the history of this repository."""
    if not tree.exists():
        processes.run(["git", "-C", str(brokers.ROOT), "worktree", "add", "--detach", str(tree), commit])
    options = ["--release"] if profile == "release" else []
    words = ["cargo", "build", "--package", "milena", *options, "--manifest-path", str(tree / "Cargo.toml")]
    processes.run([*words, "--target-dir", str(tree / "target")], seconds=SECONDS_TO_BUILD)
