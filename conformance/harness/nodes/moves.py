"""Nodes with two data directories, and `milena`'s verbs that move replicas."""

import collections
import json
import os
import pathlib
import subprocess
from collections.abc import Sequence

from harness import processes
from harness.clients import kcat
from harness.nodes import brokers
from harness.nodes.clusters import Cluster, Member
from harness.security import client_logins

SECONDS = 180
# Each partition of the ballast needs several fetches, and minutes at this throttle.
BALLAST = [b"%01000d" % number for number in range(4000)]
SMALL_DISK = "16m"
SLOWLY = ("--throttle", "20KB")


def with_two_disks(cluster: Cluster) -> Cluster:
    """Gives each broker of a cluster that has not started a second directory."""
    for node in cluster.brokers:
        node.settings["log.dirs"] = f"{node.data},{second_disk(node)}"
    return cluster


def second_disk(node: Member) -> pathlib.Path:
    """The directory that does not have the metadata log."""
    return node.scratch / "more"


def on_small_disk(node: Member) -> None:
    """Keeps the partitions of a node that has not started on a small disk, which only it sees. The metadata log is elsewhere."""
    small = second_disk(node)
    node.settings |= {"log.dirs": small, "metadata.log.dir": node.data}
    # What the formatting has written stays.
    script = f'cd {small}; mount -t tmpfs -o size={SMALL_DISK} tmpfs {small}; cp -a . {small}; exec "$@"'
    node.within = ["unshare", "--mount", "sh", "-ec", script, "sh"]


def logs_in(directory: pathlib.Path, suffix: str = "") -> list[str]:
    """The partitions in a data directory; with the suffix `-future`, those that are being copied there."""
    names = (path.name for path in directory.iterdir() if path.is_dir() and not path.name.startswith("__cluster_metadata"))
    if suffix:
        return sorted(name.rpartition(".")[0] for name in names if name.endswith(suffix))
    return sorted(name for name in names if name.rpartition("-")[2].isdigit())


def replicas(cluster: Cluster) -> collections.Counter[int]:
    """The number of replicas on each broker."""
    return collections.Counter(node for partition in cluster.partitions() for node in partition.replicas)


def ballast(cluster: Cluster, topic: str, assignment: Sequence[Sequence[int]], **settings: object) -> None:
    """Creates a topic with `BALLAST` in each partition."""
    cluster.create_topic(topic, assignment, **settings)
    for partition in range(len(assignment)):
        kcat.produce(cluster, topic, BALLAST, "-p", partition, "-X", "batch.size=50000")


def plan(cluster: Cluster, topic: str, node: int, directory: object) -> tuple[str, pathlib.Path]:
    """The options of kafka-reassign-partitions that move the first partition of a topic there."""
    path = cluster.scratch / "plan.json"
    partition = {"topic": topic, "partition": 0, "replicas": [node], "log_dirs": [str(directory)]}
    path.write_text(json.dumps({"version": 1, "partitions": [partition]}))
    return "--reassignment-json-file", path


def command(cluster: Cluster, *words: object) -> tuple[list[str], dict[str, str]]:
    """A verb for the cluster, and its environment."""
    line = [brokers.Milena.binary(), *map(str, client_logins.with_settings((*words, "--bootstrap-server", cluster.bootstrap)))]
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
        raise subprocess.SubprocessError(f"{process.args!r} ended with {process.returncode}: {told.decode()[-1500:]}")
