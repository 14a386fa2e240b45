"""Apicurio Registry from Maven Central, on loopback, with its default storage: the database H2 in its own memory."""

import contextlib
import os
import pathlib
import shutil
import tempfile
from collections.abc import Iterator

from harness import processes
from harness.nodes import kafka

VERSION = "3.3.3"
# Where it serves Confluent's API.
BASE = "/apis/ccompat/v7"
# The default heap is a quarter of the machine. Compiler threads that end would take their CPU time out of `compiler_seconds`.
JVM = ["-Xmx512M", "-XX:-UseDynamicNumberOfCompilerThreads"]
SETTINGS = {
    "quarkus.http.host": "127.0.0.1",
    "quarkus.management.host": "127.0.0.1",
    # It reports to nobody, and looks for no Kubernetes. It has no setting for update checks.
    "quarkus.otel.sdk.disabled": "true",
    "apicurio.usage.telemetry.enabled": "false",
    "kubernetes.disable.autoConfig": "true",
    # Milena logs no requests either.
    "quarkus.http.access-log.enabled": "false",
    'quarkus.log.category."io.apicurio".level': "WARN",
    "apicurio.log.level": "WARN",
}


@contextlib.contextmanager
def started(port: int) -> Iterator[int]:
    """Runs the server, and gives its process id when it listens."""
    with tempfile.TemporaryDirectory(prefix="milena-apicurio-") as scratch:
        log, hosts = pathlib.Path(scratch, "log"), pathlib.Path(scratch, "hosts")
        # With this file, Java finds no other machine by its name.
        hosts.write_text(f"127.0.0.1 localhost {os.uname().nodename}\n")
        own = {"quarkus.http.port": port, "quarkus.management.port": processes.free_port(), "jdk.net.hosts.file": hosts}
        options = [f"-D{key}={value}" for key, value in {**SETTINGS, **own, "java.io.tmpdir": scratch}.items()]
        # Its environment is empty, so it has no PATH.
        java = shutil.which("java") or "java"
        with log.open("wb") as output:
            process = processes.start([java, *JVM, *options, "-jar", jar()], stdout=output, stderr=output, cwd=scratch, env={})
        try:
            processes.wait_until(lambda: processes.answers(port), 300, "Apicurio listens", alive=process, pause=0.1)
            yield process.pid
        except Exception:
            print(log.read_text()[-2000:], flush=True)
            raise
        finally:
            processes.kill(process)


def compiler_seconds(pid: int) -> float:
    """The CPU time that a process has spent on compiling bytecode; 0 unless it is a JVM."""
    ticks = 0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name, _, fields = (thread / "stat").read_text().rpartition(")")
            if "CompilerThre" in name:
                ticks += sum(map(int, fields.split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def jar() -> pathlib.Path:
    """The program, which Maven fetches the first time."""
    directory = kafka.CACHES / f"milena-apicurio-{VERSION}"
    if not (directory / "complete").exists():
        goal = [f"{kafka.DEPENDENCY_PLUGIN}:copy", f"-Dartifact=io.apicurio:apicurio-registry-app:{VERSION}:tar.gz:all"]
        processes.run(["mvn", "--quiet", "--batch-mode", *goal, f"-DoutputDirectory={directory}"], seconds=900)
        processes.run(["tar", "-xf", directory / f"apicurio-registry-app-{VERSION}-all.tar.gz", "-C", directory], seconds=300)
        (directory / "complete").touch()
    return directory / "quarkus-run.jar"
