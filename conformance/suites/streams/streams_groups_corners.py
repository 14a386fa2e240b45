"""An application of Kafka Streams off the defaults: without a right, with warm-ups, in zones, and with topics that change."""

import contextlib
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients.streams import PARTITIONS, Application, StreamsCluster
from harness.nodes import kafka

MILENA_ONLY = "needs warm-up tasks and `milena why`, which Kafka lacks"
GROUP = "counter"
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": "true",
    "offsets.topic.num.partitions": 1,
}
INTERNAL = ("--topic", f"{GROUP}-", "--resource-pattern-type", "prefixed")


def run(_world: Any) -> None:
    with case("the cluster starts, and all was tried"), StreamsCluster(["milena"], ["milena"], overrides=SETTINGS) as cluster:
        with contextlib.closing(Application(cluster, GROUP)) as application:
            with case("internal topics are created only with the right, and `why group` names it"):
                needs_the_right(application)
            with case("a task with state moves after its new member has reported that its copy has caught up"):
                warms_up(application)
            with case("each standby task is in another zone than its active task"):
                spreads(application)
            with case("`why group` names the internal topic that no longer fits a source topic that has grown"):
                outgrows(application)
            with case("a group with a topic that may not be described is not described"):
                acl(application, "--add", "--deny-principal", "User:*", "--operation", "Describe", *INTERNAL)
                await_refusal(application, "TopicAuthorizationException")
            with case("with streams.version 0 there are no streams groups"):
                application.tool("kafka-features", "downgrade", "--feature", "streams.version=0")
                await_refusal(application, "UnsupportedVersionException")


def acl(application: Application, *words: str) -> None:
    application.tool("kafka-acls", "--force", *words)


def await_refusal(application: Application, exception: str) -> None:
    words = ("--bootstrap-server", application.cluster.bootstrap, "--describe", "--state", "--group", GROUP)
    processes.wait_until(lambda: exception in kafka.finish("kafka-streams-groups", *words)[1], 30, exception, pause=0.5)


def needs_the_right(application: Application) -> None:
    denial = ("--deny-principal", "User:*", "--operation", "Create")
    for resource in (("--cluster",), INTERNAL):
        acl(application, "--add", "--allow-principal", "User:*", "--operation", "All", *resource)
        acl(application, "--add", *denial, *resource)
    application.start("a", "client.tag.zone=east")
    application.await_why(f"{GROUP}-sums-changelog (the application is not allowed to CREATE it)")
    true(GROUP not in application.tool("kafka-topics", "--list"), "no internal topic exists")
    acl(application, "--remove", *denial, *INTERNAL)
    application.counts_on()


def warms_up(application: Application) -> None:
    """Without a report of the client, the task would stay for two hours."""
    application.configure("streams.num.warmup.replicas=1,streams.acceptable.recovery.lag=10")
    application.configure("streams.task.offset.interval.ms=3600000,streams.heartbeat.interval.ms=3000")
    application.start("b", "client.tag.zone=east")
    application.await_why("group.task-warms-up")
    application.counts_on()
    application.await_equal_shares()
    application.counts_on()


def spreads(application: Application) -> None:
    application.configure("streams.num.standby.replicas=1,streams.rack.aware.assignment.tags=zone")
    application.start("c", "client.tag.zone=west")
    application.await_equal_shares()
    threads = application.settled()
    for zone in ("ab", "c"):
        with_state = sorted(task for name in zone for task in threads[name].active | threads[name].standby if task[0] == 1)
        equal(with_state, [(1, partition) for partition in range(PARTITIONS)], f"the copies of {zone}")
    application.counts_on()


def outgrows(application: Application) -> None:
    """Members that live would leave when they learn of it."""
    application.close()
    application.tool("kafka-topics", "--alter", "--topic", "words", "--partitions", PARTITIONS + 1)
    application.await_why(f"{GROUP}-by-word-repartition (partitions: {PARTITIONS}, needed: {PARTITIONS + 1})")
