"""kcat 1.7.1 and Milena's link of that name get the same calls for the same cluster, and have to print the same.

The calls are in conformance/kcat-calls. A line that begins with `#` is the title of those below it. Every other line is one for
bash, with the functions of functions.sh, and runs twice: `kcat` is the real one, and then Milena's. Each of the two has a
directory and names of its own: `@@` stands for their beginning. A line that begins with `setup` is not compared and has to
succeed; without `@@`, it runs once.

Standard output and exit codes have to be equal byte for byte. So has standard error, without log lines, member ids and help
texts. Marks before a call allow more:

    lines      lines may have any order
    numbers    numbers on standard error may differ
    errors     standard error may have other words (docs/kcat.md)

MILENA_KCAT_CALLS chooses tables by name, and MILENA_KCAT_CLUSTERS the kinds of clusters.
"""

import contextlib
import difflib
import os
import re
import shutil
import socket
import subprocess
from collections.abc import Iterator

from harness import processes, results
from harness.checks import case, equal, titled, true
from harness.commands.command_table import LOG_LINE, Result
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster, Member
from harness.nodes.secured_clusters import CLIENTS, MECHANISMS, USERS, SecuredCluster
from harness.security import protection

INCLUDES_KAFKA = "runs at a cluster of Milena and at one of Kafka"
TABLES = kafka.HERE / "kcat-calls"
SECURED = "secured"
SETTINGS = {"auto.leader.rebalance.enable": "false", "log.cleaner.enable": "false", "group.initial.rebalance.delay.ms": 0}
# The names of the two sides have one length, because lengths are printed.
OF_KCAT, OF_MILENA = "kqxz", "mqxz"

SIDE = re.compile(f"{OF_KCAT}|{OF_MILENA}")
MARKS = re.compile(r"((?:(?:setup|lines|numbers|errors) )*)(.*)")
# librdkafka's log, and the places in kcat's source that -v adds to an error.
OF_KCAT_ALONE = re.compile(r"(?m)^(?:%\d\|\d+\.\d+\||% (?:Fatal error|Error) at \w+:\d+:).*\n")
HELP = re.compile(r"(?ms)^Usage: .*")
MEMBER = re.compile(r"(?<=memberid )([\w-]+)-[0-9a-f]{8}-[0-9a-f-]{27}")
# Why a connection has failed, in the words of librdkafka or of Milena. kcat may tell it once for each attempt.
CONNECTION = re.compile(
    r"(?m)^(% ERROR: Local: (?:Broker transport failure|Authentication failure|SSL error)): .*\n(?:\1: .*\n)*"
)


class ClusterWithGuest(SecuredCluster):
    """It also has a user without rights, and checks the certificates of clients that have one."""

    def settings_of(self, node: Member) -> dict[str, object]:
        logins = protection.logins(CLIENTS, MECHANISMS, {**USERS, "guest": "word"}, own="node")
        return {**super().settings_of(node), **logins, f"listener.name.{CLIENTS.lower()}.ssl.client.auth": "requested"}


def run(world) -> None:
    results.note_selection("kcat_command", "MILENA_KCAT_CALLS", "MILENA_KCAT_CLUSTERS")
    named = os.environ.get("MILENA_KCAT_CALLS")
    tables = named.split(",") if named else sorted(file.stem for file in TABLES.glob("*.txt"))
    plain = [table for table in tables if table != SECURED]
    for kind in dict.fromkeys(os.environ.get("MILENA_KCAT_CLUSTERS", f"{world.target},oracle").split(",")):
        with titled(f"with a cluster of {kind}"):
            if plain:
                with case("the cluster starts, and all was tried"):
                    with Cluster((kind, kind), controllers=(), overrides=SETTINGS) as cluster:
                        play(cluster, plain, {})
            if SECURED in tables:
                with case("the cluster with TLS and logins starts, and all was tried"):
                    with ClusterWithGuest((kind,), controllers=(), overrides=SETTINGS) as cluster:
                        play(cluster, [SECURED], secrets(cluster))


def secrets(cluster: SecuredCluster) -> dict[str, str]:
    files = {"CA": cluster.authority.certificate, "IDENTITY": cluster.identity, "ADMIN": cluster.scratch / "admin.properties"}
    return {"PASSWORD": USERS["admin"], "OF_NODE": USERS["node"], **{name: str(path) for name, path in files.items()}}


