"""The features that an operator has to enable, and the steps of docs/diskless.md."""

import contextlib
import re
import shlex

from harness import processes
from harness.checks import equal, search, true
from harness.clients import kcat
from harness.nodes import brokers, kafka, moves
from harness.nodes.diskless import DISKLESS_KEY, RECALL_KEY, TIERED_KEY, DisklessCluster, pointers
from harness.nodes.tiers import SECONDS, Bucket, await_value


def gate(store: Bucket) -> None:
    """nothing is diskless or compacted in the tier before the features are on, and they stay on while a topic uses them"""
    cluster = DisklessCluster(3, store)
    cluster.features = ()
    setting, lowering = ("config", "set", "topic", "gated"), ("feature", "set", "--downgrade")
    with cluster:
        cluster.tiered_topic("gated", [[1, 2, 3]])
        cluster.send("gated", 0, 3, 2)
        search(r"milena feature set .*milena\.diskless=1", cluster.refusal("topic", "storage", "gated", "diskless"))
        search(r"feature milena\.diskless", cluster.refusal(*setting, f"{DISKLESS_KEY}=true"))
        for change in (f"{RECALL_KEY}=true", "cleanup.policy=compact"):
            search(r"feature milena\.tiering", cluster.refusal(*setting, change))
        search(r"milena\.tiering", cluster.refusal("feature", "set", "milena.diskless=1"))
        described = lambda: kafka.tool("kafka-features", "--bootstrap-server", cluster.bootstrap, "describe")
        true("milena" not in described(), "Kafka's tool sees only Kafka's features")
        equal([key for key in store.keys() if key.startswith("milena/") and cluster.id in key], [], "Milena's own objects")

        moves.milena(cluster, "feature", "set", "milena.tiering=1", "milena.diskless=1")
        search(r"milena\.diskless.*FinalizedVersionLevel: 1", described())
        cluster.switch("gated", "diskless")
        cluster.send("gated", 3, 4, 2)
        equal(cluster.writers("gated"), {3: 2}, "the writers")
        search("the topic gated uses it", cluster.refusal(*lowering, "milena.diskless=0"))
        search(r"milena\.diskless", cluster.refusal(*lowering, "milena.tiering=0"))
        search("pointers", cluster.refusal("config", "unset", "topic", "gated", DISKLESS_KEY))
        search("pointers", cluster.refusal(*setting, f"{TIERED_KEY}=false", "remote.log.delete.on.disable=true"))
        cluster.is_read("gated", 0, 4)


def rests(store: Bucket) -> None:
    """a single idle node copies its last pointers and deletes all shared objects, also those of a deleted topic"""
    with DisklessCluster(1, store, {"metadata.max.idle.interval.ms": 10}) as cluster:
        cluster.diskless_topic("idle", [[1]], segment_ms=5000)
        cluster.diskless_topic("deleted", [[1]])
        for topic in ("deleted", "idle"):
            cluster.send(topic, 0, 3)
        true(cluster.shared_objects(), "there are shared objects")
        cluster.delete_topic("deleted")
        await_value(cluster.shared_objects, [], "the shared objects")
        cluster.check_tier("idle")
        cluster.is_read("idle", 0, 3)


def block(name: str, kind: str) -> str:
    """The first block of this kind in a page of the manual."""
    return search(rf"(?s)```{kind}\n(.*?)```", (brokers.ROOT / "docs" / name).read_text())[1]


def page(store: Bucket) -> None:
    """ten lines of docs/diskless.md lead to a diskless topic, and back to a local one"""
    start, *steps = block("diskless.md", "sh not-run").splitlines()
    true(len(steps) < 10, "there are at most ten")
    store.await_volumes()
    with contextlib.closing(brokers.Node()) as node:
        settings = re.sub(r"(?<=endpoint\.url=).*", store.url, block("tiered-storage.md", "text"))
        true(store.url in settings, "the settings name the server of the test")
        own = f"listeners=PLAINTEXT://{node.bootstrap}\nlog.dirs={node.data}\n"
        (node.scratch / "server.properties").write_text(settings + own)
        keys = ("AWS_ACCESS_KEY_ID=kafka", f"AWS_SECRET_ACCESS_KEY={store.server.secret}", "AWS_EC2_METADATA_DISABLED=true")
        node.spawn(["env", "-C", str(node.scratch), *keys, brokers.Milena.binary(), *start.removesuffix("&").split()[1:]])
        processes.wait_until(node.is_ready, SECONDS, "the node is ready", node.process, 0.1)
        milena = f'milena() {{ {shlex.quote(brokers.Milena.binary())} "$@" -b {node.bootstrap}; }}'
        printed, found = b"", set()
        for step in steps:
            printed += processes.run(["sh", "-c", f"{milena}; {step}"], seconds=2 * SECONDS)
            found.update(pointers(node, "orders"))
        search(b"hello", printed)
        equal([it.offsets for it in found], [range(1)], "the offsets that had pointers")
        (shared,) = (key for it in found for key in store.keys() if key.endswith(it.end_of_key))
        search(b"hello", store.get(shared))
        search(b"hello", b"".join(file.read_bytes() for file in node.data.glob("orders-*/*.log")))
        equal(kcat.consume(node, "orders"), [b"hello"], "the records")


SCENES = [page, gate, rests]
