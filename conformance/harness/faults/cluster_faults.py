"""What happens to the brokers of a cluster while clients work: kills, pauses, stops, and leaders that move.

Each returns when it is over: every replica is in sync again.
"""

import json
import pathlib
from collections.abc import Callable

from harness import processes
from harness.nodes import kafka
from harness.nodes.clusters import Cluster, Member

SECONDS = 120
# Condition under which a broker is given up: clients have got on without it.
Progress = Callable[[], None]
Fault = Callable[[Cluster, Member, Progress], None]


def killed(cluster: Cluster, node: Member, progress: Progress) -> None:
    """kill -9; the node comes back when clients got on without it."""
    with cluster.down(node):
        if cluster.is_led_without(node):
            progress()
    cluster.await_replicas(SECONDS)


def paused(cluster: Cluster, node: Member, progress: Progress) -> None:
    """SIGSTOP until others lead, and clients got on; then the node wakes and has to learn that it leads no more."""
    node.pause()
    try:
        if cluster.is_led_without(node):
            fenced = lambda: node.node_id not in cluster.described().brokers
            processes.wait_until(fenced, SECONDS, f"{node.name} is fenced while it is paused", pause=0.1)
            progress()
    finally:
        node.resume()
    processes.wait_until(node.is_ready, SECONDS, f"{node.name} is back after a pause", node.process, pause=0.1)
    cluster.await_replicas(SECONDS)


def stopped(cluster: Cluster, node: Member, progress: Progress) -> None:
    """A clean stop: leadership is handed over before."""
    node.stop()
    if cluster.is_led_without(node):
        progress()
    node.start()
    cluster.await_replicas(SECONDS)


def leaders_moved(cluster: Cluster, topics: list[str]) -> None:
    """Every partition of some topics gets another leader: the replicas change places, and the first of them is elected.

    With fewer replicas than brokers they move on by one broker each, so that one copies the partition and one deletes it.
    """
    brokers = len(cluster.brokers)
    moved = []
    for each in (each for topic in topics for each in cluster.partitions(topic)):
        places = each.replicas[1:] + each.replicas[:1]
        if len(places) < brokers:
            places = [place % brokers + 1 for place in each.replicas]
        moved.append({"topic": each.topic, "partition": each.index, "replicas": places})
    reassign(cluster, moved)
    elect(cluster, moved)


def reassign(cluster: Cluster, partitions: list[dict]) -> None:
    """Carries out a plan with kafka-reassign-partitions, and waits until it says that all is done."""
    plan = write(cluster, "plan.json", {"version": 1, "partitions": partitions})
    tool = ("kafka-reassign-partitions", "--bootstrap-server", cluster.bootstrap, "--reassignment-json-file", plan)
    kafka.tool(*tool, "--execute")
    done = lambda: kafka.tool(*tool, "--verify").count("is completed.") == len(partitions)
    processes.wait_until(done, SECONDS, "the reassignment is completed", pause=0.5)
    cluster.await_replicas(SECONDS)


def elect(cluster: Cluster, partitions: list[dict]) -> None:
    """Has the preferred leader of each partition elected with kafka-leader-election."""
    places = [{"topic": each["topic"], "partition": each["partition"]} for each in partitions]
    file = write(cluster, "election.json", {"partitions": places})
    tool = ("kafka-leader-election", "--bootstrap-server", cluster.bootstrap, "--election-type", "preferred")
    kafka.tool(*tool, "--path-to-json-file", file)
    for topic in {each["topic"] for each in partitions}:
        cluster.await_partitions(topic, lambda each: each.leader == each.replicas[0], SECONDS, "led by the preferred leader")


def write(cluster: Cluster, name: str, content: object) -> pathlib.Path:
    """A file of JSON for a tool."""
    file = cluster.scratch / name
    file.write_text(json.dumps(content))
    return file
