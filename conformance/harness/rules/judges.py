"""AWS's matcher and Milena's, as programs that answer the same lines (crates/logic/event-rules/examples/judge.rs)."""

import functools
import os

from harness import processes, results
from harness.clients import maven
from harness.nodes import brokers, kafka

PROJECT = maven.Project("clients/event-ruler")


@functools.cache
def java(main: str = "Judge") -> list[str]:
    PROJECT.build()
    # The options of the tools would switch off the optimising compiler. Its threads stay, so that their time can be read.
    return [word for word in PROJECT.java(main, jvm=["-XX:-UseDynamicNumberOfCompilerThreads"]) if word not in kafka.TOOL_JVM]


@functools.cache
def rust() -> list[str]:
    """The program that MILENA_JUDGE names, or one that is built now."""
    if given := os.environ.get("MILENA_JUDGE"):
        return [given]
    manifest = f"--manifest-path={brokers.ROOT / 'Cargo.toml'}"
    example = ("--package=event-rules", "--features=measuring", "--example=judge")
    processes.run(["cargo", "build", "--quiet", "--release", manifest, *example], seconds=1800)
    return [str(results.DIRECTORY.parent / "release/examples/judge")]
