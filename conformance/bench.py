#!/usr/bin/env python3
"""Measures Milena beside Apache Kafka on one machine in one run, and prints a table in Markdown.

    bench.py [--megabytes N] [--schemas N] [--rows N] [--events N] [--keys N] [--warm-seconds N] [--rounds N]
             [--size N] [--only milena|oracle] [MEASUREMENT ...]

A figure of CPU time for some work is that of the cheapest round. Rounds end after three in a row that are not 10 % cheaper than
those before, because a JVM compiles its bytecode for a long time. Both brokers are measured in this way. If 20 rounds are not
enough, a line after the table says so.

cpu         CPU-seconds of the broker process (user and system) for a gigabyte (10^9 bytes) produced by
            kafka-producer-perf-test (records of 1 KB, batches of 100 KB, acks=all, no compression) and consumed by
            kcat, in rounds of N megabytes
lz4         the same with records that the producer compresses to a third with lz4; a gigabyte is that before compression
tls         the same as `cpu` through TLS; and for a new connection with a whole handshake (RSA with 2,048 bits) and one request,
            in rounds of 2,000
produce, produce-lz4, produce-tls, consume, consume-lz4, consume-tls
            one figure of these three alone
librdkafka  CPU-seconds for a gigabyte that rdkafka_performance produces (records of 1 KB, acks=1, defaults otherwise), also with
            one record in each request, and through TLS in both directions; and those of a bare loop that only receives,
            decrypts and appends
cold        CPU-seconds and rate for N megabytes that kcat consumes after they were evicted from the page cache, with one
            partition and with eight
crowded     the 99th percentile of a producer's latency, alone and while 200 connections send single records to another partition
scaling     what Milena's memory, CPU and times grow by with partitions, connections, groups, nodes and bytes, at a usual size and
            at ten times that size (harness/costs/growth/slopes.py)
start       exec to the first answered Metadata request on a fresh directory, on disk and in memory (/dev/shm: without
            the time of fsync); resident memory when idle; size of the program
partitions  exec to a topic of 1,000 partitions all served, after a clean stop and after kill -9
groups      10,000 groups of one member on 2,500 connections, each with a heartbeat every 3 s: share of one core, resident memory
commits     CPU-seconds for a million commits of one offset by members of 8 groups, in rounds of 40,000
rebalance   one more member joins a group of 2,000: from its JoinGroup to the last answered SyncGroup
transactions  CPU of the broker process for a transaction of Java's producer that writes 10 records to 2 partitions, one after
            the other, every third aborted, in rounds of 5,000
list        guest instructions of a command that lists the names of 100 topics, `milena topic list` beside kafka-topics, each
            of its own broker, counted by valgrind's lackey; and its user and system time without valgrind
describe    the same for kafka-topics --describe: Milena's command beside Kafka's
cluster     three nodes of each, the first with the controller: CPU-seconds of all for a gigabyte produced with three replicas and
            acks=all, in rounds of N megabytes; CPU-seconds of a broker that was paused and copies a gigabyte that it missed,
            in rounds
replicated  Milena, which syncs, beside a warm Kafka, which does not, in a table of its own (harness/costs/replicated): three
            nodes, three replicas, 100 partitions, records of 1 KB, and the defaults of Java's producer. Its highest rate, and
            the brokers' CPU time for that, in turns of about 4 s and at most N megabytes; the peak memory of a node. Medians of
            three rounds (--rounds N), after Kafka has warmed up for 120 s (--warm-seconds N), and for an eighth of that with
            each later load. The next names are its parts, which share their clusters if they can
replicated-100    also the CPU time and the 99th percentile of the latency at 20 MB/s
replicated-6, replicated-1000
                  with so many partitions
replicated-group, replicated-keyed, replicated-lz4, replicated-tls, replicated-transactions, replicated-librdkafka
                  with kcat reading along in a group; with keys, and values of 100 bytes; with records that lz4 compresses to a
                  third; with TLS for the producer and for replication; with a commit every 100 ms; with rdkafka_performance
                  and acks=all
replicated-single with one node
replicated-behind the rate of kcat, which is N megabytes behind, while a producer writes 20 MB/s; the 99th percentile of that
                  producer's latency without and with it
idle        the nodes of `cluster`: CPU and memory with 3,000 partitions of three replicas that nobody uses
many        three nodes of each, all brokers and controllers: the time until 10,000 partitions of three replicas are served
            after the request that creates them, and after each node in turn was killed (kill -9); CPU and memory while nobody
            uses them
synced      three nodes as in `cluster`, with records in the page cache as in Kafka, and with records that are synced before they
            are acknowledged (Milena's default; Kafka's figures are the same in both rows): CPU-seconds of all for a gigabyte
            produced, the 50th and 99th percentile of the latency of 1,000 records a second, and the 99th percentile of the wait
            for a sync (fdatasync) of another file on the same disk meanwhile
moves       three nodes as in `cluster`: CPU-seconds of all for a gigabyte that moves to another broker, and to another directory,
            in rounds of N megabytes; the 99th percentile of the latency of 1,000 records a second before and during a move
tiers       one node with a server of S3 (needs `weed`): CPU-seconds, requests and bytes for a gigabyte that is copied there, and
            that is read from there, in rounds of N megabytes, with and without TLS; the time of a deletion; the latency of
            a producer meanwhile; the threads while consumers wait for S3; a start with 100,000 segments in the ledger
diskless    three brokers of Milena with a server of S3: CPU-seconds for a gigabyte and memory at 20 MB/s, for a local, a tiered
            and a diskless topic, in three rounds of N megabytes
newcomer    the time until a fourth broker of Milena serves its share of 1,000 diskless partitions, which have N megabytes
queues      a share group: CPU-seconds for a million records of 1 KB that 10 workers of Java accept, and their rate, in rounds of
            N megabytes; Milena's memory for 2,000 locks on each of 1,000 partitions, taken 100 at a time
failover    three brokers and three controllers of each, with Kafka's timeouts, and a producer of Java with acks=all: its longest
            pause for each of 20 kills (kill -9) of the leader that it writes to, and for as many clean restarts; and the time
            from the kill of the active controller until a topic can be created (--kills N: so many)
links       CPU-seconds for a gigabyte that a link, a follower and a warm MirrorMaker copy, in rounds of N/2 megabytes; the memory
            and the failover of a link with 1,000 partitions (harness/costs/replicated/link_costs.py)
chart       the memory of the default installation on Kubernetes, and a producer's longest pause in four upgrades; needs root
jms         CPU of `milena amqp` and its broker for a durable message, beside a warm Artemis in Kafka's column, both with fsync;
            the server's memory when idle, and with a backlog of ten million (harness/jms/costs.py)
acls        CPU of the broker process for a small request of a user who may do what it asks, with 1 and with 1,000 access rules
silent      memory for each of up to 5,000 connections to a listener with TLS and logins, whose clients send nothing, or nothing
            after the handshake; and the 99th percentile of another client's waits beside them, divided by the one without them
quota       the same for a client beside a consumer that asks for much more than its quota of 5 MB/s, whatever it is told
metrics     the share of metrics in the instructions of Milena's process while kcat produces and consumes 20,000 records of 1 KB
            (harness/costs/counts/metrics_costs.py; needs valgrind, and a program of `cargo build --profile bench-quick`)
console     the console of a node (harness/costs/console_costs.py): its memory while nobody looks; the time of its first page
            and of its list of topics with 10,000 topics and 1,000 groups; the speed of a search for a text; and the 99th
            percentile of a client's waits while somebody looks, divided by the one while nobody does
http        the HTTP API (harness/costs/http_costs.py): the CPU time of writing records of 1 KB, letters and JSON, beside that
            of `milena produce`, in alternating rounds of N/10 megabytes; the memory of an idle event stream
registry    the schema registry beside a warm Apicurio, in a table of its own (harness/costs/registry_costs.py): the CPU time of
            a GET by id and of registering a known schema, and the memory, with 10,000 schemas (--schemas N: so many); Milena's
            start with ten times as many
services    CPU and memory of an idle node, with and without the schema registry and the HTTP API; the start and the memory of
            `milena start --all` (harness/costs/connect/whole_costs.py)
validation  CPU-seconds for a gigabyte that kcat produces to topics with and without confluent.value.schema.validation: records
            of 100 B and 1 KB, plain and with lz4, in alternating rounds of N/10 megabytes (harness/costs/validation_costs.py)
clients     Milena's client library beside librdkafka: CPU-seconds (user and system) of a program that produces or consumes,
            for a gigabyte, and megabytes per second; in a table per broker (harness/costs/applications/client_load.py)
connect     the next six, in a table of their own: milena-connect beside Java's worker, each with a node of Milena
            (harness/costs/connect). --rows N is their amount, by default 10 million
connect-start     exec to a healthy worker
connect-idle      memory and CPU with 100 running connectors for files
connect-changes   PostgreSQL beside a warm Debezium: the worker's CPU time for an insert, in rounds of N/10 and at most 100,000;
                  the 99th percentile of the time from an insert to its append in the broker, at 500 transactions a second
connect-snapshot  time, CPU time and memory for a snapshot of N rows, beside a warm Debezium
connect-mysql     MySQL beside a warm Debezium: the most memory for a transaction of N/10 rows, and the CPU time for an insert
connect-lake      the rate at which one task and two tasks write N/5 records as Parquet
streams     the following, in a table of their own: milena-streams beside Kafka Streams with RocksDB, each with a node of Milena
            (harness/costs/streams_costs.py)
streams-q0 to -q5, -q7, -q8, -q11, -q20
                  CPU time for a record and peak memory of one of Nexmark's queries, in rounds of 500,000 events (--events N).
                  Java's last round begins after 120 s (--warm-seconds N), and the time of its compilers is not counted
streams-q1-once, streams-q20-once
                  the same with exactly once
streams-start     exec to the first result, without and with state
streams-restore   time, CPU time and memory for a restore of 10 million keys (--keys N)
streams-move      the pause of a task that moves to its standby
streams-calls     the rate of one task with 64 async calls of 50 ms at once
bus         the next five, in a table of their own (bus_costs.py and matching_costs.py in harness/costs/connect)
bus-matching      events of 1 KB that Milena's matcher and AWS's warm one match in a CPU second, with 10 and with 10,000 patterns
bus-rules         a worker's CPU time and the bytes that it reads for a routed event, with 10 and with 10,000 rules
bus-delivery      the time from publishing to a webhook, at 1,000 events a second
bus-isolation     the same for 99 webhooks, while another is well, down or slow
bus-idle          memory and CPU for 1,000 idle webhooks
test-clusters     the time until one node and three nodes of the Python package are ready, and that of a reset; ten Spring Boot
            test classes beside @EmbeddedKafka, in a table of its own
interfaces  CPU time of the commands, the HTTP APIs, the console and connectors with and without a schema, for 10,000 rows of
            real data (--size N) and for ten times as many, beside DuckDB and PostgreSQL's COPY; and of jobs that could grow
            faster than their size. The cheapest of three rounds (--rounds N), in a table of its own
            (harness/costs/growth/interfaces.py). The name of a row, such as interfaces-sql-insert, selects it, and the start
            of a name, such as interfaces-sql, selects all rows that have it
avro-java   the same for a source and a sink with Avro, beside a warm Java worker with Debezium and Apicurio's converter
"""

