"""`milena-streams`: the drivers of Kafka's smoke tests judge Rust versions of their applications.

A case is a series of steps, such as a kill or a change between Java and Rust. After each step the driver produces a share
of its records, and the application has to commit some of them. The driver is paused during a step, so that records remain
for all steps on a machine of any speed. The files streams_rust_*.py have the cases without a driver.
"""

import collections
import tempfile
from collections.abc import Callable

from harness import processes
from harness.checks import case, equal, is_asked_for, true
from harness.clients import kcat, streams_rust, wire
from harness.clients.programs import Program
from harness.clients.streams import PROJECT, SECONDS
from harness.nodes import kafka
from suites.streams import streams, streams_rust_cluster, streams_rust_optimized, streams_rust_secured, streams_rust_state
from suites.streams.streams import AT_LEAST, ONCE

PARTITIONS = 5
CLASSIC = {"group.protocol": "classic", "session.timeout.ms": 10_000, "num.standby.replicas": 1}


def run(world) -> None:
    with case("the programs are built"):
        PROJECT.build()
        streams_rust.program()
    for kind, guarantee, what, steps in CASES:
        title = f"{kind.__name__}, {guarantee}: {what}"
        if is_asked_for(title):
            with case(title), kind(world, "streams", guarantee) as scene:
                scene.play(steps)
    for part in (streams_rust_state, streams_rust_cluster, streams_rust_secured, streams_rust_optimized):
        part.run(world)


