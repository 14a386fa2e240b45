"""Ten minutes of logins at three nodes with short tickets, whose KDC goes away until all those tickets have expired.

The holder of a valid ticket is never refused. Nodes and running clients recover by themselves, no acknowledged record is lost,
and the memory of the nodes stays bounded. MILENA_SCENES=stopped or MILENA_SCENES=frozen chooses one kind of outage.
"""

import contextlib
import itertools
import pathlib
import subprocess
import time
from collections.abc import Callable
from typing import Any

from harness import processes, results
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.faults import replicas
from harness.scenes import is_named
from harness.security.gss import GssClient
from harness.security.kdc import Kdc
from suites.security.gssapi.cluster import SESSION_SECONDS, SKEW_SECONDS, KerberosCluster
from suites.security.gssapi.programs import KCAT, MILENA, MILENA_KCAT, TOPIC, Login

MILENA_ONLY = "Kafka closes the connections of valid tickets, too, while its KDC is away"
TICKET_SECONDS = 10
OUTAGE_SECONDS = TICKET_SECONDS + SKEW_SECONDS + SESSION_SECONDS
RECOVERY_SECONDS = 120
GROWTH_MEGABYTES = 32
READERS, WRITERS = [KCAT, MILENA, MILENA_KCAT], [MILENA]


class Load:
    """Logins and records of a user with a long ticket, and clients with keytabs that run from start to end."""

    def __init__(self, cluster: KerberosCluster, ticket: pathlib.Path, ends: contextlib.ExitStack):
        self.cluster, self.ticket, self.ends = cluster, ticket, ends
        self.login = Login(cluster.kdc, "ann", cluster.ports[cluster.broker(1)])
        self.values = (b"%d" % number for number in itertools.count())
        self.acknowledged: set[bytes] = set()
        self.logins = 0
        self.clients: dict[str, subprocess.Popen] = {}
        for program in READERS:
            # Without -E, kcat ends when it has lost all brokers.
            self.start(program, self.login.consumer(program, *(() if program == MILENA else ("-E",))))
        self.writers = [self.start(f"{program}'s producer", self.login.producer(program)) for program in WRITERS]

    def start(self, name: str, command: list[str]) -> subprocess.Popen:
        file = self.cluster.scratch / name
        with file.open("wb") as output, file.with_suffix(".log").open("wb") as log:
            self.clients[name] = processes.start(command, stdin=subprocess.PIPE, stdout=output, stderr=log, bufsize=0)
        self.ends.callback(processes.kill, self.clients[name])
        return self.clients[name]

    def log_in(self) -> None:
        for port in [*self.cluster.ports.values()] * 5:
            with GssClient(port, self.ticket) as client:
                client.authenticate()
            self.logins += 1

    def write(self) -> bool:
        """Whether one more record is acknowledged. Brokers without tickets cannot replicate it."""
        value = next(self.values)
        command = [*self.login._replace(cache=self.ticket).producer(KCAT), "-X", "message.timeout.ms=3000"]
        if processes.finish(command, stdin=value + b"\n").returncode == 0:
            self.acknowledged.add(value)
        return value in self.acknowledged

    def go_on(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.log_in()
            self.write()
            time.sleep(0.5)

    def until(self, condition: Callable[[], bool], what: str) -> None:
        def holds() -> bool:
            self.log_in()
            for name, client in self.clients.items():
                said = (self.cluster.scratch / f"{name}.log").read_text()[-1000:]
                true(client.poll() is None, f"{name} has ended: {said}")
            return condition()

        processes.wait_until(holds, RECOVERY_SECONDS, what, pause=0.5)

    def recover(self) -> None:
        self.until(self.write, "a record is acknowledged")
        self.until(lambda: all(each.is_whole for each in self.cluster.partitions()), "all replicas are in sync")
        for writer in self.writers:
            value = next(self.values)
            writer.stdin.write(value + b"\n")
            self.acknowledged.add(value)
        for program in READERS:
            read = self.cluster.scratch / program
            self.until(lambda: self.acknowledged <= set(read.read_bytes().split()), f"{program} has read every record")

    def megabytes(self) -> list[float]:
        return [processes.resident_megabytes(node.pid, "RssAnon") for node in self.cluster.nodes]


def run(world: Any) -> None:
    results.note_selection("kerberos_outage", "MILENA_SCENES")
    with Kdc(SKEW_SECONDS) as kdc:
        ticket = kdc.ticket(kdc.add("ann"))
        kdc.limit_tickets(TICKET_SECONDS)
        with KerberosCluster(kdc, [world.target] * 3) as cluster, contextlib.ExitStack() as ends:
            cluster.create_topic(TOPIC, [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
            play(Load(cluster, ticket, ends), rounds=world.amount(8, 1), calm_seconds=world.amount(13, 3))


def play(load: Load, rounds: int, calm_seconds: int) -> None:
    cluster = load.cluster
    load.recover()
    before = load.megabytes()
    outages = [each for each in (cluster.kdc.stopped, cluster.kdc.frozen) if is_named(each.__name__)]
    for number, outage in itertools.product(range(rounds), outages):
        with case(f"round {number + 1}: a valid ticket is admitted while the KDC is {outage.__name__}, and all recover"):
            load.go_on(calm_seconds)
            with outage():
                load.go_on(OUTAGE_SECONDS)
            load.recover()
    with case("every acknowledged record is there, the replicas are the same, and the controller takes a change"):
        equal(load.acknowledged - set(kcat.consume(cluster, TOPIC)), set(), "lost records")
        replicas.Judge(cluster).equal(TOPIC)
        cluster.create_topic("later", [[1, 2, 3]])
    with case(f"no node's memory has grown by {GROWTH_MEGABYTES} MB"):
        growth = max(now - then for now, then in zip(load.megabytes(), before))
        print(f"       {load.logins} logins, {len(load.acknowledged)} records, at most {growth:.1f} MB more", flush=True)
        true(growth < GROWTH_MEGABYTES, f"a node has {growth:.1f} MB more")
