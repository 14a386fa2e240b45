"""What other people's clients say about a cluster: Kafka's tools and kcat. They judge what the console has changed."""

import json
import re
from collections.abc import Callable

from harness import processes
from harness.checks import equal
from harness.clients import kcat
from harness.clients.browser import SECONDS
from harness.nodes import kafka
from suites.console.parts.stock import Brokers


def becomes(ask: Callable[[], object], expected: object, what: str) -> None:
    """Fails unless the answer is the expected one soon: brokers learn of a change one after the other."""
    try:
        processes.wait_until(lambda: ask() == expected, SECONDS, what, pause=0.2)
    except processes.Overdue:
        equal(ask(), expected, what)


def tool(cluster: Brokers, name: str, *arguments: object) -> str:
    """What one of Kafka's tools prints, even if it fails: what is asked for may not exist."""
    return kafka.finish(f"kafka-{name}", "--bootstrap-server", cluster.bootstrap, *arguments)[0]


def partitions(cluster: Brokers, topic: str) -> list[dict]:
    """The partitions of a topic; none if it does not exist."""
    topics = json.loads(kcat.run(cluster, "-L", "-J", "-m", 60))["topics"]
    return [partition for each in topics if each["topic"] == topic for partition in each["partitions"]]


def replicas(cluster: Brokers, topic: str) -> list[int]:
    """The number of replicas of each partition."""
    return [len(partition["replicas"]) for partition in partitions(cluster, topic)]


def records(cluster: Brokers, topic: str, format: str = "%o") -> list[str]:
    """The committed records of a topic, in a format of kcat."""
    return [line.decode() for line in kcat.consume(cluster, topic, "-X", "fetch.wait.max.ms=20", format=f"{format}\\n")]


def settings(cluster: Brokers, kind: str, name: str) -> dict[str, str]:
    """What is set for a topic or a broker itself; `kind` is topics or brokers."""
    told = tool(cluster, "configs", "--describe", "--entity-type", kind, "--entity-name", name)
    return dict(re.findall(r"^  (\S+?)=(\S*) sensitive", told, re.MULTILINE))


def quotas(cluster: Brokers, client_id: str) -> dict[str, float]:
    told = tool(cluster, "configs", "--describe", "--entity-type", "clients", "--entity-name", client_id)
    return {key: float(value) for key, value in re.findall(r"(\w+_rate)=([\d.E]+)", told)}


def offsets(cluster: Brokers, group: str, topic: str) -> list[int]:
    """The offsets of a group in a topic, by partition."""
    told = tool(cluster, "consumer-groups", "--describe", f"--group={group}")
    return [int(offset) for _, offset in sorted(re.findall(rf" {re.escape(topic)} +(\d+) +(\d+) ", told))]


def has_group(cluster: Brokers, group: str) -> bool:
    return group in tool(cluster, "consumer-groups", "--list").splitlines()


def mechanisms(cluster: Brokers, user: str) -> list[str]:
    """The mechanisms for which a user has a password."""
    told = tool(cluster, "configs", "--describe", "--entity-type", "users", "--entity-name", user)
    return sorted(re.findall(r"SCRAM-SHA-\d+", told))


def acls(cluster: Brokers, user: str) -> list[str]:
    """The ACLs of a user, each as `TOPIC orders LITERAL * READ ALLOW`."""
    told = tool(cluster, "acls", "--list", "--principal", f"User:{user}")
    found, resource = [], ()
    for line in told.splitlines():
        if pattern := re.search(r"resourceType=(\w+), name=(.*), patternType=(\w+)", line):
            resource = pattern.groups()
        elif entry := re.search(r"host=(\S+), operation=(\w+), permissionType=(\w+)", line):
            found.append(" ".join((*resource, *entry.groups())))
    return sorted(found)
