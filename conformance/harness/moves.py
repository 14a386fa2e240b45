"""Nodes with two data directories, and `milena`'s verbs that move replicas."""

import json
import os
import pathlib
import subprocess

from harness import brokers, processes
from harness.clusters import Cluster, Member

SECONDS = 180


def with_two_disks(cluster: Cluster) -> Cluster:
    """Gives each broker of a cluster that has not started a second directory."""
    for node in cluster.brokers:
        node.settings["log.dirs"] = f"{node.data},{second_disk(node)}"
    return cluster


def second_disk(node: Member) -> pathlib.Path:
    """The directory that does not have the metadata log."""
    return node.scratch / "more"


def logs_in(directory: pathlib.Path, suffix: str = "") -> list[str]:
    """The partitions in a data directory; with the suffix `-future`, those that are being copied there."""
    names = (path.name for path in directory.iterdir() if path.is_dir() and not path.name.startswith("__cluster_metadata"))
    if suffix:
        return sorted(name.rpartition(".")[0] for name in names if name.endswith(suffix))
    return sorted(name for name in names if name.rpartition("-")[2].isdigit())


def command(cluster: Cluster, *words: object) -> tuple[list[str], dict[str, str]]:
    """A verb for the cluster, and its environment."""
    line = [brokers.Milena.binary(), *map(str, words), "--bootstrap-server", cluster.bootstrap]
    return line, {**os.environ, "XDG_STATE_HOME": str(cluster.scratch)}


def milena(cluster: Cluster, *words: object) -> dict:
    """Runs a verb to its end, and returns its answer."""
    line, environment = command(cluster, *words, "-o", "json")
    return json.loads(processes.run(line, seconds=SECONDS, environment=environment))


def begin(cluster: Cluster, *words: object) -> subprocess.Popen:
    """Starts a verb that moves replicas, and returns when it copies some."""
    line, environment = command(cluster, *words)
    process = processes.start(line, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    is_copying = lambda: milena(cluster, "balance", "--status")["copy_count"] > 0
    processes.wait_until(is_copying, SECONDS, f"{' '.join(map(str, words))} copies", alive=process, pause=0.1)
    return process


def finish(cluster: Cluster, process: subprocess.Popen) -> None:
    """Lifts the throttle of a verb that has begun; fails unless it then ends well."""
    milena(cluster, "balance", "--wait", "--throttle", "off")
    _, told = process.communicate(timeout=SECONDS)
    processes.forget(process)
    if process.returncode != 0:
        raise subprocess.SubprocessError(f"{process.args} ended with {process.returncode}: {told.decode()[-1500:]}")
