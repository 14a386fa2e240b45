"""Twenty workers of Java's share consumer on one queue, while brokers are killed, stopped and paused, and leaders move.

Among Kafka's brokers, data directories also change hands; Milena's cluster grows and shrinks.
MILENA_FAULT_MINUTES is how long the faults go on.
"""

import collections
import itertools
import os
import time
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.clients.programs import Program
from harness.faults import cluster_faults
from harness.nodes import clusters, kafka, moves
from harness.nodes.clusters import Cluster, Member
from suites.commands import java_tools

QUEUE, LETTERS, STATE = "jobs", "dlq.jobs", "__share_group_state"
WORKERS, JOBS_PER_SECOND, DELIVERIES_MAX = 20, 200, 5
SECONDS = 180
# A delivery may be reported so long after it was made, in seconds.
REPORT_DELAY = 10
SETTINGS = {
    "share_coordinator_state_topic_num_partitions": 4,
    "share_coordinator_snapshot_update_records_per_snapshot": 50,
    "share_coordinator_state_topic_prune_interval_ms": 5000,
    "share_coordinator_cold_partition_snapshot_interval_ms": 5000,
}


def run(world: Any) -> None:
    minutes = float(os.environ.get("MILENA_FAULT_MINUTES") or world.amount(5, 1))
    clusters.in_each(world.target, lambda cluster: play(cluster, 60 * minutes), **SETTINGS)


