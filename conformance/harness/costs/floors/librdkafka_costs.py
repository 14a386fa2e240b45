"""CPU time of one node for the records of `rdkafka_performance`: 1 KB each, acks=1, and librdkafka's defaults otherwise."""

import json
import pathlib
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import wire
from harness.costs import rounds
from harness.costs.throughput import RECORD_BYTES, UNPAUSED, Figure, Load, made
from harness.nodes import kafka
from harness.nodes.brokers import ROOT, Node

ALONE = ("-X", "batch.num.messages=1", "-X", "linger.ms=0")
# A round with one record in each request has this share of the records.
ALONE_SHARE = 5
# What the program's headers need of librdkafka's `configure`.
CONFIG = """#define HAVE_STRNDUP 1
#define HAVE_ATOMICS_32 1
#define HAVE_ATOMICS_64 1
#define HAVE_ATOMICS_32_ATOMIC 1
#define HAVE_ATOMICS_64_ATOMIC 1
#define ATOMIC_OP32(A, B, POINTER, VALUE) __atomic_##A##_##B(POINTER, VALUE, __ATOMIC_SEQ_CST)
#define ATOMIC_OP64 ATOMIC_OP32
"""
# The library may be too old for the functions of the program's share consumer, which no load uses.
OPTIONAL = """share_consumer_new share_consumer_close share_subscribe share_poll share_destroy
messages_count messages_get messages_destroy"""


def measured(broker: type[Node], megabytes: int) -> Iterator[Figure]:
    """CPU-seconds for a gigabyte: produced, also with one record in each request; and through TLS in both directions."""
    records = megabytes * 1_000_000 // RECORD_BYTES
    node = made(broker, "tls")
    node.overrides["log.segment.delete.delay.ms"] = 0
    with node:
        plain, tls = (Client(node, compiled(node.scratch), kind) for kind in ("plain", "tls"))
        tls.produce("kept", records)
        costs = {
            "produced, one record in each request": lambda number: plain.round(f"alone-{number}", records // ALONE_SHARE, *ALONE),
            "produced": lambda number: plain.round(f"plain-{number}", records),
            "produced with TLS": lambda number: tls.round(f"tls-{number}", records),
            "consumed with TLS": lambda _: tls.consume("kept", records),
        }
        for load, cost in costs.items():
            title = f"librdkafka: CPU time per GB {load}"
            yield title, rounds.cheapest(f"{node.name}: {title}", cost), "s"


class Client:
    """The program at one listener of a node. Each method returns the node's CPU-seconds for a gigabyte."""

    def __init__(self, node: Node, program: pathlib.Path, kind: str) -> None:
        load = Load(node, kind)
        self.node, self.command = node, [str(program), "-b", load.server, *load.options]

    def produce(self, topic: str, records: int, *options: str) -> float:
        wire.create_topic(self.node.port, topic, 1, {})
        seconds = self.run(topic, records, "-P", "-a", "1", "-s", str(RECORD_BYTES), *options)
        checks.equal(self.node.end_offsets(topic, 1), [records], f"the records in {topic}")
        return seconds

    def round(self, topic: str, records: int, *options: str) -> float:
        """Produces, and deletes the topic: all rounds together may not fit onto the disk."""
        seconds = self.produce(topic, records, *options)
        kafka.tool("kafka-topics", "--bootstrap-server", self.node.bootstrap, "--delete", "--topic", topic)
        processes.wait_until(lambda: not any(self.node.data.glob(f"{topic}-*")), 120, "the files of a round", pause=0.1)
        return seconds

    def consume(self, topic: str, records: int) -> float:
        """The program ends only when it has so many records."""
        return self.run(topic, records, "-C", "-p", "0", "-o", "beginning", *UNPAUSED)

    def run(self, topic: str, records: int, *options: str) -> float:
        work = lambda: processes.run([*self.command, "-t", topic, "-c", str(records), *options], seconds=600)
        return processes.cpu_spent(self.node.pid, work) / (records * RECORD_BYTES / 1e9)


def compiled(scratch: pathlib.Path) -> pathlib.Path:
    """Its source comes with the crate rdkafka-sys, and it is linked to the library that kcat uses."""
    program = scratch / "rdkafka_performance"
    if not program.exists():
        manifest = ROOT / "conformance/clients/rust-rdkafka/Cargo.toml"
        crates = json.loads(processes.run(["cargo", "metadata", "--format-version=1", "--manifest-path", manifest], seconds=600))
        [crate] = [pathlib.Path(it["manifest_path"]).parent for it in crates["packages"] if it["name"] == "rdkafka-sys"]
        source = crate / "librdkafka/examples/rdkafka_performance.c"
        # The headers include "../config.h".
        (scratch / "config.h").write_text(CONFIG + "".join(f"#pragma weak rd_kafka_{name}\n" for name in OPTIONAL.split()))
        (scratch / "include").mkdir()
        processes.run(
            ["cc", "-O2", "-I", scratch / "include", "-I", crate / "librdkafka/src", "-o", program, source, "-l:librdkafka.so.1"]
        )
    return program
