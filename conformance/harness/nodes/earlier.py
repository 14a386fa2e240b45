"""Milena as it was at an earlier commit, from which clusters are upgraded: built once, into the cache."""

import os
import pathlib

from harness import processes
from harness.nodes import brokers, kafka

# Releases, each with the version of Kafka whose feature levels it has.
KAFKA_VERSIONS = {"71c85848": "4.3.1", "dd95feba": "4.4.0"}
SECONDS_TO_BUILD = 3600


def binary(commit: str) -> str:
    """Its program, or the one that a variable such as MILENA_BINARY_dd95feba names."""
    if given := os.environ.get(f"MILENA_BINARY_{commit}"):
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
