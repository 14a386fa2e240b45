"""A running cluster of Apache Kafka becomes one of the kind under test, node by node, and goes back, as docs/migrate.md says.

Once three nodes that are brokers and controllers, once three brokers and three controllers. They keep their directories, their
configuration files and their ports; only the program changes. Clients of every kind work all the time: nothing acknowledged is
lost, doubled or out of order, no aborted record is seen, and no committed offset goes back.
"""

import time

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.costs import failovers
from harness.faults import cluster_faults
from harness.faults.cluster_load import FED, RECORDED, Load
from harness.nodes import kafka
from harness.nodes.clusters import Cluster, Member
from suites.clusters.cluster_quorums import caught_up, leading
from suites.commands.command_line_verbs import answer, command, refused
from suites.faults.cluster_replicas import stopped_alike

BEFORE = "before"


def run(world):
    for quorum in ("dynamic",) if world.quick else ("dynamic", "static"):
        for title, controllers in (("combined nodes", ()), ("nodes of one role", ("oracle",) * 3)):
            with titled(f"{title}, {quorum} quorum"), case("the cluster starts, and all was tried"):
                with Cluster(("oracle",) * 3, controllers, quorum, combined=3) as cluster:
                    play(cluster, world.target)


def play(cluster, target):
    with case("the cluster has settings and a topic of its own"):
        cluster.create_topic(BEFORE, [[1, 2, 3]], retention_ms=7_000_000)
        kcat.produce(cluster, BEFORE, [b"old"])
        every_broker = ("--bootstrap-server", cluster.bootstrap, "--entity-type", "brokers", "--entity-default")
        kafka.tool("kafka-configs", *every_broker, "--alter", "--add-config", "log.cleaner.threads=2")
    known = settings(cluster)
    restarts(cluster)
    cluster.create_topic(failovers.TOPIC, [[1, 2, 3]])
    load, steady = Load(cluster), failovers.SteadyProducer(cluster)
    try:
        with case("clients of every kind work"):
            load.await_start()
            steady.await_progress()
        begun = time.monotonic()
        for kind in (target, "oracle"):
            become(cluster, kind, load)
            with case(f"every node is {kind}'s: topics, settings and the quorum are what they were"):
                equal({node.kind for node in cluster.nodes}, {kind}, "kinds of nodes")
                equal(settings(cluster), known, "settings")
                processes.wait_until(lambda: caught_up(cluster), 60, "no controller lags", pause=0.2)
        steady.finish()
        # No case: it depends on how fast the machine starts Java.
        print(f"       the longest pause of a producer was {1000 * steady.longest_gap(begun):.0f} ms", flush=True)
        load.finish(120 + time.monotonic() - begun)
        load.check()
    finally:
        processes.kill(steady.process)
        load.close()
    cluster.await_replicas()
    stopped_alike(cluster, (BEFORE, RECORDED, FED))


def restarts(cluster: Cluster) -> None:
    """The commands of `milena` for restarts know every node of the cluster, and what its stop would do."""
    ids = sorted(node.node_id for node in cluster.nodes)
    with case("milena cluster status knows every broker and every controller"):
        status = answer(cluster, "cluster", "status")
        equal((status["state"], status["controller"]), ("healthy", leading(cluster).node_id), "state and controller")
        equal([status[role] for role in ("brokers", "controllers")], [{"running": 3, "all": 3}] * 2, "nodes that run")
        rows = {row["node"]: (row["state"], row["can_restart"]) for row in status["nodes"]}
        equal(rows, dict.fromkeys(ids, ("in service", True)), "nodes")
    with case("milena cluster restart --dry-run names every node, the controller that leads last"):
        how = ("--command", "restart {node} {host} {port}")
        planned = answer(cluster, "cluster", "restart", "--dry-run", *how)
        commands = sorted(f"restart {node.node_id} 127.0.0.1 {node.port}" for node in cluster.nodes)
        equal(sorted(row["command"] for row in planned), commands, "commands")
        equal(planned[-1]["name"], leading(cluster).node_id, "the last node")
    with case("milena cluster can-restart agrees, and refuses when another node is missing"):
        for node_id in ids:
            equal(answer(cluster, "cluster", "can-restart", node_id)["can_restart"], True, f"whether {node_id} can restart")
        refused(cluster, 3, "there is no broker 77", "cluster", "can-restart", 77)
        missing, *others = cluster.brokers
        with cluster.down(missing):
            cluster.await_partitions(BEFORE, lambda each: missing.node_id not in each.in_sync, 60, "notices the missing broker")
            refused(others[0], 1, "1 partition would be not writable", "cluster", "can-restart", others[0].node_id)
            equal(answer(others[0], "cluster", "status")["state"], "degraded", "state")
        cluster.await_replicas()
        controller = next(node for node in cluster.controllers if node is not leading(cluster))
        with cluster.down(controller):
            left = next(node for node in cluster.controllers if node is not controller)
            silent = lambda: answer(cluster, "cluster", "status")["controllers"]["running"] == 2
            processes.wait_until(silent, 30, "the missing controller is noticed", pause=0.5)
            refused(cluster, 1, "1 of 3 controllers would be left", "cluster", "can-restart", left.node_id)
        processes.wait_until(lambda: caught_up(cluster), 60, "no controller lags", pause=0.2)


def become(cluster: Cluster, kind: str, load: Load) -> None:
    """Every node is stopped and started with the other program: those without a controller first, and the leader's last."""
    for node in (node for node in cluster.brokers if node not in cluster.controllers):
        with case(f"{node.name} becomes {kind}'s under load"):
            replaced(cluster, node, kind, load)
    with case("the controller that leads is known"):
        leader = leading(cluster)
    for node in sorted(cluster.controllers, key=lambda node: node is leader):
        with case(f"{node.name} becomes {kind}'s under load"):
            replaced(cluster, node, kind, load)


def replaced(cluster: Cluster, node: Member, kind: str, load: Load) -> None:
    """The steps of the page: a clean stop when nobody misses the node, and a start of the other program with the same file."""
    # Topics with two replicas that need both wait for the node.
    asked = ("cluster", "can-restart", node.node_id, "--accept-outage")
    can_stop = lambda: processes.finish(command(cluster, asked)).returncode == 0
    processes.wait_until(can_stop, cluster_faults.SECONDS, "milena cluster can-restart allows it", pause=0.5)
    node.stop()
    node.kind = kind
    node.start()
    is_healthy = lambda: answer(cluster, "cluster", "status")["state"] == "healthy"
    processes.wait_until(is_healthy, cluster_faults.SECONDS, "milena cluster status finds a healthy cluster", pause=0.5)
    load.progress()


def settings(cluster: Cluster) -> list[str]:
    """What kafka-configs says of the topic and of all brokers."""
    server = ("--bootstrap-server", cluster.bootstrap)
    topic = kafka.tool("kafka-configs", *server, "--describe", "--entity-type", "topics", "--entity-name", BEFORE)
    everybody = kafka.tool("kafka-configs", *server, "--describe", "--entity-type", "brokers", "--entity-default")
    true("retention.ms=7000000" in topic and "log.cleaner.threads=2" in everybody, f"both are there: {topic}{everybody}")
    return [*topic.splitlines(), *everybody.splitlines()]