def play(cluster: Cluster, tables: list[str], variables: dict[str, str]) -> None:
    # It does not listen, so connections to it are refused; and nobody else gets its port.
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        pair = Pair(cluster, {**variables, "CLOSED": f"127.0.0.1:{closed.getsockname()[1]}"})
        for table in tables:
            with contextlib.ExitStack() as outage:
                for title, lines in sections(table):
                    with case(f"{table}: {title}"):
                        differences = [found for line in lines if (found := pair.perform(line, outage))]
                        true(not differences, "\n".join(differences))
    print(f"       {pair.compared} calls were compared", flush=True)


def sections(table: str) -> Iterator[tuple[str, list[str]]]:
    for section in re.split(r"(?m)^# ", (TABLES / f"{table}.txt").read_text())[1:]:
        title, *lines = section.splitlines()
        yield title, [line for line in lines if line]


class Pair:
    """kcat and Milena's link, with one cluster."""

    def __init__(self, cluster: Cluster, variables: dict[str, str]):
        self.cluster, self.compared = cluster, 0
        real, milena = shutil.which("kcat"), brokers.Milena.binary()
        true(b"librdkafka" in processes.run([real, "-V"]), f"{real} is the real kcat")
        self.variables = {**variables, "S": cluster.brokers[0].bootstrap, "REAL": real, "MILENA": str(milena)}
        for side, program in ((OF_KCAT, real), (OF_MILENA, milena)):
            (cluster.scratch / side / "bin").mkdir(parents=True)
            for name in ("kcat", "kafkacat"):
                (cluster.scratch / side / "bin" / name).symlink_to(program)

    def perform(self, line: str, outage: contextlib.ExitStack) -> str | None:
        """Does what a line says; returns how the outputs differ, if they do. `down` kills the second broker for the table."""
        if line == "down":
            outage.callback(self.cluster.await_replicas)
            return outage.enter_context(self.cluster.down(self.cluster.broker(2)))
        marks, command = MARKS.fullmatch(line).groups()
        if "setup" in marks:
            for side in (OF_KCAT, OF_MILENA) if "@@" in command else (OF_KCAT,):
                done = self.finished(command, side)
                equal(done.exit, 0, f"the exit code of {command}, after {done.output}{done.errors}")
            return None
        self.compared += 1
        expected, found = (comparable(self.finished(command, side), marks) for side in (OF_KCAT, OF_MILENA))
        if found == expected:
            return None
        differences = difflib.unified_diff(expected, found, n=0, lineterm="")
        lines = [each[:300] for each in differences if not each.startswith(("---", "+++", "@@"))]
        return "\n         ".join([f"       {line}", *lines[:12]])

    def finished(self, command: str, side: str) -> Result:
        kafka.await_changes(["--bootstrap-server", ",".join(broker.bootstrap for broker in self.cluster.asked)])
        home = self.cluster.scratch / side
        environment = {**self.variables, "HOME": str(home), "PATH": f"{home}/bin:{os.environ['PATH']}", "LC_ALL": "C"}
        script = f"cd; . {TABLES}/functions.sh; {command.replace('@@', side)}"
        # `timeout` also ends what the shell has started.
        done = processes.finish(["timeout", "-k", "5", "90", "bash", "-c", script], seconds=120, environment=environment)
        if done.returncode in (124, 127):
            raise subprocess.SubprocessError(f"{command} ended with {done.returncode} for {side}: {done.stderr[-500:]}")
        output, errors = (SIDE.sub("@@", stream.decode("latin-1")) for stream in (done.stdout, done.stderr))
        return Result(output, errors, done.returncode)


def comparable(result: Result, marks: str) -> list[str]:
    """The lines of a result, without what may differ."""
    errors = HELP.sub("", LOG_LINE.sub("", OF_KCAT_ALONE.sub("", result.errors)))
    errors = "" if "errors" in marks else CONNECTION.sub(r"\1\n", MEMBER.sub(r"\1-ID", errors))
    if "numbers" in marks:
        errors = re.sub(r"\d+", "N", errors)
    if "lines" in marks:
        # Which partition is the last one to end is a matter of time.
        errors = errors.replace(": exiting\n", "\n") + "exiting" * errors.count(": exiting\n")
    order = sorted if "lines" in marks else list
    return [*order(map(repr, result.output.split("\n"))), "errors:", *order(map(repr, errors.split("\n"))), f"exit {result.exit}"]
