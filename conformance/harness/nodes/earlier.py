"""Milena as it was at an earlier commit, from which clusters are upgraded: built once, into the cache."""

import contextlib
import os
import pathlib
from collections.abc import Iterator
from unittest import mock

from harness import processes
from harness.connect import workers
from harness.nodes import brokers, kafka

# Releases, each with the version of Kafka whose feature levels it has.
KAFKA_VERSIONS = {"71c85848": "4.3.1", "dd95feba": "4.4.0", "b47cef9f": "4.4.0"}
MANIFESTS = {"milena": "Cargo.toml", "milena-connect": "connect/milena-connect/Cargo.toml"}
SECONDS_TO_BUILD = 3600


def binary(commit: str, name: str = "milena") -> str:
    """One of its programs. A variable such as MILENA_BINARY_dd95feba names its `milena`, beside which the worker is."""
    if given := os.environ.get(f"MILENA_BINARY_{commit}"):
        return given if name == "milena" else str(pathlib.Path(given).with_name(name))
    tree = kafka.CACHES / f"milena-{commit}"
    # Any profile will do if it is there; a new one is that of the binary under test.
    own = "debug" if pathlib.Path(brokers.Milena.binary()).parent.name == "debug" else "release"
    programs = {profile: tree / "target" / profile / name for profile in (own, "release", "debug")}
    built = next((program for program in programs.values() if program.exists()), None)
    if built is None:
        build(commit, name, tree, own)
        built = programs[own]
    return str(built)


@contextlib.contextmanager
def programs(commit: str) -> Iterator[None]:
    """Nodes, workers and commands that start in the block are those of the commit."""
    with (
        mock.patch.dict(os.environ, MILENA_BINARY=binary(commit)),
        mock.patch.object(workers, "binary", lambda: binary(commit, "milena-connect")),
    ):
        yield


def build(commit: str, name: str, tree: pathlib.Path, profile: str) -> None:
    """Builds a program from the history of this repository."""
    if not tree.exists():
        processes.run(["git", "-C", str(brokers.ROOT), "worktree", "add", "--detach", str(tree), commit])
    options = ["--release"] if profile == "release" else []
    words = ["cargo", "build", "--package", name, *options, "--manifest-path", str(tree / MANIFESTS[name])]
    processes.run([*words, "--target-dir", str(tree / "target")], seconds=SECONDS_TO_BUILD)
