"""Certificates, good and bad: what Kafka's clients and brokers accept, and what Milena's do.

Each certificate is that of a listener of Apache Kafka, which clients of both judge, and that of a Java client, which listeners
of both judge. Where the verdicts differ, the table says so, as docs/differences.md does.
"""

import pathlib
import tempfile
from typing import NamedTuple

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers, kafka
from harness.security.authority import RSA, Authority

INCLUDES_KAFKA = "compares which certificates Milena and Kafka accept"
HOST = "subjectAltName=DNS:localhost"
YES, NO = "accepted", "refused"


class Kind(NamedTuple):
    """A certificate, and what becomes of a listener and of a client with it."""

    name: str
    # Java's verdicts.
    listener: str = YES
    client: str = YES
    # What Milena says if it refuses the certificate, to its user and in the log of a node.
    told: str = ""
    # Whether Java's clients keep it to themselves, because the listener does not name its issuer.
    is_kept: bool = False
    # Whether Milena refuses what Java accepts: a row of docs/differences.md.
    differs: bool = False
    extensions: str = HOST
    options: tuple[str, ...] = ()
    key: tuple[str, ...] = RSA
    # Who signs it, and which certificates its owner sends with it.
    authority: str = "ours"
    above: tuple[str, ...] = ()


KINDS = [
    Kind("good"),
    Kind("below", authority="middle", above=("middle",)),
    Kind("orphan", NO, NO, "was issued by middle, which is not in the trust store", True, authority="middle"),
    Kind("stranger", NO, NO, "was issued by theirs, which is not in the trust store", True, authority="theirs"),
    Kind("expired", NO, NO, "expired at 2025-06-01T00:00:00Z", options=("-enddate", "20250601000000Z")),
    Kind("early", NO, NO, "is not valid before 2060-01-01T00:00:00Z", options=("-startdate", "20600101000000Z")),
    Kind("elsewhere", NO, YES, "is for kafka.example.com, not for localhost", extensions="subjectAltName=DNS:kafka.example.com"),
    Kind("client", NO, YES, "it is not for server authentication", extensions=f"{HOST}\nextendedKeyUsage=clientAuth"),
    Kind("server", YES, NO, "it is not for client authentication", extensions=f"{HOST}\nextendedKeyUsage=serverAuth"),
    Kind("encrypter", NO, NO, "its key may not sign", extensions=f"{HOST}\nkeyUsage=critical,keyEncipherment"),
    Kind("demanding", NO, NO, "it has a critical extension", extensions=f"{HOST}\n1.2.3.4=critical,ASN1:NULL"),
    Kind("weak", told="its RSA key has 1024 bits", differs=True, key=("RSA", "-pkeyopt", "rsa_keygen_bits:1024")),
    Kind("sha1", told="has an algorithm that is not accepted, such as SHA-1", differs=True, options=("-md", "sha1")),
    Kind("sha512", options=("-md", "sha512")),
    # Without alternative names, the common name is that of the host.
    Kind("localhost", extensions="basicConstraints=CA:FALSE"),
    Kind("curve256", key=("EC", "-pkeyopt", "ec_paramgen_curve:P-256")),
    Kind("curve521", key=("EC", "-pkeyopt", "ec_paramgen_curve:P-521")),
]


def run(world):
    with tempfile.TemporaryDirectory(prefix="milena-certificates-") as scratch:
        directory = pathlib.Path(scratch)
        ours = Authority(directory, "ours")
        authorities = {"ours": ours, "theirs": Authority(directory, "theirs"), "middle": Authority(directory, "middle", ours)}
        stores = {kind.name: issue(kind, authorities) for kind in KINDS}
        with (
            servers(brokers.Oracle(), stores, ours, stores["good"]) as oracle,
            servers(world.Node(), {}, ours, stores["good"]) as node,
        ):
            for kind in KINDS:
                with case(f"a listener with the certificate {kind.name}"):
                    judged_by_clients(oracle, kind, ours)
                with case(f"a client with the certificate {kind.name}"):
                    judged_by_listeners(oracle, node, kind, client(oracle, f"{kind.name}-own", ours, stores[kind.name]))
            with case("a client without a certificate"):
                missing = Kind("missing", client=NO, told="the client sent no certificate, and ssl.client.auth is required")
                judged_by_listeners(oracle, node, missing, client(oracle, "missing", ours))


