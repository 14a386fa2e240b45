"""The teams of docs/teams.md in a secured cluster of three nodes, with Java's clients and tools and with librdkafka."""

import contextlib
import json
import secrets
import shlex
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness import processes
from harness.checks import case, equal, guaranteed, search, true
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Member
from harness.nodes.secured_clusters import CLIENTS, MECHANISMS, USERS, SecuredCluster
from harness.scenes import play
from harness.security import protection

MILENA_ONLY = "Kafka has no teams"
SECONDS = 90
RATE = 1_000_000
RECORD = b"x" * 990
PASSWORDS = {user: secrets.token_hex() for user in ("ann", "bob")}


class Shared(SecuredCluster):
    """Members also have PLAIN passwords, because Kafka 4 rejects the SCRAM nonce of Debian's librdkafka."""

    def settings_of(self, node: Member) -> dict[str, object]:
        return {**super().settings_of(node), **protection.logins(CLIENTS, MECHANISMS, USERS | PASSWORDS, own="node")}


class Tenants:
    """Runs commands and clients as the administrator or as a member."""

    def __init__(self, cluster: SecuredCluster):
        self.cluster = cluster

    def settings(self, user: str) -> str:
        return str(self.cluster.scratch / f"{user}.properties")

    def attempt(self, line: str, user: str = "admin") -> tuple[int, str]:
        words = [*shlex.split(line), "-b", self.servers(), "--command-config", self.settings(user)]
        done = processes.finish(["env", "-C", self.cluster.scratch, brokers.Milena.binary(), *words], seconds=SECONDS)
        return done.returncode, (done.stdout if done.returncode == 0 else done.stderr).decode()

    def milena(self, line: str, user: str = "admin") -> str:
        code, text = self.attempt(line, user)
        true(code == 0, f"milena {line}: {text}")
        return text

    def rows(self, line: str, user: str = "admin") -> dict[str, Any]:
        return {row["name"]: row for row in json.loads(self.milena(f"{line} -o json", user))}

    def servers(self) -> str:
        return ",".join(node.bootstrap for node in self.cluster.asked)

    def java(self, user: str, tool: str, line: str, stdin: bytes | None = None) -> str:
        """All that one of Kafka's commands prints."""
        words = ["--bootstrap-server", self.servers(), "--command-config", self.settings(user), *shlex.split(line)]
        return kafka.finish(tool, *words, stdin=stdin, seconds=SECONDS)[1]

    def kcat(self, user: str, line: str) -> list[str]:
        settings = {
            "security.protocol": "sasl_ssl",
            "ssl.ca.location": self.cluster.authority.certificate,
            "sasl.mechanism": "PLAIN",
            "sasl.username": user,
            "sasl.password": PASSWORDS[user],
        }
        return ["kcat", "-b", self.servers(), *(f"-X{key}={value}" for key, value in settings.items()), *shlex.split(line)]

    def librdkafka(self, user: str, line: str, stdin: bytes | None = None) -> str:
        done = processes.finish(self.kcat(user, line), stdin=stdin, seconds=SECONDS)
        return (done.stdout + done.stderr).decode()

    def topic(self, name: str, partitions: int, user: str = "ann") -> None:
        self.milena(f"topic create {name} --partitions {partitions}", user)
        self.await_brokers()

    def await_brokers(self) -> None:
        """A change that a broker forwards returns when that broker has applied everything before it."""
        for node in self.cluster.asked:
            words = ["topic", "create", "unused", "--dry-run", "-b", node.bootstrap, "--command-config", self.settings("admin")]
            processes.finish([brokers.Milena.binary(), *words], seconds=SECONDS)

    def records(self, topic: str, partitions: int) -> int:
        ends = [node.end_offsets(topic, partitions) for node in self.cluster.asked]
        return sum(max(of_partition) for of_partition in zip(*ends))


def run(world: Any) -> None:
    with case("the page creates two teams"), Shared(["milena"] * 3, (), combined=3) as cluster:
        tenants = Tenants(cluster)
        page = (brokers.ROOT / "docs/teams.md").read_text()
        for line in search(r"(?s)## Create teams\s+```sh\n(.*?)```", page)[1].splitlines():
            tenants.milena(line.removeprefix("milena "))
        tenants.await_brokers()
        play([ownership, sharing, topic_limits, storage, usage, short_connections, write_rate, read_rate], tenants)


