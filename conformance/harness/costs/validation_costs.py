"""What a broker pays for checking the schema id of each record: kcat writes the same file to a topic with and one without."""

import functools
import random
import statistics
import struct
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import kcat, wire
from harness.costs import rounds
from harness.costs.throughput import Figure
from harness.nodes import brokers
from harness.nodes.registries import Registry

TOPICS = {"unchecked": {}, "checked": {"confluent.value.schema.validation": "true"}}
ROUNDS = 8
PRODUCER = ("-X", "acks=all", "-X", "batch.size=100000", "-X", "linger.ms=50")


def measured(round_megabytes: float) -> Iterator[Figure]:
    """All figures. A gigabyte is that before compression."""
    for record_bytes in (100, 1000):
        for codec in ("none", "lz4"):
            with brokers.Milena() as node:
                seconds = writing(node, record_bytes, int(round_megabytes * 1e6 / record_bytes), codec)
            title = f"records of {record_bytes:,} B, {'plain' if codec == 'none' else codec}"
            for topic in TOPICS:
                yield f"{title}: CPU time for 1 GB, {topic}", statistics.median(seconds[topic]) * 1000 / round_megabytes, "s"
            low, median, high = statistics.quantiles(on / off for on, off in zip(seconds["checked"], seconds["unchecked"]))
            yield f"{title}: checked ÷ unchecked (half of the rounds: {low:.2f} to {high:.2f})", median, "times"


def writing(node: brokers.Milena, record_bytes: int, records: int, codec: str) -> dict[str, list[float]]:
    """The CPU-seconds of the node in each round, for each topic."""
    with Registry().alone({}, "-b", node.bootstrap) as registry:
        prefix = struct.pack(">bi", 0, registry.call("POST", "/subjects/checked-value/versions", {"schema": '"bytes"'})["id"])
    for topic, settings in TOPICS.items():
        wire.create_topic(node.port, topic, 1, settings)
    refused = processes.finish(kcat.command(node, ("-P", "-t", "checked")), stdin=b"no id\n")
    checks.true(b"validate record" in refused.stderr, f"a record without an id is refused: {refused.stderr!r}")
    # A third of each value is random, so that lz4 leaves about as much.
    noise, file = random.Random(0), node.scratch / "values"
    value = lambda: (prefix + noise.randbytes(record_bytes // 6).hex().encode()).ljust(record_bytes, b"x")
    file.write_bytes(b"".join(value() + b"\n" for _ in range(records)))

    def cost(topic: str) -> float:
        return processes.cpu_spent(node.pid, lambda: kcat.run(node, "-P", "-t", topic, "-z", codec, *PRODUCER, "-l", str(file)))

    seconds = rounds.in_turns({topic: functools.partial(cost, topic) for topic in TOPICS}, ROUNDS)
    for topic in TOPICS:
        checks.equal(node.end_offsets(topic, 1), [(ROUNDS + 1) * records], f"the end of {topic}")
    return seconds
