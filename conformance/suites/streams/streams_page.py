"""The first program of docs/streams.md counts words, in a new package outside the checkout.

The page's own commands add the dependencies. By git, the library is that of the last commit. Only the broker's address in
the program is replaced.
"""

import os
import pathlib
import shlex
import shutil
import signal
import tempfile

from harness import processes
from harness.checks import case, equal, search
from harness.clients import kcat, released, streams_rust
from harness.clients.programs import Program
from harness.clients.streams import SECONDS, TIMES
from harness.nodes import brokers

ADDRESS = "localhost:9092"


def run(world) -> None:
    with (
        case("the word count runs after `cargo add --git`, and continues after Ctrl-C"),
        tempfile.TemporaryDirectory(prefix="milena-streams-") as outside,
        world.Node(overrides=TIMES) as node,
    ):
        command = [build(pathlib.Path(outside, "word-count"), node.bootstrap)]
        streams_rust.create_topics(node, {"lines": 3, "word-counts": 3})
        read = lambda: kcat.consume(node, "word-counts", "-s", "value=>q", format="%k %s\\n")
        counts = lambda: {word.decode(): int(count) for word, count in map(bytes.split, read())}
        for times in (1, 2):
            kcat.produce(node, "lines", [b"To be or", b"not to be"])
            expected = {"to": 2 * times, "be": 2 * times, "or": times, "not": times}
            program = Program(command, "word-count", {}, {"TMPDIR": outside})
            program.wait(lambda _: counts() == expected, SECONDS, f"the counts {expected}")
            program.process.send_signal(signal.SIGINT)
            program.finish(SECONDS)
            equal(counts(), expected, "the counts after the stop")


def build(package: pathlib.Path, bootstrap: str) -> str:
    """Returns the path of the program."""
    page = (brokers.ROOT / "docs/streams.md").read_text()
    source, commands = (search(rf"(?s)```{kind}[^\n]*\n(.*?)```", page)[1] for kind in ("rust", "sh"))
    equal(source.count(ADDRESS), 1, "the addresses in the program")
    processes.run(["cargo", "new", "--quiet", "--vcs=none", str(package)])
    (package / "src/main.rs").write_text(source.replace(ADDRESS, bootstrap))
    environment = {**os.environ, **released.PROFILE, "CARGO_TARGET_DIR": str(released.PLACE / "build")}

    def cargo(line: str) -> None:
        words = [*shlex.split(line), f"--manifest-path={package / 'Cargo.toml'}"]
        processes.run(words, seconds=released.SECONDS_TO_BUILD, environment=environment)

    for line in commands.replace("URL", brokers.ROOT.as_uri()).splitlines():
        cargo(line)
    # The versions of other libraries that this checkout uses.
    shutil.copy(brokers.ROOT / "Cargo.lock", package)
    cargo("cargo build --quiet")
    return str(released.PLACE / "build/debug" / package.name)