class Scene(streams.Scene):
    """The steps. Each ends with an application that runs."""

    name: str
    group: str
    source: str
    driver: Program

    def play(self, steps: list[Callable]) -> None:
        self.records = self.start_driver()
        for step in steps:
            self.driver.pause()
            step(self)
            if step is not Scene.end_with_node_kill:
                self.work(self.records // (len(steps) + 2))
        self.driver.resume()
        self.wait(lambda: self.driver.process.poll() is not None, "the verdict", streams.SECONDS)
        self.driver.finish(SECONDS)
        self.check_verdict()
        self.stop()

    def start_driver(self) -> int:
        """Creates the topics. Returns the number of records that `source` will get."""
        raise NotImplementedError

    def start_java(self) -> None:
        raise NotImplementedError

    def check_verdict(self) -> None:
        raise NotImplementedError

    def work(self, records: int) -> None:
        """Returns right after the last record if the application keeps up, so that the next step hits uncommitted work."""
        before = self.produce(records)
        self.driver.pause()
        committed = lambda: sum(wire.committed_offsets(self.node.port, self.group, self.source, PARTITIONS).values())
        self.wait(lambda: committed() > before + records // 4, "the application commits")

    def produce(self, records: int) -> int:
        """Resumes the driver, and waits for so many records. Returns the number of earlier ones."""
        ends = lambda: self.node.end_offsets(self.source, PARTITIONS)
        self.wait(lambda: min(ends()) >= 0, "the input is served")
        before = sum(ends())
        self.driver.resume()
        processes.wait_until(lambda: sum(ends()) >= before + records, SECONDS, "more input", self.driver.process, pause=0.05)
        return before

    def wait(self, condition: Callable[[], bool], what: str, seconds: float = SECONDS) -> None:
        self.application.wait(lambda _: condition(), seconds, what)

    def start_rust(self, directory: str | None = None) -> None:
        self.directory = directory or tempfile.mkdtemp(dir=self.state.name)
        settings = {
            "state.dir": self.directory,
            "processing.guarantee": self.guarantee,
            "commit.interval.ms": 200,
            "num.stream.threads": 2,
            **(CLASSIC if self.protocol == "classic" else {}),
        }
        self.application = Program(streams_rust.command(self.node, settings), self.name, {})
        self.programs.append(self.application)
        self.wait(lambda: any(report["runs"] for report in self.application.reports), "the tasks run")

    def stop(self) -> None:
        equal(processes.stop(self.application.process, SECONDS), 0, f"the exit code: {self.application.last_words()}")

    def kill_and_restart(self) -> None:
        self.application.kill()
        self.start_rust(self.directory)

    def kill_for_rust(self) -> None:
        self.application.kill()
        self.start_rust()

    def kill_for_java(self) -> None:
        self.application.kill()
        self.start_java()

    def stop_for_rust(self) -> None:
        self.stop()
        self.start_rust()

    def pause_for_rust(self) -> None:
        self.paused = self.application
        self.paused.pause()
        self.start_rust()

    def resume_paused(self) -> None:
        """The instance wakes up with old state, and with tasks that are no longer its own."""
        seen = self.paused.reports[-1]["recoveries"]
        self.paused.resume()
        self.paused.wait(lambda reports: reports[-1]["recoveries"] > seen and reports[-1]["runs"], SECONDS, "a recovery")

    def stop_for_resumed(self) -> None:
        self.stop()
        self.application = self.paused

    def end_with_node_kill(self) -> None:
        """The driver keeps running. A paused one sends several batches again, and a restarted Kafka appends them twice."""
        self.produce(self.records // 50)
        self.restart_node()

    def start_classic_java(self) -> None:
        self.protocol = "classic"
        self.start_java()
        self.protocol = "streams"

    def start_classic_rust(self) -> None:
        self.protocol = "classic"
        self.start_rust()

    def refuse_classic_rust(self) -> None:
        """Java's classic group refuses a Rust member, and continues. Later instances are classic, too."""
        self.protocol = "classic"
        stranger = Program(streams_rust.command(self.node, {**CLASSIC, "state.dir": self.state.name}), self.name, {})
        self.programs.append(stranger)
        self.wait(lambda: stranger.process.poll() is not None, "the refusal")
        true("they run Java" in stranger.last_words(), stranger.last_words())

    def kill_classic_for_rust(self) -> None:
        self.application.kill()
        words = ("--bootstrap-server", self.node.bootstrap, "--describe", "--state", "--group", self.group)
        is_empty = lambda: "Empty" in kafka.finish("kafka-consumer-groups", *words, seconds=SECONDS)[0]
        processes.wait_until(is_empty, SECONDS, "an empty group", pause=1)
        self.start_rust()


class SmokeTest(Scene):
    name, group, source = "smoke", "SmokeTest", "data"
    start_java = streams.Scene.start_smoke_application

    def start_driver(self) -> int:
        keys, records, seconds = self.world.amount((20, 1000, 90), (10, 200, 10))
        streams_rust.create_topics(self.node, dict.fromkeys(streams.TOPICS, PARTITIONS))
        self.driver = self.started("SmokeTests", self.node.bootstrap, keys, records, seconds, self.guarantee, verb="drive")
        return keys * records

    def check_verdict(self) -> None:
        written = sum(self.node.end_offsets(self.source, PARTITIONS))
        equal(written, self.records + PARTITIONS, "the driver's own records, with one that closes the windows of each partition")
        streams.check_smoke_verdict(self.driver, self.guarantee)
        if self.guarantee == ONCE:
            self.check_small_windows()

    def check_small_windows(self) -> None:
        """The driver checks only that no such window has two results. It would not notice a lost buffer."""
        read = lambda topic: map(bytes.split, kcat.consume(self.node, topic, "-s", "value=>i", format="%k %T %s\\n"))
        sums: dict[bytes, int] = collections.defaultdict(int)
        for key, time, value in read("data"):
            second = int(time) // 1000 * 1000
            for start in () if key == b"flush" else (second - 1000, second):
                sums[b"[%s@%d/%d]" % (key, start, start + 2000)] += int(value)
        equal(sorted((key, int(value)) for key, _, value in read("sws-suppressed")), sorted(sums.items()), "the final sums")


class RelationalSmokeTest(Scene):
    name, group, source = "relational", "relational", "in-comment"
    start_java = streams.Scene.start_relational_application

    def start_driver(self) -> int:
        articles, comments, seconds = self.world.amount((1000, 10_000, 60), (100, 1000, 10))
        streams_rust.create_topics(self.node, streams.RELATIONAL_TOPICS)
        self.driver = self.started("SmokeTests", self.node.bootstrap, articles, comments, seconds, verb="drive-relational")
        return comments

    def check_verdict(self) -> None:
        true(streams.said(self.driver, "PASSED"), f"the verdict: {self.driver.last_words()}")


KILLS = [Scene.start_rust, Scene.kill_and_restart, Scene.kill_for_rust]
PAUSE = [Scene.pause_for_rust, Scene.resume_paused, Scene.stop_for_resumed]
TURNS = [Scene.kill_for_java, Scene.kill_for_rust]
CASES: list[tuple[type[Scene], str, str, list]] = [
    (SmokeTest, ONCE, "instances and the node are killed, and an instance is paused", [*KILLS, *PAUSE, Scene.end_with_node_kill]),
    # The driver refuses repeated final results, which this guarantee allows. So the kill comes before a window closes.
    (SmokeTest, AT_LEAST, "instances are killed and stopped", [Scene.start_rust, Scene.kill_and_restart, Scene.stop_for_rust]),
    (
        SmokeTest,
        ONCE,
        "a classic group refuses Rust beside Java; then Rust takes over, and is killed and paused",
        [
            Scene.start_classic_java,
            Scene.refuse_classic_rust,
            Scene.kill_classic_for_rust,
            *KILLS[1:],
            *PAUSE,
            Scene.end_with_node_kill,
        ],
    ),
    (
        SmokeTest,
        AT_LEAST,
        "instances of a classic group are killed and stopped",
        [Scene.start_classic_rust, Scene.kill_and_restart, Scene.stop_for_rust],
    ),
    (SmokeTest, ONCE, "Java and Rust take turns in a streams group", [SmokeTest.start_java, Scene.kill_for_rust, *TURNS]),
    (
        RelationalSmokeTest,
        ONCE,
        "instances and the node are killed, and an instance is paused",
        [*KILLS, Scene.restart_node, *PAUSE],
    ),
    (
        RelationalSmokeTest,
        ONCE,
        "Rust takes over from Java's classic group, and they take turns",
        [Scene.start_classic_java, Scene.kill_classic_for_rust, *TURNS],
    ),
]
