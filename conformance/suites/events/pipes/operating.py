"""Pipes in the manual, in the other commands, and in the console."""

import os

from harness.checks import equal, search, true
from harness.clients.browser import chromium, expect
from harness.connect.examples import Terminal
from harness.nodes import brokers, consoles
from suites.connect.parts import plain
from suites.console.parts import changes, looks
from suites.events.pipes.site import Site


def page(site: Site) -> None:
    """the example of docs/pipes.md does what the page says, and its file describes the same pipe"""
    terminal = Terminal(site.node, {"PATH": os.environ["PATH"]})
    terminal.use(site.worker)
    terminal.follow("pipes")
    (file := site.node.scratch / "page.yaml").write_text(
        search(r"(?s)```text\n(pipes:.*?)```", (brokers.ROOT / "docs/pipes.md").read_text())[1]
    )
    true("eu-orders" not in site.milena("apply", str(file), "--dry-run"), "the file differs from the pipe")
    site.milena("pipe", "delete", "eu-orders")


def verbs(site: Site) -> None:
    """the verbs list, pause, change and delete pipes, and no other connector"""
    site.send("verbs", ("1", {"a": "x", "b": "y"}))
    site.worker.rest.create(plain.connector("file", "FileStreamSink", {"file": "out", "topics": "verbs"}))
    site.milena("pipe", "delete", "file", fails="there is no pipe file")
    with site.pipe("verbs", "--mask", "a"):
        site.settle("verbs")
        site.create("verbs", fails="exists")
        site.milena("pipe", "pause", "verbs")
        site.send("verbs", ("2", {"a": "x", "b": "y"}))
        listed = site.milena("pipe", "list")
        true(search(r"verbs +verbs +verbs-out +PAUSED +1 +mask", listed) and "file" not in listed, listed)
        search("paused", site.milena("why", "pipe", "verbs"))
        search("still have b", site.milena("pipe", "set", "verbs", "--drop", "b"))
        site.milena("pipe", "resume", "verbs")
        site.settle("verbs")
        search(r'out: 2 => \{"a":"\*\*\*\*"\}', site.milena("pipe", "preview", "verbs"))
    equal(site.read("verbs-out"), ['1|{"a":"****","b": "y"}', '2|{"a":"****"}'], "the records")
    site.worker.rest.delete("file")


def earlier_output(site: Site) -> None:
    """a pipe that returns to an earlier output fails instead of copying its records twice"""
    site.send("back", ("1", {"a": "x"}))
    with site.pipe("back", "--mask", "a"):
        site.settle("back")
        site.milena("pipe", "set", "back", "--to", "back-other")
        site.worker.rest.wait_until("back", lambda: site.node.end_offsets("back-other", 1)[0] > 1, "the commit")
        site.milena("pipe", "set", "back", "--to", "back-out")
        search("has written to this output before", site.failure("back"))
    true(len(site.read("back-out")) == 1, "the record is copied twice")


def files(site: Site) -> None:
    """an export has pipes without their secrets, and apply creates them again and rejects a path that matches nothing"""
    site.send("filed", ("1", {"a": "x", "b": "y", "n": 5}))
    steps = ["--hash", "a", "--drop", "b", "--set", "m=value.n + 1", "--where", "value.n > 0"]
    with site.pipe("filed", *steps, "--config", "hash.secret=a long secret"):
        exported = site.milena("export", "--only", "connectors,pipes")
    exported = exported[exported.index("connectors:") :].split("\nnote")[0].split("\nwarning")[0]
    search(r"(?s)connectors: \[\].*pipes:.*hash.secret:\s+\{? ?env: PIPE_FILED_HASH_SECRET", exported)
    file, secret = site.node.scratch / "pipes.yaml", {"PIPE_FILED_HASH_SECRET": "a long secret"}
    file.write_text(exported.replace("- b", "- c").replace("[b]", "[c]"))
    site.milena("apply", str(file), environment=secret, fails="c matches no field")
    file.write_text(exported)
    site.milena("apply", str(file), "--yes", environment=secret)
    true(exported.strip() in site.milena("export", "--only", "connectors,pipes"), "the second export differs")
    file.write_text("pipes: []")
    site.milena("apply", str(file), "--yes", "--prune")
    equal(site.worker.rest.call("GET", "/connectors"), [], "the connectors")


def console(site: Site) -> None:
    """the console previews and creates a pipe, lists it, and shows it in the flow"""
    site.send("seen", ("1", {"email": "<b>a@b.c"}))
    with (
        consoles.started("-b", site.node.bootstrap, "--connect", site.worker.id) as started,
        chromium() as browser,
        started.tab(browser, site.node) as tab,
    ):
        tab.open("/pipes")
        tab.follow("Create a pipe")
        tab.fill({"Name": "seen", "From the topic": "seen", "To the topic": "seen-out", "Mask": "emial"})
        tab.press("Preview")
        search("emial matches no field", tab.alerts()[0])
        tab.fill({"Mask": "email"})
        equal((tab.press("Preview"), tab.alerts()), (200, []), "status and failures of the preview")
        expect(tab.main).to_contain_text('{"email": "<b>a@b.c"}')
        equal((changes.confirm(tab), tab.alerts()), (200, []), "status and failures of the page that follows")
        tab.follow("Preview")
        expect(tab.main).to_contain_text('{"email":"****"}')
        tab.open("/pipes")
        equal(tab.column("Pipes", "To"), ["seen-out"], "the outputs")
        readers = started.api(tab, "/flow?find=seen")[1]["readers"]
        equal(
            [(each["kind"], each["topics"], each["output_topics"]) for each in readers],
            [("pipe", ["seen"], ["seen-out"])],
            "flow",
        )
        looks.check(tab, ["/pipes", "/change/create-pipe", "/flow?find=seen"])
    site.milena("pipe", "delete", "seen")


SCENES = [page, verbs, earlier_output, files, console]
