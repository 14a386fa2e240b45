"""Logins that succeed, and who the client then is."""

import subprocess

from harness import processes
from harness.checks import equal, search
from harness.clients import kcat, libraries
from harness.security import protection
from harness.security.gss import NO_LAYER
from harness.security.kdc import ENCTYPES, PARTNER, REALM, SERVICE, full
from suites.security.gssapi.programs import JAVA, MILENA, TOPIC
from suites.security.gssapi.stage import SESSION_MS, Stage


def keytab(stage: Stage) -> None:
    """every client logs in with a keytab, without and with TLS"""
    for listener in ("CLEAR", "TLS"):
        stage.admits(stage.login(listener=listener))


def cache(stage: Stage) -> None:
    """every client logs in with the ticket cache of kinit, without and with TLS"""
    for listener in ("CLEAR", "TLS"):
        for program in stage.programs:
            stage.echo(program, stage.login(listener=listener, cache=stage.kdc.kinit("ann")))


def go_clients(stage: Stage) -> None:
    """sarama and franz-go log in with a keytab"""
    program = libraries.Go("gokrb5", "8.4.4", "kerberos")
    program.build()
    for library in ("sarama", "franz-go"):
        login = (f"localhost:{stage.node.ports['CLEAR']}", "ann", REALM, stage.kdc.keytab("ann"))
        processes.run([*program.command(), library, *login, TOPIC, library])
        equal(kcat.consume(stage.node, TOPIC)[-1], library.encode(), "the last record")


def jaas_file(stage: Stage) -> None:
    """client and node take their logins from a JAAS file"""
    for program in stage.among(JAVA, MILENA):
        stage.echo(program, stage.login(listener="TLS", is_in_jaas_file=True))


def preauthentication(stage: Stage) -> None:
    """every client logs in whether or not the KDC asks for pre-authentication"""
    for name, is_asked in (("ann/asked", True), ("ann/unasked", False)):
        stage.admits(stage.login(stage.kdc.add(name, preauthentication=is_asked)))
        equal(f"NEEDED_PREAUTH: {full(name)}" in stage.kdc.log.read_text(), is_asked, f"whether the KDC has asked {name}")


def enctypes(stage: Stage) -> None:
    """every client logs in with each AES type as the key of user, service and session"""
    kdc = stage.kdc
    kdc.admin("setstr", f"krbtgt/{REALM}", "session_enctypes", ",".join(ENCTYPES))
    for enctype in reversed(ENCTYPES):
        kdc.rotate(SERVICE, enctype)
        kdc.admin("setstr", SERVICE, "session_enctypes", enctype)
        name = kdc.add(f"ann/{enctype}", enctype)
        search(rf"{SERVICE}.*\n.*{enctype}, {enctype}", processes.run(["klist", "-e", "-c", kdc.ticket(name)]).decode())
        stage.admits(stage.login(name))


def cross_realm(stage: Stage) -> None:
    """every client logs in as a user of a trusted realm"""
    stage.admits(stage.login(stage.kdc.add(f"guest@{PARTNER}")))


def rules(stage: Stage) -> None:
    """the first matching rule names the user, and ACLs apply to that name"""
    for name, user in {"batch/ANN": "ann", "ann/host": "ann", "x-ax-nn": "ANN", "batch/Bob": "bob", "eve": "eve"}.items():
        login = stage.login(stage.kdc.add(name))
        if user == "ann":
            stage.echo(JAVA, login)
        else:
            search("AuthorizationException", stage.complaint(JAVA, login))
        equal(stage.java.ask("token", login.of_java())[0], f"User:{user}", f"the user of {name}")


def variants(stage: Stage) -> None:
    """both versions of the handshake work, with and without mutual authentication and the client's own authzid"""
    for version in (0, 1):
        for is_mutual in (False, True):
            for authzid in ("", full("ann")):
                with stage.raw(version=version, is_mutual=is_mutual) as client:
                    client.log_in(NO_LAYER + authzid.encode())
                    equal(client.lifetime_ms, 0, "the lifetime of a session without connections.max.reauth.ms")


def reauthentication(stage: Stage) -> None:
    """a connection logs in again after connections.max.reauth.ms"""
    with stage.raw(listener="BRIEF") as client:
        client.authenticate()
        equal(client.lifetime_ms, SESSION_MS, "the lifetime of the session")
    settings = {**stage.login(listener="BRIEF").of_java(), "linger.ms": 200}
    equal(stage.java.ask("stay", settings, "again"), 0, "failed re-authentications")


def rotation(stage: Stage) -> None:
    """a running node takes a new key from its keytab, and still admits tickets for the old one"""
    earlier = stage.kdc.ticket("ann")
    stage.kdc.rotate(SERVICE)
    stage.admits(stage.login())
    with stage.raw(earlier) as client:
        client.log_in()


def delegation_token(stage: Stage) -> None:
    """a delegation token that was made after a Kerberos login has the user's rights, and needs no KDC"""
    settings = stage.login().of_java()
    owner, token, hmac = stage.java.ask("token", settings)
    equal(owner, "User:ann", "the owner")
    module = protection.module("SCRAM-SHA-256", username=token, password=hmac, tokenauth="true")

    def is_admitted() -> bool:
        """A broker learns of a token only after it has answered the request for it."""
        try:
            stage.java.echo({**settings, "sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": module})
        except subprocess.SubprocessError as error:
            if "invalid credentials" not in str(error):
                raise
            return False
        return True

    with stage.kdc.stopped():
        processes.wait_until(is_admitted, 30, "a login with the token", pause=0.2)


SCENES = [keytab, cache, jaas_file, preauthentication, enctypes, cross_realm, rules, variants]
SCENES += [reauthentication, rotation, delegation_token, go_clients]
