"""A leader and its follower: what a broker answers replicas that fetch, and clients who wait for them, is what Kafka answers.

The follower exists as requests alone, sent by the program wire.Replicas; the controller is Kafka's.
"""

import concurrent.futures

from harness import processes
from harness.nodes import kafka
from harness.nodes.clusters import Cluster
from suites.protocol import wire

INCLUDES_KAFKA = "compares Milena's answers with Kafka's"

# The high watermark moves at once: answers do not depend on how long a sync takes.
# The records have a fixed time in the past, so retention would delete them during a slow run.
SETTINGS = {"milena.replica.durability": "page-cache", "log.retention.ms": -1}


def run(world):
    with concurrent.futures.ThreadPoolExecutor() as both:
        found, expected = both.map(answers, (world.target, "oracle"))
    wire.judge("replicas", found, expected, wire.DIFFERENCES)


def answers(kind):
    """What a broker of this kind answers broker 2 and the clients of their partition."""
    with Cluster([kind], overrides=SETTINGS) as cluster:
        ports = (cluster.brokers[0].port, cluster.controllers[0].port)
        command = kafka.java("wire.Replicas", "127.0.0.1", *ports, classes=kafka.compiled("wire"))
        return wire.parsed(processes.run(command, seconds=120).decode())
