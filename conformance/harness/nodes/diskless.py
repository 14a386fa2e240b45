"""Clusters with diskless topics: a zone for each broker, the pointers on its disk, and the shared objects in the store."""

import contextlib
import re
import struct
import urllib.request
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from harness import processes
from harness.checks import equal, true
from harness.clients import kcat, wire
from harness.clients.raw_client import text
from harness.faults.replicas import Batch, batches_in
from harness.nodes import brokers, kafka, moves
from harness.nodes.clusters import Member
from harness.nodes.tiers import SECONDS, Bucket, TieredCluster, await_value, records
from harness.security import client_logins

FEATURES = ("milena.tiering", "milena.diskless")
USERS = {"kafka": ["Read", "Write", "List"]}
TIERED_KEY, DISKLESS_KEY, RECALL_KEY = "remote.storage.enable", "milena.diskless.enable", "milena.recall.enable"
# The keys of a topic that is not switching.
MODES = {"local": {}, "tiered": {TIERED_KEY: "true"}, "diskless": {TIERED_KEY: "true", DISKLESS_KEY: "true"}}
SETTINGS = {
    "remote.log.manager.task.interval.ms": 1000,
    "log.retention.check.interval.ms": 1000,
    "remote.log.manager.task.retry.backoff.ms": 100,
    "remote.log.manager.task.retry.backoff.max.ms": 2000,
    "log.cleaner.backoff.ms": 2000,
    "share.coordinator.state.topic.num.partitions": 1,
    "auto.leader.rebalance.enable": "false",
}
POINTER_CODEC, CODEC_AT = 7, 22
# The end of a pointer (docs/data-format.md): generation, time, writer, series, number.
OBJECT_ID = struct.Struct(">qIiQI")
GENERATION_RECORDS = 512
ALTER_CLIENT_QUOTAS = 49


class Pointer(NamedTuple):
    """A pointer in a log. `writer` is the broker that took the batch from its producer."""

    offsets: range
    writer: int
    end_of_key: str


def pointers_in(batches: Iterable[Batch]) -> list[Pointer]:
    found = []
    for batch in batches:
        if batch.data[CODEC_AT] & 7 == POINTER_CODEC:
            generation, time, writer, series, number = OBJECT_ID.unpack(batch.data[-OBJECT_ID.size :])
            key = f"{generation:017}/{series:016x}-{number}-{writer}-{time}"
            found.append(Pointer(range(batch.base, batch.last + 1), writer, key))
    return found


def pointers(node: Member, topic: str) -> list[Pointer]:
    """The pointers that a broker has on its disk, in partitions 0 to 9. `topic` may be a pattern of file names."""
    found = []
    for file in sorted(node.data.glob(f"{topic}-[0-9]/*.log")):
        with contextlib.suppress(FileNotFoundError):
            found += pointers_in(batches_in(file.read_bytes()))
    return found


def zone(broker: int) -> str:
    return f"zone-{broker}"


def client_id(broker: int | None) -> str:
    """That of a client in the zone of a broker, or without a zone."""
    return "test" if broker is None else f"test,milena_zone={zone(broker)}"


def beside(broker: int | None) -> tuple[str, str]:
    """The same as options of kcat."""
    return "-X", f"client.id={client_id(broker)}"


