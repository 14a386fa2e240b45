"""The two programs that run cases. Each is one process for all cases, and starts when it is first needed."""

import contextlib
import functools
import hashlib
import json
import os
import pathlib
import select
import sqlite3
import subprocess
import tempfile
import zlib
from collections.abc import Callable, Iterator

from harness import processes
from harness.checks import true
from harness.clients import maven
from harness.nodes import brokers, kafka
from harness.topologies.cases import Answer, Case

PROJECT = maven.Project("topologies")
TARGET = pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or brokers.ROOT / "target")
PLACE = TARGET / "topologies"
JVM = ["-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-Xmn96M"]
SECONDS = 300

Interpreter = Callable[[Case], Answer]


@contextlib.contextmanager
def rust() -> Iterator[Interpreter]:
    def command() -> list[str]:
        if given := os.environ.get("MILENA_INTERPRETER"):
            return [given]
        manifest = ["--manifest-path", str(brokers.ROOT / "Cargo.toml")]
        processes.run(["cargo", "build", "--quiet", *manifest, "--package", "topology", "--example", "interpreter"], seconds=1800)
        return [str(TARGET / "debug/examples/interpreter")]

    with contextlib.closing(Program(command)) as program:
        recent = functools.lru_cache(8)(program.answer)
        yield lambda case: recent(json.dumps(case))


@contextlib.contextmanager
def java() -> Iterator[Interpreter]:
    """Its answers are kept in a file, by the case and by the sources that take part in it."""

    def command() -> list[str]:
        PROJECT.build()
        return PROJECT.java("Interpreter", state, jvm=JVM)

    def answer(case: Case) -> Answer:
        program_digest = amended if "amended" in case else unchanged
        key = hashlib.sha256(program_digest + json.dumps(case, sort_keys=True).encode()).digest()
        if row := cache.execute("SELECT answer FROM answers WHERE key = ?", [key]).fetchone():
            return json.loads(zlib.decompress(row[0]))
        found = program.answer(json.dumps(case))
        cache.execute("REPLACE INTO answers VALUES (?, ?)", [key, zlib.compress(json.dumps(found).encode(), 1)])
        return found

    sources = sorted(PROJECT.sources.rglob("*.java"))
    digest = lambda files: hashlib.sha256(b"".join(file.read_bytes() for file in files)).digest()
    amended, unchanged = digest(sources), digest(file for file in sources if not file.stem.endswith("Amendments"))
    PLACE.mkdir(parents=True, exist_ok=True)
    file = PLACE / f"java-{kafka.VERSION}.sqlite"
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm" if os.path.isdir("/dev/shm") else None) as state,
        contextlib.closing(sqlite3.connect(file, isolation_level=None)) as cache,
        contextlib.closing(Program(command)) as program,
    ):
        cache.executescript("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF")
        cache.execute("CREATE TABLE IF NOT EXISTS answers (key BLOB PRIMARY KEY, answer BLOB)")
        yield answer


class Program:
    """Takes a case as a line. It writes the lines of the operator `print`, and then a line with the answer."""

    def __init__(self, command: Callable[[], list[str]]) -> None:
        self.command = command
        self.process: subprocess.Popen | None = None

    def answer(self, line: str) -> Answer:
        self.process = process = self.process or processes.start(self.command(), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert process.stdin and process.stdout
        output = b""
        process.stdin.write(f"{line}\n".encode())
        process.stdin.flush()
        while not output.endswith(b"}\n"):
            more = os.read(process.stdout.fileno(), 1 << 16) if select.select([process.stdout], [], [], SECONDS)[0] else b""
            true(more, f"an interpreter has ended or hangs in {line}")
            output += more
        *printed, answer = output.decode().splitlines()
        return json.loads(answer) | ({"printed": [f"0 {each}" for each in printed]} if printed else {})

    def close(self) -> None:
        if self.process:
            processes.stop(self.process, 30)
