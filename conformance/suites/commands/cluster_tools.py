"""What Kafka's commands print of a cluster in which one broker is of the kind under test: the same as of Apache Kafka alone.

The expected text is Apache Kafka's. A broker is killed and comes back, leaders are elected, partitions move, a move under way is
listed and cancelled.
"""

import re
import subprocess
import tempfile

from harness import processes
from harness.checks import case, equal
from harness.clients import kcat
from harness.faults import cluster_faults
from harness.nodes import kafka
from harness.nodes.clusters import in_each

# Slow enough that a move is under way as long as anybody looks.
THROTTLE = 10
DESCRIBED = """
Topic: t Partition: 0 Leader: 1 Replicas: 1,2,3 Isr: 1,2,3 Elr: LastKnownElr:
Topic: t Partition: 1 Leader: 2 Replicas: 2,3,1 Isr: 1,2,3 Elr: LastKnownElr:
Topic: t Partition: 2 Leader: 3 Replicas: 3,1,2 Isr: 1,2,3 Elr: LastKnownElr:
Topic: m Partition: 0 Leader: 2 Replicas: 2,3 Isr: 2,3 Elr: LastKnownElr:
Topic: m Partition: 1 Leader: 3 Replicas: 3,1 Isr: 1,3 Elr: LastKnownElr:
"""
AT_MINIMUM = """
Topic: t Partition: 0 Leader: 1 Replicas: 1,2,3 Isr: 1,2 Elr: LastKnownElr:
Topic: t Partition: 1 Leader: 2 Replicas: 2,3,1 Isr: 1,2 Elr: LastKnownElr:
Topic: t Partition: 2 Leader: 1 Replicas: 3,1,2 Isr: 1,2 Elr: LastKnownElr:
"""
UNDER_MINIMUM = """
Topic: m Partition: 0 Leader: 2 Replicas: 2,3 Isr: 2 Elr: 3 LastKnownElr:
Topic: m Partition: 1 Leader: 1 Replicas: 3,1 Isr: 1 Elr: 3 LastKnownElr:
"""
MOVING = """
m-0: replicas: 1,3,2. adding: 1. removing: 2.
m-1: replicas: 1,2,3. adding: 2. removing: 3.
"""
MOVING_DESCRIBED = """
Topic: m Partition: 0 Leader: 2 Replicas: 1,3,2 Isr: 2,3 Adding Replicas: 1 Removing Replicas: 2 Elr: LastKnownElr:
Topic: m Partition: 1 Leader: 3 Replicas: 1,2,3 Isr: 1,3 Adding Replicas: 2 Removing Replicas: 3 Elr: LastKnownElr:
"""
THROTTLED = f"""
Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.
The inter-broker throttle limit was set to {THROTTLE} B/s
Successfully started partition reassignments for m-0,m-1
"""
CANCELLED = """
Successfully cancelled partition reassignments for: m-0,m-1
None of the specified partition moves are active.Clearing broker-level throttles on brokers 1,2,3
Clearing topic-level throttles on topic m
"""


def run(world):
    # Nobody else elects leaders meanwhile.
    in_each(world.target, play, auto_leader_rebalance_enable="false")


