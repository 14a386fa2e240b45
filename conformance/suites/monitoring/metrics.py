"""The page of metrics beside Kafka's JMX beans, after the same requests: what both count is the same number.

Kafka's beans are read with its own JmxTool, and named as the JMX exporter names them with its common rules. In a cluster, the
page is beside `milena top` and `milena group describe`, which ask by Kafka's protocol.
"""

import json
import math
import re
import urllib.error
import urllib.request

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat, wire
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster

MILENA_ONLY = "reads Milena's metrics, and compares them with Kafka's JMX beans"
TOPIC = "orders"
GROUP = "readers"
# A name that would end its label, and its line, if it was not escaped.
HOSTILE = 'a"} 1\\b'

# Of the JMX exporter's common rules, those that apply to the beans below: a pattern, and the name and labels that it makes.
RULES = [
    (r"kafka\.(\w+):type=(.+),name=(.+)PerSec,(\w+)=(.+),(\w+)=(.+):Count", "kafka_{0}_{1}_{2}_total", ((3, 4), (5, 6))),
    (r"kafka\.(\w+):type=(.+),name=(.+)PerSec,(\w+)=([^,]+):Count", "kafka_{0}_{1}_{2}_total", ((3, 4),)),
    (r"kafka\.(\w+):type=(.+),name=([^,]+)PerSec:Count", "kafka_{0}_{1}_{2}_total", ()),
    (r"kafka\.(\w+):type=(.+),name=(.+),(\w+)=(.+),(\w+)=(.+):Value", "kafka_{0}_{1}_{2}", ((3, 4), (5, 6))),
    (r"kafka\.(\w+):type=(.+),name=(.+),(\w+)=([^,]+):Value", "kafka_{0}_{1}_{2}", ((3, 4),)),
    (r"kafka\.(\w+):type=(.+),name=([^,]+):Value", "kafka_{0}_{1}_{2}", ()),
    (r"kafka\.server:type=raft-metrics:(.+)", "kafka_server_raftmetrics_{0}", ()),
    (r"kafka\.server:type=raft-channel-metrics:(.+)", "kafka_server_raftchannelmetrics_{0}", ()),
    (r"kafka\.server:type=group-coordinator-metrics:(.+)", "kafka_server_group_coordinator_metrics_{0}", ()),
]