def play(cluster: Cluster, seconds: float) -> None:
    kinds = {broker.kind for broker in cluster.brokers}
    has_letters = kafka.VERSION == kafka.NEWEST
    prepare(cluster, has_letters)
    workers = start_workers(cluster, JOBS_PER_SECOND)
    try:
        with case("the workers get on"):
            progress(workers)
        faults = [cluster_faults.killed, moved, cluster_faults.stopped, cluster_faults.paused]
        faults += [changes_hands] if len(kinds) > 1 else []
        end = time.monotonic() + seconds
        for number, fault in enumerate(itertools.cycle(faults)):
            if number >= len(faults) and time.monotonic() > end:
                break
            node = cluster.brokers[(number // len(faults) + number % len(faults)) % 3]
            if fault is cluster_faults.paused and not cluster.is_led_without(node):
                node = cluster.broker(2)
            with case(f"fault {number + 1}: {node.name}: {fault.__name__.replace('_', ' ')}"):
                fault(cluster, node, lambda: progress(workers))
                progress(workers)
        if kinds == {"milena"}:
            grows_and_shrinks(cluster, workers)
        with case("the queue becomes empty"):
            workers.tell("")
            workers.wait(lambda reports: any("producer" in report for report in reports), SECONDS, "the producer ends")
            processes.wait_until(lambda: lags(cluster) == ["0"] * 6, SECONDS, "no lag", pause=1)
            workers.tell("")
            workers.finish(SECONDS)
    finally:
        workers.kill()
    judge(workers.reports)
    # Kafka gives up on a letter that it cannot write for some seconds.
    if kinds == {"milena"} and has_letters:
        judge_letters(cluster, workers.reports)
    afterwards(cluster)


def prepare(cluster: Cluster, has_letters: bool) -> None:
    places = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
    cluster.create_topic(QUEUE, places * 2)
    settings = ["share.auto.offset.reset=earliest", "share.record.lock.duration.ms=15000"]
    if has_letters:
        cluster.create_topic(LETTERS, places, errors_deadletterqueue_group_enable="true")
        settings += [f"errors.deadletterqueue.topic.name={LETTERS}", "errors.deadletterqueue.copy.record.enable=true"]
    group = ("--entity-type", "groups", "--entity-name", QUEUE)
    kafka.tool("kafka-configs", "--bootstrap-server", cluster.bootstrap, "--alter", *group, "--add-config", ",".join(settings))


def start_workers(cluster: Cluster, rate: int) -> Program:
    kafka.await_changes(("--bootstrap-server", cluster.bootstrap))
    command = kafka.java("ShareWorkers", cluster.bootstrap, QUEUE, WORKERS, classes=kafka.compiled("ShareWorkers"))
    return Program(command, str(rate), {})


def progress(workers: Program) -> None:
    """Waits until more jobs are done."""
    before = len(workers.reports)
    is_on = lambda: sum("done" in report for report in workers.reports[before:]) > 2 * JOBS_PER_SECOND
    processes.wait_until(is_on, SECONDS, "jobs are done", workers.process, pause=0.2)


def moved(cluster: Cluster, _node: Member, _progress: cluster_faults.Progress) -> None:
    cluster_faults.leaders_moved(cluster, [QUEUE, STATE, "__consumer_offsets"])


def changes_hands(cluster: Cluster, node: Member, _progress: cluster_faults.Progress) -> None:
    """A broker and one of the other kind are killed in turn, and each is replaced by the other kind."""
    other = next(broker for broker in cluster.brokers if broker.kind != node.kind)
    for broker, kind in ((node, other.kind), (other, node.kind)):
        with cluster.down(broker):
            broker.kind = kind
        cluster.await_replicas(SECONDS)
    moved(cluster, node, _progress)


def grows_and_shrinks(cluster: Cluster, workers: Program) -> None:
    with case("a fourth broker joins, and gets its share"):
        cluster.brokers.append(Member(cluster, "milena", clusters.BROKER, 4))
        cluster.start()
        moves.milena(cluster, "balance")
        true(moves.replicas(cluster)[4] > 0, "it has replicas")
        progress(workers)
    with case("the third is drained, and leaves the queue and its state to the others"):
        moves.milena(cluster, "node", "drain", 3)
        cluster.broker(3).stop()
        cluster.brokers.pop(2).close()
        moves.milena(cluster, "node", "unregister", 3)
        progress(workers)


def share_groups(cluster: Cluster, *words: str) -> str:
    return kafka.tool("kafka-share-groups", "--bootstrap-server", cluster.bootstrap, "--group", QUEUE, *words)


def lags(cluster: Cluster) -> list[str]:
    return [line.split()[-1] for line in share_groups(cluster, "--describe").splitlines() if line.startswith(QUEUE)]


def jobs(reports: list[dict], what: str) -> set[int]:
    return {report[what] for report in reports if what in report}


def judge(reports: list[dict]) -> None:
    got = [report for report in reports if "got" in report]
    failures = collections.Counter(report["failed"] for report in reports if "failed" in report)
    print(f"       {len(jobs(reports, 'sent'))} jobs, {len(got)} deliveries; exceptions: {dict(failures)}", flush=True)
    with case("every job was delivered, and none more often than its limit counts"):
        equal(sorted(jobs(reports, "sent") - jobs(reports, "got")), [], "jobs that nobody got")
        equal(max(report["count"] for report in got), DELIVERIES_MAX, "the highest delivery count")
    with case("no job came again after the broker had confirmed its end"):
        done = {report["done"]: report["at"] for report in reversed(reports) if "done" in report}
        equal([report for report in got if report["at"] > done.get(report["got"], report["at"]) + REPORT_DELAY], [], "deliveries")


def judge_letters(cluster: Cluster, reports: list[dict]) -> None:
    with case("every job that no worker accepted is a dead letter"):
        accepted = {report["got"] for report in reports if report.get("type") == "accept"}
        letters = {int(line) for line in kcat.consume(cluster, LETTERS)}
        true(len(accepted) > len(letters) > 0, f"{len(accepted)} are accepted, {len(letters)} are dead letters")
        equal(sorted(jobs(reports, "sent") - accepted - letters), [], "jobs without an end")


def afterwards(cluster: Cluster) -> None:
    with case("the log of the share coordinator is pruned, and kafka-dump-log reads it"):
        starts = lambda: kafka.tool("kafka-get-offsets", "--bootstrap-server", cluster.bootstrap, "--topic", STATE, "--time", -2)
        processes.wait_until(lambda: any(not line.endswith(":0") for line in starts().split()), 60, "a later start", pause=1)
        logs = ",".join(map(str, cluster.broker(1).data.glob(f"{STATE}-?/*.log")))
        # In a process of its own: the shared one keeps the whole output in its small heap.
        dump = kafka.java(kafka.TOOLS["kafka-dump-log"], "--share-group-state-decoder", "--files", logs)
        done = processes.finish(dump, seconds=SECONDS)
        equal(done.returncode, 0, "its exit code")
        java_tools.clean(done.stdout.decode())
        # It also reports the first offset of each later segment, as a gap after -1.
        gaps = [line.split() for line in done.stderr.decode().splitlines() if " is followed by " in line]
        equal([gap for gap in gaps if gap[0] != "-1"], [], "gaps between offsets")
    with case("after a reset by kafka-share-groups all jobs are to do again"):
        share_groups(cluster, "--reset-offsets", "--topic", QUEUE, "--to-earliest", "--execute")
        equal(sorted(map(int, lags(cluster))), sorted(cluster.end_offsets(QUEUE, 6)), "the lags")
        workers = start_workers(cluster, 0)
        try:
            workers.wait(lambda reports: any(report.get("got") == 0 for report in reports), SECONDS, "the first job")
            workers.tell("\n")
            workers.finish(SECONDS)
        finally:
            workers.kill()
    with case("kafka-share-groups deletes the group"):
        true("successful" in (told := share_groups(cluster, "--delete")), told)
        equal(kafka.tool("kafka-groups", "--bootstrap-server", cluster.bootstrap, "--list").count(QUEUE), 0, "the listed groups")
