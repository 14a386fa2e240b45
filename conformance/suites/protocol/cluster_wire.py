"""The suites of raw requests against three nodes of each kind: leaders and coordinators on different nodes, three replicas.

The programs of `wire`, `groups`, `transactions` and `epochs` send each request to the node that has to answer it, and
wire.Elsewhere sends some to the others. A controller of the same kind is a node of its own, so that brokers forward what only it
decides. Which broker gets a replica by chance is not compared. `replicas` and `sessions` stay with one broker: they are its
followers themselves.
"""

from collections.abc import Iterator

from harness import processes
from harness.checks import titled
from harness.nodes import kafka
from harness.nodes.clusters import Cluster, Member
from suites.protocol import epochs, groups, transactions, wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"

# What the programs rely on, as java/wire/Place.java has it: who coordinates groups, who transactions, who leads their topics.
COORDINATORS = {"__consumer_offsets": [3, 1, 2], "__transaction_state": [1, 2, 3]}
INTERNAL = {"cleanup_policy": "compact", "segment_bytes": 104_857_600}
LED = [2, 3, 1]
PROGRAMS = {"elsewhere": "Elsewhere", "groups": "Groups", "transactions": "Transactions"}
DIFFERENCES = {
    "wire": wire.DIFFERENCES,
    "elsewhere": wire.DIFFERENCES,
    "groups": groups.DIFFERENCES,
    "transactions": transactions.DIFFERENCES,
    "epochs": wire.DIFFERENCES,
}
Answers = dict[tuple, object]


def run(world):
    found, expected = dict(answers(world.target)), dict(answers("oracle"))
    with titled("three nodes"):
        for suite, differences in DIFFERENCES.items():
            wire.judge(suite, found[suite], expected[suite], differences)


def answers(kind: str) -> Iterator[tuple[str, Answers]]:
    """What three nodes of a kind answer, by suite."""
    with started(kind) as cluster:
        yield "wire", ask(cluster, "Wire")
    with started(kind) as cluster:
        for topic, replicas in COORDINATORS.items():
            cluster.create_topic(topic, [replicas] * 4, **INTERNAL)
        for suite, program in PROGRAMS.items():
            yield suite, ask(cluster, program)
        yield "epochs", lives(cluster)


def started(kind: str) -> Cluster:
    """Three brokers and a controller, which rebalance and assign without delay."""
    # On a slow machine, the election of preferred leaders after five minutes would fall into the suite `epochs`.
    overrides = {"group.consumer.assignment.interval.ms": 0, "auto.leader.rebalance.enable": "false"}
    return Cluster([kind] * 3, [kind], overrides=overrides)


def ask(cluster: Cluster, program: str, *words: object, leader: int = LED[0]) -> Answers:
    """What one of the programs prints; its ports are those of the first broker, the leader, and the coordinator."""
    others = [broker.port for broker in cluster.brokers if broker.node_id != leader]
    ports = f"{others[0]},{cluster.broker(leader).port},{others[1]}"
    command = kafka.java(f"wire.{program}", "127.0.0.1", ports, *words, classes=kafka.compiled("wire"))
    return wire.parsed(processes.run(command, seconds=400).decode())


def lives(cluster: Cluster) -> Answers:
    """The suite `epochs`: each life of the partitions ends with that of their leader, and another one takes over."""
    ask(cluster, "Epochs", "make")
    for records, end in epochs.LIVES:
        leader = led_by(cluster)
        if records:
            ask(cluster, "Epochs", "write", records, leader=leader.node_id)
        getattr(leader, end)()
        cluster.await_partitions(
            epochs.TOPIC, lambda each, old=leader: each.leader not in (-1, old.node_id), 60, "led by another"
        )
        leader.start()
        cluster.await_replicas()
    leader = led_by(cluster).node_id
    ask(cluster, "Epochs", "write", 1, leader=leader)
    return ask(cluster, "Epochs", "ask", leader=leader)


def led_by(cluster: Cluster) -> Member:
    """The broker that leads the partitions of `epochs`."""
    return cluster.broker(cluster.partitions(epochs.TOPIC)[0].leader)