# What has to be the same: names, and whether all their series are compared or only those of the topic.
OF_TOPIC = [
    "kafka_server_brokertopicmetrics_messagesin_total",
    "kafka_server_brokertopicmetrics_bytesin_total",
    "kafka_server_brokertopicmetrics_bytesout_total",
    "kafka_server_brokertopicmetrics_bytesrejected_total",
    "kafka_server_brokertopicmetrics_totalproducerequests_total",
    "kafka_server_brokertopicmetrics_failedproducerequests_total",
    "kafka_log_log_size",
    "kafka_log_log_logstartoffset",
    "kafka_log_log_logendoffset",
    "kafka_log_log_numlogsegments",
    "kafka_cluster_partition_underreplicated",
    "kafka_cluster_partition_underminisr",
    "kafka_cluster_partition_atminisr",
    "kafka_cluster_partition_replicascount",
    "kafka_cluster_partition_insyncreplicascount",
    "kafka_cluster_partition_laststableoffsetlag",
]
OF_NODE = [
    "kafka_server_replicamanager_partitioncount",
    "kafka_server_replicamanager_leadercount",
    "kafka_server_replicamanager_underreplicatedpartitions",
    "kafka_server_replicamanager_underminisrpartitioncount",
    "kafka_server_replicamanager_atminisrpartitioncount",
    "kafka_server_replicamanager_offlinereplicacount",
    "kafka_server_replicamanager_reassigningpartitions",
    "kafka_server_replicamanager_isrshrinks_total",
    "kafka_server_replicamanager_isrexpands_total",
    "kafka_log_logmanager_offlinelogdirectorycount",
    "kafka_controller_kafkacontroller_activecontrollercount",
    "kafka_controller_kafkacontroller_activebrokercount",
    "kafka_controller_kafkacontroller_fencedbrokercount",
    "kafka_controller_kafkacontroller_globaltopiccount",
    "kafka_controller_kafkacontroller_globalpartitioncount",
    "kafka_controller_kafkacontroller_offlinepartitionscount",
    "kafka_controller_kafkacontroller_preferredreplicaimbalancecount",
    "kafka_server_raftmetrics_current_state",
    "kafka_server_raftmetrics_current_leader",
    "kafka_server_raftmetrics_current_vote",
    "kafka_server_raftmetrics_number_of_voters",
    "kafka_server_raftmetrics_number_of_observers",
    "kafka_server_raftmetrics_fetch_records_rate",
    "kafka_server_raftmetrics_election_latency_avg",
    "kafka_server_raftmetrics_election_latency_max",
    "kafka_server_raftchannelmetrics_request_total",
    "kafka_server_raftchannelmetrics_outgoing_byte_total",
    "kafka_server_raftchannelmetrics_response_total",
    "kafka_server_raftchannelmetrics_incoming_byte_total",
    "kafka_server_group_coordinator_metrics_group_completed_rebalance_count",
    "kafka_server_group_coordinator_metrics_consumer_group_rebalance_count",
    "kafka_server_group_coordinator_metrics_offset_commit_count",
    "kafka_server_group_coordinator_metrics_offset_expiration_count",
    "kafka_server_group_coordinator_metrics_offset_deletion_count",
]
# What changes with time, and is more than nothing after the requests on both sides.
MOVING = [
    "kafka_server_raftmetrics_append_records_rate",
    "kafka_server_raftmetrics_log_end_epoch",
    "kafka_server_group_coordinator_metrics_group_completed_rebalance_rate",
    "kafka_server_group_coordinator_metrics_consumer_group_rebalance_rate",
    "kafka_server_group_coordinator_metrics_offset_commit_rate",
    "kafka_server_group_coordinator_metrics_offset_deletion_rate",
]
# Requests that the commands below send equally often to both.
OF_REQUESTS = [
    ("kafka_network_requestmetrics_requests_total", "Produce"),
    ("kafka_network_requestmetrics_errors_total", "Produce"),
]


def run(world):
    settings = {"offsets.topic.num.partitions": 1}
    port = processes.free_port()
    with (
        brokers.Milena(overrides={**settings, "milena.http.listener": f"127.0.0.1:{port}"}) as node,
        Observed(overrides=settings) as oracle,
    ):
        for broker in (node, oracle):
            load(broker)
        same_numbers(port, oracle)
        lag(port)
        health(port)
    commands()


class Observed(brokers.Oracle):
    """Apache Kafka with its beans open to this machine."""

    def __init__(self, overrides):
        super().__init__(overrides=overrides)
        self.jmx_port = processes.free_port()
        options = {
            "com.sun.management.jmxremote.port": self.jmx_port,
            "com.sun.management.jmxremote.rmi.port": self.jmx_port,
            "com.sun.management.jmxremote.host": "127.0.0.1",
            "com.sun.management.jmxremote.authenticate": "false",
            "com.sun.management.jmxremote.ssl": "false",
            "java.rmi.server.hostname": "127.0.0.1",
        }
        self.jvm = [*kafka.TOOL_JVM, "-Xmx1G", *(f"-D{key}={value}" for key, value in options.items())]

    def series(self):
        """Every bean as the JMX exporter writes it: values by name and labels."""
        url = f"service:jmx:rmi:///jndi/rmi://127.0.0.1:{self.jmx_port}/jmxrmi"
        names = ["kafka.server:*", "kafka.log:*", "kafka.cluster:*", "kafka.controller:*", "kafka.network:*"]
        asked = [word for name in names for word in ("--object-name", name)]
        command = kafka.java("org.apache.kafka.tools.JmxTool", "--jmx-url", url, "--one-time", "true", *asked, *PROPERTIES)
        found = {}
        for line in processes.run(command, seconds=120).decode().splitlines():
            bean, _, value = line.rpartition("=")
            exported = exporter_name(bean)
            if exported and exported[0] == STATE:
                found[STATE, frozenset({("current_state", value)})] = "1"
            elif exported:
                found[exported] = value
        return found


