"""The scenarios of the suite `clients`, and the smoke tests of Kafka Streams with exactly once, on diskless topics.

The clients are unchanged. New topics are diskless by default, and an address rule puts all clients into the zone of broker 1.
MILENA_CLIENTS (also `streams`) and MILENA_SCENARIOS select cases.
"""

import contextlib
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import scenarios
from harness import results
from harness.checks import case, equal, is_asked_for, true
from harness.clients.libraries import CLIENTS, Client
from harness.clients.scenario import Scene
from harness.nodes.diskless import USERS, DisklessCluster, pointers, zone
from harness.nodes.tiers import Bucket
from harness.services.seaweed import Seaweed
from suites.clients.clients import SETTINGS, SIDE_BY_SIDE, asked_for
from suites.streams import streams

MILENA_ONLY = "Kafka has no diskless topics"
DISKLESS = {
    "milena.topic.storage.default": "diskless",
    "milena.diskless.zones": f"{zone(1)}=127.0.0.0/8",
    # Some scenarios wait for the acknowledgement of each record.
    "milena.diskless.linger.ms": 25,
    # A batch that is written is then a pointer.
    "milena.diskless.fallback.enable": "false",
}


def needs_one_broker(client: Client, scenario: str) -> bool:
    """kafkajs does not repeat an AddOffsetsToTxn that is refused while the last markers are replicated."""
    return scenario == "administration" or (client.name, scenario) == ("kafkajs", "read-process-write")


def create(cluster: DisklessCluster, topic: str, partitions: int, **configs: object) -> None:
    """Broker 1 acts for the leader of the partitions with even numbers."""
    replicas = [node.node_id for node in cluster.brokers]
    cluster.create_topic(topic, [replicas if index % 2 else replicas[::-1] for index in range(partitions)], **configs)


def check_pointers(cluster: DisklessCluster, topic: str) -> None:
    """If the topic has records, they went through the broker in the clients' zone."""
    if sum(cluster.end_offsets(topic, len(cluster.partitions(topic)))) > 0:
        equal({it.writer for it in pointers(cluster.brokers[-1], topic)}, {1}, f"the writers of the pointers of {topic}")


class ClientScene(Scene):
    def __init__(self, world: Any, cluster: DisklessCluster, client: Client, scenario: str):
        # Some programs take only one address.
        super().__init__(world, cluster, client, scenario, cluster.port)
        self.topics: list[str] = []

    def topic(self, what: str, partitions: int = 1, **configs: object) -> str:
        self.topics.append(self.name(what))
        create(self.node, self.name(what), partitions, **{"retention.ms": -1, **configs})
        return self.name(what)


class StreamsScene(streams.Scene):
    def new_node(self) -> DisklessCluster:
        return DisklessCluster(2, overrides={**streams.OVERRIDES, **DISKLESS})

    def topics(self, partitions: Mapping[str, int]) -> None:
        for topic, count in partitions.items():
            create(self.node, topic, count)

    def restart_node(self) -> None:
        self.node.broker(2).kill()
        self.node.start()

    def check_protocol(self) -> None:
        """Also checks the topics. The application deletes the records of those for repartitioning."""
        super().check_protocol()
        topics = {it.topic for it in self.node.partitions() if not it.topic.startswith("__") and "repartition" not in it.topic}
        true(pointers(self.node.broker(1), "*-changelog"), "the changelogs have pointers")
        for topic in topics:
            check_pointers(self.node, topic)


def run(world: Any) -> None:
    results.note_selection("diskless_clients", "MILENA_CLIENTS", "MILENA_SCENARIOS")
    if chosen := [client for client in CLIENTS if asked_for("MILENA_CLIENTS", client.name)]:
        with Seaweed(USERS) as server:
            make = lambda size: DisklessCluster(size, Bucket(server), {**SETTINGS, **DISKLESS})
            with make(2) as cluster, ThreadPoolExecutor(SIDE_BY_SIDE) as side_by_side:
                list(side_by_side.map(lambda client: all_scenarios(world, cluster, client), chosen))
                cluster.check_logs()
            with make(1) as cluster:
                for client in chosen:
                    all_scenarios(world, cluster, client)
    if asked_for("MILENA_CLIENTS", "streams"):
        streams.PROJECT.build()
        for protocol, title, disturb in (
            ("classic", "the application is killed and another one goes on", StreamsScene.replace_killed),
            ("streams", "a leader is killed and started again", StreamsScene.restart_node),
        ):
            streams.smoke_test(world, protocol, streams.ONCE, title, disturb, StreamsScene)
        streams.relational_test(world, "classic", StreamsScene)


def all_scenarios(world: Any, cluster: DisklessCluster, client: Client) -> None:
    """Those that suit the size of the cluster."""
    is_single = len(cluster.brokers) == 1
    for name, scenario, ability in scenarios.ALL:
        title = f"{client.name}: {name}"
        is_possible = ability not in client.lacks and is_single == needs_one_broker(client, name)
        if is_possible and asked_for("MILENA_SCENARIOS", name) and is_asked_for(title):
            with case(title), contextlib.closing(ClientScene(world, cluster, client, name)) as scene:
                before = cluster.shared_objects() if is_single else []
                scenario(scene)
                true(not is_single or set(cluster.shared_objects()).difference(before), "the store has a new shared object")
                for topic in scene.topics:
                    check_pointers(cluster, topic)
