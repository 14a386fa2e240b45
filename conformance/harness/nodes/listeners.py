"""Listeners with TLS and logins, for a node of either kind."""

import pathlib

from harness import processes
from harness.nodes.brokers import Node

JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required"


def add(node: Node, **protocols: str) -> Node:
    """Adds listeners to a node that has not started: their names with their security protocols.

    `node.ports` has the port of each. PLAINTEXT stays as it is, for an administrator and for brokers; the controllers' listener
    is like it if it is not named.
    """
    protocols = {"CONTROLLER": "PLAINTEXT", **protocols}
    node.ports = {name: processes.free_port() for name in protocols}
    node.controller_port = node.ports["CONTROLLER"]
    addresses = {"PLAINTEXT": node.port, **node.ports}
    urls = {name: f"{name}://127.0.0.1:{port}" for name, port in addresses.items()}
    advertised = [url for name, url in urls.items() if name != "CONTROLLER"]
    node.overrides |= {
        "listeners": ",".join(urls.values()),
        "advertised.listeners": ",".join(advertised),
        "listener.security.protocol.map": ",".join(["PLAINTEXT:PLAINTEXT", *(f"{name}:{it}" for name, it in protocols.items())]),
        "inter.broker.listener.name": "PLAINTEXT",
    }
    return node


def add_users(node: Node, *names: str) -> Node:
    """Users of PLAIN on every listener with SASL, whose passwords are their names, and rules for what they may do."""
    users = "".join(f' user_{name}="{name}"' for name in ("node", *names))
    node.overrides |= {
        "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS;User:node",
    }
    for name in node.ports:
        key = f"listener.name.{name.lower()}.plain.sasl.jaas.config"
        node.overrides[key] = f'{JAAS} username="node" password="node"{users};'
    return node


def certificate_of(node: Node) -> pathlib.Path:
    """The certificate that `add_certificate` makes."""
    return node.scratch / "certificate.pem"


def add_certificate(node: Node) -> pathlib.Path:
    """A certificate for 127.0.0.1 that the node has signed itself, for every listener with TLS; the file that clients trust."""
    key, certificate = node.scratch / "key.pem", certificate_of(node)
    subject = ("-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1")
    make = (
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-days",
        "2",
        *subject,
        "-keyout",
        key,
        "-out",
        certificate,
    )
    processes.run([str(word) for word in make])
    store = node.scratch / "keystore.pem"
    store.write_text(key.read_text() + certificate.read_text())
    node.overrides |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": store}
    return certificate
