"""Debian's Prometheus asks three nodes under load: the dashboards have data, and faults make each alert fire.

It needs Debian's package prometheus, and root for a small disk.
"""

import contextlib
import http.server
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import threading
import time

from harness import processes
from harness.checks import case, equal, true
from harness.clients import by_hand, kcat, streams, wire
from harness.clients.libraries import CLIENTS
from harness.commands import sample_files
from harness.jms.remote import Jvm, send
from harness.jms.servers import served
from harness.nodes import brokers, kafka, moves
from harness.nodes.clusters import Cluster
from harness.nodes.diskless import DisklessCluster
from harness.nodes.links import Link
from harness.nodes.whole import Secured, Whole
from harness.services import prometheus
from suites.console.parts import queues, stock
from suites.faults.full_disk import Small

MILENA_ONLY = "tests the dashboards and alerts for Milena's metrics"
SERVER = "--bootstrap-server"
# Writes a record that is an hour old, which only a client can do that sets timestamps.
LATE = """
import sys, time
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1]})
producer.produce("late", b"x", partition=0, timestamp=int(time.time() - 3600) * 1000)
producer.flush(30)
"""


def run(world):
    with case("promtool accepts the alerts, and their tests pass"):
        processes.run(["promtool", "check", "rules", str(prometheus.RULES)])
        processes.run(["promtool", "test", "rules", str(prometheus.RULES.with_name("milena-alerts_test.yml"))])
    with case("milena explains every alert"):
        for name in prometheus.alerts():
            true(len(processes.run([brokers.Milena.binary(), "explain", name])) > 80, name)
    with Collector() as collector, Watched(collector.port) as cluster, Disks() as disks, Crowded() as crowded:
        targets = {"milena": cluster.pages, "milena-disks": [disks.page], "milena-crowded": [crowded.page]}
        with prometheus.Prometheus(targets) as server:
            cluster.create_topic("orders", [[1, 2, 3], [2, 3, 1], [3, 1, 2]], min_insync_replicas=3)
            cluster.create_topic("single", [[3]], min_insync_replicas=1)
            queues.create(cluster, "workers", "single")
            with Load(cluster) as load, queues.slow_worker(cluster, "workers", "single"):
                dashboards(server, load)
                with case("the recording rules answer the queries of Cruise Control"):
                    missing = lambda: [query for query in prometheus.cruise_control_queries() if not server.series(query)]
                    with contextlib.suppress(processes.Overdue):
                        processes.wait_until(lambda: not missing(), 40, "data", alive=load.producer, pause=0.5)
                    equal(missing(), [], "the queries without data")
                with case("a collector gets the numbers of the page"):
                    collected(collector)
                fired = faults(server, cluster, disks, crowded)
    fired |= diskless_faults() | backup_faults() | service_faults() | link_faults() | jms_faults()
    with case("each alert has fired, except those of buses"):
        equal(sorted(fired), sorted(name for name in prometheus.alerts() if not name.startswith("Bus")), "alerts")


def dashboards(server, load):
    """Waits until each expression gives data, as some need a rate of what has just begun."""
    for title, expression in prometheus.dashboard_expressions():
        with case(f"dashboard {title}"):
            processes.wait_until(lambda: server.series(expression), 40, expression, alive=load.producer, pause=0.3)


def faults(server, cluster, disks, crowded):
    """Provokes one fault after the other; the names of the alerts that have fired."""
    fired = set()

    def fires(name, fault=lambda: None):
        with case(f"alert {name}"):
            fault()
            server.await_alert(name)
            fired.add(name)

    with case("no alert fires while all is well"):
        disk = shutil.disk_usage(cluster.nodes[0].data)
        expected = {"KafkaRunningOutOfSpace"} if disk.free < 0.15 * disk.total else set()
        try:
            processes.wait_until(lambda: server.firing() == expected, 30, "silence", pause=0.3)
        except processes.Overdue:
            equal(server.firing(), expected, "alerts that fire")
    with case("the lag of a share group comes from one node, also without members and without a replica there"):
        cluster.create_topic("jobs", [[3]] * 12, min_insync_replicas=1)
        stock.send(cluster, "jobs", stock.orders(60))
        queues.create(cluster, "idle", "jobs")
        lags = 'sum(kafka_consumergroup_lag{consumergroup="idle"}) == 60'
        ages = 'count(kafka_consumergroup_lag_seconds{consumergroup="idle"}) == 12'
        processes.wait_until(lambda: server.series(f"{lags} and {ages}"), 30, "the lag", pause=0.3)
    fires("DeadLetters", lambda: queues.reject(cluster, "idle", "jobs", 60))
    fires("ShareGroupNeedsAttention", lambda: stock.milena(cluster, "topic delete", "dlq.single"))
    with contextlib.closing(streams.Application(cluster, "counters")) as application:
        stock.milena(cluster, "topic delete", "words")
        fires("StreamsGroupNotReady", lambda: application.start("one"))
    third = cluster.brokers[2]
    fires("ScrapeProblem", third.kill)
    for name in ("FencedBrokers", "OfflinePartitions", "UnderReplicatedPartitions", "UnderMinIsrPartitionCount"):
        fires(name)
    # Only leaders report waits. Those of `orders` have too few replicas in sync until the third node is back.
    fires("PartitionNeedsAttention")
    fires("NodeRestarts", lambda: restart(server, third))
    fires("OfflineLogDirectoryCount", disks.lose)
    fires("KafkaRunningOutOfSpace", crowded.fill)
    fires("ConsumerGroupLag", lambda: lag(cluster))
    fires("AbnormalControllerState", cluster.controllers[0].kill)
    return fired


