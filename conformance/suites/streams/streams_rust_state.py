"""Part of the suite `streams-rust`: state that is larger than the memory budget, or than the disk."""

import base64
import contextlib
import os
import random

from harness import processes
from harness.checks import case, digest, equal, is_asked_for, true
from harness.clients import kcat, streams_rust, wire
from harness.clients.programs import Program
from harness.nodes import brokers
from suites.streams.streams import ONCE, OVERRIDES, SECONDS

BUDGET_MEGABYTES = 16
# What the process may need in addition to its budget.
MARGIN_MEGABYTES = 32
PARTITIONS = 3


def run(world) -> None:
    for title, test, megabytes in [
        ("state larger than the memory budget is written, restored and read", large_state, world.amount(256, 64)),
        ("a full disk is a clear error, and the state comes back", full_disk, 24),
    ]:
        if is_asked_for(title):
            with case(title), world.Node(overrides=OVERRIDES) as node:
                test(Texts(node, megabytes))


class Texts:
    """Bounded runs of the application `texts`. Each key gets two random parts of 2 KiB, far apart."""

    def __init__(self, node: brokers.Node, megabytes: int):
        self.node, self.peak_megabytes = node, 0.0
        self.rows = {b"%d:" % key: b"" for key in range(megabytes * 256)}
        streams_rust.create_topics(node, dict.fromkeys(("parts", "questions", "answers"), PARTITIONS))
        source = random.Random(0)
        for _ in range(2):
            parts = {key: base64.b64encode(source.randbytes(1536)) for key in self.rows}
            kcat.produce(node, "parts", [key + part for key, part in parts.items()], "-K:", "-X", "enable.idempotence=true")
            self.rows = {key: text + parts[key] for key, text in self.rows.items()}

    def command(self, directory: str) -> list[str]:
        settings = {"state.dir": self.node.scratch / directory, "memory.max.bytes": BUDGET_MEGABYTES << 20}
        return streams_rust.command(self.node, {**settings, "processing.guarantee": ONCE})

    def run_to_end(self, directory: str) -> None:
        program = Program(self.command(directory), "texts", {})

        def has_ended() -> bool:
            # A process that has just ended has no such figure.
            with contextlib.suppress(StopIteration):
                self.peak_megabytes = max(self.peak_megabytes, processes.resident_megabytes(program.process.pid, "RssAnon"))
            return program.process.poll() is not None

        with contextlib.suppress(processes.Overdue):
            processes.wait_until(has_ended, 3 * SECONDS, "the end of the run", pause=0.05)
        program.finish(0)

    def check(self, directory: str) -> None:
        """Asks a run with this state directory for all rows."""
        kcat.produce(self.node, "questions", [key + b"?" for key in self.rows], "-K:", "-X", "enable.idempotence=true")
        self.run_to_end(directory)
        answers = kcat.consume(self.node, "answers", format="%k:%s\\n")
        equal(len(answers), len(self.rows), "the number of answers")
        equal(digest(answers), digest(key + text for key, text in self.rows.items()), "the answers")


def large_state(texts: Texts) -> None:
    texts.run_to_end("first")
    texts.check("second")
    print(f"       at most {texts.peak_megabytes:.0f} MiB of anonymous memory", flush=True)
    true(0 < texts.peak_megabytes <= BUDGET_MEGABYTES + MARGIN_MEGABYTES, "the memory stays near its budget")


def full_disk(texts: Texts) -> None:
    """The small file system ends with the process, so the next run gets a copy of its files."""
    small, copy = texts.node.scratch / "small", texts.node.scratch / "copy"
    small.mkdir()
    keep = f"cp -a {small} {copy}; chown -R {os.geteuid()} {copy}"
    script = f'mount -t tmpfs -o size=10m tmpfs {small}; trap "{keep}" EXIT; timeout {SECONDS} "$@"'
    within = [*([] if os.geteuid() == 0 else ["sudo", "-n"]), "unshare", "--mount", "sh", "-ec", script, "sh"]
    done = processes.finish([*within, *texts.command("small"), "texts"], seconds=2 * SECONDS)
    log = done.stderr.decode()
    equal((done.returncode, "panicked" in log), (1, False), f"the exit code, and a panic: {log}")
    error = log.splitlines()[-1]
    true(str(small) in error and ("full disk" in error or "disk is full" in error), f"the directory and the cause: {error}")
    true(max(wire.committed_offsets(texts.node.port, "texts", "parts", PARTITIONS).values()) > 0, "some state was committed")
    texts.check("copy")