def play(cluster):
    cluster.create_topic("t", [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
    cluster.create_topic("m", [[2, 3], [3, 1]], min_insync_replicas=2)
    for topic, partitions in (("t", 3), ("m", 2)):
        for partition in range(partitions):
            # More than one fetch of a follower.
            records = [b"%01000d" % number for number in range(3000)]
            kcat.produce(cluster, topic, records, "-p", partition, "-X", "acks=all")
    quorum(cluster)
    verification(cluster)
    under_replicated(cluster)
    elections(cluster)
    moves(cluster)


def prints(cluster, expected, tool, *arguments, lines=""):
    """Fails unless a command prints this text, or has it among the lines that fit a pattern, and ends well."""
    text = kafka.tool(tool, "--bootstrap-server", cluster.bootstrap, *arguments)
    found = "\n".join(" ".join(line.split()) for line in text.splitlines() if re.search(lines, line) and line.strip())
    equal(in_order(found), in_order(expected), f"what {tool} {' '.join(map(str, arguments))} prints")


def in_order(text):
    """Lines and in-sync replicas in sorted order: Kafka tells topics in that of a hash map, and replicas as they came."""
    replicas = lambda found: found[1] + ",".join(sorted(found[2].split(",")))
    return "\n".join(sorted(re.sub(r"(Isr: )([\d,]+)", replicas, text).split("\n"))).strip("\n")


def quorum(cluster):
    followers = [broker for broker in cluster.brokers if broker not in cluster.controllers]
    ids = sorted(broker.node_id for broker in followers)
    with case("kafka-metadata-quorum describes its leader, and every broker as an observer"):
        status = kafka.tool("kafka-metadata-quorum", "--bootstrap-server", cluster.bootstrap, "describe", "--status")
        fields = dict(line.split(":", 1) for line in status.splitlines())
        equal(
            (fields["ClusterId"].strip(), fields["LeaderId"].strip()),
            (cluster.id, str(cluster.controllers[0].node_id)),
            "cluster and leader",
        )
        equal(sorted(map(int, re.findall(r'"id": (\d+)', fields["CurrentObservers"]))), ids, "observers")
        told = re.findall(r'"directoryId": "([^"]+)"', fields["CurrentObservers"])
        equal(sorted(told), sorted(map(directory_id, followers)), "directories of the observers")


def directory_id(broker):
    lines = (broker.data / "meta.properties").read_text().splitlines()
    return next(line.partition("=")[2] for line in lines if line.startswith("directory.id="))


def verification(cluster):
    with case("kafka-replica-verification finds no replica behind, and none that differs"):
        server = ("--broker-list", cluster.bootstrap, "--topics-include", "t|m", "--report-interval-ms", "500")
        with tempfile.TemporaryFile() as output:
            command = kafka.java(kafka.TOOLS["kafka-replica-verification"], *server)
            process = processes.start(command, stdout=output, stderr=subprocess.DEVNULL)
            try:
                reports = lambda: told(output).count("max lag is")
                processes.wait_until(lambda: reports() >= 3, 60, "three reports", process, pause=0.1)
            finally:
                processes.kill(process)
            lines = [line.partition(": ")[2] for line in told(output).splitlines()]
        equal(
            [line for line in lines if "partition" in line and "max lag is 0 for" not in line], [], "lines that tell of a fault"
        )
        equal({line[line.index("among") :] for line in lines if "among" in line}, {"among 5 partitions"}, "what was compared")


def told(output):
    """All that is in a file by now."""
    output.seek(0)
    return output.read().decode()


def under_replicated(cluster):
    looked_at = ("kafka-topics", "--describe")
    with case("kafka-topics: nothing is under-replicated"):
        prints(cluster, DESCRIBED, *looked_at, lines="Partition: ")
        for question in ("--under-replicated-partitions", "--under-min-isr-partitions", "--unavailable-partitions"):
            prints(cluster, "", *looked_at, question)
    with case("kafka-topics tells what is under-replicated while a broker is down"):
        with cluster.down(cluster.broker(3)):
            cluster.await_partitions(None, lambda each: 3 not in each.in_sync and each.leader in (1, 2), 60, "broker 3 is out")
            prints(cluster, AT_MINIMUM + UNDER_MINIMUM, *looked_at, "--under-replicated-partitions")
            prints(cluster, AT_MINIMUM, *looked_at, "--at-min-isr-partitions")
            prints(cluster, UNDER_MINIMUM, *looked_at, "--under-min-isr-partitions")
            prints(cluster, "", *looked_at, "--unavailable-partitions")
    with case("kafka-topics: nothing is under-replicated when the broker is back"):
        cluster.await_replicas()
        prints(cluster, "", *looked_at, "--under-replicated-partitions")


def elections(cluster):
    tool = ("kafka-leader-election", "--election-type", "preferred")
    with case("kafka-leader-election gives the broker that came back its partitions again"):
        done = "Successfully completed leader election (PREFERRED) for partitions "
        prints(cluster, f"{done}t-2", *tool, "--topic", "t", "--partition", 2)
        prints(cluster, "Valid replica already elected for partitions t-2", *tool, "--topic", "t", "--partition", 2)
        prints(cluster, f"{done}m-1", *tool, "--all-topic-partitions")
        prints(cluster, DESCRIBED, "kafka-topics", "--describe", lines="Partition: ")


def moves(cluster):
    tool = "kafka-reassign-partitions"
    described = ("kafka-topics", "--describe", "--topic", "m")
    plan = write_plan(cluster, [[1, 3], [1, 2]])
    with case("kafka-reassign-partitions lists, verifies and cancels a move that is under way"):
        prints(cluster, THROTTLED, tool, *plan, "--execute", "--throttle", THROTTLE, lines="throttle|Successfully")
        prints(cluster, f"Current partition reassignments:{MOVING}", tool, "--list")
        prints(cluster, MOVING_DESCRIBED, *described, lines="Partition: ")
        prints(cluster, "", "kafka-topics", "--describe", "--under-replicated-partitions")
        under_way = "".join(f"Reassignment of partition m-{at} is still in progress.\n" for at in range(2))
        prints(cluster, under_way, tool, *plan, "--verify", lines="^Reassignment")
        prints(cluster, CANCELLED, tool, *plan, "--cancel")
        prints(cluster, "No partition reassignments found.", tool, "--list")
    with case("kafka-reassign-partitions moves partitions and clears its throttles"):
        prints(cluster, "Successfully started partition reassignments for m-0,m-1", tool, *plan, "--execute", lines="^Succ")
        moved = lambda each: sorted(each.replicas) == sorted(each.in_sync) == [[1, 3], [1, 2]][each.index]
        cluster.await_partitions("m", moved, 60, "moved")
        completed = "".join(f"Reassignment of partition m-{at} is completed.\n" for at in range(2))
        cleared = "Clearing broker-level throttles on brokers 1,2,3\nClearing topic-level throttles on topic m"
        prints(cluster, f"Status of partition reassignment:\n{completed}{cleared}", tool, *plan, "--verify")
        gone = lambda: not (cluster.broker(2).data / "m-0").exists() and not (cluster.broker(3).data / "m-1").exists()
        processes.wait_until(gone, 60, "the replicas that were moved away are removed", pause=0.1)


def write_plan(cluster, replicas):
    partitions = [{"topic": "m", "partition": index, "replicas": places} for index, places in enumerate(replicas)]
    return ("--reassignment-json-file", cluster_faults.write(cluster, "plan.json", {"version": 1, "partitions": partitions}))
