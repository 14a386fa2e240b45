"""MIT's KDC on loopback, with two realms. While it exists, all programs that the harness starts use its krb5.conf."""

import contextlib
import itertools
import os
import pathlib
import secrets
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping
from typing import Any, Self
from unittest import mock

from harness import processes
from harness.checks import true
from harness.nodes import brokers

# The first realm trusts the users of the second.
REALM, PARTNER = "EXAMPLE.TEST", "PARTNER.TEST"
SERVICE = "kafka/localhost"
ENCTYPES = ["aes256-cts-hmac-sha1-96", "aes128-cts-hmac-sha1-96", "aes256-cts-hmac-sha384-192", "aes128-cts-hmac-sha256-128"]
PATH = f"{os.environ['PATH']}:/usr/sbin"
PROGRAMS = {"krb5kdc": "krb5-kdc", "kadmin.local": "krb5-admin-server", "kinit": "krb5-user", "kcat": "kcat"}
FAKETIME = "faketime/libfaketime.so.1"
LIBRARIES = {"sasl2/libgssapiv2.so": "libsasl2-modules-gssapi-mit", FAKETIME: "libfaketime"}
DEFAULTS = f"""[libdefaults]
default_realm = {REALM}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_uri_lookup = false
dns_canonicalize_hostname = false
qualify_shortname = ""
rdns = false
"""


def library(name: str) -> pathlib.Path | None:
    return next(pathlib.Path("/usr/lib").glob(f"*/{name}"), None)


def full(name: str) -> str:
    """A principal with its realm."""
    return name if "@" in name else f"{name}@{REALM}"


def clock_at(moment: int) -> dict[str, str]:
    """The variables with which the clock of a program stands still at a Unix time."""
    shown = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(moment))
    return {"LD_PRELOAD": str(library(FAKETIME)), "FAKETIME": shown, "TZ": "UTC", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


class Kdc:
    def __init__(self, skew_seconds: int = 300):
        missing = [package for name, package in PROGRAMS.items() if not shutil.which(name, path=PATH)]
        missing += [package for name, package in LIBRARIES.items() if not library(name)]
        true(not missing, f"the suites for Kerberos need these packages of Debian: {' '.join(missing)}")
        self.skew_seconds = skew_seconds
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.config, self.log, self.jaas = (self.scratch / name for name in ("krb5.conf", "log", "jaas.conf"))
        self.port = processes.free_port()
        self.process: Any = None
        self.numbers = itertools.count()

    def __enter__(self) -> Self:
        with contextlib.ExitStack() as stack:
            stack.callback(brokers.discard, self.scratch)
            stack.enter_context(mock.patch.dict(os.environ, self.configure()))
            self.create(stack)
            self.start()
            stack.callback(self.stop)
            self.cleanup = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.cleanup.close()

    def configure(self) -> dict[str, str]:
        """Writes the settings, and returns the variables that lead to them."""
        address, profile = f"127.0.0.1:{self.port}", self.scratch / "kdc.conf"
        known = f"{DEFAULTS}clockskew = {self.skew_seconds}\n[domain_realm]\nlocalhost = {REALM}\n[realms]\n"
        own = f"[logging]\ndefault = FILE:{self.log}\n"
        own += f"[kdcdefaults]\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n[realms]\n"
        for realm in (REALM, PARTNER):
            known += f"{realm} = {{\nkdc = {address}\n}}\n"
            own += f"{realm} = {{\ndatabase_name = {self.scratch / realm}\nkey_stash_file = {self.scratch / realm}.key\n}}\n"
        self.config.write_text(known)
        profile.write_text(own)
        self.jaas.touch()
        options = f"-Djava.security.krb5.conf={self.config} -Djava.security.auth.login.config={self.jaas}"
        return {
            "PATH": PATH,
            "KRB5_CONFIG": str(self.config),
            "KRB5_KDC_PROFILE": str(profile),
            "KRB5CCNAME": f"FILE:{self.new_file('cache')}",
            "KRB5_KTNAME": f"FILE:{self.new_file('keytab')}",
            "KRB5_CLIENT_KTNAME": f"FILE:{self.new_file('keytab')}",
            "KRB5RCACHEDIR": str(self.scratch),
            "JAVA_TOOL_OPTIONS": options,
            "KAFKA_OPTS": options,
        }

    def create(self, _stack: contextlib.ExitStack) -> None:
        """Makes the database, with the service and its keytab."""
        shared = secrets.token_hex()
        for realm in (REALM, PARTNER):
            processes.run(["kdb5_util", "-r", realm, "-P", secrets.token_hex(), "create", "-s"])
            self.admin("addprinc", "-pw", shared, f"krbtgt/{REALM}@{PARTNER}", realm=realm)
        self.add(SERVICE, preauthentication=False)

    def command(self) -> list[str]:
        return ["krb5kdc", "-n", "-r", REALM, "-r", PARTNER]

    def start(self, clock: Mapping[str, str] | None = None) -> None:
        with self.log.open("ab") as log:
            variables = {**os.environ, **(clock or {})}
            self.process = processes.start(self.command(), stdin=subprocess.PIPE, stdout=log, stderr=log, env=variables)
        processes.wait_until(lambda: processes.answers(self.port), 60, "the KDC listens", self.process)

    def stop(self) -> None:
        processes.kill(self.process)

    @contextlib.contextmanager
    def stopped(self) -> Iterator[None]:
        self.stop()
        try:
            yield
        finally:
            self.stop()
            self.start()

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        """Its ports stay open, and nobody answers."""
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def at(self, moment: int) -> Iterator[None]:
        """Its clock shows this Unix time."""
        with self.stopped():
            self.start(clock_at(moment))
            yield

    def admin(self, *words: object, realm: str = REALM) -> None:
        processes.run(["kadmin.local", "-r", realm, "-p", "administrator", *map(str, words)])

    def new_file(self, kind: str) -> pathlib.Path:
        return self.scratch / f"{next(self.numbers)}.{kind}"

    def keytab(self, name: str) -> pathlib.Path:
        return self.scratch / f"{full(name).replace('/', '_')}.keytab"

    def add(self, name: str, enctype: str = ENCTYPES[0], preauthentication: bool = True) -> str:
        """Makes a principal and its keytab; returns the name."""
        flag = "+requires_preauth" if preauthentication else "-requires_preauth"
        self.admin("addprinc", "-randkey", flag, full(name), realm=full(name).partition("@")[2])
        self.rotate(name, enctype)
        return name

    def rotate(self, name: str, enctype: str = ENCTYPES[0]) -> None:
        """Gives a principal a new key, and appends it to its keytab."""
        self.admin("ktadd", "-k", self.keytab(name), "-e", f"{enctype}:normal", full(name), realm=full(name).partition("@")[2])

    def limit_tickets(self, seconds: int) -> None:
        """The lifetime of later ticket-granting tickets, and so of the tickets that they grant."""
        self.admin("modprinc", "-maxlife", f"{seconds} seconds", f"krbtgt/{REALM}")

    def kinit(self, name: str, *options: str, clock: Mapping[str, str] | None = None) -> pathlib.Path:
        """A new ticket cache of a principal."""
        cache = self.new_file("cache")
        command = ["kinit", "-k", "-t", self.keytab(name), "-c", cache, *options, full(name)]
        processes.run(command, environment={**os.environ, **(clock or {})})
        return cache

    def ticket(self, name: str, service: str = SERVICE) -> pathlib.Path:
        """A new ticket cache that has the ticket for a service, too."""
        cache = self.kinit(name)
        processes.run(["kvno", "-c", cache, full(service)])
        return cache
