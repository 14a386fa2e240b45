"""The applications in crates/client/milena-streams/examples/judged."""

import functools
import os
from collections.abc import Mapping

from harness import processes, results
from harness.clients import wire
from harness.nodes import brokers, clusters

PROTOCOLS = ("streams", "classic")


@functools.cache
def program() -> str:
    """The program that MILENA_STREAMS_BINARY names, or one that is built now."""
    if given := os.environ.get("MILENA_STREAMS_BINARY"):
        return given
    manifest = f"--manifest-path={brokers.ROOT / 'Cargo.toml'}"
    processes.run(["cargo", "build", "--quiet", manifest, "--package=milena-streams", "--example=judged"], seconds=3600)
    return str(results.DIRECTORY.parent / "debug/examples/judged")


def create_topics(node: brokers.Node, partitions: Mapping[str, int]) -> None:
    """Returns when the node serves them: Kafka's broker learns of a topic after its controller has answered."""
    for topic, count in partitions.items():
        wire.create_topic(node.port, topic, count, {})
    are_served = lambda: all(wire.partitions_served(node.port, topic, count) == count for topic, count in partitions.items())
    processes.wait_until(are_served, 180, "the new topics", pause=0.2)


def command(node: brokers.Node | clusters.Cluster, settings: Mapping[str, object]) -> list[str]:
    """The command line, without the name of the application at its end."""
    return [program(), f"bootstrap.servers={node.bootstrap}", *(f"{key}={value}" for key, value in settings.items())]
