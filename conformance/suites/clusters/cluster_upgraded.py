"""A cluster of an earlier version becomes one of today's program, node by node, by the steps of docs/install.md.
It goes back while its feature levels are not raised, and forward again; then they are raised.

`milena cluster restart` decides when each node is restarted. Clients of every kind work all the time: nothing acknowledged is
lost, doubled or out of order, no aborted record is seen, and no committed offset goes back.

The earlier programs are built from the repository's history: see harness/nodes/earlier.py.
"""

import os
import shutil
import time
from collections.abc import Iterator

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.faults.cluster_load import FED, RECORDED, Load
from harness.nodes import brokers, earlier, kafka
from harness.nodes.clusters import Cluster, Member
from suites.commands.command_line_verbs import answer, command
from suites.faults.cluster_replicas import stopped_alike

MILENA_ONLY = "upgrades from an earlier version of Milena"
BEFORE = "before"
SECONDS_TO_RESTART = 1200
NEWEST_RELEASE = kafka.NEWEST.rpartition(".")[0]
RAISED = {"metadata.version": 33, "share.version": 2}


def run(world):
    for commit, kafka_version in earlier.KAFKA_VERSIONS.items():
        with titled(commit), case("the cluster of the earlier version starts, and all was tried"):
            cluster = Cluster((world.target,) * 3, ())
            cluster.kafka_version = kafka_version
            program = earlier.binary(commit)
            for node in cluster.nodes:
                node.program = program
            with cluster:
                play(cluster, program)


def play(cluster: Cluster, old: str) -> None:
    cluster.create_topic(BEFORE, [[1, 2, 3]], retention_ms=7_000_000)
    kcat.produce(cluster, BEFORE, [b"old"])
    levels = features(cluster)
    load = Load(cluster)
    try:
        with case("clients of every kind work"):
            load.await_start()
        begun = time.monotonic()
        for title, program in [("upgrade", None), ("way back", old), ("second upgrade", None)]:
            with titled(title):
                roll(cluster, load, program, levels)
        with case("the levels are raised under load"):
            processes.run(command(cluster, ("feature", "set", "--release-version", NEWEST_RELEASE)))
            equal(features(cluster), {**levels, **RAISED}, "levels of features")
            load.progress()
        load.finish(120 + time.monotonic() - begun)
        load.check()
    finally:
        load.close()
    cluster.await_replicas()
    with case("milena cluster status finds a healthy cluster"):
        equal(answer(cluster, "cluster", "status")["state"], "healthy", "state")
    stopped_alike(cluster, (BEFORE, RECORDED, FED))


def roll(cluster: Cluster, load: Load, program: str | None, levels: dict[str, int]) -> None:
    """Restarts every node with this program; None is today's."""
    restarted = []
    for node in nodes_to_restart(cluster):
        with case(f"node {node.node_id} changes its program under load"):
            node.stop()
            node.program = program
            node.start()
            load.progress()
        if not restarted and cluster.kafka_version != kafka.NEWEST:
            with case("the levels are not raised while a node does not support them"):
                done = processes.finish(command(cluster, ("feature", "set", "--release-version", NEWEST_RELEASE)))
                true(done.returncode != 0, f"they were raised: {done.stdout}")
        restarted.append(node.node_id)
    with case("every node has the other program, the controller last, and nothing else has changed"):
        equal(restarted, [2, 3, 1], "nodes in the order of their restarts")
        running = {os.readlink(f"/proc/{node.pid}/exe") for node in cluster.nodes}
        equal(running, {os.path.realpath(program or brokers.Milena.binary())}, "programs that run")
        equal(features(cluster), levels, "levels of features")
        [topic] = answer(cluster, "topic", "describe", BEFORE)
        equal(topic["configs"].get("retention.ms"), "7000000", "the topic's setting")
        equal(kcat.consume(cluster, BEFORE), [b"old"], "the topic's records")


def features(cluster: Cluster) -> dict[str, int]:
    """The level of each feature that is finalized."""
    return {each["name"]: each["level"] for each in answer(cluster, "feature", "list") if each["level"] is not None}


def nodes_to_restart(cluster: Cluster) -> Iterator[Member]:
    """The nodes that `milena cluster restart` wants to be restarted, each at its time.

    Its command leaves a file with the node's number, and waits until the file is gone: the nodes are processes of this one.
    """
    asked = cluster.scratch / "asked"
    asked.mkdir()
    restart = f"touch {asked}/{{node}}; while [ -e {asked}/{{node}} ]; do sleep 0.1; done"
    # The only controller is away for a moment.
    words = ["cluster", "restart", "--accept-outage", "--command", restart, "--bootstrap-server", cluster.bootstrap]
    log = cluster.scratch / "restart.log"
    with open(log, "wb") as output:
        process = processes.start([brokers.Milena.binary(), *words], stdout=output, stderr=output)
    deadline = time.monotonic() + SECONDS_TO_RESTART
    try:
        while process.poll() is None and time.monotonic() < deadline:
            for file in sorted(asked.iterdir()):
                yield cluster.broker(int(file.name))
                file.unlink()
            time.sleep(0.1)
        with case("milena cluster restart ends well"):
            true(process.poll() == 0, f"it ended with {process.poll()}: {log.read_text()[-1500:]}")
    finally:
        processes.kill(process)
        # A command that still waits ends, too.
        shutil.rmtree(asked)
