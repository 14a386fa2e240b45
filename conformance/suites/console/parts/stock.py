"""What the suites put into a cluster before the console looks at it."""

import contextlib
import json
import subprocess
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from harness import processes
from harness.clients import kcat
from harness.nodes import brokers
from harness.security import client_logins

# A node or a cluster: whatever has `bootstrap`.
Brokers = Any


def milena(cluster: Brokers, verb: str, *arguments: object, stdin: bytes | None = None) -> bytes:
    """Runs a command of Milena as the administrator, and returns its output."""
    login = client_logins.of(cluster.bootstrap)
    login_options = () if login is None else ("--command-config", login.settings)
    words = (*verb.split(), "-b", cluster.bootstrap, "--timeout", "90s", *login_options, *arguments)
    return processes.run([brokers.Milena.binary(), *map(str, words)], stdin=stdin, seconds=180)


def topic(cluster: Brokers, name: str, records: Iterable[Mapping[str, object]] = (), partitions: int = 1, *more: str) -> None:
    """Creates a topic with records; `more` are options of `milena topic create`."""
    milena(cluster, "topic create", "--partitions", partitions, *more, "--", name)
    send(cluster, name, records)


def send(cluster: Brokers, name: str, records: Iterable[Mapping[str, object]]) -> None:
    """Sends records in the form of `milena consume --json`."""
    lines = "".join(f"{json.dumps(record)}\n" for record in records)
    if lines:
        milena(cluster, "produce", "--json", "--", name, stdin=lines.encode())


def orders(count: int) -> list[dict[str, object]]:
    """Records with the keys order-0, order-1 and so on, and an amount of ten times this number."""
    header = [{"key": "source", "value": "shop"}]
    return [{"key": f"order-{at}", "value": json.dumps({"amount": 10 * at}), "headers": header} for at in range(count)]


def group(cluster: Brokers, name: str, read: str, offset: int = 0) -> None:
    """Creates a group without members that has this offset in each partition of a topic."""
    milena(cluster, "group reset", f"--topic={read}", "--to-offset", offset, "--execute", "--", name)


def user(cluster: Brokers, name: str, password: str) -> None:
    """Creates a user of SCRAM, or changes its password."""
    milena(cluster, "user set", "--", name, stdin=f"{password}\n".encode())


def transaction(cluster: Brokers, transactional_id: str, written: str) -> None:
    """Commits a transaction of one record."""
    kcat.produce(cluster, written, [b"in a transaction"], "-X", f"transactional.id={transactional_id}")


@contextlib.contextmanager
def member(cluster: Brokers, group_id: str, read: str, client_id: str) -> Iterator[None]:
    """A consumer in a group, which commits often."""
    settings = ("-X", f"client.id={client_id}", "-X", "auto.commit.interval.ms=200", "-X", "auto.offset.reset=earliest")
    process = kcat.start(cluster, *settings, "-E", "-G", group_id, read, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        yield
    finally:
        processes.kill(process)
