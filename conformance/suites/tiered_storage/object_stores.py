"""The steps of docs/tiered-storage.md, and `milena storage check`, at real servers. It needs `weed`, and `npx` for Azurite."""

import base64
import contextlib
import email.utils
import hmac
import json
import os
import re
import signal
import subprocess
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.nodes import brokers, moves, tiers
from harness.services.seaweed import BUCKET, Seaweed

MILENA_ONLY = "tests `milena storage check` and Milena's clients of object stores"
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
    with Seaweed(USERS) as server:
        works(server)
        fails(server)
        follows_the_page(server)
    other_clouds()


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
        (
            "checksums for an old store",
            {**tls, "storage.aws.checksum.check.enabled": "true", "storage.s3.legacy.md5.plugin.enabled": "true"},
            {"SSL_CERT_FILE": server.authority.certificate},
        ),
        ("a prefix that begins with a slash", {"key.prefix": "/west/"}, {}),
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
        (
            "a user who may only write",
            user("blind"),
            5,
            ["read", "read a range", "abort an upload", "list"],
            "allow s3:ListBucket",
        ),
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


def follows_the_page(server: Seaweed) -> None:
    settings, steps = re.findall(
        r"```(?:text|sh not-run)\n(.*?)```", (brokers.ROOT / "docs/tiered-storage.md").read_text(), re.DOTALL
    )[:2]
    node = brokers.Node()
    own = {**tiers.QUICKLY, "listeners": f"PLAINTEXT://{node.bootstrap}", "log.dirs": node.data}
    text = settings.replace("https://s3.example.com", server.url) + "".join(f"{key}={value}\n" for key, value in own.items())
    (node.scratch / "server.properties").write_text(text)
    keys = ("AWS_ACCESS_KEY_ID=kafka", f"AWS_SECRET_ACCESS_KEY={server.secret}", "AWS_EC2_METADATA_DISABLED=true")
    milena = ["env", "-C", str(node.scratch), *keys, brokers.Milena.binary()]
    with case("ten lines of the page lead from nothing to a topic in a bucket"), contextlib.closing(node):
        true(len((settings + steps).splitlines()) <= 10, "there are ten")
        for _, *words in map(str.split, steps.splitlines()):
            if words[-1] == "&":
                node.spawn([*milena, *words[:-1]])
                processes.wait_until(node.is_ready, 60, "the node is ready", node.process)
            else:
                processes.run([*milena, *words, *(["-b", node.bootstrap] if words[0] == "topic" else [])])
        kcat.produce(node, "orders", values := tiers.records(0, 100))
        # An hour passes.
        processes.run([*milena, "config", "set", "topic", "orders", "local.retention.ms=1", "-b", node.bootstrap])
        tiers.await_value(lambda: (node.data / "orders-0" / f"{0:020}.log").exists(), False, "whether the segment is on the disk")
        true(server.bytes_in_bucket() > 100_000, "it is in the bucket")
        equal(kcat.consume(node, "orders"), values, "the records")


def other_clouds() -> None:
    with (
        case("GCS: a topic is tiered, read, saved, restored and deleted at a server with a part of its XML API"),
        Seaweed({"anonymous": USERS["kafka"]}) as server,
    ):
        own = {"bucket.name": BUCKET, "endpoint.url": server.url, "credentials.default": "false"}
        is_tiered("gcs.GcsStorage", {f"gcs.{key}": value for key, value in own.items()})
    with case("Azure: the same at Azurite"), azurite() as connection:
        is_tiered("azure.AzureBlobStorage", {"azure.container.name": BUCKET, "azure.connection.string": connection})


@contextlib.contextmanager
def azurite() -> Iterator[str]:
    """The connection string of a server with one container."""
    port, key = processes.free_port(), base64.b64encode(os.urandom(32)).decode()
    options = [
        "--blobHost",
        "127.0.0.1",
        "--blobPort",
        str(port),
        "--inMemoryPersistence",
        "--disableTelemetry",
        "--skipApiVersionCheck",
    ]
    command = ["npx", "--yes", "--loglevel", "error", "--package", "azurite@3.37.0", "azurite-blob", *options]
    process = processes.start(command, env={**os.environ, "AZURITE_ACCOUNTS": f"milena:{key}"}, stdout=subprocess.DEVNULL)
    try:
        processes.wait_until(lambda: processes.answers(port), 600, "Azurite listens", process, 0.2)
        headers = {"x-ms-date": email.utils.formatdate(usegmt=True), "x-ms-version": "2021-08-06"}
        signed = "PUT" + "\n" * 12 + "".join(f"{name}:{value}\n" for name, value in headers.items())
        signature = hmac.digest(base64.b64decode(key), f"{signed}/milena/milena/{BUCKET}\nrestype:container".encode(), "sha256")
        headers["Authorization"] = f"SharedKey milena:{base64.b64encode(signature).decode()}"
        url = f"http://127.0.0.1:{port}/milena"
        urllib.request.urlopen(urllib.request.Request(f"{url}/{BUCKET}?restype=container", headers=headers, method="PUT")).close()
        yield f"AccountName=milena;AccountKey={key};BlobEndpoint={url}"
    finally:
        # The server is a child of npx.
        os.killpg(process.pid, signal.SIGKILL)
        processes.kill(process)


def is_tiered(backend: str, settings: Mapping[str, object]) -> None:
    own = {f"rsm.config.storage.{key}": value for key, value in settings.items()}
    own |= {"rsm.config.storage.backend.class": f"{tiers.AIVEN}.storage.{backend}", "rsm.config.chunk.size": 4 << 20}
    with tiers.TieredCluster(["milena"], overrides=own) as cluster:
        processes.run([brokers.Milena.binary(), "storage", "check", "-c", str(cluster.broker(1).properties_file)], seconds=180)
        # More than one part.
        cluster.tiered_topic("t", [[1]], internal_segment_bytes=28 << 20)
        kcat.produce(cluster, "t", values := tiers.records(0, 30_000))
        tiers.await_value(lambda: cluster.offset("t", -4) > 0, True, "whether a segment has left the disk")
        true(kcat.consume(cluster, "t") == values, "the records are the same")
        saved = moves.milena(cluster, "backup", "--require-all")
    with tiers.TieredCluster(["milena"], overrides=own) as cluster:
        report = moves.milena(cluster, "restore", "--from", saved["store"])
        equal((report["objects"], report["missing"]), ("adopted", 0), "the objects and the missing records")
        true(kcat.consume(cluster, "t") == values, "the restored records are the same")
        cluster.delete_records("t", 30_000)
        tiers.await_value(lambda: moves.milena(cluster, "topic", "tier")[0]["remote_bytes"], 0, "the bytes in the store")