def issue(kind, authorities):
    above = [authorities[name] for name in kind.above]
    return authorities[kind.authority].issue(kind.name, kind.extensions, *kind.options, key=kind.key, above=above)


def servers(node, stores, authority, own):
    """A node with a listener for each store, and one, GUARDED, that asks clients for certificates."""
    stores = stores | {"guarded": own}
    node.ports = dict(zip(stores, distinct_ports(node, len(stores)), strict=True))
    listeners = [
        f"PLAINTEXT://127.0.0.1:{node.port}",
        *(f"{name.upper()}://localhost:{port}" for name, port in node.ports.items()),
    ]
    advertised = ",".join(listeners)
    if hasattr(node, "controller_port"):
        listeners.append(f"CONTROLLER://127.0.0.1:{node.controller_port}")
    protocols = ["PLAINTEXT:PLAINTEXT", "CONTROLLER:PLAINTEXT", *(f"{name.upper()}:SSL" for name in stores)]
    node.overrides |= {
        "listeners": ",".join(listeners),
        "advertised.listeners": advertised,
        "listener.security.protocol.map": ",".join(protocols),
        "inter.broker.listener.name": "PLAINTEXT",
        "listener.name.guarded.ssl.client.auth": "required",
        "listener.name.guarded.ssl.truststore.type": "PEM",
        "listener.name.guarded.ssl.truststore.location": authority.path,
    }
    for name, store in stores.items():
        node.overrides |= {
            f"listener.name.{name}.ssl.keystore.type": "PEM",
            f"listener.name.{name}.ssl.keystore.location": store,
        }
    return node


def distinct_ports(node, count):
    """Free ports that the node does not use yet."""
    used, ports = {node.port, getattr(node, "controller_port", None)}, set()
    while len(ports) < count:
        ports |= {processes.free_port()} - used
    return ports


def judged_by_clients(oracle, kind, authority):
    """Java's client and Milena's reach a listener of Apache Kafka that has the certificate."""
    settings, server = client(oracle, kind.name, authority), f"localhost:{oracle.ports[kind.name]}"
    words = ("--bootstrap-server", server, "--command-config", str(settings))
    _, text, code = kafka.finish("kafka-topics", *words, "--list")
    equal(YES if code == 0 else NO, kind.listener, f"the verdict of Java's client: {text[:300]}")
    done = processes.finish([brokers.Milena.binary(), "topic", "list", *words])
    told = done.stderr.decode()
    equal(YES if done.returncode == 0 else NO, NO if kind.differs else kind.listener, f"the verdict of Milena's client: {told}")
    true(done.returncode == 0 or kind.told in told, told)


def judged_by_listeners(oracle, node, kind, settings):
    """A client of Java's that has the certificate reaches a listener of Apache Kafka, and one of the node under test."""
    for judge in (oracle, node):
        words = ("--bootstrap-server", f"localhost:{judge.ports['guarded']}", "--command-config", settings)
        _, text, code = kafka.finish("kafka-topics", *words, "--list")
        is_milena = judge.name == "milena"
        expected = NO if is_milena and kind.differs else kind.client
        equal(YES if code == 0 else NO, expected, f"the verdict of {judge.name}'s listener: {text[:300]}")
        if is_milena and expected == NO:
            told = "the client sent no certificate" if kind.is_kept else kind.told
            processes.wait_until(lambda: node.said(told), 10, f"the log says {told!r}: {node.last_words()}")


def client(node, name, authority, store=None):
    path = node.scratch / f"{name}.properties"
    settings = {"security.protocol": "SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": authority.path}
    if store is not None:
        settings |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": store}
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path