def diskless_faults():
    """The store of one node is missing for a while; the names of the alerts that have fired."""
    names, fired = ("DisklessStoreAway", "DisklessObjectsPileUp"), set()
    with (
        DisklessCluster(1) as cluster,
        prometheus.Prometheus({"milena": [cluster.broker(1).settings["milena.http.listener"]]}) as server,
    ):
        healthy = "milena_diskless_store_away + milena_diskless_collection_stopped == 0"
        is_silent = lambda: server.series(healthy) and server.firing().isdisjoint(names)
        cluster.diskless_topic("clicks", [[1]], min_insync_replicas=1)
        with case("no alert of diskless topics fires while the store works"):
            processes.wait_until(is_silent, 90, "silence", pause=0.3)
        moved = cluster.store.root.rename(cluster.scratch / "moved")
        cluster.send("clicks", 0, 1)
        for name in names:
            with case(f"alert {name}"):
                server.await_alert(name)
                fired.add(name)
        with case("the alerts of diskless topics end when the store works again"):
            moved.rename(cluster.store.root)
            processes.wait_until(is_silent, 90, "silence", pause=0.3)
    return fired


def service_faults() -> set[str]:
    """The services of a node fail one after the other; the names of the alerts that have fired."""
    names = {"ConnectorFailed", "RegistryFault", "ServiceDown", "CertificateExpires", "TeamNearsStorageLimit"}
    with Whole() as node, Secured("--days", "20") as old:
        page = processes.free_port()
        old.add("localhost", {"milena.http.listener": f"127.0.0.1:{page}", "milena.http.password": ""})
        addresses = node.start().addresses
        targets = [addresses[name].split("/")[2] for name in ("metrics", "registry", "connect")]
        with prometheus.Prometheus({"milena": targets, "milena-old": [f"127.0.0.1:{page}"]}) as server:
            with case("no alert of services fires while all is well"):
                is_well = lambda: len(server.series("milena_service_up == 1")) == 4 and server.firing().isdisjoint(names)
                processes.wait_until(is_well, 90, "silence", pause=0.3)
            with case("alert ConnectorFailed"):
                node.milena("produce", "broken", stdin=b"no JSON\n")
                node.attempt("connector", "create", "stuck", "connector.class=FileStreamSink", "file=out", "topics=broken")
                server.await_alert("ConnectorFailed")
            with case("alert TeamNearsStorageLimit"):
                node.milena("team", "create", "risk", "--storage", "100kB")
                node.milena("produce", "risk.scores", stdin=b"x" * 85_000 + b"\n")
                server.await_alert("TeamNearsStorageLimit")
            with case("alert RegistryFault"):
                node.milena("config", "set", "topic", "_schemas", "cleanup.policy=delete")
                server.await_alert("RegistryFault")
            with case("alert ServiceDown"):
                (worker,) = node.workers()
                os.kill(worker, signal.SIGSTOP)
                try:
                    server.await_alert("ServiceDown")
                finally:
                    os.kill(worker, signal.SIGCONT)
            with case("alert CertificateExpires"):
                old.start()
                server.await_alert("CertificateExpires")
            return names & server.fired