import argparse
import asyncio
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs import (
    cluster_costs,
    cold_reads,
    console_costs,
    crowded_partition,
    failovers,
    group_load,
    http_costs,
    many_partitions,
    move_costs,
    queue_costs,
    registry_costs,
    rounds,
    security_costs,
    streams_costs,
    throughput,
    validation_costs,
)
from harness.costs.applications import client_load, fixture_costs
from harness.costs.connect import (
    bus_costs,
    lake_costs,
    matching_costs,
    mysql_costs,
    postgres_costs,
    stage,
    whole_costs,
    worker_costs,
)
from harness.costs.counts import metrics_costs
from harness.costs.floors import librdkafka_costs, tls_floor
from harness.costs.growth import interfaces, slopes
from harness.costs.replicated import chart_costs, comparison, link_costs
from harness.costs.stores import diskless_costs, tier_costs
from harness.jms import costs as jms_costs
from harness.nodes import brokers, kafka
from harness.rules import judges

MEASUREMENTS = [
    *("cpu", "lz4", "tls", "start", "partitions", "groups", "commits", "rebalance", "transactions", "list", "describe"),
    *("cluster", "idle", "many", "moves", "tiers", "diskless", "newcomer", "queues", "librdkafka", "cold", "crowded", "scaling"),
    *(
        "failover",
        "links",
        "chart",
        "jms",
        "synced",
        "replicated",
        "acls",
        "silent",
        "quota",
        "metrics",
        "console",
        "http",
        "registry",
        "services",
        "validation",
        "clients",
        "connect",
        "streams",
        "bus",
        "test-clusters",
        "interfaces",
        "avro-java",
    ),
]
BUS = ["bus-matching", *bus_costs.PARTS]
# The figures of cpu, lz4 and tls one by one: the kind of load and the verb.
SINGLE = {verb if kind == "plain" else f"{verb}-{kind}": (kind, verb) for verb in throughput.VERBS for kind in throughput.KINDS}
CONNECT: dict[str, Callable[[stage.Stage, int], Iterator[throughput.Figure]]] = {
    "connect-start": worker_costs.start,
    "connect-idle": worker_costs.idle,
    "connect-changes": postgres_costs.changes,
    "connect-snapshot": postgres_costs.snapshot,
    "connect-mysql": mysql_costs.changes,
    "connect-lake": lake_costs.parallel,
}
PARTITIONS = 1000
GROUPS = 10_000
# A node that may open 20,000 files accepts about 3,700 connections of clients.
GROUP_CONNECTIONS = 2_500
HEARTBEAT_SECONDS = 3
MEMBERS = 2_000
TRANSACTIONS = 5_000
TRANSACTION_RECORDS, TRANSACTION_PARTITIONS = 10, 2
LISTED_TOPICS = 100
# Under valgrind everything takes fifty times as long.
LONG_TIMEOUTS = {
    "default.api.timeout.ms": 1_200_000,
    "request.timeout.ms": 600_000,
    "socket.connection.setup.timeout.ms": 600_000,
    "socket.connection.setup.timeout.max.ms": 600_000,
}


