"""`milena storage check` with the settings of docs/tiered-storage.md, at a real server of S3."""

import json
import os
import re
from collections.abc import Mapping
from typing import Any, NamedTuple

from harness import brokers, processes
from harness.checks import case, equal, true
from harness.seaweed import Seaweed

USERS = {"kafka": ["Read", "Write", "List"], "reader": ["Read", "List"], "blind": ["Write"]}
STEPS = ["write", "read", "write in parts", "read a range", "abort an upload", "list", "delete"]
NO_KEYS = {"storage.aws.access.key.id": "", "storage.aws.secret.access.key": ""}


class Checked(NamedTuple):
    """How a check has ended."""

    code: int
    failed: list[str]
    report: dict
    errors: str


def check(server: Seaweed, settings: Mapping[str, object], **variables: object) -> Checked:
    """`settings` are those of the plug-in that differ from the page's."""
    page = (brokers.ROOT / "docs/tiered-storage.md").read_text()
    file = server.scratch / "server.properties"
    file.write_text(re.search(r"```text\n(.*?)```", page, re.DOTALL)[1])
    own = {
        "storage.s3.endpoint.url": server.url,
        "storage.aws.access.key.id": "kafka",
        "storage.aws.secret.access.key": server.secret,
    }
    overrides = [f"--override=rsm.config.{key}={value}" for key, value in {**own, **settings}.items()]
    # No credentials of this machine are ever asked for.
    environment = {
        "PATH": os.environ["PATH"],
        "AWS_EC2_METADATA_DISABLED": "true",
        **{name: str(it) for name, it in variables.items()},
    }
    command = [brokers.Milena.binary(), "storage", "check", "-c", str(file), *overrides, "-o", "json"]
    done = processes.finish(command, seconds=180, environment=environment)
    true(server.secret.encode() not in done.stdout + done.stderr, "the secret is not printed")
    report = json.loads(done.stdout or "{}")
    failed = [step["name"] for step in report.get("steps", ()) if step["outcome"] == "fails"]
    return Checked(done.returncode, failed, report, done.stderr.decode())


def run(world: Any) -> None:
    if world.target != "milena":
        return
    with Seaweed(USERS) as server:
        works(server)
        fails(server)


def works(server: Seaweed) -> None:
    tls = {"storage.s3.endpoint.url": server.tls_url}
    for title, settings, variables in (
        ("the settings of the page", {}, {}),
        ("TLS with an authority of its own", tls, {"SSL_CERT_FILE": server.authority.certificate}),
        ("keys in the environment", NO_KEYS, {"AWS_ACCESS_KEY_ID": "kafka\n", "AWS_SECRET_ACCESS_KEY": server.secret}),
        (
            "checksums and a storage class",
            {"storage.aws.checksum.check.enabled": "true", "storage.s3.storage.class": "STANDARD_IA"},
            {},
        ),
        ("a prefix that has to be escaped", {"key.prefix": "zürich 1+1/a&b=%20-"}, {}),
    ):
        with case(f"{title}: every step works, and nothing is left"):
            checked = check(server, settings, **variables)
            equal((checked.code, checked.errors, checked.report["warnings"]), (0, "", []), "exit code, errors and warnings")
            equal([step["name"] for step in checked.report["steps"] if step["outcome"] == "works"], STEPS, "the steps")
            equal(server.bytes_in_bucket(), 0, "the bytes in the bucket")


def fails(server: Seaweed) -> None:
    user = lambda name: {"storage.aws.access.key.id": name}
    for title, settings, code, failed, words in (
        ("a user who may not write", user("reader"), 5, ["write", "write in parts", "delete"], "allow s3:PutObject"),
        ("a user who may only write", user("blind"), 5, ["read", "read a range", "list"], "allow s3:ListBucket"),
        ("an unknown user", user("nobody"), 5, ["list"], "the credentials are not valid"),
        ("a wrong secret", {"storage.aws.secret.access.key": "wrong"}, 5, ["list"], "SignatureDoesNotMatch"),
        ("no credentials", NO_KEYS, 2, [], "there are no credentials"),
        ("a missing bucket", {"storage.s3.bucket.name": "missing"}, 3, ["list"], "does not exist"),
        ("an unknown authority", {"storage.s3.endpoint.url": server.tls_url}, 6, ["list"], "certificate"),
        ("a closed port", {"storage.s3.endpoint.url": f"http://127.0.0.1:{processes.free_port()}"}, 6, ["list"], "refused"),
    ):
        with case(f"{title} is named as the cause"):
            checked = check(server, settings)
            equal((checked.code, checked.failed), (code, failed), f"exit code and failed steps, after {checked.errors}")
            true(words in checked.errors, checked.errors)
