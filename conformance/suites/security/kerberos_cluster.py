"""Brokers and controllers of both kinds log in to each other by GSSAPI, for longer than their tickets last."""

import time
from collections.abc import Sequence
from typing import Any

from harness import processes, results
from harness.checks import equal
from harness.clients import kcat
from harness.faults import replicas
from harness.scenes import play
from harness.security.kdc import Kdc
from suites.security.gssapi.cluster import SESSION_SECONDS, SKEW_SECONDS, KerberosCluster
from suites.security.gssapi.programs import KCAT, TOPIC, Login

TICKET_SECONDS = 20


def run(world: Any) -> None:
    results.note_selection("kerberos_cluster", "MILENA_SCENES")
    play([under_kafka, voters, *([under_milena] if world.target == "milena" else [])], world)


def under_kafka(world: Any) -> None:
    """with a controller of Kafka, two brokers replicate in both directions while their tickets expire"""
    outlast(world, ["oracle"])


def under_milena(world: Any) -> None:
    """with a controller of Milena, two brokers replicate in both directions while their tickets expire"""
    outlast(world, ["milena"])


def voters(world: Any) -> None:
    """two nodes that are both voters keep their quorum, and replicate in both directions, while their tickets expire"""
    outlast(world, [])


def outlast(world: Any, controllers: Sequence[str]) -> None:
    with Kdc(SKEW_SECONDS) as kdc:
        ticket = kdc.ticket(kdc.add("ann"))
        kdc.limit_tickets(TICKET_SECONDS)
        with KerberosCluster(kdc, [world.target, "oracle"], controllers) as cluster:
            # A record is acknowledged only when the other broker has fetched it.
            cluster.create_topic(TOPIC, [[1, 2], [2, 1]], min_insync_replicas=2)
            producer = Login(kdc, "ann", cluster.ports[cluster.broker(1)], ticket).producer(KCAT)
            written: list[bytes] = []

            def write() -> None:
                for partition in "01":
                    written.append(b"%d" % len(written))
                    processes.run([*producer, "-p", partition], stdin=written[-1] + b"\n", seconds=120)

            end = time.monotonic() + world.amount(3, 1) * TICKET_SECONDS + SKEW_SECONDS + SESSION_SECONDS
            while time.monotonic() < end:
                write()
                time.sleep(1)
            # The nodes that stay need new connections now, long after their first tickets.
            cluster.broker(2).kill()
            cluster.start()
            cluster.await_replicas()
            write()
            cluster.create_topic("later", [[1, 2], [2, 1]])
            equal(sorted(set(kcat.consume(cluster, TOPIC)), key=int), written, "the acknowledged records")
            replicas.Judge(cluster).equal(TOPIC)
