"""Queues and their operators: resets, starts by time, topics for dead letters, quotas, feature levels, ACLs, a full disk."""

import pathlib
import time
from collections.abc import Callable
from typing import Any

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import kcat
from harness.clients.queues import SECONDS, Queue
from harness.nodes import kafka, moves
from harness.nodes.clusters import Cluster
from harness.nodes.secured_clusters import SecuredCluster
from harness.security import protection

SETTINGS = {
    "share.coordinator.state.topic.num.partitions": 1,
    "group.share.min.heartbeat.interval.ms": 500,
    "group.share.heartbeat.interval.ms": 500,
    "group.share.min.session.timeout.ms": 4000,
}
HAS_LETTERS = kafka.VERSION == kafka.NEWEST


def run(world: Any) -> None:
    # Only Milena is asked to notice a reset despite old sessions, to keep records without letters, and to survive a full disk.
    # Kafka keeps the records of a throttled fetch locked, and delivers them again later (docs/differences.md).
    is_milena = world.target == "milena"
    scenarios = [*[resets] * is_milena, by_duration, *[quota] * is_milena, *[letter_topics] * (HAS_LETTERS and is_milena), levels]
    play("one node", Cluster([world.target], (), overrides=SETTINGS), *scenarios)
    play("with ACLs", SecuredCluster([world.target] * 2, (), overrides=SETTINGS), secured)
    if is_milena:
        cluster = Cluster(["milena"] * 2, (), overrides={**SETTINGS, "offsets.topic.replication.factor": 1})
        moves.on_small_disk(cluster.broker(2))
        play("a small disk", cluster, full_disk)


def play(title: str, cluster: Cluster, *scenarios: Callable[[Any], None]) -> None:
    with titled(title), case("the cluster starts, and all was tried"), cluster:
        for scenario in scenarios:
            scenario(cluster)


def with_letters(topic: str) -> dict[str, str]:
    return (
        {"errors.deadletterqueue.topic.name": topic, "errors.deadletterqueue.copy.record.enable": "true"} if HAS_LETTERS else {}
    )


def resets(cluster: Cluster) -> None:
    queue = Queue(cluster, "reset", {"share.session.timeout.ms": 4000})
    reset = lambda where: queue.group("--reset-offsets", "--topic", queue.name, where, "--execute")
    queue.write("a", "b")
    with queue.member() as frozen:
        frozen.does("ab")
        with case("a member that was removed, and wakes with its session after a reset, gets the records again"):
            frozen.pause()
            queue.await_no_members()
            reset("--to-earliest")
            frozen.resume()
            frozen.does("abab")
        frozen.pause()
        queue.await_no_members()
        queue.configure({"share.session.timeout.ms": 60_000})
        with case("while a removed member has a session, a new one gets no record that a reset has skipped"):
            queue.write("c")
            reset("--to-latest")
            queue.write("d")
            with queue.member() as member:
                member.does("d")
        with case("and it gets all of them after the group was deleted"):
            true("successful" in (told := queue.group("--delete")), told)
            queue.write("e")
            with queue.member() as member:
                member.does("abcde")
        frozen.kill()


def by_duration(cluster: Cluster) -> None:
    for name, ages, expected in (("recent", (7200, 60, 7100), ["60", "7100"]), ("stale", (7200,), [])):
        with case(f"by_duration starts {'at the first record that is' if expected else 'at the end if none is'} young enough"):
            queue = Queue(cluster, name, {"share.auto.offset.reset": "by_duration:PT1H"})
            for age in ages:
                line, environment = moves.command(cluster, "produce", name, "--timestamp", int(time.time()) - age)
                processes.run(line, stdin=b"%d\n" % age, environment=environment)
            with queue.member() as member:
                if not expected:
                    processes.wait_until(lambda: queue.write("new") or member.values("done"), SECONDS, "a new record", pause=1)
                    equal(set(member.values("got")), {"new"}, "the deliveries")
                else:
                    member.does(expected)


def quota(cluster: Cluster) -> None:
    with case("a quota slows a member down, and costs no record a delivery"):
        queue, values = Queue(cluster, "slowed"), [f"{number:01000}" for number in range(300)]
        queue.configure({"consumer_byte_rate": 20_000}, ("--client", "slowed"))
        queue.write(*values)
        with queue.member({"client.id": "slowed", "max.poll.records": 20}) as member:
            member.does(values)
        got = [report for report in member.reports if "got" in report]
        equal({report["count"] for report in got}, {1}, "the delivery counts")
        # The bytes of ten seconds may come at once.
        true((seconds := got[-1]["at"] - got[0]["at"]) > 4, f"300 kB took {seconds:.1f} s")


