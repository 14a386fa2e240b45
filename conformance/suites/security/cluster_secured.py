"""Brokers of both kinds reach each other and their controllers with TLS and logins, and nobody enters without one.

Replicas are the same, leaders move under load, and Kafka's commands work with --command-config. Users and ACLs that are made at
one broker apply at every other.
"""

import re

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients.group_reader import GroupReader
from harness.faults import cluster_faults, replicas
from harness.faults.cluster_load import spread
from harness.nodes import kafka
from harness.nodes.clusters import compositions
from harness.nodes.secured_clusters import SecuredCluster
from harness.security import protection
from suites.faults.cluster_replicas import copies, told
from suites.faults.crash import Recorder, in_order, kept

TOPIC, PARTITIONS, RATE = "recorded", 6, 100


def run(world):
    for made in compositions(world.target):
        with titled(made.title), case("the cluster starts, and all was tried"):
            with SecuredCluster(made.brokers, made.controllers) as cluster:
                play(cluster)


def play(cluster):
    copies(cluster, "followed", [[2, 1, 3], [3, 2, 1]], "follows")
    copies(cluster, "led", [[1, 2, 3], [1, 3, 2]], "leads")
    nobody_else(cluster)
    users(cluster)
    controllers(cluster)
    under_load(cluster)


def nobody_else(cluster):
    with case("a client without a login is refused by every node"):
        for node in cluster.nodes:
            for port in {node.port, node.controller_port}:
                server = "--bootstrap-controller" if port == node.controller_port else "--bootstrap-server"
                impatient = {"default.api.timeout.ms": 3000, "request.timeout.ms": 2000}
                own = protection.write(cluster.scratch / "nobody.properties", impatient)
                arguments = (server, f"127.0.0.1:{port}", "--command-config", own, "describe", "--status")
                answered = kafka.shared_tools().ask("kafka-metadata-quorum", *arguments)
                refused = answered["exit"] != 0 and "TimeoutException" in answered["text"]
                true(refused, f"{node.name}, port {port}: {answered['text'][-500:]}")


def users(cluster):
    """A user that is made at one broker writes and reads at another, as far as its ACLs allow."""
    subject, other = cluster.brokers[:2]
    for maker, asked, mechanism in ((subject, other, "SCRAM-SHA-256"), (other, subject, "SCRAM-SHA-512")):
        user, topic = f"user-{maker.node_id}", f"of-{maker.node_id}"
        with case(f"a user made at {maker.name} logs in at {asked.name} with {mechanism}, and has its rights there"):
            at = ("--bootstrap-server", maker.bootstrap)
            entity = ("--entity-type", "users", "--entity-name", user)
            kafka.tool("kafka-configs", *at, "--alter", *entity, "--add-config", f"{mechanism}=[password=tiger]")
            cluster.create_topic(topic, [[asked.node_id, maker.node_id]])
            login = protection.client(cluster.authority, mechanism, user, "tiger")
            config = ("--command-config", protection.write(cluster.scratch / f"{user}.properties", login))
            there = ("--bootstrap-server", asked.bootstrap, *config, "--topic", topic)
            refused = kafka.finish("kafka-console-consumer", *there, "--timeout-ms", 60_000)[1]
            true("TopicAuthorizationException" in refused, f"it has no right yet: {refused[-500:]}")
            allowed = ("--allow-principal", f"User:{user}", "--producer", "--consumer", "--group", "*", "--topic", topic)
            kafka.tool("kafka-acls", *at, "--add", *allowed)
            kafka.await_changes(there)
            kafka.tool("kafka-console-producer", *there, stdin=b"one\n")
            limits = ("--from-beginning", "--max-messages", 1, "--timeout-ms", 60_000)
            equal(kafka.tool("kafka-console-consumer", *there, *limits), "one\n", "what was written is read")


def controllers(cluster):
    with case("kafka-metadata-quorum asks the controller itself, with a login"):
        asked = ("--bootstrap-controller", f"127.0.0.1:{cluster.controllers[0].controller_port}")
        status = kafka.tool("kafka-metadata-quorum", *asked, "describe", "--status")
        leader = re.findall(r"^LeaderId: +(\d+)$", status, re.MULTILINE)
        equal(leader, [str(cluster.controllers[0].node_id)], "leader")


def under_load(cluster):
    """Each broker leaves and comes back, and leaders move, while a producer and a member of a group work."""
    cluster.create_topic(TOPIC, spread(PARTITIONS, 3))
    producer = Recorder(cluster, TOPIC, True, PARTITIONS, RATE)
    reader = GroupReader(cluster, "java", TOPIC, "server")
    try:
        for node, fault in zip(cluster.brokers, (cluster_faults.killed, cluster_faults.stopped, cluster_faults.stopped)):
            with case(f"{node.name} is {fault.__name__} under load, and in sync again"):
                fault(cluster, node, lambda: progress(producer))
        with case("every partition gets another leader under load"):
            cluster_faults.leaders_moved(cluster, [TOPIC])
        with case("every acknowledged record is there once, in order, and was read"):
            producer.finish()
            reader.finish(cluster.end_offsets(TOPIC, PARTITIONS), 120)
            kept(cluster, producer)
            in_order(cluster, TOPIC, range(producer.sent))
            reader.check(cluster.end_offsets(TOPIC, PARTITIONS))
    finally:
        processes.kill(producer.process)
        reader.close()
    with case("all replicas are the same"):
        cluster.await_replicas()
        told(replicas.Judge(cluster).equal(TOPIC))


def progress(producer):
    """Returns when the producer has got on."""
    wanted = producer.acknowledged() + 3 * RATE
    processes.wait_until(lambda: producer.acknowledged() >= wanted, 60, "more is acknowledged", producer.process, pause=0.1)
