"""`bench.py test-clusters`: how long a test waits for its cluster, and a Spring suite beside @EmbeddedKafka."""

import importlib
import os
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

from harness import checks, measured, processes
from harness.clients import maven
from harness.nodes import brokers

COLUMNS = ["measured", "Milena", "`@EmbeddedKafka`", "ratio", "target"]
STARTS, CLASSES = 21, 10
LIBRARIES = maven.Project("spring/tests")
PACKAGING = brokers.ROOT / "packaging"
ANNOTATIONS = {"milena": "milena.testing.spring.EmbeddedMilena", "kafka": "org.springframework.kafka.test.context.EmbeddedKafka"}
# Each class has its own topic, and so its own context and cluster.
TEST_CLASS = """
package KIND;

import java.util.concurrent.*;
import org.junit.jupiter.api.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

@org.springframework.boot.test.context.SpringBootTest(
        classes = {org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration.class, NAME.Listener.class},
        properties = {"spring.kafka.consumer.auto-offset-reset=earliest", "logging.level.root=error"})
@org.springframework.test.annotation.DirtiesContext
@ANNOTATION(topics = "NAME")
class NAME {
    static class Listener {
        final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        @KafkaListener(topics = "NAME", groupId = "NAME")
        void receive(String value) {
            received.add(value);
        }
    }

    @Test
    void aRecordArrives(@Autowired KafkaTemplate<String, String> kafka, @Autowired Listener listener) throws Exception {
        kafka.send("NAME", "paid");
        Assertions.assertEquals("paid", listener.received.poll(60, TimeUnit.SECONDS));
    }
}
"""


def report(rounds: int) -> None:
    print("", *measured.markdown(COLUMNS, list(rows(rounds))), sep="\n")


def rows(rounds: int) -> Iterator[list[str]]:
    with mock.patch.dict(os.environ, MILENA_BINARY=brokers.Milena.binary()):
        yield from of_python_package()
        milena, kafka = spring_seconds(rounds)
    title = f"{CLASSES} Spring Boot test classes"
    yield [title, f"{milena:.1f} s", f"{kafka:.1f} s", judged(f"{kafka / milena:.1f}", kafka >= 5 * milena), "≥ 5"]


def of_python_package() -> Iterator[list[str]]:
    with mock.patch.object(sys, "path", [str(PACKAGING / "python/src"), *sys.path]):
        start = importlib.import_module("milena").Milena

    def start_ms(nodes: int) -> float:
        started: list[Any] = []
        ms = milliseconds(lambda: started.append(start(nodes=nodes)))
        started[0].close()
        return ms

    def reset_ms() -> float:
        with start() as cluster:
            cluster.create_topic("orders", partitions=3)
            return milliseconds(cluster.reset)

    measurements: list[tuple[str, Callable[[], float], int]] = [
        ("a ready node", lambda: start_ms(1), 50),
        ("three ready nodes", lambda: start_ms(3), 300),
        ("a reset of one node", reset_ms, 20),
    ]
    for title, measure, limit in measurements:
        ms = statistics.median(measure() for _ in range(STARTS))
        yield [title, judged(f"{ms:.1f} ms", ms <= limit), "", "", f"≤ {limit} ms"]


def spring_seconds(rounds: int) -> list[float]:
    """The median time of a JVM that runs the suite, for each of the `ANNOTATIONS`. They take turns."""
    LIBRARIES.build()
    with tempfile.TemporaryDirectory() as scratch:
        java = PACKAGING / "java/src/main"
        path = f"{scratch}:{java / 'resources'}:{LIBRARIES.built / 'libraries'}/*"
        for kind, annotation in ANNOTATIONS.items():
            for name in (f"{kind.title()}{number}Test" for number in range(CLASSES)):
                text = TEST_CLASS.replace("KIND", f"with{kind}").replace("ANNOTATION", annotation).replace("NAME", name)
                pathlib.Path(scratch, f"{name}.java").write_text(text)
        sources = [*java.rglob("*.java"), *pathlib.Path(scratch).glob("*.java")]
        processes.run(["javac", "-cp", path, "-d", scratch, *sources], seconds=300)

        def seconds(kind: str) -> float:
            command = [
                "java",
                "-cp",
                path,
                "org.junit.platform.console.ConsoleLauncher",
                "execute",
                f"--select-package=with{kind}",
            ]
            began = time.monotonic()
            output = processes.run(command, seconds=900)
            checks.true(f" {CLASSES} tests successful".encode() in output, "all tests pass")
            return time.monotonic() - began

        turns = [[seconds(kind) for kind in ANNOTATIONS] for _ in range(rounds)]
    return [statistics.median(times) for times in zip(*turns)]


def milliseconds(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return 1000 * (time.monotonic() - began)


def judged(text: str, is_met: bool) -> str:
    return text if is_met else f"**{text}**"
