"""Kafka's commands and Milena's links with their names get the same calls for the same cluster, and have to print the same.

The calls are in conformance/commands; harness/commands/command_table.py describes their form.
MILENA_COMMANDS chooses tables by name. In a call, `$HMAC` is that of the token which the same program has created last.
"""

import contextlib
import difflib
import itertools
import os
import pathlib
import re
import socket
import subprocess
import tempfile
from collections.abc import Callable
from typing import NamedTuple

from harness import processes, results
from harness.checks import Mismatch, case, equal, titled, true
from harness.clients import streams
from harness.commands import command_table, sample_files
from harness.commands.command_table import Line, Result
from harness.nodes import brokers, kafka
from harness.nodes.clusters import Cluster

INCLUDES_KAFKA = "runs at a cluster of Milena and at one of Kafka"
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "auto.leader.rebalance.enable": "false",
    "log.cleaner.enable": "false",
}
# Kafka's shell may answer before its tree has the metadata, in about one call of ten, and in most on a busy machine.
TRIES = {"kafka-metadata-shell": 30}
HMAC = re.compile(r"[\w+/]{86}==")
# The HMACs, ids and dates of kafka-delegation-tokens.
OF_TOKENS = re.compile(rf"(?m){HMAC.pattern}|(?:^|(?<=tokenId : ))[\w-]{{22}}(?=\s)|\d{{4}}-\d\d-\d\dT\d\d:\d\d")

Call = Callable[[list[str], str], Result]


class Side(NamedTuple):
    """One of the two programs: the beginning of its names, and its directory."""

    prefix: str
    directory: pathlib.Path


def run(world) -> None:
    results.note_selection("kafka_commands", "MILENA_COMMANDS")
    named = os.environ.get("MILENA_COMMANDS")
    tables = named.split(",") if named else sorted(file.stem for file in command_table.TABLES.glob("*.txt"))
    for kind in dict.fromkeys((world.target, "oracle")):
        with titled(f"with a cluster of {kind}"), case("the cluster starts, and all was tried"):
            with streams.StreamsCluster((kind, kind), controllers=(), overrides=SETTINGS) as cluster:
                play(cluster, tables)


def play(cluster: Cluster, tables: list[str]) -> None:
    with contextlib.closing(kafka.Tools(kafka.NEWEST)) as java, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        pair = Pair(cluster, java, closed.getsockname()[1])
        for table in tables:
            with contextlib.ExitStack() as background:
                for title, lines in command_table.sections(table):
                    with case(f"{table}: {title}"):
                        differences = [found for line in lines if (found := pair.perform(line, background))]
                        true(not differences, "\n".join(differences))
        print(f"       {pair.compared} calls were compared", flush=True)