def cpu(kind, megabytes):
    """What records cost."""
    yield from throughput.measured(kind, "plain", throughput.VERBS, megabytes)


def lz4(kind, megabytes):
    """What compressed records cost."""
    yield from throughput.measured(kind, "lz4", throughput.VERBS, megabytes)


def tls(kind, megabytes):
    """What encryption costs."""
    yield from throughput.measured(kind, "tls", throughput.VERBS, megabytes)
    yield from security_costs.handshakes(kind)


def librdkafka(kind: type[brokers.Node], megabytes: int) -> Iterator[throughput.Figure]:
    """What the requests of librdkafka cost."""
    yield from librdkafka_costs.measured(kind, megabytes)
    if kind is brokers.Milena:
        yield from tls_floor.measured(megabytes)


def cold(kind: type[brokers.Node], megabytes: int) -> Iterator[throughput.Figure]:
    """What records cost that come from the disk."""
    yield from cold_reads.measured(kind, megabytes)


def crowded(kind: type[brokers.Node], _: int) -> Iterator[throughput.Figure]:
    """What a crowded partition costs the others."""
    yield from crowded_partition.measured(kind)


def scaling(kind: type[brokers.Node], _: int) -> Iterator[throughput.Figure]:
    """What grows with the size of a cluster."""
    if kind is brokers.Milena:
        yield from slopes.measured()