def jms_faults() -> set[str]:
    """A full queue, a loss and a dead letter; the alerts that have fired."""
    names = ("JmsQueueFull", "JmsDeadLetters", "JmsLostMessages")
    with served(brokers.Milena, {"queue.messages.max": 2}) as (_, amqp), Jvm() as jvm, jvm.session(amqp.url) as session:
        send(session, session.createQueue("orders"), 1)
        with prometheus.Prometheus({"milena": [f"127.0.0.1:{amqp.api_port}"]}) as server:
            with case("no alert of JMS fires while all is well"):
                processes.wait_until(lambda: server.series("milena_amqp_backlog == 1"), 90, "a scrape", pause=0.3)
                equal(server.firing() & {*names}, set(), "the alerts")
            causes = (
                lambda: send(session, session.createQueue("orders"), 2),
                lambda: send(session, session.createQueue("dlq.orders"), 1),
                lambda: amqp.milena("partition", "delete-records", "orders-0=1"),
            )
            for name, cause in zip(names, causes, strict=True):
                with case(f"alert {name}"):
                    cause()
                    server.await_alert(name)
            return {*names} & server.fired


def link_faults() -> set[str]:
    """A link that is slow with old records, has a failed mirror, and misses a late write; the alerts that have fired."""
    page = f"127.0.0.1:{processes.free_port()}"
    with brokers.Milena() as source, brokers.Milena(overrides={"milena.http.listener": page}) as target:
        for topic in ("gone", "moved", "slow"):
            wire.create_topic(source.port, topic, 1, {})
        link = Link(target).create(source)
        link.do("promote", "moved")
        with prometheus.Prometheus({"milena": [page]}) as server:
            with case("alert LinkLateWrites"):
                kcat.produce(source, "moved", [b"late"])
                server.await_alert("LinkLateWrites")
            with case("alert LinkProblem"):
                moves.milena(source, "topic", "delete", "gone")
                server.await_alert("LinkProblem")
            with case("alert LinkBehind"):
                link.do("pause")
                old = sample_files.batch(0, [(None, b"x" * 1000)], int(time.time() - 3600) * 1000)
                by_hand.Partition(source, "slow", has_zone=False).produce(*[old] * 100)
                link.do("alter", "-c", "bytes.per.second=1000")
                with target.away():
                    pass
                link.do("resume")
                server.await_alert("LinkBehind")
            return server.fired


def backup_faults() -> set[str]:
    """A node loses its store for a while, and then starts from an older disk; the names of the alerts that have fired."""
    fired = set()
    with (
        DisklessCluster(1, overrides={"milena.backup.topics": "*"}) as cluster,
        prometheus.Prometheus({"milena": [cluster.broker(1).settings["milena.http.listener"]]}) as server,
    ):
        node, healthy = cluster.broker(1), "milena_backup_unsaved_age_seconds + milena_backup_faults == 0"
        is_silent = lambda: server.series(healthy) and server.firing().isdisjoint(("BackupBehind", "BackupFault"))
        cluster.create_topic("orders", [[1]])
        cluster.write("orders", 0, 1)
        with case("no alert of backups fires when all records are saved"):
            moves.milena(cluster, "backup", "--require-all")
            processes.wait_until(is_silent, 90, "silence", pause=0.3)
        with case("alert BackupBehind"):
            moved = cluster.store.root.rename(cluster.scratch / "moved")
            cluster.write("orders", 1, 2)
            server.await_alert("BackupBehind", 180)
            fired.add("BackupBehind")
        with case("BackupBehind ends when the store works again"):
            moved.rename(cluster.store.root)
            processes.wait_until(is_silent, 90, "silence", pause=0.3)
        with case("alert BackupFault"):
            with node.away():
                older = shutil.copytree(node.data, node.scratch / "older")
            moves.milena(cluster, "backup")
            with node.away():
                shutil.rmtree(node.data)
                older.rename(node.data)
            server.await_alert("BackupFault")
            fired.add("BackupFault")
        with case("BackupFault ends when the older disk takes over"):
            moves.milena(cluster, "backup", "--take-over", "--yes")
            processes.wait_until(is_silent, 90, "silence", pause=0.3)
    return fired


def restart(server, node):
    """Three more starts, each of which Prometheus has seen."""
    for _ in range(3):
        node.start()
        started = time.time()
        seen = f'process_start_time_seconds{{instance="{node.page}"}} > {started - 60}'
        processes.wait_until(lambda: server.series(seen), 30, "the page of the node", pause=0.3)
        # Starts within one second have the same time.
        processes.wait_until(lambda: time.time() > started + 2, 10, "another second", pause=0.1)
        node.kill()
    node.start()


def lag(cluster):
    cluster.create_topic("late", [[1, 2]], min_insync_replicas=1)
    processes.run([python(), "-c", LATE, cluster.bootstrap], seconds=60)
    for broker in cluster.brokers:
        try:
            return wire.commit_offset(broker.port, "slow", "late", 0, 0, seconds=5)
        except processes.Overdue, ConnectionError:
            continue
    raise processes.Overdue("no broker takes the offset of the group")


