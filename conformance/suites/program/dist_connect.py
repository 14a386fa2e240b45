"""For the suites `dist` and `dist-shell`: a packaged worker copies a file."""

import pathlib
import shlex
from collections.abc import Callable, Sequence

from harness import processes
from harness.checks import case, equal, true
from harness.connect import rest, workers
from harness.nodes import brokers
from suites.connect.parts import plain

UNIT, AMQP_UNIT = "milena-connect.service", "milena-amqp.service"
HOME = "/var/lib/milena-connect"
# The worker of the suite `dist-shell` has rights only for these names, which docs/connect-java.md has.
SOURCE, SINK, TOPIC = "lines-in", "lines-out", "lines"


class Packaged(workers.MilenaWorker):
    """A worker that `words` start. They name `file`, which gets its settings."""

    def __init__(self, words: Sequence[str], file: pathlib.Path, properties: str):
        super().__init__(properties, file.parent)
        self.words, self.properties_file = words, file

    def command(self) -> list[str]:
        return [*self.words]


def connectors(directory: str) -> dict[str, dict[str, str]]:
    """The settings of the two connectors that copy in.txt to out.txt, by their names."""
    topics = {"topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1"}
    return {
        SOURCE: {"connector.class": "FileStreamSource", "file": f"{directory}/in.txt", "topic": TOPIC, **topics},
        SINK: {"connector.class": "FileStreamSink", "file": f"{directory}/out.txt", "topics": TOPIC},
    }


def copy_and_stop(worker: workers.Worker, directory: pathlib.Path, inside: str) -> None:
    """`inside` is the path of `directory` for the worker."""
    (directory / "in.txt").write_text("one\ntwo\n")
    for name, config in connectors(inside).items():
        worker.rest.create({"name": name, "config": config})
    worker.rest.wait_until(SINK, lambda: plain.lines(directory / "out.txt") == ["one", "two"], "the copy")
    equal(processes.stop(worker.process, 60), 0, "exit code after SIGTERM")


def of_archive(archive: pathlib.Path) -> None:
    with case("`milena connect` of the archive copies a file"), brokers.Milena() as node:
        processes.run(["tar", "-xzf", archive, "-C", node.scratch], seconds=120)
        folder = node.scratch / archive.name.removesuffix(".tar.gz")
        for path in (UNIT, AMQP_UNIT, "share/doc/milena/licenses-connect.txt", "share/man/man1/milena-connect.1"):
            true((folder / path).is_file(), f"{path} is missing")
        file = folder / "worker.properties"
        words = ["env", "-i", str(folder / "milena"), "connect", "--config", file.name, "-b", node.bootstrap]
        with Packaged(words, file, file.read_text()) as worker:
            copy_and_stop(worker, folder, ".")


def of_image(node: brokers.Node, root: pathlib.Path, milena: Sequence[str]) -> None:
    """`milena` starts that program in a container with this root."""
    with case("`milena connect` of the image copies a file"):
        true((root / "usr/share/doc/milena/licenses-connect.txt").is_file(), "the licences are missing")
        words = [*milena, "connect", "--config", "/mnt/worker.properties", "-b", node.bootstrap]
        with Packaged(words, root / "mnt/worker.properties", "milena.files.directories=/tmp") as worker:
            copy_and_stop(worker, root / "tmp", "/tmp")


def of_package(command: Callable[..., list[str]]) -> None:
    """`command` leads into a machine with its own network and systemd, on which the package's node runs. It ends purged."""
    shell = lambda script: processes.run(command("sh", "-ec", script), seconds=300).decode().strip()
    shown = lambda name: shell(f"systemctl show --value --property={name} {UNIT}")

    def until(script: str) -> None:
        succeeds = lambda: processes.finish(command("sh", "-c", script)).returncode == 0
        processes.wait_until(succeeds, rest.SECONDS, script, pause=0.5)

    with case("the package neither enables nor starts the worker"):
        equal((shown("UnitFileState"), shown("ActiveState")), ("disabled", "inactive"), "its states")
    with case("`milena connect` of the package copies a file, with all protections of its unit"):
        shell(f"systemctl enable --now {UNIT}; echo one >{HOME}/in.txt")
        until("/usr/bin/milena connector list")
        for name, config in connectors(".").items():
            shell(shlex.join(["/usr/bin/milena", "connector", "create", name, *map("=".join, config.items())]))
        until(f"cmp {HOME}/in.txt {HOME}/out.txt")
    with case("the worker has its own user, and does not see the node's files"):
        equal(shell(f"stat -c %U {HOME}/out.txt"), "milena-connect", "the owner of the copy")
        for path in ("/var/lib/milena/meta.properties", "/etc/milena/server.properties"):
            root = f"/proc/{shown('MainPID')}/root"
            shell(f"test -e {path}; test -e {root}{HOME}/out.txt; test ! -e {root}{path}")
    with case("the AMQP server of the package becomes active, with all protections of its unit"):
        equal(shell(f"systemctl show --value --property=UnitFileState {AMQP_UNIT}"), "disabled", "its first state")
        shell(f"systemctl enable --now {AMQP_UNIT}")
        until("/usr/bin/milena jms list")
    with case("an upgrade restarts the worker, a removal stops it, and a purge disables it and keeps its files"):
        first = shown("MainPID")
        shell("dpkg --install /milena.deb")
        true(shown("MainPID") not in (first, "0"), "it is another process")
        shell("dpkg --remove milena")
        equal(shown("MainPID"), "0", "its process after the removal")
        shell(f"if systemctl is-active {AMQP_UNIT}; then exit 1; fi")
        shell("dpkg --install /milena.deb")
        equal(shown("ActiveState"), "active", "its state after the next installation")
        shell(f"systemctl is-active {AMQP_UNIT}")
        shell(f"dpkg --purge milena; test -e {HOME}/out.txt")
        equal(shell("find /etc -name 'milena-connect*' -o -name 'milena-amqp*'"), "", "files that are left")