def produce(cluster, topic, records):
    """Writes records to a cluster."""
    throughput.Load(cluster).produce(topic, records)


def acls(kind, _):
    """What access rules cost."""
    yield from security_costs.acls(kind)


def silent(kind, _):
    """What clients without a name cost."""
    yield from security_costs.silent(kind)


def quota(kind, _):
    """What a client above its quota costs others."""
    yield from security_costs.quota(kind)


def metrics(kind, _):
    """What it costs a node to measure itself."""
    if kind is brokers.Milena:
        yield from metrics_costs.measured()


def console(kind: type[brokers.Node], _: int) -> Iterator[console_costs.Figure]:
    """What the console costs."""
    if kind is brokers.Milena:
        yield from console_costs.measured()


def http(kind: type[brokers.Node], megabytes: int) -> Iterator[http_costs.Figure]:
    """What the HTTP API costs."""
    if kind is brokers.Milena:
        yield from http_costs.measured(megabytes / 10)


def services(kind: type[brokers.Node], _: int) -> Iterator[throughput.Figure]:
    """What the services cost while nobody uses them."""
    if kind is brokers.Milena:
        yield from registry_costs.idle()
        yield from whole_costs.measured()


def validation(kind: type[brokers.Node], megabytes: int) -> Iterator[throughput.Figure]:
    """What the check of schema ids costs."""
    if kind is brokers.Milena:
        yield from validation_costs.measured(megabytes / 10)