def python():
    """The interpreter with librdkafka."""
    library = next(client for client in CLIENTS if client.name == "confluent-kafka")
    library.build()
    return str(library.built / "environment/bin/python")


def collected(collector):
    processes.wait_until(lambda: collector.requests, 30, "metrics at the collector", pause=0.1)
    path, kind, body = collector.requests[-1]
    equal((path, kind), ("/v1/metrics", "application/x-protobuf"), "path and type")
    collector.file.write_bytes(body)
    command = kafka.java("ReadMetrics", collector.file, classes=kafka.compiled("ReadMetrics"))
    lines = processes.run(command).decode().splitlines()
    for line in (
        "service.name=milena",
        "GAUGE kafka_server_replicamanager_partitioncount",
        "SUM kafka_server_brokertopicmetrics_bytesin_total",
        "HISTOGRAM milena_request_duration_seconds",
    ):
        true(line in lines, f"{line} in {lines[:20]}")


class Collector:
    """Takes what nodes send, as a collector of OpenTelemetry does."""

    def __init__(self):
        self.requests = requests = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                requests.append((self.path, self.headers["Content-Type"], body))
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.port = self.server.server_port

    def __enter__(self):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.file = self.scratch / "metrics"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
        brokers.discard(self.scratch)


class Watched(Cluster):
    """Three nodes whose pages are at known addresses."""

    def __init__(self, collector):
        super().__init__(("milena",) * 3, ())
        self.collector = collector
        for node in self.nodes:
            node.page = f"127.0.0.1:{processes.free_port()}"

    @property
    def pages(self):
        return [node.page for node in self.nodes]

    def settings_of(self, node):
        own = {
            "milena.http.listener": node.page,
            "milena.otlp.endpoint": f"http://127.0.0.1:{self.collector}",
            "milena.otlp.interval.ms": 1000,
        }
        return {**super().settings_of(node), **own}


class Disks(brokers.Milena):
    """A node with two data directories, of which one can be lost."""

    def __init__(self):
        super().__init__()
        self.page = f"127.0.0.1:{processes.free_port()}"
        self.directories = [self.scratch / name for name in ("first", "second")]
        self.overrides |= {"milena.http.listener": self.page, "log.dirs": ",".join(map(str, self.directories))}

    def lose(self):
        """Each directory gets partitions; then the one without the metadata log is removed."""
        kafka.tool("kafka-topics", SERVER, self.bootstrap, "--create", "--topic", "t", "--partitions", 4)
        # The node writes there, so a removal file by file could find new ones.
        shutil.rmtree(self.directories[1].rename(self.scratch / "removed"))


class Crowded(Small):
    """A node on a small disk."""

    def __init__(self):
        super().__init__()
        self.page = f"127.0.0.1:{processes.free_port()}"
        self.overrides |= {"milena.http.listener": self.page}


class Load:
    """Clients that write and read, some of them with a quota, and all of them with reports of their metrics."""

    def __init__(self, cluster):
        self.server = (SERVER, cluster.bootstrap)
        self.clients = []

    def __enter__(self):
        server = self.server
        kafka.tool("kafka-client-metrics", *server, "--alter", "--name", "all", "--metrics", "*", "--interval", 1000)
        limits = "producer_byte_rate=20000,consumer_byte_rate=2000"
        kafka.tool(
            "kafka-configs", *server, "--alter", "--entity-type", "clients", "--entity-name", "limited", "--add-config", limits
        )
        settings = ("--producer-props", f"bootstrap.servers={server[1]}", "acks=1", "client.id=limited")
        records = ("--topic", "orders", "--num-records", 100_000_000, "--throughput", 2000, "--record-size", 100)
        self.start("kafka-producer-perf-test", *records, *settings)
        self.start("kafka-verifiable-producer", *server, "--topic", "orders", "--throughput", 100, "--acks", 1)
        self.start("kafka-verifiable-consumer", *server, "--topic", "orders", "--group-id", "readers")
        slow = ("--topic", "orders", "--from-beginning", "--consumer-property", "client.id=limited")
        self.start("kafka-console-consumer", *server, *slow)
        return self

    def start(self, tool, *arguments):
        command = kafka.java(kafka.TOOLS[tool], *arguments)
        silent = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self.clients.append(processes.start(command, **silent))

    @property
    def producer(self):
        return self.clients[0]

    def __exit__(self, *_):
        for client in self.clients:
            processes.kill(client)