def ownership(tenants: Tenants) -> None:
    """a member uses topics, groups and transactions of its prefix, and sees nothing of another team"""
    search("Created topic", tenants.java("ann", "kafka-topics", "--create --topic risk.own --partitions 3"))
    tenants.await_brokers()
    tenants.librdkafka("ann", "-P -t risk.own -X transactional.id=risk.loader", b"a\nb\n")
    read = tenants.java("ann", "kafka-console-consumer", "--topic risk.own --group risk.app --from-beginning --max-messages 2")
    search("total of 2 messages", read)
    search(
        "Authorization failed",
        tenants.java("bob", "kafka-topics", "--create --topic risk.other").replace("not allowed", "Authorization failed"),
    )
    search("Topic authorization failed", tenants.librdkafka("bob", "-C -e -t risk.own"))
    true("risk." not in tenants.java("bob", "kafka-topics", "--list"), "bob lists a topic of risk")
    equal(list(tenants.rows("team list", "bob")), ["shop"], "the teams that bob sees")
    true("risk" not in tenants.milena("usage --by topic", "bob"), "bob sees the usage of risk")
    acls = tenants.java("admin", "kafka-acls", "--list --principal User:ann")
    search(r"resourceType=TOPIC, name=risk\., patternType=PREFIXED", acls)
    removal = tenants.java("admin", "kafka-acls", "--remove --force --topic risk. --resource-pattern-type prefixed")
    search("follows from team risk", removal)


def sharing(tenants: Tenants) -> None:
    """a shared topic can be read but not written by the other team, until it is unshared"""
    tenants.topic("risk.shared", 1)
    tenants.librdkafka("ann", "-P -t risk.shared", b"score\n")
    true(tenants.attempt("team share risk.shared --with shop", "bob")[0] != 0, "bob shares a topic of risk")
    tenants.milena("team share risk.shared --with shop", "ann")
    tenants.await_brokers()
    search("score", tenants.librdkafka("bob", "-G shop.reader -X auto.offset.reset=earliest -c 1 risk.shared"))
    search("Topic authorization failed", tenants.librdkafka("bob", "-P -t risk.shared", b"forged\n"))
    tenants.milena("team unshare risk.shared --with shop", "ann")
    tenants.await_brokers()
    search("Topic authorization failed", tenants.librdkafka("bob", "-C -e -t risk.shared"))


def topic_limits(tenants: Tenants) -> None:
    """Java's tools are told the limit on partitions, replication and retention"""
    tenants.milena("team set shop --min-replication 3")
    tenants.topic("shop.orders", 2, "bob")
    for tool, line, limit in [
        ("kafka-topics", "--create --topic shop.wide --partitions 49", "partitions of team shop is 50"),
        ("kafka-topics", "--alter --topic shop.orders --partitions 51", "partitions of team shop is 50"),
        ("kafka-topics", "--create --topic shop.thin --replication-factor 1", "min-replication of team shop is 3"),
        ("kafka-configs", "--alter --topic shop.orders --add-config retention.ms=-1", "max-retention of team shop is 30d"),
    ]:
        search(f"the limit {limit}", tenants.java("bob", tool, line))


def storage(tenants: Tenants) -> None:
    """at the storage limit records are rejected, offsets are still committed, and deleting a topic makes room"""
    tenants.milena("team create logs --members ann --storage 3MB")
    tenants.topic("logs.a", 6)
    tenants.topic("logs.b", 1)
    lines = (RECORD + b"\n") * 6_000
    sent = tenants.librdkafka("ann", "-P -t logs.a -X batch.size=20000 -X sticky.partitioning.linger.ms=0", lines)
    search("Policy violation", sent)
    stored = tenants.rows("team list", "ann")["logs"]["stored_bytes"]
    guaranteed(2_900_000 <= stored <= 3_060_000, True, f"{stored} bytes are stored")
    search(
        "the limit storage of team logs is 3MB",
        tenants.java("ann", "kafka-console-producer", "--topic logs.b", b"y" * 200_000 + b"\n"),
    )
    search("team.storage-limit", tenants.milena("why partition logs.a-0", "ann"))
    search(r"teams .* storage limit[^$]*team logs", " ".join(doctor(tenants).split()))
    tenants.librdkafka("ann", "-G logs.reader -X auto.offset.reset=earliest -c 10 logs.a")
    search(r"logs\.a", tenants.java("ann", "kafka-consumer-groups", "--describe --group logs.reader"))
    tenants.milena("topic delete logs.a --yes", "ann")
    until(lambda: not tenants.librdkafka("ann", "-P -t logs.b", b"y" * 200_000 + b"\n"), "room for a record")


def doctor(tenants: Tenants) -> str:
    words = ["doctor", "-b", tenants.servers(), "--command-config", tenants.settings("admin")]
    return processes.finish([brokers.Milena.binary(), *words], seconds=SECONDS).stdout.decode()


def usage(tenants: Tenants) -> None:
    """usage equals the bytes in the log, names idle topics, and survives a restart of every node"""
    tenants.topic("risk.idle", 1)
    tenants.topic("risk.counted", 3)
    tenants.milena("usage")
    created = time.monotonic()
    tenants.java("ann", "kafka-console-producer", "--topic risk.counted", (RECORD + b"\n") * 500)
    tenants.librdkafka("ann", "-C -e -q -t risk.counted")
    size = sum(len(tenants.cluster.brokers[0].batches("risk.counted", index)) for index in range(3))
    counted = lambda: [tenants.rows("usage --by topic")["risk.counted"][key] for key in ("written_bytes", "read_bytes")]
    idle = tenants.rows(f"usage --idle {int((time.monotonic() - created) * 1000) - 300}ms")
    equal(("risk.idle" in idle, "risk.counted" in idle), (True, False), "which topics are idle")
    search("history", tenants.attempt("usage --idle 30d")[1])
    before = counted()
    for node in tenants.cluster.brokers:
        node.stop()
        size = max(size, sum(len(node.batches("risk.counted", index)) for index in range(3)))
        node.start()
        until(lambda: tenants.attempt(f"cluster can-restart {node.node_id % 3 + 1}")[0] == 0, "all replicas in sync")
    guaranteed([before, counted()], [[size, size]] * 2, "the bytes written and read, before and after the restarts")


