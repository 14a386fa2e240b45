"""Every release of Apache Kafka since KRaft is fit for production (3.3): its clusters are joined, taken over and handed back.

A node of the release is broker and controller, and a broker of Milena joins it. Then the two nodes exchange their programs, and
exchange them again. All transactions and committed offsets stay, and so do the feature levels.
"""

import re

from harness.checks import case, equal, titled
from harness.clients import kcat
from harness.nodes import kafka
from harness.nodes.clusters import Cluster
from suites.clusters.cluster_upgraded import features
from suites.commands.command_line_verbs import answer

MILENA_ONLY = "Milena takes the place of each release of Kafka"
VERSIONS = ["3.3.2", "3.4.1", "3.5.2", "3.6.2", "3.7.2", "3.8.1", "3.9.1", "4.0.2", "4.1.2", "4.2.2", "4.3.1"]
QUICK = ["3.3.2", "3.9.1", "4.3.1"]
TOPIC, GROUP, RECORDS, PRODUCERS = "orders", "billing", 100, 4


def run(world) -> None:
    for version in world.amount(VERSIONS, QUICK):
        with titled(f"Kafka {version}"), case("the cluster starts, and all was tried"):
            cluster = Cluster(("oracle", "milena"), (), "static")
            cluster.kafka_version = version
            with cluster:
                play(cluster)


def play(cluster: Cluster) -> None:
    """Writes and reads before and after each exchange."""
    levels = features(cluster)
    written: list[bytes] = []
    with case("a broker of Milena joins, leads and follows"):
        cluster.create_topic(TOPIC, [[1, 2], [2, 1]], retention_ms=7_000_000)
        go_on(cluster, written)
    with case("it forwards requests in versions that the controller serves"):
        kafka.tool("kafka-metadata-quorum", "--bootstrap-server", cluster.broker(2).bootstrap, "describe", "--status")
        served = kafka.tool("kafka-broker-api-versions", "--bootstrap-server", cluster.broker(2).bootstrap)
        equal(set(re.findall(r"UnregisterController\(94\): (\w+)", served)) - {"UNSUPPORTED"}, set(), "versions of a newer API")
    for title in ("Milena takes the controller over, and Kafka joins with Milena's directory", "Kafka takes the controller back"):
        with case(title):
            for node in reversed(cluster.brokers):
                node.stop()
                node.kind = "milena" if node.kind == "oracle" else "oracle"
            cluster.start()
            cluster.await_replicas()
            cluster.create_topic(f"after-{len(written)}", [[1, 2]])
            go_on(cluster, written)
            equal(features(cluster), levels, "levels of features")
            [topic] = answer(cluster, "topic", "describe", TOPIC)
            equal(topic["configs"].get("retention.ms"), "7000000", "the topic's setting")


def go_on(cluster: Cluster, written: list[bytes]) -> None:
    """Writes more records in transactions: a group reads only these, and a new reader all."""
    new = [f"key-{number}:{number}".encode() for number in range(len(written), len(written) + RECORDS)]
    # Several transactional ids, so that each node coordinates some.
    for nth in range(PRODUCERS):
        kcat.produce(cluster, TOPIC, new[nth::PRODUCERS], "-K", ":", "-X", f"transactional.id=shop-{nth}")
    cluster.await_replicas()
    written += new
    as_group = ("-G", GROUP, "-X", "auto.offset.reset=earliest", "-e", "-q", "-f", "%k:%s\\n", TOPIC)
    equal(sorted(kcat.run(cluster, *as_group).splitlines()), sorted(new), "what the group reads")
    equal(sorted(kcat.consume(cluster, TOPIC, format="%k:%s\\n")), sorted(written), "all records")
