"""The first program of docs/streams.md counts words, in a new package outside the checkout.

The page's own commands add the dependencies. By git, the library is that of the last commit. Only the broker's address in
the program is replaced. The same package then has typical mistakes, for which the compiler has to name the remedy.
"""

import os
import pathlib
import shlex
import shutil
import signal
import tempfile
from collections.abc import Callable
from typing import Any

from harness import processes
from harness.checks import case, equal, search, true
from harness.clients import kcat, released, streams_rust
from harness.clients.programs import Program
from harness.clients.streams import SECONDS, TIMES
from harness.nodes import brokers

ADDRESS = "localhost:9092"
BUILD = "cargo build --quiet"
MISTAKEN = """use milena_streams::*;

fn main() {
    let app = Builder::new("mistaken");
    let lines = app.stream(Topic::<String, String>::new("lines"));
    %s;
}
"""
# The statement, and the problem and the remedy in the compiler's words. It may put a path before the name of a type.
MISTAKES = {
    "a type without a codec": (
        '#[derive(Clone)] struct Order; app.stream(Topic::<String, Order>::new("orders"))',
        "Order` has no default codec",
        "Order { type Codec = Json; }`",
    ),
    "a codec of another type": (
        'Topic::<String, Option<String>>::with_codecs("names", Text, Text)',
        "Text` is not a codec for",
        "an `Option` needs `Nullable(codec)`",
    ),
    "an aggregate after a change of keys": (
        'lines.select_key(|_, line| line.clone()).group_by_key().count("counts")',
        "the keys of this stream have changed",
        'call `.repartition("a-name")` before this operator',
    ),
    "a duration as a window": (
        "lines.group_by_key().window(std::time::Duration::from_secs(60))",
        "Duration` is not a kind of windows",
        "use `Tumbling::of`",
    ),
}


def run(world) -> None:
    with tempfile.TemporaryDirectory(prefix="milena-streams-") as outside:
        package = pathlib.Path(outside, "word-count")
        count_words(world, package)
        for title, (statement, *phrases) in MISTAKES.items():
            with case(f"the compiler explains {title}"):
                (package / "src/main.rs").write_text(MISTAKEN % statement)
                errors = cargo(processes.finish, package, BUILD).stderr.decode()
                for phrase in phrases:
                    true(phrase in errors, f"{phrase!r} is in: {errors}")


def count_words(world: Any, package: pathlib.Path) -> None:
    with (
        case("the word count runs after `cargo add --path`, and continues after Ctrl-C"),
        world.Node(overrides=TIMES) as node,
    ):
        command = [build(package, node.bootstrap)]
        streams_rust.create_topics(node, {"lines": 3, "word-counts": 3})
        read = lambda: kcat.consume(node, "word-counts", "-s", "value=>q", format="%k %s\\n")
        counts = lambda: {word.decode(): int(count) for word, count in map(bytes.split, read())}
        for times in (1, 2):
            kcat.produce(node, "lines", [b"To be or", b"not to be"])
            expected = {"to": 2 * times, "be": 2 * times, "or": times, "not": times}
            program = Program(command, "word-count", {}, {"TMPDIR": str(package.parent)})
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
    for line in commands.replace("../milena", shlex.quote(str(brokers.ROOT))).splitlines():
        cargo(processes.run, package, line)
    # The versions of other libraries that this checkout uses.
    shutil.copy(brokers.ROOT / "Cargo.lock", package)
    cargo(processes.run, package, BUILD)
    return str(released.PLACE / "build/debug" / package.name)


def cargo(execute: Callable[..., Any], package: pathlib.Path, line: str) -> Any:
    environment = {**os.environ, **released.PROFILE, "CARGO_TARGET_DIR": str(released.PLACE / "build")}
    words = [*shlex.split(line), f"--manifest-path={package / 'Cargo.toml'}"]
    return execute(words, seconds=released.SECONDS_TO_BUILD, environment=environment)