def links(kind: type[brokers.Node], megabytes: int) -> Iterator[throughput.Figure]:
    """What a link to another cluster costs."""
    if kind is brokers.Milena:
        yield from link_costs.measured(megabytes // 2)


def chart(kind: type[brokers.Node], _: int) -> Iterator[throughput.Figure]:
    """What an installation on Kubernetes costs."""
    if kind is brokers.Milena:
        yield from chart_costs.measured()


def jms(kind: type[brokers.Node], _: int) -> Iterator[throughput.Figure]:
    """What JMS costs."""
    yield from jms_costs.measured(kind)


def cluster(kind, megabytes):
    """What replication costs."""
    records = megabytes * 1_000_000 // throughput.RECORD_BYTES
    yield from cluster_costs.measured(kind_name(kind), records, records * throughput.RECORD_BYTES / 1e9, produce)


def idle(kind: type[brokers.Node], _: int) -> Iterator[cluster_costs.Figure]:
    """What replicas cost that nobody uses."""
    yield from cluster_costs.idle(kind_name(kind))


def moves(kind, megabytes):
    """What moves cost."""
    records = megabytes * 1_000_000 // throughput.RECORD_BYTES
    yield from move_costs.measured(kind_name(kind), records, records * throughput.RECORD_BYTES / 1e9, produce)


def tiers(kind: type[brokers.Node], megabytes: int) -> Iterator[cluster_costs.Figure]:
    """What tiered storage costs."""
    yield from tier_costs.measured(kind_name(kind), megabytes * 1_000_000 // throughput.RECORD_BYTES)


def queues(kind: type[brokers.Node], megabytes: int) -> Iterator[cluster_costs.Figure]:
    """What share groups cost."""
    yield from queue_costs.measured(kind, megabytes * 1_000_000 // throughput.RECORD_BYTES)


def failover(kind, _):
    """What a node that ends costs clients."""
    yield from failovers.measured(kind_name(kind), failovers.kills)


def many(kind, _):
    """What 10,000 partitions cost a cluster."""
    yield from many_partitions.measured(kind_name(kind))


def kind_name(kind):
    """The name of a kind of nodes, as clusters have it."""
    return next(name for name, known in brokers.KINDS.items() if known is kind)


def synced(kind, megabytes):
    """What it costs to sync before records are acknowledged."""
    records = megabytes * 1_000_000 // throughput.RECORD_BYTES
    yield from cluster_costs.synced(kind_name(kind), records, records * throughput.RECORD_BYTES / 1e9, produce)


def start(kind, _):
    """Time to ready, idle memory, program size."""
    repetitions = 9 if kind is brokers.Milena else 3
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        in_memory = [started(kind, pathlib.Path(memory) / str(run)) for run in range(repetitions)]
    on_disk = [started(kind, None) for _ in range(repetitions)]
    yield "start with an empty directory on disk", statistics.median(time for time, _ in on_disk) * 1000, "ms"
    yield "start with an empty directory in memory", statistics.median(time for time, _ in in_memory) * 1000, "ms"
    yield "memory when idle", statistics.median(memory for _, memory in on_disk), "MB"
    yield "size of the program", program_megabytes(kind), "MB"


def started(kind, data):
    """Seconds from exec to ready on a fresh directory, and megabytes resident two seconds later."""
    node = kind(data=data)
    try:
        node.prepare()
        seconds = timed_start(node, lambda: wire.brokers_known(node.port) > 0)
        time.sleep(2)
        return seconds, processes.resident_megabytes(node.pid)
    finally:
        node.close()


def timed_start(node, ready):
    """Seconds from exec until the node is ready as the condition says."""
    begun = time.monotonic()
    node.spawn(node.command())
    processes.wait_until(ready, 180, f"{node.name} ready", alive=node.process)
    return time.monotonic() - begun


def program_megabytes(kind):
    if kind is brokers.Milena:
        return pathlib.Path(brokers.Milena.binary()).stat().st_size / 1e6
    return sum(jar.stat().st_size for jar in kafka.jars().iterdir()) / 1e6


def partitions(kind, _):
    """Seconds until 1,000 partitions are served again."""
    with kind() as node:
        server = ("--bootstrap-server", node.bootstrap)
        kafka.tool("kafka-topics", *server, "--create", "--topic", "many", "--partitions", PARTITIONS)
        served = lambda: wire.partitions_served(node.port, "many", PARTITIONS) == PARTITIONS
        for title, end in (("a clean stop", node.stop), ("kill -9", node.kill)):
            processes.wait_until(served, 60, "all partitions served")
            kcat.produce(node, "many", [b"%d" % number for number in range(20 * PARTITIONS)], "-p", -1)
            end()
            yield f"restart with {PARTITIONS:,} partitions after {title}", timed_start(node, served), "s"


def groups(kind, _):
    """What thousands of idle groups cost."""
    with kind() as node:
        yield from asyncio.run(heartbeats(node))


async def heartbeats(node):
    members = await group_load.sharing(node.port, GROUPS, GROUP_CONNECTIONS)
    group_load.beat(members, HEARTBEAT_SECONDS, rounds=2)
    before = processes.cpu_seconds(node.pid)
    rounds = 10
    group_load.beat(members, HEARTBEAT_SECONDS, rounds)
    share = (processes.cpu_seconds(node.pid) - before) / (rounds * HEARTBEAT_SECONDS)
    yielded = [
        (f"share of one core for heartbeats of {GROUPS:,} groups", share * 100, "%"),
        (f"memory with {GROUPS:,} groups", processes.resident_megabytes(node.pid), "MB"),
    ]
    group_load.close(members)
    return yielded


def commits(kind, _):
    """CPU of committing offsets one by one."""
    with kind() as node, asyncio.Runner() as runner:
        kafka.tool("kafka-topics", "--bootstrap-server", node.bootstrap, "--create", "--topic", "load", "--partitions", 1)
        members = runner.run(group_load.committing(node.port))
        title = "CPU time for 1,000,000 offset commits"
        commit = lambda number: runner.run(group_load.committed(members, number * group_load.COMMITS))
        cost = lambda number: processes.cpu_spent(node.pid, lambda: commit(number)) * 1_000_000 / group_load.COMMITS
        yield title, rounds.cheapest(f"{node.name}: {title}", cost), "s"
        group_load.close(members)


def rebalance(kind, _):
    """A large group takes one more member."""
    with kind() as node:
        seconds = asyncio.run(rebalanced(node))
        yield f"rebalance when a member joins a group of {MEMBERS:,}", seconds, "s"


async def rebalanced(node):
    members = await group_load.connected(node.port, ["large"] * (MEMBERS + 1))
    await group_load.coordinator_ready(members[0])
    newcomer = members.pop()
    await group_load.stable(members)
    begun = time.monotonic()
    joining = asyncio.ensure_future(newcomer.join())

    async def follow(member):
        while not await member.heartbeat():
            await asyncio.sleep(0.01)
        await member.join()
        await member.sync()

    await asyncio.gather(*(follow(member) for member in members))
    await joining
    await newcomer.sync()
    seconds = time.monotonic() - begun
    group_load.close([*members, newcomer])
    return seconds


def transactions(kind, _):
    """CPU of small transactions."""
    with kind() as node:
        wire.create_topic(node.port, "load", TRANSACTION_PARTITIONS, {})
        load = (node.bootstrap, "load", TRANSACTION_PARTITIONS, TRANSACTIONS, TRANSACTION_RECORDS)
        command = kafka.java("TransactionWriter", *load, classes=kafka.compiled("TransactionWriter"))
        write = lambda: processes.run(command, seconds=600)
        title = "CPU time per transaction"
        cost = lambda _: processes.cpu_spent(node.pid, write) * 1000 / TRANSACTIONS
        yield title, rounds.cheapest(f"{node.name}: {title}", cost), "ms"


def list(kind, _):
    """What it costs to ask for the names of topics."""
    return command_costs(kind, "list", listing)


def describe(kind, _):
    """What kafka-topics --describe costs, as Milena's command and as Kafka's."""
    return command_costs(kind, "describe", lambda kind, node: kafka_topics(kind, node, "--describe"))


def command_costs(kind, verb, command_of):
    """The instructions and the time of a command that prints the names of all topics."""
    with kind() as node:
        for number in range(LISTED_TOPICS):
            kcat.produce(node, f"topic-{number:03}", [b"x"])
        command = command_of(kind, node)
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        names = processes.run(command).split()
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        if len({name for name in names if name.startswith(b"topic-")}) != LISTED_TOPICS:
            raise SystemExit(f"{node.name}: topics are missing in {names}")
        seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
        counted = [
            "valgrind",
            "--tool=lackey",
            "--basic-counts=yes",
            "--smc-check=all-non-file",
            f"--log-file={node.scratch}/lackey",
        ]
        processes.run([*counted, *command], seconds=1_800)
        told = (node.scratch / "lackey").read_text()
        instructions = int(checks.search(r"guest instrs:\s+([\d,]+)", told).group(1).replace(",", ""))
        yield f"instructions to {verb} {LISTED_TOPICS} topics", instructions / 1e6, "million"
        yield f"CPU time to {verb} {LISTED_TOPICS} topics", seconds * 1000, "ms"


def listing(kind, node):
    """The command that lists topics, by their names alone."""
    if kind is brokers.Milena:
        return [node.binary(), "topic", "list", "-b", node.bootstrap, "-o", "name", "--timeout", "10m"]
    return kafka_topics(kind, node, "--list")


def kafka_topics(kind, node, action):
    """The command kafka-topics of this kind of node."""
    settings_file = node.scratch / "timeouts.properties"
    settings_file.write_text("".join(f"{key}={value}\n" for key, value in LONG_TIMEOUTS.items()))
    options = ["--bootstrap-server", node.bootstrap, "--command-config", str(settings_file), action]
    return (
        [node.binary(), "kafka", "topics", *options]
        if kind is brokers.Milena
        else kafka.java(kafka.TOOLS["kafka-topics"], *options)
    )


def clients(name, megabytes):
    """Both client libraries at the same broker."""
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    with brokers.KINDS[name](overrides={"num.partitions": client_load.PARTITIONS}) as node:
        for library, title, figure, unit in client_load.measured(node, megabytes):
            print(f"{name}: {library}: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
            rows.setdefault(f"{title} ({name})", (unit, {}))[1][library] = figure
    table(rows, client_load.LIBRARIES)


def registry(kinds: Iterable[str], schemas: int) -> None:
    """Kafka has no schema registry, so Apicurio takes its place."""
    registries = {"milena": ("milena", registry_costs.of_milena), "oracle": ("apicurio", registry_costs.of_apicurio)}
    chosen = dict(registries[kind] for kind in kinds)
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    for name, measured in chosen.items():
        for title, figure, unit in measured(schemas):
            print(f"{name}: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
            rows.setdefault(title, (unit, {}))[1][name] = figure
    table(rows, [*chosen])


def diskless(megabytes: int) -> None:
    """Kafka has no diskless topics, so Milena's other modes take its place."""
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    for mode, (title, figure, unit) in diskless_costs.measured(megabytes):
        rows.setdefault(title, (unit, {}))[1][mode] = figure
    table(rows, [*diskless_costs.MODES])


def newcomer(kind, megabytes):
    """Kafka has no diskless topics."""
    if kind is brokers.Milena:
        yield from diskless_costs.joining(megabytes)


def connect(kinds: Sequence[str], parts: Iterable[str], amount: int) -> None:
    """Each part has new workers, one after the other."""
    chosen = {name: worker for kind, name, worker in stage.KINDS if kind in kinds}
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    for part in parts:
        for name, worker in chosen.items():
            if part == "connect-lake" and worker is stage.Java:
                continue
            with stage.started(worker, "debezium-mysql" if part == "connect-mysql" else "") as started:
                for title, figure, unit in CONNECT[part](started, amount):
                    print(f"{name}: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
                    rows.setdefault(title, (unit, {}))[1][name] = figure
    table(rows, [*chosen])


def streams(kinds: Iterable[str], parts: Iterable[str], amounts: streams_costs.Amounts) -> None:
    """The languages take turns, so that the figures of a row are from the same minute."""
    languages = [streams_costs.LANGUAGES[kind] for kind in kinds]
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    for part in parts:
        for name in languages:
            for title, figure, unit in streams_costs.measured(part, name, amounts):
                print(f"{name}: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
                rows.setdefault(title, (unit, {}))[1][name] = figure
    table(rows, languages)


def bus(kinds: Sequence[str], parts: Iterable[str]) -> None:
    """Only matching has a rival."""
    matchers = {"milena": ("milena", judges.rust), "oracle": ("event-ruler", judges.java)}
    chosen = dict(matchers[kind] for kind in kinds)
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    for part in parts:
        for name, judge in chosen.items():
            if part in bus_costs.PARTS and name != "milena":
                continue
            for title, figure, unit in bus_costs.PARTS[part]() if part in bus_costs.PARTS else matching_costs.measured(judge()):
                print(f"{name}: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
                rows.setdefault(title, (unit, {}))[1][name] = figure
    table(rows, [*chosen])


def columns(figures: Iterable[tuple[str, throughput.Figure]]) -> None:
    """A table of figures that each name their column."""
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    for name, (title, figure, unit) in figures:
        rows.setdefault(title, (unit, {}))[1][name] = figure
    table(rows, [*dict.fromkeys(name for _, cells in rows.values() for name in cells)])


def table(rows, names):
    """Measured figures side by side, with the ratio of the first to the second."""
    print(f"\n| measured | {' | '.join(names)} |{' ratio |' if len(names) == 2 else ''}")
    print("|---|" + "---:|" * (len(names) + (len(names) == 2)))
    for title, (unit, figures) in rows.items():
        words = lambda figure: f"{figure:.3g} {unit}" if figure < 1000 else f"{figure:,.0f} {unit}"
        cells = [words(figures[name]) if name in figures else "" for name in names]
        if len(names) == 2 and len(figures) < 2:
            cells.append("")
        elif len(names) == 2:
            cells.append(f"{figures[names[0]] / figures[names[1]]:.2g}")
        print(f"| {title} | {' | '.join(cells)} |")


def figures_of(measurement, kind, megabytes):
    """Titles, figures and units of a measurement of one broker."""
    if measurement in SINGLE:
        load, verb = SINGLE[measurement]
        return throughput.measured(kind, load, (verb,), megabytes)
    return globals()[measurement](kind, megabytes)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=1000)
    parser.add_argument("--kills", type=int, default=failovers.kills)
    parser.add_argument("--schemas", type=int, default=registry_costs.SCHEMAS)
    parser.add_argument("--rows", type=int, default=postgres_costs.ROWS)
    for amount, default in streams_costs.Amounts()._asdict().items():
        parser.add_argument(f"--{amount.replace('_', '-')}", type=int, default=default)
    parser.add_argument("--size", type=int, default=interfaces.SIZE)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", choices=sorted(brokers.KINDS))
    known = [*MEASUREMENTS, *SINGLE, *CONNECT, *streams_costs.PARTS, *BUS, *comparison.PARTS, *interfaces.NAMES]
    parser.add_argument("measurements", nargs="*", metavar="MEASUREMENT", help=f"of: {', '.join(dict.fromkeys(known))}")
    options = parser.parse_args()
    if unknown := set(options.measurements) - set(known):
        parser.error(f"no such measurement: {', '.join(unknown)}")
    if options.size < interfaces.SIZE_MIN:
        parser.error(f"--size must be at least {interfaces.SIZE_MIN}")
    failovers.kills = options.kills
    names = [options.only] if options.only else ["milena", "oracle"]
    # As Kafka's own scripts start it.
    brokers.Oracle.jvm = ["-Xmx1G", "-Xms1G", "-XX:+UseG1GC"]
    rows: dict[str, tuple[str, dict[str, float]]] = {}
    asked = options.measurements or MEASUREMENTS
    if parts := [part for part in comparison.PARTS if part in asked or "replicated" in asked]:
        columns(comparison.measured(names, parts, options.megabytes, options.rounds, options.warm_seconds))
    for measurement in (name for name in asked if name not in ["replicated", *parts, *interfaces.NAMES]):
        if measurement == "connect" or measurement in CONNECT:
            connect(names, CONNECT if measurement == "connect" else [measurement], options.rows)
            continue
        if measurement == "streams" or measurement in streams_costs.PARTS:
            amounts = streams_costs.Amounts(options.events, options.keys, options.warm_seconds)
            streams(names, streams_costs.PARTS if measurement == "streams" else [measurement], amounts)
            continue
        if measurement == "bus" or measurement in BUS:
            bus(names, BUS if measurement == "bus" else [measurement])
            continue
        if measurement == "diskless":
            if "milena" in names:
                diskless(options.megabytes)
            continue
        if measurement == "test-clusters":
            if "milena" in names:
                fixture_costs.report(options.rounds)
            continue
        if measurement == "registry":
            registry(names, options.schemas)
            continue
        for name in names:
            if measurement == "clients":
                clients(name, options.megabytes)
                continue
            for title, figure, unit in figures_of(measurement, brokers.KINDS[name], options.megabytes):
                print(f"{name}: {title}: {figure:.3f} {unit}", file=sys.stderr, flush=True)
                rows.setdefault(title, (unit, {}))[1][name] = figure
    if rows:
        table(rows, names)
    failed = interfaces.report(interfaces.chosen(asked, names), options.size, options.rounds)
    for line in rounds.unsteady:
        print(f"\n{line}")
    if failed:
        sys.exit(f"not measured: {', '.join(failed)}")


if __name__ == "__main__":
    try:
        main()
    except (processes.Overdue, subprocess.SubprocessError) as failure:
        sys.exit(f"not measured: {failure}")
