"""Milena's other programs in a cluster with Kerberos: a broker that joins, the services for HTTP, and the worker of Connect."""

import contextlib
import shutil
from typing import Any

from harness import processes, results
from harness.checks import equal, search
from harness.clients import kcat
from harness.connect.rest import Rest
from harness.nodes.brokers import Milena
from harness.scenes import play
from harness.security import protection
from harness.security.kdc import Kdc
from suites.connect.parts import plain
from suites.security.gssapi.cluster import KerberosCluster
from suites.security.gssapi.programs import MILENA, TOPIC, Login, module
from suites.security.gssapi.stage import staged

INCLUDES_KAFKA = "runs Milena's own programs"


def run(_world: Any) -> None:
    results.note_selection("kerberos_programs", "MILENA_SCENES")
    play([join, services, connect])


def join() -> None:
    """a broker joins with its keytab, advertises its listener, and replicates"""
    with Kdc() as kdc, KerberosCluster(kdc, ["milena"]) as cluster, contextlib.closing(Milena()) as new:
        first = cluster.broker(1)
        shared = ("listener.", "sasl.", "inter.broker.")
        new.overrides = {key: value for key, value in cluster.settings_of(first).items() if key.startswith(shared)}
        new.overrides["listeners"] = f"KERBEROS://localhost:{new.port}"
        new.spawn([*new.command(), "--join", f"localhost:{cluster.ports[first]}"])
        processes.wait_until(new.ready_file.exists, new.start_seconds, "the broker joins", new.process, 0.1)
        login = Login(kdc, kdc.add("ann"), new.port)
        both = ("--replication-factor", "2", "--config", "min.insync.replicas=2")
        processes.run(login.command(MILENA, "topic", "create", TOPIC, "--partitions", "1", *both))
        processes.run(login.producer(MILENA), stdin=b"one\n")
        equal(processes.run(login.consumer(MILENA, "--count", "1")), b"one\n", "the record")


def services() -> None:
    """the registry and the HTTP API lend their Kerberos login to visitors only with authentication.method=NONE"""
    with Kdc() as kdc, KerberosCluster(kdc, ["milena"]) as cluster:
        login = Login(kdc, kdc.add("ann"), cluster.ports[cluster.broker(1)])
        for service, path in (("registry", "/subjects"), ("rest", "/topics")):
            equal(visits(login, service, path, {}), {401}, f"the answers of {service}")
            equal(visits(login, service, path, {"authentication.method": "NONE"}), {200}, f"the answers of the open {service}")


def visits(login: Login, service: str, path: str, settings: dict[str, str]) -> set[int]:
    """The statuses for visitors without a login, with a wrong password (ann:x), and with a wrong token."""
    with contextlib.closing(Milena()) as server:
        file = protection.write(server.scratch / "properties", {"listeners": f"http://{server.bootstrap}", **settings})
        server.spawn(login.command(MILENA, service, "--config", str(file)))
        is_ready = lambda: processes.answers(server.port) and Rest(server.port).ask("GET", "/").status < 500
        processes.wait_until(is_ready, server.start_seconds, f"{service} answers", server.process, 0.1)
        headers = [{}, {"Authorization": "Basic YW5uOng="}, {"Authorization": "Bearer x"}]
        return {Rest(server.port, each).ask("GET", path).status for each in headers}


def connect() -> None:
    """the worker logs in with its keytab, and a mirror only with one of its own"""
    with staged(Milena, []) as source, KerberosCluster(source.kdc, ["milena"]) as cluster:
        kdc, target = source.kdc, cluster.broker(1)
        # Only ann may read the source, and only this directory is open to connectors.
        keytab = shutil.copy(kdc.keytab("ann"), target.scratch)
        own = module(kdc, "ann").replace(str(kdc.keytab("ann")), str(keytab))
        config = {f"source.cluster.{key}": str(value) for key, value in source.login().common().items()}
        config |= {"source.cluster.alias": "far", "topics": TOPIC, "sync.topic.acls.enabled": "false"}
        plain.milena(source.node, "acl", "allow", "ann", "all", "--topic", TOPIC)
        kcat.produce(source.node, TOPIC, [b"one", b"two"])

        def mirror(jaas: str | None) -> dict[str, Any]:
            login = {"source.cluster.sasl.jaas.config": jaas} if jaas else {}
            return plain.connector("mirror", "MirrorSourceConnector", config | login)

        # Callers of the REST API cannot authenticate with Kerberos.
        settings = {**Login(kdc, kdc.add("worker"), cluster.ports[target]).of_java(), "milena.logins": "never"}
        with plain.worker(target, settings) as worker:
            for jaas, reason in (
                (None, b"own sasl.jaas.config"),
                (module(kdc, "ann", kdc.kinit("ann")), b"without useTicketCache"),
                (module(kdc, "worker"), b"milena.files.directories"),
            ):
                answer = worker.rest.decide("POST", "/connectors", mirror(jaas))
                equal(answer.status, 400, f"the status for {jaas}")
                search(reason, answer.body)
            worker.rest.create(mirror(own))
            worker.rest.wait_until("mirror", lambda: target.end_offsets(f"far.{TOPIC}", 1)[0] >= 2, "the copy")
            equal(plain.values(target, f"far.{TOPIC}", 2), ["one", "two"], "the copy")
