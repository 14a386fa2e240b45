"""Clients that report their metrics (KIP-714): Java's and librdkafka, with the node under test and with Apache Kafka.

Kafka needs a plug-in for this (java/ReportKeeper.java), which notes what it receives. Milena shows the same metrics on its page.
"""

import re
import urllib.request

from harness import processes
from harness.checks import case, equal, true
from harness.clients.libraries import CLIENTS
from harness.nodes import brokers, kafka

MILENA_ONLY = "reads Milena's metrics, and compares them with a plug-in of Kafka"
SERVER = "--bootstrap-server"
INTERVAL_MS = 200
# Writes for some seconds, so that several reports are due.
RDKAFKA = """
import sys, time
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "client.id": "rdkafka"})
ends = time.monotonic() + 4
while time.monotonic() < ends:
    producer.produce("t", b"x")
    producer.poll(0.01)
producer.flush(30)
"""


def run(world):
    port = processes.free_port()
    with brokers.Milena(overrides={"milena.http.listener": f"127.0.0.1:{port}"}) as node, Keeping() as oracle:
        for broker in (node, oracle):
            subscribe(broker)
        with case("a subscription is described as in Kafka"):
            described = [kafka.tool("kafka-client-metrics", SERVER, it.bootstrap, "--describe") for it in (node, oracle)]
            equal(described[0], described[1], "what kafka-client-metrics prints")
        for client, work in (("java", java), ("rdkafka", rdkafka)):
            with case(f"{client} reports the same metrics to Milena as to Kafka"):
                for broker in (node, oracle):
                    work(broker)
                found, expected = reported(port, client), oracle.received(client)
                true(len(expected) >= 10, f"{len(expected)} metrics at Kafka: {expected}")
                equal(sorted(found), sorted(expected), "metrics")
        with case("a client that no subscription names reports nothing"):
            equal(reported(port, "silent"), set(), "metrics")
        with case("the page names the clients"):
            page = text_of(port)
            for software in ("apache-kafka-java", "confluent-kafka-python"):
                known = re.search(rf'^milena_client_info{{.*software_name="{software}"', page, re.MULTILINE)
                true(known, f"{software} is on the page")


def subscribe(broker):
    """All metrics of all clients but one."""
    options = ("--metrics", "*", "--interval", INTERVAL_MS, "--match", "client_id=java|rdkafka")
    kafka.tool("kafka-client-metrics", SERVER, broker.bootstrap, "--alter", "--name", "all", *options)
    kafka.tool("kafka-topics", SERVER, broker.bootstrap, "--create", "--topic", "t", "--partitions", 1)


def java(broker):
    for client in ("java", "silent"):
        options = ("--topic", "t", "--num-records", 200, "--throughput", 50, "--record-size", 10)
        settings = ("--producer-props", f"bootstrap.servers={broker.bootstrap}", f"client.id={client}")
        kafka.tool("kafka-producer-perf-test", *options, *settings)


def rdkafka(broker):
    library = next(client for client in CLIENTS if client.name == "confluent-kafka")
    library.build()
    python = library.built / "environment/bin/python"
    processes.run([str(python), "-c", RDKAFKA, broker.bootstrap], seconds=60)


class Keeping(brokers.Oracle):
    """Apache Kafka with the plug-in."""

    def __init__(self):
        super().__init__()
        self.reports = self.scratch / "reports"
        self.overrides |= {"metric.reporters": "ReportKeeper", "report.keeper.file": self.reports}

    def command(self):
        classes = kafka.compiled("ReportKeeper")
        return kafka.java(
            kafka.TOOLS["kafka-server-start"], self.properties_file, jvm=[*kafka.TOOL_JVM, "-Xmx1G"], classes=classes
        )

    def received(self, client):
        """The names of a client's metrics, as Prometheus has them."""
        names = set()
        for line in self.reports.read_text().splitlines() if self.reports.exists() else []:
            who, kind, name = line.split(" ", 2)
            if who == client:
                plain = re.sub(r"\W", "_", name)
                names.add(plain if kind == "gauge" or plain.endswith("_total") else f"{plain}_total")
        return names


def text_of(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as answer:
        return answer.read().decode()


def reported(port, client):
    """The names of a client's metrics on the page."""
    lines = [line for line in text_of(port).splitlines() if f'client_id="{client}"' in line]
    return {line.partition("{")[0] for line in lines if line.startswith("org_apache_kafka_")}