def letter_topics(cluster: Cluster) -> None:
    queue = Queue(cluster, "rejecting", with_letters("dlq.missing"))
    with queue.member() as member:
        with case("without its dead-letter topic, a rejected record stays open, and later ones are delivered"):
            queue.write("bad 1", "good")
            member.does(["bad 1", "good"])
            equal(cluster.partitions("dlq.missing"), [], "the partitions of that topic")
        with case("the topic is created as soon as the brokers may, and gets the letter"):
            queue.configure({"errors.deadletterqueue.auto.create.topics.enable": "true"}, ("--broker-defaults",))
            queue.await_no_lag()
            equal(kcat.consume(cluster, "dlq.missing"), [b"bad 1"], "the letters")
        with case("a topic gets its letters only once it allows them"):
            queue.configure({"errors.deadletterqueue.group.enable": "false"}, ("--topic", "dlq.missing"))
            queue.write("bad 2")
            member.does(["bad 1", "good", "bad 2"])
            equal(kcat.consume(cluster, "dlq.missing"), [b"bad 1"], "the letters")
            queue.configure({"errors.deadletterqueue.group.enable": "true"}, ("--topic", "dlq.missing"))
            queue.await_no_lag()
            equal(kcat.consume(cluster, "dlq.missing"), [b"bad 1", b"bad 2"], "the letters")


def levels(cluster: Cluster) -> None:
    queue = Queue(cluster, "levels", with_letters("dlq.levels"))
    cluster.create_topic("dlq.levels", [[1]], **({"errors_deadletterqueue_group_enable": "true"} if HAS_LETTERS else {}))
    level = lambda verb, number: queue.tool("kafka-features", verb, "--feature", f"share.version={number}")
    level("downgrade", 1)
    early = [b"bad 1"] * (HAS_LETTERS and cluster.broker(1).kind == "milena")
    with queue.member() as member:
        with case("at share.version 1, a rejected record becomes a dead letter only in Milena"):
            queue.write("bad 1")
            member.does(["bad 1"])
            queue.await_no_lag()
            equal(kcat.consume(cluster, "dlq.levels"), early, "the letters")
        with case("at share.version 0, members are refused"):
            level("downgrade", 0)
            member.fails("UnsupportedVersionException")
    with case("after an upgrade, the queue goes on where it was"):
        level("upgrade", 2 if HAS_LETTERS else 1)
        queue.write("bad 2")
        with queue.member() as member:
            member.does(["bad 2"])
            queue.await_no_lag()
        equal(kcat.consume(cluster, "dlq.levels"), early + [b"bad 2"] * HAS_LETTERS, "the letters")


def secured(cluster: SecuredCluster) -> None:
    """The queue is on one broker, and its state and its letters are on the other."""
    cluster.create_topic("__share_group_state", [[2]])
    cluster.create_topic("dlq.guarded", [[2]], **({"errors_deadletterqueue_group_enable": "true"} if HAS_LETTERS else {}))
    queue = Queue(cluster, "guarded", with_letters("dlq.guarded"))
    queue.configure({"SCRAM-SHA-256": "[password=secret-3]"}, ("--user", "worker"))
    login = protection.client(cluster.authority, "SCRAM-SHA-256", "worker", "secret-3")
    right = lambda *words: queue.tool("kafka-acls", "--force", "--allow-principal", "User:worker", *words, queue.name)
    right("--add", "--operation", "Read", "--operation", "Describe", "--topic")
    queue.write("good", "bad")
    with case("a member without READ on the group is refused"), queue.member(login) as member:
        member.fails("GroupAuthorizationException")
        equal(member.values("got"), [], "the deliveries")
    right("--add", "--operation", "Read", "--group")
    with queue.member(login) as member:
        with case("READ on group and topic is enough: the brokers write the state and the dead letters"):
            member.does(["good", "bad"])
            queue.await_no_lag()
            equal(kcat.consume(cluster, "dlq.guarded"), [b"bad"] * HAS_LETTERS, "the letters")
        with case("a member that loses READ on the topic is refused within its session"):
            right("--remove", "--operation", "Read", "--topic")
            member.fails("TopicAuthorizationException")


def full_disk(cluster: Cluster) -> None:
    """Only the state of the queue is on the small disk."""
    node, values = cluster.broker(2), [str(number) for number in range(300)]
    cluster.create_topic("__consumer_offsets", [[1]], cleanup_policy="compact")
    cluster.create_topic("__share_group_state", [[2]])
    queue, stone = Queue(cluster, "jobs"), pathlib.Path(f"/proc/{node.pid}/root{moves.second_disk(node)}/stone")
    with queue.member({"max.poll.records": 1}) as member:
        queue.write(values[0])
        member.does(values[:1])
        with case("while the disk of __share_group_state is full, acknowledgements are not confirmed, and the log says why"):
            processes.finish(["dd", "if=/dev/zero", f"of={stone}", "bs=4k"])
            queue.write(*values[1:])
            waits = lambda: cluster.broker(1).said("deliveries wait for the share coordinator")
            processes.wait_until(waits, SECONDS, "the leader says that it waits", pause=0.2)
            true(node.said("No space left"), "the coordinator names the cause")
            (written,) = cluster.end_offsets("__share_group_state", 1)
            true(len(member.values("done")) < min(written, len(values)), "each confirmation has its record in the log")
        with case("with room, the queue goes on by itself, and delivers nothing twice"):
            stone.unlink()
            member.does(values)
            queue.await_no_lag()
