"""Passwords, the modes of TLS, and certificates of clients."""

import itertools
import os
import secrets
import shutil

from harness.checks import case, equal, search, true
from harness.security import certificates
from suites.connect.changes.postgres.stage import Stage

RULES = """hostssl all certified all cert
hostssl all hashed all md5
hostssl all clear all password
hostnossl all nearby all md5
host all postgres all scram-sha-256
"""


def play(stage: Stage) -> None:
    names, wrong = (f"login{number}" for number in itertools.count()), secrets.token_hex(8)

    def attempt(title: str, refusal: str = "", **settings: str) -> None:
        name = next(names)
        with case(title), stage.following(name, {f"database.{key}": value for key, value in settings.items()}):
            if refusal:
                trace = stage.rest.await_trace(name, "FAILED")
                search(refusal, trace)
                true(wrong not in trace + stage.worker.log.read_text(), "a password is shown")
            else:
                stage.story(name, 1)
                stage.sql(f"insert into {name} values (2)")
                equal(stage.story(name, 2), "r1 c2", "the events")

    attempt("a wrong password fails the task", "password authentication failed", password=wrong)
    attempt("require refuses a server without TLS", "the server has no TLS", sslmode="require")
    secure(stage)
    ours, other = {"sslrootcert": "ours/authority.pem"}, {"sslrootcert": "other/authority.pem"}
    attempt("verify-full with SCRAM", sslmode="verify-full", **ours)
    attempt("prefer uses TLS, with MD5", user="hashed")
    attempt("without a mode, an unverified server gets no plain password", "database.sslmode", user="clear")
    attempt("require takes any certificate, with a plain password", user="clear", sslmode="require")
    attempt("prefer does without TLS where the server demands that", user="nearby")
    attempt("require never does without TLS", "pg_hba.conf", user="nearby", sslmode="require")
    attempt("disable uses no TLS", "pg_hba.conf", user="clear", sslmode="disable")
    for mode in ("require", "verify-ca"):
        attempt(f"{mode} refuses another authority", "help: correct sslmode", sslmode=mode, **other)
    # This spelling of loopback is not in the certificate.
    attempt("verify-full refuses another name", "help: correct sslmode", sslmode="verify-full", hostname="127.1", **ours)
    key = {"sslcert": "ours/certified.certificate", "sslkey": "ours/certified.pk8", "sslpassword": stage.database.password}
    attempt("verify-ca with a client's certificate", user="certified", sslmode="verify-ca", hostname="127.1", **ours, **key)

    with case("a key outside the worker's directories is refused"):
        outside = {"database.sslkey": str(stage.database.scratch / "server.pem")}
        answer = stage.rest.ask("POST", "/connectors", stage.connector("outside", outside))
        equal(answer.status, 400, "the status")
        search(b"database.sslkey.*milena.files.directories", answer.body)


def secure(stage: Stage) -> None:
    """Restarts the server with TLS, and with a user for each method of login."""
    database = stage.database
    ours, _ = (certificates.Authority(stage.node.scratch / name) for name in ("ours", "other"))
    client = ours.identity("certified")
    encrypted = ("-outform", "DER", "-passout", f"pass:{database.password}", "-out", client.with_suffix(".pk8"))
    certificates.openssl("pkcs8", "-topk8", "-in", client, *encrypted)
    identity = shutil.copy(ours.identity("server"), database.scratch)
    os.chown(identity, database.scratch.stat().st_uid, -1)
    os.chmod(identity, 0o600)
    for user in ("certified", "hashed", "clear", "nearby"):
        stage.sql(f"set password_encryption = md5; create user {user} superuser password '{database.password}'")
    (database.scratch / "data/pg_hba.conf").write_text(RULES)
    database.settings |= {"ssl": "on", "ssl_cert_file": identity, "ssl_key_file": identity, "ssl_ca_file": identity}
    database.stop()
    database.start()
