"""A node with listeners for GSSAPI, its KDC, and the clients that are tried at it."""

import contextlib
import pathlib
import secrets
import subprocess
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from harness import processes
from harness.checks import Mismatch, equal
from harness.nodes import brokers, kafka, listeners
from harness.security import protection
from harness.security.certificates import Authority
from harness.security.gss import GssClient
from harness.security.kdc import PARTNER, REALM, SERVICE, Kdc
from suites.security.gssapi.programs import JAVA, MILENA, TOPIC, Driver, Login, module

# Of the listener BRIEF.
SESSION_MS = 3000
# Only the user ann has rights. Scenes make principals such as ann/old, which DEFAULT maps to her.
RULES = [
    f"RULE:[1:$1@$0](guest@{PARTNER})s/.*/ann/",
    f"RULE:[2:$2@$1@$0](.*@batch@{REALM})s/@.*///L",
    "RULE:[1:$1](x-.*)s/x-//g/U",
    "DEFAULT",
]


class Stage(NamedTuple):
    kdc: Kdc
    node: brokers.Node
    authority: Authority
    java: Driver
    programs: Sequence[str]

    @property
    def is_milena(self) -> bool:
        return isinstance(self.node, brokers.Milena)

    def login(self, name: str = "ann", listener: str = "CLEAR", **options: Any) -> Login:
        authority = self.authority if listener == "TLS" else None
        return Login(self.kdc, name, self.node.ports[listener], authority=authority, **options)

    def raw(self, cache: pathlib.Path | None = None, listener: str = "CLEAR", **options: Any) -> GssClient:
        return GssClient(self.node.ports[listener], cache or self.kdc.ticket("ann"), **options)

    def among(self, *programs: str) -> list[str]:
        return [each for each in programs if each in self.programs]

    def echo(self, program: str, login: Login) -> None:
        """A program writes a record, and reads it."""
        if program == JAVA:
            return self.java.echo(login.of_java())
        value = secrets.token_hex(8).encode()
        processes.run(login.producer(program), stdin=value + b"\n")
        count = ("--count" if program == MILENA else "-c", str(self.node.end_offsets(TOPIC, 1)[0]))
        equal(processes.run(login.consumer(program, *count)).splitlines()[-1], value, f"what {program} has written and read")

    def admits(self, login: Login) -> None:
        for program in self.programs:
            self.echo(program, login)

    def complaint(self, program: str, login: Login) -> str:
        """The error of a program that must fail."""
        try:
            self.echo(program, login)
        except subprocess.TimeoutExpired:
            raise
        except subprocess.SubprocessError as failure:
            return str(failure)
        raise Mismatch(f"{program} has written and read as {login.name}")

    @contextlib.contextmanager
    def logged(self, words: str) -> Iterator[None]:
        """Milena's log has to name this cause for what happens within."""
        before = self.node.log.stat().st_size
        yield
        if self.is_milena:
            is_there = lambda: words.encode() in self.node.log.read_bytes()[before:].lower()
            processes.wait_until(is_there, 30, f"'{words}' in the log", pause=0.05)


@contextlib.contextmanager
def staged(kind: type[brokers.Node], programs: Sequence[str]) -> Iterator[Stage]:
    with Kdc() as kdc, contextlib.closing(Driver()) as java:
        sections = {"tls.KafkaServer": SERVICE, "KafkaClient": kdc.add("ann")}
        kdc.jaas.write_text("".join(f"{section} {{\n  {module(kdc, name)}\n}};\n" for section, name in sections.items()))
        authority = Authority(kdc.scratch / "certificates")
        node = listeners.add(kind(), CLEAR="SASL_PLAINTEXT", TLS="SASL_SSL", BRIEF="SASL_PLAINTEXT")
        node.overrides |= {
            "advertised.listeners": node.overrides["advertised.listeners"].replace("127.0.0.1", "localhost"),
            "sasl.enabled.mechanisms": "GSSAPI",
            "sasl.kerberos.service.name": "kafka",
            "sasl.kerberos.principal.to.local.rules": ",".join(RULES),
            "listener.name.clear.sasl.enabled.mechanisms": "GSSAPI,SCRAM-SHA-256",
            "listener.name.clear.gssapi.sasl.jaas.config": module(kdc, SERVICE),
            "listener.name.clear.scram-sha-256.sasl.jaas.config": protection.module("SCRAM-SHA-256"),
            "listener.name.brief.gssapi.sasl.jaas.config": module(kdc, SERVICE),
            "listener.name.brief.gssapi.connections.max.reauth.ms": SESSION_MS,
            "delegation.token.secret.key": secrets.token_hex(),
            "super.users": "User:ANONYMOUS",
            **protection.AUTHORIZER,
            **protection.tls(authority, authority.identity("node")),
        }
        with node:
            at = ("--bootstrap-server", node.bootstrap, "--topic", TOPIC)
            kafka.tool("kafka-topics", *at, "--create", "--partitions", 1)
            kafka.tool("kafka-acls", *at, "--add", "--allow-principal", "User:ann", "--producer", "--consumer", "--group", "*")
            kafka.await_changes(at)
            yield Stage(kdc, node, authority, java, programs)