class Pair:
    """Kafka's commands and Milena's, with one cluster."""

    def __init__(self, cluster: Cluster, java: kafka.Tools, closed_port: int):
        self.cluster, self.java, self.compared = cluster, java, 0
        self.last_id, self.closed_port = "", closed_port
        self.hmacs: dict[Side, str] = {}
        self.links = cluster.scratch / "bin"
        processes.run([brokers.Milena.binary(), "kafka", "--link", str(self.links)])
        self.kafka, self.milena = (Side(prefix, cluster.scratch / prefix) for prefix in ("jqxz", "mqxz"))
        self.files = cluster.scratch / "files"
        for directory in (self.kafka.directory, self.milena.directory, self.files):
            directory.mkdir()

    def perform(self, line: Line, background: contextlib.ExitStack) -> str | None:
        """Does what a line says; returns how the outputs differ, if they do."""
        if line.directive is None:
            self.compared += 1
            for _ in range(TRIES.get(line.words[0], 1)):
                if not (found := self.difference(line)):
                    break
            return found
        if line.directive == "samples":
            return sample_files.write(self.files / "samples")
        if line.directive == "down":
            background.callback(self.cluster.await_replicas)
            return background.enter_context(self.cluster.down(self.cluster.broker(2)))
        for side in (self.kafka, self.milena) if "@" in line.text or line.directive == "file" else (self.milena,):
            first, *others = words = self.words(line, side)
            if line.directive == "file":
                (side.directory / first).write_text(command_table.unescaped(" ".join(others)))
            elif line.directive == "setup":
                done = self.of_milena(words, line.input)
                equal(done.exit, 0, f"the exit code of {line.text}, after {done.output}{done.errors}")
            elif line.directive == "until":
                has_text = lambda text=first, call=others: text in self.of_milena(call, "").output
                processes.wait_until(has_text, 60, line.text, pause=0.1)
            else:
                quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
                process = processes.start(self.command(words), stdin=subprocess.PIPE, **quiet)
                background.callback(processes.kill, process)
                process.stdin.write(line.input.encode())
                process.stdin.flush()
        return None

    def words(self, line: Line, side: Side) -> list[str]:
        options = {"$B": ["--bootstrap-server", "$S"], "$C": ["--bootstrap-controller", "$Q"]}
        values = {
            "$S": self.cluster.brokers[0].bootstrap,
            "$Q": f"127.0.0.1:{self.cluster.controllers[0].controller_port}",
            "$X": f"127.0.0.1:{self.closed_port}",
            "$ID": self.last_id,
            "$HMAC": self.hmacs.get(side, ""),
            "$D": str(side.directory),
            "$N": str(self.cluster.brokers[0].data),
            "$F": str(self.files),
            "@@": "\0",
            "@": side.prefix,
            "\0": "@",
        }
        words = [each for word in line.words for each in options.get(word, [word])]
        for name, value in values.items():
            words = [word.replace(name, value) for word in words]
        return words

    def command(self, words: list[str]) -> list[str]:
        name, *arguments = words
        if name == "word-count":
            return streams.word_count(self.cluster, pathlib.Path(arguments[0]), *arguments[1:])
        programs = {"milena": brokers.Milena.binary(), "sh": "sh"}
        return [programs.get(name) or str(self.links / f"{name}.sh"), *arguments]

    def of_milena(self, words: list[str], typed: str) -> Result:
        kafka.await_changes(["--bootstrap-server", self.cluster.bootstrap])
        return finished(self.command(words), typed)

    def of_kafka_apart(self, words: list[str], typed: str) -> Result:
        return finished(of_java(words), typed)

    def of_kafka(self, words: list[str], typed: str) -> Result:
        kafka.await_changes(["--bootstrap-server", self.cluster.bootstrap])
        answer = self.java.ask(*words, stdin=typed, seconds=90)
        return Result(answer["output"], answer["errors"], answer["exit"])

    def calls(self, marks: set[str]) -> tuple[Call, Call]:
        """How Kafka's command and Milena's are run."""
        for text in (mark.removeprefix("until=") for mark in marks if mark.startswith("until=")):
            return (
                lambda words, _, text=text: signalled(of_java(words), text),
                lambda words, _, text=text: signalled(self.command(words), text),
            )
        return self.of_kafka_apart if "apart" in marks else self.of_kafka, self.of_milena

    def difference(self, line: Line) -> str | None:
        both = []
        for side, call in zip((self.kafka, self.milena), self.calls(line.marks)):
            try:
                output, errors, code = call(self.words(line, side), line.input)
            except processes.Overdue as overdue:
                raise Mismatch(f"{line.text}: {overdue}") from None
            if line.words[0] == "kafka-delegation-tokens":
                if "--create" in line.words and (hmac := HMAC.search(output)):
                    self.hmacs[side] = hmac[0]
                output = OF_TOKENS.sub("X", output)
            if "@" in line.text or "$D" in line.text:
                output, errors = output.replace(side.prefix, "@"), errors.replace(side.prefix, "@")
            both.append(Result(output, errors, code))
        self.last_id = next(iter(command_table.ID.findall(both[1].output)), self.last_id)
        if "help" in line.marks:
            return difference_of_help(line, *both)
        expected, found = (command_table.comparable(result, line.marks) for result in both)
        if found == expected:
            return None
        shown = (
            [*map(repr, it.output.split("\n")), "errors:", *map(repr, it.errors.split("\n")), f"exit {it.exit}"]
            for it in (expected, found)
        )
        lines = [each[:300] for each in difflib.unified_diff(*shown, n=1, lineterm="") if not each.startswith(("--", "++", "@@"))]
        return "\n         ".join([f"       {line.text}", *lines[:12]])


def of_java(words: list[str]) -> list[str]:
    return kafka.java(kafka.TOOLS[words[0]], *words[1:], version=kafka.NEWEST)


def signalled(command: list[str], text: str) -> Result:
    """Runs a command until it has printed a text, and ends it with SIGTERM."""
    with tempfile.NamedTemporaryFile() as output, tempfile.NamedTemporaryFile() as errors:
        printed = lambda file: pathlib.Path(file.name).read_text()
        process = processes.start(command, stdin=subprocess.DEVNULL, stdout=output, stderr=errors)
        try:
            processes.wait_until(lambda: text in printed(output) or process.poll() is not None, 90, text, pause=0.05)
            process.terminate()
            code = process.wait(60)
        finally:
            processes.kill(process)
        lines = itertools.groupby(command_table.masked(printed(output), {"times"}).splitlines())
        return Result("\n".join(line for line, _ in lines), printed(errors), code)


def finished(command: list[str], typed: str) -> Result:
    done = processes.finish(command, stdin=typed.encode(), seconds=90)
    return Result(done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace"), done.returncode)


def difference_of_help(line: Line, expected: Result, found: Result) -> str | None:
    form = lambda result: (bool(result.output), bool(result.errors), result.exit)
    of_kafka, of_milena = (command_table.options_of(result.output + result.errors) for result in (expected, found))
    if form(found) == form(expected) and of_kafka and of_kafka <= of_milena:
        return None
    return f"       {line.text}: {form(found)}, not {form(expected)}; lacks {sorted(of_kafka - of_milena)}"
