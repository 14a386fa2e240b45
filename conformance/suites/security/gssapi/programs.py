"""One Kerberos login, in the settings of each client program."""

import json
import os
import pathlib
import secrets
import subprocess
import threading
from collections.abc import Mapping
from typing import Any, NamedTuple

from harness import processes
from harness.checks import equal, true
from harness.nodes import brokers, kafka
from harness.security import protection
from harness.security.certificates import Authority
from harness.security.kdc import Kdc, full

JAVA, KCAT, MILENA, MILENA_KCAT = "Java", "kcat", "milena", "milena kafka kcat"
TOPIC = "orders"
# Without it, Java's client cannot read the code of a Kerberos error, and retries an unknown service until its timeout.
ERROR_CODES = "--add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED"


def module(kdc: Kdc, name: str, cache: pathlib.Path | None = None) -> str:
    """A line of JAAS for a ticket cache, or else for the principal's keytab."""
    keytab = f'useKeyTab=true storeKey=true keyTab="{kdc.keytab(name)}" principal="{full(name)}"'
    source = f'useTicketCache=true ticketCache="{cache}"' if cache else keytab
    return f"com.sun.security.auth.module.Krb5LoginModule required doNotPrompt=true {source};"


class Login(NamedTuple):
    kdc: Kdc
    name: str
    port: int
    cache: pathlib.Path | None = None
    authority: Authority | None = None
    service: str = "kafka"
    is_in_jaas_file: bool = False

    def common(self) -> dict[str, object]:
        return {
            "bootstrap.servers": f"localhost:{self.port}",
            "security.protocol": "SASL_SSL" if self.authority else "SASL_PLAINTEXT",
            "sasl.mechanism": "GSSAPI",
            "sasl.kerberos.service.name": self.service,
            # With 0, librdkafka runs no kinit.
            "sasl.kerberos.min.time.before.relogin": 0 if self.cache else 2000,
        }

    def of_java(self) -> dict[str, object]:
        inline = {} if self.is_in_jaas_file else {"sasl.jaas.config": module(self.kdc, self.name, self.cache)}
        return {**self.common(), **inline, **(protection.tls(self.authority) if self.authority else {})}

    def of_librdkafka(self) -> dict[str, object]:
        keytab = {} if self.cache else {"sasl.kerberos.keytab": self.kdc.keytab(self.name)}
        tls = {"ssl.ca.location": self.authority.certificate} if self.authority else {}
        return {**self.common(), "sasl.kerberos.principal": full(self.name), **keytab, **tls}

    def command(self, program: str, *words: str) -> list[str]:
        """Milena's commands find krb5.conf only by KAFKA_OPTS, and both kcats only by KRB5_CONFIG."""
        server, binary = ("-b", f"localhost:{self.port}"), brokers.Milena.binary()
        if program == MILENA:
            settings = protection.write(self.kdc.new_file("properties"), self.of_java())
            return ["env", f"KRB5_CONFIG={os.devnull}", binary, *words, *server, "--command-config", str(settings)]
        variables = ("env", "-u", "KAFKA_OPTS", "-u", "JAVA_TOOL_OPTIONS")
        cache = f"KRB5CCNAME=FILE:{self.cache or self.kdc.new_file('cache')}"
        options = [word for key, value in self.of_librdkafka().items() for word in ("-X", f"{key}={value}")]
        start = ["kcat", "-X", "broker.address.family=v4"] if program == KCAT else [binary, "kafka", "kcat"]
        return [*variables, cache, *start, *server, *options, *words]

    def producer(self, program: str) -> list[str]:
        return self.command(program, *(("produce", TOPIC) if program == MILENA else ("-P", "-t", TOPIC)))

    def consumer(self, program: str, *options: str) -> list[str]:
        of_kcat = ("-C", "-q", "-u", "-t", TOPIC, "-o", "beginning")
        return self.command(program, *(("consume", TOPIC, "--from-beginning") if program == MILENA else of_kcat), *options)


class Driver:
    """java/LoginDriver.java."""

    def __init__(self) -> None:
        self.process: Any = None

    def ask(self, verb: str, settings: Mapping[str, object], value: str = "") -> Any:
        if self.process is None or self.process.poll() is not None:
            command = kafka.java("LoginDriver", jvm=[*kafka.TOOL_JVM, ERROR_CODES], classes=kafka.compiled("LoginDriver"))
            self.process = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        asked = {"verb": verb, "settings": {"fetch.max.wait.ms": 20, **settings}, "topic": TOPIC, "value": value}
        self.process.stdin.write(json.dumps(asked, default=str).encode() + b"\n")
        self.process.stdin.flush()
        overdue = threading.Timer(180, self.close)
        overdue.start()
        line = self.process.stdout.readline()
        overdue.cancel()
        true(line, f"Java's client has not answered to {verb}")
        answer = json.loads(line)
        if "error" in answer:
            raise subprocess.SubprocessError(answer["error"])
        return answer["result"]

    def echo(self, settings: Mapping[str, object]) -> None:
        value = secrets.token_hex(8)
        equal(self.ask("echo", settings, value), value, "what Java's client has written and read")

    def close(self) -> None:
        if self.process is not None:
            processes.kill(self.process)
