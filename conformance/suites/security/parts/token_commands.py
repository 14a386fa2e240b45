"""Milena's commands with a delegation token."""

import contextlib
import subprocess

from harness import processes
from harness.checks import equal, search, true
from harness.nodes.brokers import Milena
from harness.nodes.token_clusters import SECRET_KEY, TokenCluster, wait
from harness.security import protection
from harness.security.users import SECONDS
from suites.security.parts.token_logins import SHORT_MS
from suites.security.parts.token_requests import HOUR, now


def running_commands(cluster: TokenCluster) -> None:
    """`milena produce` and `consume` outlast the first expiry of a renewed token, and fail when it is expired"""
    root, output = cluster.user("root"), cluster.scratch / "consumed"
    root.call("create_topic", topic="job")
    token = cluster.issue(root)
    expiry = root.call("renew", hmac=token.hmac, ms=SHORT_MS)
    wait(lambda: root.tokens()[token.id].expiry == expiry, "the early expiry")
    login = ("job", "--command-config", protection.write(cluster.scratch / "job.properties", cluster.holder(token).settings))
    with output.open("wb") as file, contextlib.ExitStack() as ending:
        producer = processes.start([Milena.binary(), "produce", *login], stdin=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
        ending.callback(processes.kill, producer)
        consumer = processes.start([Milena.binary(), "consume", *login, "--from-beginning"], stdout=file, stderr=subprocess.PIPE)
        ending.callback(processes.kill, consumer)

        def echo(line: bytes) -> None:
            producer.stdin.write(line)
            wait(lambda: output.read_bytes().endswith(line), f"the record {line!r}")

        echo(b"before\n")
        root.call("renew", hmac=token.hmac, ms=HOUR)
        wait(lambda: now() > expiry, "the first expiry")
        echo(b"after\n")
        cluster.revoke(root, token)
        for program, rest in ((producer, b"late\n"), (consumer, None)):
            search(b"SASL_AUTHENTICATION_FAILED", program.communicate(rest, SECONDS)[1])
            equal(program.returncode, 5, "the exit code")
    equal(output.read_bytes(), b"before\nafter\n", "the records")


def hidden(cluster: TokenCluster) -> None:
    """descriptions, dumps and traces have neither the secret nor an HMAC"""
    root = cluster.user("root")
    token = cluster.issue(root)
    login = ("--command-config", protection.write(cluster.scratch / "root.properties", root.settings), "--log-level", "trace")
    for words, expected in (
        (("config", "describe", "broker", "1", "--all", *login), SECRET_KEY),
        (("token", "list", "-o", "json", *login), token.id),
        (("log", "dump", "--records", cluster.broker(1).data / "__cluster_metadata-0"), token.id),
    ):
        done = processes.finish([Milena.binary(), *words])
        shown = (done.stdout + done.stderr).decode()
        true(expected in shown, f"`milena {words[0]}` shows {expected}")
        true(token.hmac not in shown and str(cluster.overrides[SECRET_KEY]) not in shown, f"`milena {words[0]}` hides secrets")
    cluster.revoke(root, token)


SCENES = [running_commands, hidden]
