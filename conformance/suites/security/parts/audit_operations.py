"""Scenes of the audit trail in a cluster that grows, or is restored."""

import json
import tempfile
from typing import Any

from harness import processes
from harness.checks import equal, search, true
from harness.nodes import brokers
from harness.nodes.sites import restore_report

TOPIC, KINDS = "__milena_audit", "milena.audit.kinds"


class Joining(brokers.Milena):
    def __init__(self, first: brokers.Milena, kinds: str) -> None:
        super().__init__(overrides={KINDS: kinds})
        self.first = first

    def prepare(self) -> None:
        """A broker joins with an empty directory."""

    def command(self) -> list[str]:
        return [*super().command(), "--join", self.first.bootstrap]


def ask(node: brokers.Milena, *words: str) -> Any:
    return json.loads(processes.run([node.binary(), *words, "-b", node.bootstrap, "-o", "json"]))


def await_text(node: brokers.Milena, verb: str, text: str) -> None:
    is_printed = lambda: text.encode() in processes.finish([node.binary(), verb, "-b", node.bootstrap]).stdout
    processes.wait_until(is_printed, 60, f"milena {verb} prints {text}", pause=0.2)


def growth() -> None:
    """The topic gets a replica on each broker that joins, and milena doctor names the one with other kinds."""
    with brokers.Milena(overrides={KINDS: "admin"}) as first:
        await_text(first, "audit", "started")
        with Joining(first, "admin"), Joining(first, "login"):
            replicas = lambda: ask(first, "topic", "describe", TOPIC)[0]["partitions"][0]["replicas"]
            processes.wait_until(lambda: len(replicas()) == 3, 60, "the topic has three replicas", pause=0.2)
            await_text(first, "doctor", "node 3 records login")


def restore() -> None:
    """A cluster with its own trail restores a backup with another, and can copy that one."""
    with tempfile.TemporaryDirectory() as store:
        settings = {
            KINDS: "admin",
            "remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": "io.aiven.kafka.tieredstorage.RemoteStorageManager",
            "rsm.config.storage.backend.class": "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
            "rsm.config.storage.root": store,
            "milena.topic.storage.default": "tiered",
        }
        with brokers.Milena(overrides=settings) as old:
            ask(old, "topic", "create", "orders")
            await_text(old, "audit", "orders")
            ask(old, "topic", "storage", TOPIC, "tiered")
            processes.wait_until(lambda: ask(old, "backup")["complete"], 60, "a backup is complete", pause=0.2)
        with brokers.Milena(overrides=settings) as new:
            await_text(new, "audit", "started")
            report = restore_report([new.binary(), "restore", "--from", f"file://{store}", "-b", new.bootstrap, "-o", "json"])
            equal(([it["topic"] for it in report["partitions"]], report["left_out"]), (["orders"], [TOPIC]), "topics")
            options = search(r"--topic \S+ --as old-audit", " ".join(report["notes"]))[0]
            ask(new, "restore", "--from", f"file://{store}", *options.split())
            events = ask(new, "audit", "--topic", "old-audit", "--resource", "orders")
            equal([it["request"] for it in events], ["CreateTopics"], "the old trail")


def deletion() -> None:
    """The log says who has deleted the topic, and milena audit warns of it."""
    with brokers.Milena(overrides={KINDS: "admin"}) as node:
        warnings = lambda: processes.finish([node.binary(), "audit", "-b", node.bootstrap]).stderr.decode()
        await_text(node, "audit", "started")
        equal(warnings(), "", "warnings")
        node.kill()
        node.start()
        ask(node, "topic", "create", "after-crash")
        await_text(node, "audit", "after-crash")
        true("was deleted" not in warnings(), "a crash is no deletion")
        processes.run([node.binary(), "kafka", "topics", "--bootstrap-server", node.bootstrap, "--delete", "--topic", TOPIC])
        ask(node, "topic", "create", "orders")
        await_text(node, "audit", "orders")
        search("was deleted", warnings())
        node.stop()
        search("User:ANONYMOUS.*DeleteTopics", "".join(node.said("a change of the audit topic")))


SCENES = (growth, restore, deletion)
