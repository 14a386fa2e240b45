"""A node with TLS, SCRAM and ACLs, and with the registry, the HTTP API and the console. curl is the user.

The registry's certificate has another authority than the broker's, and only the registry's own file names that authority.
"""

import json
import pathlib
import secrets
import tempfile
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers, consoles
from harness.nodes.gateways import Gateway
from harness.nodes.secured_clusters import SecuredCluster
from harness.security import protection
from harness.security.certificates import Authority

MILENA_ONLY = "Kafka has no schema registry"
SCRAM = "SCRAM-SHA-512"


def run(world: Any) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        all_services(pathlib.Path(scratch))
        bad_stores(pathlib.Path(scratch))
    with case("without the options, a node has no port, thread or topic for the services"):
        node, controller = brokers.Milena(overrides={"milena.http.listener": "off"}), processes.free_port()
        node.overrides["listeners"] = f"PLAINTEXT://{node.bootstrap},CONTROLLER://127.0.0.1:{controller}"
        with node:
            sockets = processes.run(["ss", "-Hltnp"]).decode().splitlines()
            ports = {int(line.split()[3].rpartition(":")[2]) for line in sockets if f"pid={node.pid}," in line}
            equal(ports, {node.port, controller}, "the ports")
            threads = processes.run(["ps", "-L", "-o", "comm=", "-p", str(node.pid)]).split()
            equal({b"registry", b"rest"} & {*threads}, set(), "the threads")
            true(b"_schemas" not in processes.run(["kcat", "-L", "-b", node.bootstrap]), "there is no topic")


def all_services(scratch: pathlib.Path) -> None:
    signer, password = Authority(scratch / "authority"), secrets.token_hex()
    own = {
        **protection.tls(signer, signer.identity("registry")),
        "kafkastore.sasl.mechanism": SCRAM,
        "kafkastore.sasl.jaas.config": protection.module(SCRAM, username="registry", password=password),
    }
    ports = {name: processes.free_port() for name in ("registry", "rest", "console")}
    settings = {f"milena.{name}.listener": f"127.0.0.1:{port}" for name, port in ports.items()}
    settings["milena.registry.config"] = str(protection.write(scratch / "registry", own))
    registry, ann = f"https://127.0.0.1:{ports['registry']}", ("-u", f"ann:{password}")

    def curl(*options: object) -> bytes:
        return processes.run(["curl", "-sS", "--noproxy", "*", "--cacert", signer.certificate, *options], seconds=120)

    with SecuredCluster(["milena"], (), overrides=settings) as cluster:

        def milena(command: str) -> str:
            way_in = ["-b", cluster.bootstrap, "--command-config", cluster.administrator.settings]
            return processes.run([brokers.Milena.binary(), *command.split(), *way_in], password.encode()).decode()

        for command in (
            "topic create orders",
            "acl allow ann read write --topic orders",
            "acl allow registry read write create describe-configs --topic _schemas",
            "acl allow registry read --group schema-registry",
            "user set ann",
            "user set registry",
        ):
            milena(command)
        with case("a user of SCRAM registers a schema and reads the metrics, and a stranger does not"):
            processes.wait_until(lambda: curl(registry) == b"{}", 120, "the registry", pause=0.1)
            body = json.dumps({"schema": '"long"'})
            equal(curl(*ann, f"{registry}/subjects/orders-value/versions", "-d", body), b'{"id":1}', "the answer")
            true(b"milena_registry_subjects 1" in curl(*ann, f"{registry}/metrics"), "the page counts the subject")
            equal(json.loads(curl(f"{registry}/metrics"))["error_code"], 401, "the error without a login")
        with case("the HTTP API trusts the registry of its node"):
            gateway = Gateway(ports["rest"], cluster.broker(1).pid)
            gateway.curl("/topics/orders/messages?schema=encode", *ann, body=4711)
            record = gateway.curl("/topics/orders/messages?schema=decode&limit=1", *ann)[0]
            equal((record["value"], record["value_schema_id"]), (4711, 1), "the value and its schema")
        with case("the console trusts the registry of its node"):
            console, jar = consoles.of_node(cluster.broker(1)), scratch / "cookies"
            curl("-f", "-c", jar, "-H", f"Origin: {console.root}", "-d", f"user=ann&password={password}", f"{console.root}/login")
            api = console.of(cluster).replace("/clusters/", "/api/clusters/")
            record = json.loads(curl("-b", jar, f"{api}/topics/orders/records/0/0"))["record"]
            equal(record.get("value_decoded"), "4711", f"the value in {record}")
        with case("milena doctor names a second writer of _schemas, until its advice is followed"):
            doctor = f"doctor --all --data-dir {cluster.broker(1).data}"
            with open(cluster.administrator.settings, "a") as file:
                file.write(f"\nschema.registry.ssl.ca.location={signer.certificate}\n")
            true("write _schemas" not in milena(doctor), "the registry alone is no finding")
            milena("acl allow ann write --topic *")
            processes.wait_until(lambda: "User:ann, by an ACL for the topic *" in milena(doctor), 60, "the warning")
            milena("acl deny ann write --topic _schemas")
            processes.wait_until(lambda: "write _schemas" not in milena(doctor), 60, "the end of the warning")


def bad_stores(scratch: pathlib.Path) -> None:
    store, data = scratch / "damaged.pem", scratch / "data"
    store.write_text("no certificate")
    for service, prefix in (("registry", ""), ("rest", ""), ("rest", "client."), ("rest", "schema.registry.")):
        with case(f"{service}: a damaged {prefix}ssl.truststore.location fails before the node starts"):
            keys = {f"{prefix}ssl.truststore.type": "PEM", f"{prefix}ssl.truststore.location": store}
            settings = {"config": protection.write(scratch / "file", keys), "listener": "127.0.0.1:0"}
            options = [f"--override=milena.{service}.{key}={value}" for key, value in settings.items()]
            done = processes.finish([brokers.Milena.binary(), "start", "--port", "0", "--data-dir", data, *options])
            true(done.returncode == 2 and store.name in done.stderr.decode() and not any(data.glob("*")), f"it ended with {done}")