def short_connections(tenants: Tenants) -> None:
    """producers that write once and disconnect cannot exceed the write rate"""
    tenants.milena("team create cron --members ann --write 100kB/s")
    tenants.topic("cron.runs", 1)
    (file := tenants.cluster.scratch / "run").write_bytes(b"x" * 300_000 + b"\n")
    login = ["-b", tenants.servers(), "--command-config", tenants.settings("ann")]
    began = time.monotonic()
    runs = [processes.start([brokers.Milena.binary(), "produce", "cron.runs", file, *login]) for _ in range(6)]
    equal(([run.wait(SECONDS) for run in runs], tenants.records("cron.runs", 1)), ([0] * 6, 6), "exit codes and records")
    true(time.monotonic() - began > 0.9 * 15, "the last record has not waited for the five before it")


def write_rate(tenants: Tenants) -> None:
    """the write rate holds within 10 % with even load, with a hot partition, and while the active controller's node is killed"""
    tenants.milena(f"team create fast --members ann --write {RATE}B/s")
    tenants.topic("fast.even", 6)
    tenants.topic("fast.hot", 1)
    load = [
        "--num-records",
        "400000",
        "--record-size",
        "990",
        "--throughput",
        "-1",
        "--command-property",
        "buffer.memory=4000000",
    ]
    login = ["--bootstrap-server", tenants.servers(), "--command-config", tenants.settings("ann")]
    with running(kafka.java(kafka.TOOLS["kafka-producer-perf-test"], "--topic", "fast.even", *login, *load)):
        check_rate("Java, six partitions", lambda: tenants.records("fast.even", 6))
        search("team.write-limit", tenants.milena("why partition fast.even-0", "ann"))
        leader = int(search(r"LeaderId:\s+(\d+)", tenants.java("admin", "kafka-metadata-quorum", "describe --status"))[1])
        before, began = tenants.records("fast.even", 6), time.monotonic()
        with tenants.cluster.broker(leader).away(tenants.cluster.broker(leader).kill):
            until(lambda: time.monotonic() > began + 10, "ten seconds")
            rate = (tenants.records("fast.even", 6) - before) * 1000 / (time.monotonic() - began) / RATE
            print(f"       in the ten seconds from the kill: {rate:.3f}")
            guaranteed(rate <= 1.1, True, f"{rate:.3f} of the limit")
            check_rate("Java, two brokers left", lambda: tenants.records("fast.even", 6))
    (file := tenants.cluster.scratch / "records").write_bytes((RECORD + b"\n") * 100_000)
    with running(tenants.kcat("ann", f"-P -t fast.hot -X batch.size=100000 -l {file}")):
        check_rate("librdkafka, one partition", lambda: tenants.records("fast.hot", 1))


def read_rate(tenants: Tenants) -> None:
    """the read rate holds within 10 %, and counts for the reader's team"""
    tenants.milena("team create source --members ann --read 1kB/s")
    tenants.topic("source.large", 6)
    tenants.librdkafka(
        "ann", "-P -t source.large -X batch.size=50000 -X sticky.partitioning.linger.ms=0", (RECORD + b"\n") * 70_000
    )
    tenants.milena("team share source.large --with shop")
    tenants.milena(f"team set shop --read {RATE}B/s")
    tenants.await_brokers()
    output = tenants.cluster.scratch / "read"
    with output.open("wb") as file, running(tenants.kcat("bob", "-C -u -q -t source.large -f ."), file):
        check_rate("librdkafka, six partitions", lambda: output.stat().st_size)


def check_rate(what: str, records: Callable[[], int]) -> None:
    """A record takes 1,000 bytes in a batch."""
    first = records()
    until(lambda: records() > first + RATE // 1000, "the load")
    before, began = records(), time.monotonic()
    until(lambda: time.monotonic() > began + 10, "ten seconds")
    rate = (records() - before) * 1000 / (time.monotonic() - began) / RATE
    print(f"       {what}: {rate:.3f} of the limit")
    true(0.9 <= rate <= 1.1, f"{what}: {rate:.3f} of the limit")


@contextlib.contextmanager
def running(command: list[str], output: Any = subprocess.DEVNULL) -> Iterator[None]:
    process = processes.start(command, stdout=output, stderr=subprocess.DEVNULL)
    try:
        yield
    finally:
        processes.kill(process)


def until(condition: Callable[[], object], what: str) -> None:
    processes.wait_until(condition, SECONDS, what, pause=0.1)
