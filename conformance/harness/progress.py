"""Which suites have passed with the programs under test, so that an interrupted run can continue."""

import functools
import hashlib

from harness import results
from harness.connect import workers
from harness.nodes import brokers, kafka

# They test packages, which can change while the programs stay the same.
OF_PACKAGES = ["dist", "dist_shell", "compose", "streams_page"]
# They build programs with libraries that `milena` does not contain, or only in part.
OF_LIBRARIES = (
    *("client_library", "clients", "clients_secured", "diskless_clients", "share_clients", "released", "event_patterns"),
    *("streams_rust", "streams_port", "streams_nexmark", "streams_operators"),
)
# The beginnings of the names of suites that start a worker of Connect.
WITH_WORKERS = ("connect_", "bus_", "eventbridge", "console_buses", "kerberos_programs", "jms")
ONLY_JAVA_WORKERS = ["connect_java", "connect_commands"]


def tested(suite: str, target: str) -> list[str]:
    """What a suite tests: Kafka's version, and the digests of Milena's programs and sources."""
    programs = [brokers.Milena.binary()] if target == "milena" else []
    if suite.startswith(WITH_WORKERS) and suite not in ONLY_JAVA_WORKERS:
        programs.append(workers.binary())
    return [kafka.VERSION, *map(digest, programs), *([sources_digest()] if suite in OF_LIBRARIES else [])]


def passed_before(suites: list[str], target: str, quick: bool) -> dict[str, dict]:
    """The figures of those suites whose last run passed with the same programs, and with at least as much input."""
    return {
        suite: figures
        for suite, figures in results.load(target)["suites"].items()
        if suite in suites and suite not in OF_PACKAGES
        if not figures["failed"] and (quick or not figures["quick"]) and figures.get("tested") == tested(suite, target)
    }


@functools.cache
def digest(program: str) -> str:
    try:
        with open(program, "rb") as file:
            return hashlib.file_digest(file, "sha256").hexdigest()
    except FileNotFoundError:
        # The suites report a missing program.
        return "missing"


@functools.cache
def sources_digest() -> str:
    """One digest for the crates, their examples and manifests, and the versions of their libraries."""
    patterns = ("Cargo.*", "crates/*/*/Cargo.toml", "crates/*/*/build.rs", "crates/*/*/src/**/*", "crates/*/*/examples/**/*")
    files = sorted(file for pattern in patterns for file in brokers.ROOT.glob(pattern) if file.is_file())
    return hashlib.sha256("".join(digest(str(file)) for file in files).encode()).hexdigest()