PROPERTIES = ["--report-format", "properties"]
# Its value is a word, which the exporter makes a label.
STATE = "kafka_server_raftmetrics_current_state"


def exporter_name(bean):
    """Name and labels of a bean's attribute with the exporter's rules; None where no rule applies."""
    for pattern, name, labels in RULES:
        match = re.fullmatch(pattern, bean)
        if match:
            words = match.groups()
            return name.format(*words).lower().replace("-", "_"), frozenset((words[key], words[value]) for key, value in labels)
    return None


def page(port):
    """The page of metrics: values by name and labels."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as answer:
        lines = answer.read().decode().splitlines()
    found = {}
    for line in lines:
        if line.startswith("#"):
            continue
        match = re.fullmatch(r"(\w+)(?:\{(.*)\})? (\S+)", line)
        true(match, f"a line of the page: {line}")
        labels = re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', match[2] or "")
        key = match[1], frozenset(labels)
        true(key not in found, f"a series occurs once: {line}")
        found[key] = match[3]
    return found


def load(node):
    """The same requests for each node: one record in a batch, so that the bytes are the same."""
    for number in range(20):
        kcat.produce(node, TOPIC, [b"record %d" % number], "-p", "0", "-X", "enable.idempotence=false")
    records = kcat.consume(node, TOPIC, "-p", "0", "-o", "beginning", "-c", "20")
    equal(len(records), 20, "records read")
    commit = ["-G", GROUP, "-c", "5", "-X", "auto.offset.reset=earliest", TOPIC]
    kcat.run(node, "-q", "-X", f"client.id={HOSTILE}", *commit)
    server = ["--bootstrap-server", node.bootstrap]
    newer = ["--group", "newer", "--consumer-property", "group.protocol=consumer"]
    kafka.tool("kafka-console-consumer", *server, *newer, "--topic", TOPIC, "--from-beginning", "--max-messages", 3)
    kafka.tool("kafka-consumer-groups", *server, "--delete-offsets", "--group", "newer", "--topic", TOPIC)


def same_numbers(port, oracle):
    found, expected = page(port), oracle.series()
    for name in OF_TOPIC:
        with case(f"{name} of a topic"):
            compare(found, expected, lambda key, name=name: key[0] == name and ("topic", TOPIC) in key[1])
    for name in OF_NODE:
        with case(name):
            compare(found, expected, lambda key, name=name: key[0] == name)
    for name, request in OF_REQUESTS:
        with case(f"{name} of {request}"):
            compare(found, expected, lambda key, name=name, of=request: key[0] == name and ("request", of) in key[1])
    for name in MOVING:
        with case(name):
            for which, series in (("Milena's", found), ("Kafka's", expected)):
                true(float(series[name, frozenset()]) > 0, f"{which} is more than 0")


def compare(found, expected, is_meant):
    """Compares the series that are meant; Kafka writes yes and no as words or numbers, and has no bean before the first event."""
    number = lambda value: "NaN" if value == "NaN" else float({"true": 1, "false": 0}.get(value, value))
    ours, theirs = (
        {(key[0], tuple(sorted(key[1]))): number(value) for key, value in series.items() if is_meant(key)}
        for series in (found, expected)
    )
    true(ours, "Milena has such a metric")
    equal(ours, theirs or dict.fromkeys(ours, 0), "series")


def lag(port):
    with case("the lag of a group is that of its committed offset"):
        labels = frozenset({("consumergroup", GROUP), ("topic", TOPIC), ("partition", "0")})
        found = page(port)
        committed = int(found["kafka_consumergroup_current_offset", labels])
        equal(int(found["kafka_consumergroup_lag", labels]), 20 - committed, "records that wait")
        age = float(found["kafka_consumergroup_lag_seconds", labels])
        true(0 <= age < 600 and (age > 0) == (committed < 20), f"{age} seconds since the first of them")


def health(port):
    with case("the pages of health answer, and what does not exist is refused"):
        for path, expected in {"/livez": "alive\n", "/readyz": "ready\n"}.items():
            with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=30) as answer:
                equal(answer.read().decode(), expected, path)
        try:
            urllib.request.urlopen(f"http://127.0.0.1:{port}/nothing", timeout=30)
        except urllib.error.HTTPError as refused:
            equal(refused.code, 404, "status")
        else:
            true(False, "a page that does not exist is refused")


def commands():
    """The commands show the numbers of the page, also where a node is down. One definition serves both."""
    cluster = Cluster(["milena"] * 3, (), overrides={"auto.leader.rebalance.enable": "false"})
    ports = {node.node_id: processes.free_port() for node in cluster.brokers}
    for node in cluster.brokers:
        node.settings["milena.http.listener"] = f"127.0.0.1:{ports[node.node_id]}"
    with cluster:
        places = {"one": [[1]], "two": [[2]], "three": [[3]], "pair": [[2, 3], [1, 2]]}
        for topic, replicas in places.items():
            cluster.create_topic(topic, replicas, min_insync_replicas=1)
            kcat.produce(cluster, topic, [b"x"] * 5, "-p", "0")
        # The first broker coordinates all groups, and has no replica of two.
        cluster.create_topic("__consumer_offsets", [[1, 2, 3]] * 4, cleanup_policy="compact")
        for number, topic in enumerate(["one", "two", "pair"]):
            wire.commit_offset(cluster.port, GROUP, topic, 0, number)
        cluster.broker(3).kill()
        cluster.await_partitions("pair", lambda each: 3 not in each.in_sync, 60)
        cluster.await_partitions("three", lambda each: each.leader < 0, 60)
        pages = lambda: [page(ports[node]) for node in (1, 2)]
        with case("the lag in seconds is known wherever the partition is"):
            series = [key for each in pages() for key in each if key[0] == "kafka_consumergroup_lag_seconds"]
            topics = sorted(dict(labels)["topic"] for _, labels in series)
            equal(topics, ["one", "pair", "two"], "topics with a lag in seconds")
        top = milena(cluster, "top", "--once", "--internal", "--interval", "100ms")
        for title, name, found in (
            ("lag", "kafka_consumergroup_lag", sum(group["lag"] for group in top["groups"])),
            ("replicas that are behind", "kafka_server_replicamanager_underreplicatedpartitions", total(top, "under_replicated")),
            ("offline partitions", "kafka_controller_kafkacontroller_offlinepartitionscount", total(top, "offline")),
        ):
            with case(f"milena top and the page show the same {title}"):
                true(found > 0, "there is something to show")
                equal(found, summed(pages(), name), name)
        with case("milena group describe and the page show the same members"):
            members(cluster, pages)


def members(cluster, pages):
    reader = kcat.start(cluster, "-q", "-G", "members", "pair")
    try:
        listed = lambda: "Stable" in processes.run(command(cluster, "group", "list")).decode()
        processes.wait_until(listed, 60, "the group has a member", alive=reader, pause=0.2)
        found = len(milena(cluster, "group", "describe", "members")["members"])
        equal(found, summed(pages(), "kafka_consumergroup_members", ("consumergroup", "members")), "members")
    finally:
        processes.kill(reader)


def command(cluster, *words):
    """A command of Milena for the brokers that run."""
    return [brokers.Milena.binary(), *words, "--bootstrap-server", ",".join(broker.bootstrap for broker in cluster.asked)]


def milena(cluster, *words):
    """What a command of Milena prints as data."""
    found = json.loads(processes.run(command(cluster, *words, "-o", "json")))
    return found[0] if isinstance(found, list) else found


def total(top, key):
    """The sum over all topics."""
    return sum(topic[key] for topic in top["topics"])


def summed(pages, name, *labels):
    """The sum over the pages of all nodes."""
    series = [(key, value) for each in pages for key, value in each.items() if key[0] == name]
    return math.fsum(float(value) for key, value in series if key[1].issuperset(labels))