class DisklessCluster(TieredCluster):
    """Milena's brokers, each in a zone of its own. Milena's commands set it up: Kafka's do not know its features."""

    # Those that are on from the beginning.
    features: Sequence[str] = FEATURES

    def __init__(
        self,
        size: int = 3,
        store: Bucket | None = None,
        overrides: Mapping[str, object] | None = None,
        controllers: Sequence[str] = (),
        combined: int = 1,
    ):
        super().__init__(["milena"] * size, controllers, store, {**SETTINGS, **(overrides or {})}, combined)
        for node in self.brokers:
            node.ready_pause_seconds = 0.1
            node.settings = {"broker.rack": zone(node.node_id), "milena.http.listener": f"127.0.0.1:{processes.free_port()}"}
        if store:
            store.await_volumes()

    def format_storage(self, *options: object) -> None:
        levels = [f"--release-version={kafka.RELEASE}", *(f"--feature={name}=1" for name in self.features)]
        processes.run([brokers.Milena.binary(), "storage", "format", *map(str, options), *levels])

    def tool(self, name: str, *words: object) -> str:
        """Returns when all brokers have applied what the command changed."""
        server = ("--bootstrap-server", ",".join(node.bootstrap for node in self.asked))
        line = map(str, client_logins.with_settings((*server, *words)))
        output = processes.run([brokers.Milena.binary(), "kafka", name.removeprefix("kafka-"), *line], seconds=SECONDS)
        kafka.await_changes(server)
        return output.decode()

    def refusal(self, *words: object) -> str:
        """What a verb of `milena` says, which has to fail."""
        line, environment = moves.command(self, *words)
        done = processes.finish(line, seconds=SECONDS, environment=environment)
        true(done.returncode != 0, f"milena {' '.join(map(str, words))} is refused: {done.stdout.decode()}")
        return (done.stdout + done.stderr).decode()

    def diskless_topic(self, topic: str, assignment: Sequence[Sequence[int]] = ((1, 2, 3),), **configs: object) -> None:
        """Without `segment_ms`, its pointers stay for an hour."""
        self.create_topic(topic, assignment, **MODES["diskless"], **configs)

    def send(self, topic: str, first: int, end: int, broker: int | None = None) -> None:
        """Writes `records` in the zone of a broker, each in a batch of its own."""
        options = ("-p", 0, "-X", "batch.num.messages=1", "-X", "enable.idempotence=true", *beside(broker))
        kcat.produce(self, topic, records(first, end), *options)

    def writers(self, topic: str, broker: int = 1) -> dict[int, int]:
        """The writer of each offset that has a pointer on the disk of a broker."""
        return {offset: it.writer for it in pointers(self.broker(broker), topic) for offset in it.offsets}

    def served(self, topic: str) -> dict[int, float]:
        """The bytes of a topic that each broker has sent to consumers."""
        return self.metric(f'brokertopicmetrics_bytesout_total{{topic="{topic}"}}')

    def metric(self, end_of_name: str) -> dict[int, float]:
        """The value at each broker; 0 where it is missing."""
        found = {}
        for node in self.asked:
            with urllib.request.urlopen(f"http://{node.settings['milena.http.listener']}/metrics", timeout=60) as answer:
                counts = re.findall(rf"(?m)^\w*{re.escape(end_of_name)} (\S+)", answer.read().decode())
            found[node.node_id] = sum(map(float, counts))
        return found

    def has_cause(self, topic: str, cause: str) -> bool:
        """Whether `milena why` names this cause for partition 0."""
        return any(it["code"] == f"partition.{cause}" for it in moves.milena(self, "why", "partition", f"{topic}-0")["waits"])

    def await_cause(self, topic: str, cause: str) -> None:
        processes.wait_until(lambda: self.has_cause(topic, cause), SECONDS, f"why names {cause}", pause=0.2)

    def storage_keys(self, topic: str) -> dict[str, str]:
        own = re.findall(r"(?m)^ +(\S+)=(\S+) sensitive", self.tool("kafka-configs", "--describe", "--topic", topic))
        return {key: value for key, value in own if key in (TIERED_KEY, DISKLESS_KEY, RECALL_KEY)}

    def begin_switch(self, topic: str, mode: str) -> None:
        """Sets the keys for another mode, as any admin client can, and does not wait for the switch."""
        drains = {DISKLESS_KEY: "false"} if DISKLESS_KEY in self.storage_keys(topic) else {}
        self.configure(topic, **drains | (MODES[mode] or {RECALL_KEY: "true"}))

    def await_mode(self, topic: str, mode: str) -> None:
        """Fails if a disk still has a pointer after a switch away from diskless."""
        processes.wait_until(lambda: self.storage_keys(topic) == MODES[mode], 2 * SECONDS, f"{topic} is {mode}", pause=1)
        if mode != "diskless":
            equal([it for node in self.asked for it in pointers(node, topic)], [], f"the pointers of {topic}")

    def switch(self, topic: str, mode: str) -> None:
        moves.milena(self, "topic", "storage", topic, mode)
        kafka.await_changes(("--bootstrap-server", self.bootstrap))
        equal(self.storage_keys(topic), MODES[mode], "the keys when the command has ended")
        self.await_mode(topic, mode)

    def move(self, topic: str, assignment: Sequence[Sequence[int]]) -> None:
        """Gives the partitions other replicas, of which the first leads."""
        plan = {f"{topic}-{index}": ",".join(map(str, replicas)) for index, replicas in enumerate(assignment)}
        moves.milena(self, "partition", "reassign", *map("=".join, plan.items()))
        self.await_partitions(topic, lambda it: it.is_whole and it.replicas == list(assignment[it.index]), SECONDS, "moved")
        moves.milena(self, "partition", "elect", *plan)
        self.await_partitions(topic, lambda it: it.leader == it.replicas[0], SECONDS, "led by the first replica")

    def into_tier(self, topic: str) -> None:
        """From now on, segments are closed after a second. Returns when no disk has a pointer of the topic."""
        self.configure(topic, segment_ms=1000)
        await_value(lambda: [it for node in self.asked for it in pointers(node, topic)], [], f"the pointers of {topic}")

    def shared_objects(self) -> list[str]:
        return sorted(key for key in self.store.keys() if key.split("/")[1:3] == [self.id, "shared"])

    def object_of(self, pointer: Pointer) -> str | None:
        """Its key, if the store has the object."""
        return next((key for key in self.shared_objects() if key.endswith(pointer.end_of_key)), None)

    def pass_generations(self) -> None:
        """Appends two generations of records to the metadata log, for which an idle cluster needs about eight minutes."""
        one = struct.pack(">i", 1)
        for removes in (False, True):
            change = one + text("request_percentage") + struct.pack(">d?", 100, removes)
            entries = b"".join(one + text("client-id") + text(f"unused-{it}") + change for it in range(GENERATION_RECORDS))
            wire.ask(self.port, ALTER_CLIENT_QUOTAS, 0, struct.pack(">i", GENERATION_RECORDS) + entries + b"\0", SECONDS)

    def await_collection(self) -> None:
        """For a cluster without pointers."""
        self.pass_generations()
        with contextlib.suppress(processes.Overdue):
            processes.wait_until(lambda: not self.shared_objects(), SECONDS, "no shared objects", pause=1)
        equal(self.shared_objects(), [], "the shared objects")

    def check_tier(self, topic: str) -> None:
        """Fails unless the store has segments of the topic, and none has a pointer."""
        segments = [key for key in self.objects(topic) if key.endswith(".log")]
        true(segments, f"the store has segments of {topic}")
        equal([key for key in segments if pointers_in(batches_in(self.store.get(key)))], [], "the segments with pointers")

    def check_logs(self) -> None:
        equal([line for node in self.nodes for line in node.said("panicked")], [], "the panics")
