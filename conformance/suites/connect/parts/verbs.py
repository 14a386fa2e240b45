"""The verbs of `milena connector` with the file connectors."""

import json

from harness.checks import case, equal, true
from harness.clients import kcat
from harness.connect.rest import path_of
from suites.connect.parts import page
from suites.connect.parts.shell import Shell

# The name needs escapes in paths and in pages.
BROKEN = "<b>é&?#+"


def play(shell: Shell) -> None:
    """Leaves `lines-in`, `lines-out` and a failed connector in the old cluster."""
    creation(shell)
    changes(shell)
    failures(shell)


def creation(shell: Shell) -> None:
    with case("plug-ins are listed with their settings, and validation names the wrong key"):
        shell.run("connector plugins --all", "HoistField$Value")
        keys = {key["name"]: key["type"] for key in shell.json("connector plugins PostgresConnector")}
        equal(keys["database.password"], "password", "the type")
        shell.run("connector validate a connector.class=FileStreamSource", "topic: Missing required", 2)
        shell.run("connector validate a connector.class=FileStreamSorce", "did you mean FileStreamSource?", 3)
        shell.run("connector validate -f -", "is valid", stdin=page.file("sink.json"))

    with case("connectors are created from JSON and from properties, but not in a dry run"):
        (shell.cluster.scratch / "in.txt").write_text("one\ntwo\n")
        source, sink = page.file("source.json"), page.connector("sink.json")["config"]
        shell.run("connector create -f -", "choose one with --connect", 2, source)
        shell.run("connector create -f - --connect OLD --dry-run", "would be created", stdin=source)
        shell.run("connector create -f - --connect OLD", "lines-in created", stdin=source)
        shell.run("connector create -f -", "exists", 4, source)
        shell.run("connector create lines-out -f - --connect OLD", stdin="".join(f"{key} = {sink[key]}\r\n" for key in sink))
        shell.await_lines("one", "two")
        # The marker of the source's transaction stays.
        shell.until("connector list -o template={name}:{state}:{lag}", "lines-out:RUNNING:1")
        equal(shell.json("connector describe lines-out")["config"], sink | {"name": "lines-out"}, "the settings")


def changes(shell: Shell) -> None:
    rest = shell.old.rest
    with case("pause, resume and stop return when the state is reached"):
        for verb, states in {"pause": ["PAUSED"] * 2, "resume": ["RUNNING"] * 2, "stop": ["STOPPED"]}.items():
            shell.run(f"connector {verb} lines-out")
            equal([each["state"] for each in rest.statuses("lines-out")], states, f"after {verb}")
        shell.run("why connector lines-out", "connector.stopped")

    with case("offsets are saved, reset and restored, and only those of a stopped connector"):
        before, saved = rest.offsets("lines-out"), shell.run("connector offsets lines-out -o json")
        shell.run("connector offsets lines-in --reset", "must be stopped", 4)
        shell.run("connector offsets lines-out --reset", "removed")
        equal(rest.offsets("lines-out"), {"offsets": []}, "the offsets")
        true(shell.json("connector describe lines-out")["lag"] >= 2, "all records count as lag")
        shell.run("connector offsets lines-out -f -", stdin=saved)
        equal(rest.offsets("lines-out"), before, "the offsets")
        shell.run("connector resume lines-out")

    with case(
        "after a change of the settings, a dead letter goes back once, with its own headers, even if its original is deleted"
    ):
        kcat.produce(shell.cluster, "lines", [b"three"], "-H", "mine=1")
        shell.until("connector dead-letters lines-out", "serialization error")
        shell.run("connector stop lines-out")
        shell.run("topic empty lines")
        shell.run("connector set lines-out value.converter=org.apache.kafka.connect.storage.StringConverter --unset transforms")
        true("transforms" not in rest.call("GET", path_of("lines-out", "config")), "the key is removed")
        shell.run("connector resume lines-out")
        shell.run("connector send-back lines-out --all --dry-run", "would be sent back")
        shell.run("connector send-back lines-out --all", "sent back")
        shell.run("connector send-back lines-out --all", "no letter waits")
        equal(kcat.consume(shell.cluster, "lines", format="%h %s\\n"), [b"mine=1 three"], "the records")
        shell.await_lines("one", "two", "three")


def failures(shell: Shell) -> None:
    """The sink cannot open its file, whose path has a password."""
    folder = f"ftp://ann:{shell.secret}@files"
    config = {"connector.class": "FileStreamSink", "topics": "lines", "value.converter": "StringConverter"}
    with case("a failed task is reported everywhere with its cause, and without the secret in its trace"):
        text = json.dumps(config | {"file": f"{folder}/out"})
        shell.run(f"connector create {BROKEN} -f - --connect OLD", "task 0 has failed", 1, text)
        true(shell.secret in shell.old.rest.statuses(BROKEN)[1]["trace"], "the worker shows the secret")
        for line in (f"why connector {BROKEN}", f"connector describe {BROKEN}", "connector list --failed -o wide"):
            shell.run(line, "NoSuchFileException: ftp:/ann:[hidden]@files")
        shell.run(f"doctor --data-dir {shell.cluster.scratch / 'none'}", "1 connector with a failure", 1)

    with case("a restart heals a task whose cause is removed"):
        shell.run("connector create healed file=later/out -f - --connect OLD", code=1, stdin=json.dumps(config))
        (shell.cluster.scratch / "later").mkdir()
        shell.run("connector restart healed --failed", "only task 0")
        shell.until("connector list healed", "1/1")
        shell.run("connector restart healed --task 0")
        shell.run("connector delete healed unknown --if-exists", "healed deleted")
        true("healed" not in shell.old.rest.call("GET", "/connectors"), "it is gone")
