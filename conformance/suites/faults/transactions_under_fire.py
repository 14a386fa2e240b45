"""Pipelines read, process and write in transactions while their node is killed with kill -9 every 15 to 30 seconds.

Pipelines of Java and of librdkafka, in groups of both protocols, some instances each; every fifth transaction is aborted
on purpose, and now and then a pipeline is killed along with the node. Every record of the input is in each output exactly
once as read_committed sees it, no transaction is seen in part, and half a minute after the last kill the last stable
offset of every partition is its high watermark, and every group has committed the end of the input.
"""

import random
import time

from harness import processes
from harness.checks import Mismatch, case, equal
from harness.clients import kcat, wire
from harness.clients.feeder import Feeder
from harness.clients.libraries import CLIENTS
from harness.clients.pipelines import HEARTBEAT_MS, SESSION_MS, Pipeline
from harness.nodes.brokers import SMALL_WRITE_BUFFER

SEED = 7
INPUT = "input"
PARTITIONS = 3
INTERNAL = {"__consumer_offsets": 4, "__transaction_state": 4}
PIPELINES = [("java", "range"), ("java", "server"), ("confluent-kafka", "range"), ("confluent-kafka", "server")]
RECORDS_PER_SECOND = 200
SECONDS_TO_RECOVER = 30
OVERRIDES = {
    **SMALL_WRITE_BUFFER,
    "offsets.topic.num.partitions": INTERNAL["__consumer_offsets"],
    "transaction.state.log.num.partitions": INTERNAL["__transaction_state"],
    "group.initial.rebalance.delay.ms": 0,
    "group.consumer.min.session.timeout.ms": SESSION_MS,
    "group.consumer.session.timeout.ms": SESSION_MS,
    "group.consumer.min.heartbeat.interval.ms": HEARTBEAT_MS,
    "group.consumer.heartbeat.interval.ms": HEARTBEAT_MS,
    "auto.create.topics.enable": "false",
}


def run(world):
    seconds, between = world.amount((600, (15, 30)), (30, (8, 12)))
    with world.Node(overrides=OVERRIDES) as node:
        for topic in (INPUT, *(f"output-{library}-{strategy}" for library, strategy in PIPELINES)):
            wire.create_topic(node.port, topic, PARTITIONS, {"retention.ms": -1})
        pipelines = [Pipeline(node, library, strategy, INPUT, PARTITIONS) for library, strategy in PIPELINES]
        try:
            under_fire(node, pipelines, seconds, between)
        finally:
            for pipeline in pipelines:
                pipeline.close()


def under_fire(node, pipelines, seconds, between):
    feeder = Feeder(node, INPUT, RECORDS_PER_SECOND)
    with case(f"{len(pipelines)} pipelines begin to work"):
        processes.wait_until(lambda: all(pipeline.ready() for pipeline in pipelines), 60, "every producer has its id")
        processes.wait_until(lambda: all(ends(node, pipeline.output) for pipeline in pipelines), 60, "every pipeline has written")
    with case(f"the node is killed every {between[0]} to {between[1]} s for {seconds} s, under load"):
        kills = fire(node, pipelines, seconds, between)
    began = time.monotonic()
    with case(f"within {SECONDS_TO_RECOVER} s of the last kill all is read, and no last stable offset stands still"):
        feeder.finish()
        try:
            processes.wait_until(lambda: not behind(node, pipelines), SECONDS_TO_RECOVER, "nothing is behind")
        except processes.Overdue as overdue:
            words = [pipeline.program.last_words() for pipeline in pipelines]
            raise Mismatch("\n       ".join([f"{overdue}: {behind(node, pipelines)}", *words])) from None
        print(f"       {kills} kills; nothing is behind after {time.monotonic() - began:.1f} s", flush=True)
    with case("the pipelines end well"):
        for pipeline in pipelines:
            pipeline.leave()
    source = [tuple(line.decode().split()) for line in kcat.consume(node, INPUT, format="%p %o %s\\n")]
    with case("every number that was sent is in the input once"):
        equal(sorted(int(number) for _, _, number in source), list(range(feeder.sent)), "numbers")
    for pipeline in pipelines:
        with case(f"{pipeline.name}: every record of the input is in the output exactly once"):
            pipeline.exactly_once(source)
        with case(f"{pipeline.name}: every transaction is seen whole or not at all"):
            seen, doomed = pipeline.whole()
            errors, producers = pipeline.troubles()
            print(
                f"       {len(source)} records; {seen} transactions seen, {doomed} aborted on purpose; "
                f"{errors} errors reported, {producers} producers made",
                flush=True,
            )


def fire(node, pipelines, seconds, between):
    """Kills the node again and again, and now and then a pipeline with it; returns how often."""
    chance = random.Random(SEED)
    until, kills = time.monotonic() + seconds, 0
    while time.monotonic() < until:
        time.sleep(chance.uniform(*between))
        node.kill()
        if kills % 3 == 1:
            pipelines[kills // 3 % len(pipelines)].killed()
        node.start()
        kills += 1
    return kills


def ends(node, topic):
    """Whether something is in a topic."""
    return sum(wire.end_offsets(node.port, topic, PARTITIONS)) > 0


def behind(node, pipelines):
    """Last stable offsets below their high watermarks, and groups that have not committed the end of the input."""
    topics = {INPUT: PARTITIONS, **{pipeline.output: PARTITIONS for pipeline in pipelines}, **INTERNAL}
    found = {}
    for topic, partitions in topics.items():
        stable = wire.end_offsets(node.port, topic, partitions, committed=True)
        high = wire.end_offsets(node.port, topic, partitions)
        if stable != high or -1 in high:
            found[topic] = f"stable {stable}, high watermarks {high}"
    if found:
        return found
    wanted = [[INPUT, partition, end] for partition, end in enumerate(wire.end_offsets(node.port, INPUT, PARTITIONS))]
    client = next(client for client in CLIENTS if client.name == "confluent-kafka")
    steps = [{"do": "group_offsets", "group": pipeline.group} for pipeline in pipelines]
    reports = client.run("admin", {"bootstrap": node.bootstrap, "steps": steps})
    committed = [report.get("answer", report) for report in reports]
    return {pipeline.group: f"{offsets}, not {wanted}" for pipeline, offsets in zip(pipelines, committed) if offsets != wanted}
