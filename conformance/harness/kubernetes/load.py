"""Producers of Java and librdkafka that work through every change of a release, and the checks of their records."""

import contextlib
import pathlib
import re
import subprocess
from collections.abc import Iterator

from harness import processes
from harness.checks import equal, guaranteed, true
from harness.clients.feeder import ClusterFeeder
from harness.clients.programs import Program
from harness.faults import written_again
from harness.kubernetes.control_plane import ControlPlane
from harness.nodes import brokers, kafka

PARTITIONS, RATE = 6, 100
TOPICS = ("java", "librdkafka")
# For the values of the chart.
VALUES = {
    "topics": [{"name": name, "partitions": PARTITIONS} for name in TOPICS],
    "users": [{"name": "shop"}],
    "acls": [{"user": "shop", "operations": ["write", "read"], "topic": name} for name in TOPICS],
}


class Feeder(ClusterFeeder):
    def __init__(self, plane: ControlPlane, bootstrap: str, security: dict[str, str] | None):
        self.plane, self.told = plane, {"bootstrap": bootstrap, "security": security}
        super().__init__(None, "librdkafka", RATE)

    def start(self, node: object, topic: str) -> subprocess.Popen:
        self.library.build()
        command = [*self.plane.place.within, *self.library.command()]
        self.program = Program(command, "feed", {**self.told, "topic": topic}, self.library.environment)
        process: subprocess.Popen = self.program.process
        return process


@contextlib.contextmanager
def load(plane: ControlPlane, bootstrap: str, secret: dict[str, str] | None = None) -> Iterator[None]:
    """`secret` is that of the user. At the end of the block, every record has to be there once."""
    acknowledged, login, authority = (plane.scratch / name for name in ("acknowledged", "load.properties", "load.crt"))
    acknowledged.write_text("")
    login.write_text(secret["client.properties"] if secret else "")
    security = None
    if secret:
        authority.write_text(secret["ca.crt"])
        security = {"protocol": "SASL_SSL", "authority": str(authority), "mechanism": "SCRAM-SHA-512"}
        security |= {"user": secret["username"], "password": secret["password"]}
    arguments = (bootstrap, "java", PARTITIONS, "true", RATE, acknowledged, login)
    command = kafka.java("RecordingProducer", *arguments, classes=kafka.compiled("RecordingProducer"))
    java = processes.start(
        [*plane.place.within, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
    )
    feeder = Feeder(plane, bootstrap, security)
    try:
        processes.wait_until(lambda: acknowledged.stat().st_size > 0, 120, "Java's producer works", java, 0.1)
        yield
        sent = int(java.communicate(timeout=300)[0])
        feeder.finish()
    finally:
        feeder.done.set()
        processes.kill(java)
        processes.kill(feeder.process)

    def read(topic: str, layout: str) -> list[str]:
        options = f"--from-beginning --exit-at-end -b {bootstrap} --command-config {login}"
        return plane.run(f"milena consume {topic} {options} --format '{layout}\\n'").splitlines()

    equal(len(acknowledged.read_text().splitlines()), sent, "the answers to Java's producer")
    guaranteed(sorted(read("java", "%p %o %s")), sorted(acknowledged.read_text().splitlines()), "Java's records and their places")
    written = [written_again.Written(*map(int, line.split())) for line in read("librdkafka", "%p %o %s %y")]
    copies = written_again.copies(written)
    numbers = sorted(it.number for it in written if (it.partition, it.offset) not in copies)
    guaranteed(numbers, list(range(feeder.sent)), "the records of librdkafka")
    if copies:
        print(f"       librdkafka has written {len(copies)} records twice, the second time in a newer epoch", flush=True)


def fewest_in_sync(volume: pathlib.Path) -> int:
    """The smallest set of in-sync replicas that the metadata log on this volume has ever had."""
    (segment,) = volume.glob("**/__cluster_metadata-0/*.log")
    equal(int(segment.stem), 0, "the first offset of the metadata log")
    dumped = processes.run([brokers.Milena.binary(), "kafka", "dump-log", "--cluster-metadata-decoder", "--files", segment])
    sizes = [len(re.findall(r"\d+", ids)) for ids in re.findall(r'"isr":\[(.*?)\]', dumped.decode())]
    true(sizes, "the log has partitions")
    return min(sizes)
