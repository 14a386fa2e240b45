"""Pipes for plain JSON: what they keep, and what they reject."""

import hashlib
import json
import secrets

from harness.checks import equal, guaranteed, search, true
from suites.connect.parts import plain
from suites.events.pipes.site import Site


def keeps(site: Site) -> None:
    """keys, partitions, order, headers, timestamps, tombstones and the text of other members are kept"""
    site.topic("keeps", 3, {"retention.ms": "-1"})
    row = '{{"n":{},"total":10.50,"land":"{}","who":{{"email":"{}"}}{}}}'.format
    before = [(f"k{n % 7}", row(n, "US" if n % 3 == 0 else "DE", f"{n}@b.c", ',"card":"41"')) for n in range(60)]
    site.send("keeps", *before, ("k1", None), options=("-H", "trace=a", "-H", "trace=b"))
    with site.pipe("keeps", "--where", 'value.land in ["DE"]', "--mask", "who.email", "--drop", "card"):
        site.send("keeps", ("k2", row(60, "DE", "60@b.c", "")))
        site.settle("keeps", 3)
    records = lambda topic: sorted((each.split("|") for each in site.read(topic, "%p|%k|%T|%h|%s\\n")), key=lambda it: it[0])
    hidden = lambda text: text if text == "NULL" else row(json.loads(text)["n"], "DE", "****", "")
    expected = [[*rest, hidden(value)] for *rest, value in records("keeps") if "US" not in value]
    equal(len(expected), 42, "the number of selected records")
    guaranteed(records("keeps-out"), expected, "the records")
    search(r"retention.ms\W+(-1|forever)", site.milena("topic", "describe", "keeps-out", "-o", "json"))


def dry_run(site: Site) -> None:
    """a dry run shows input and output and creates nothing, and mistakes are rejected"""
    site.send("dry", ("1", {"email": "a@b.c", "n": 1}), ("2", {"email": "d@e.f", "n": 2}))
    shown = site.create("dry", "--where", "value.n > 1", "--set", "twice=value.n * 2", "--truncate", "email:1", "--dry-run")
    search(
        r'(?s)\(filtered out\).*in:  2 => \{"email": "d@e.f".*out: 2 => \{"email":"d","n": 2,"twice":4\}.*copies 1 of 2', shown
    )
    for options, words in [
        (["--mask", "emial"], "emial matches no field"),
        (["--mask", "emial", "--dry-run"], "emial matches no field"),
        (["--where", "has(value.m)"], "m matches no field"),
        (["--where", "value.email > 1"], "wrong type"),
        (["--where", "n > 1"], "write `value.n`"),
        (["--config", "maks=email"], "did you mean mask"),
        (["--config", "value.converter=AvroConverter"], "takes no converter"),
        (["--mask", "n"], "shows its value"),
    ]:
        site.create("dry", *options, fails=words)
    site.milena("pipe", "create", "dry", "--from", "dyr", "--to", "x", fails="dyr not found")
    site.milena("pipe", "create", "dry", "--from", "dry", "--to", "dry", fails="must differ")
    true("dry" not in site.worker.rest.call("GET", "/connectors"), "the pipe exists")
    true("dry-out" not in site.milena("topic", "list"), "the output exists")


def unmatched(site: Site) -> None:
    """a path that no record has fails the running pipe despite errors.tolerance, and the corrected pipe loses nothing"""
    site.topic("typo")
    with site.pipe("typo", "--mask", "emial", "--config", "errors.tolerance=all"):
        site.send("typo", ("1", {"id": 7}), ("2", {"email": "a@b.c"}))
        search("offset 0 of typo-0: no record has the field emial", site.failure("typo"))
        search("no record has the field emial", site.milena("why", "pipe", "typo"))
        guaranteed(site.read("typo-out"), [], "the records")
        site.milena("pipe", "set", "typo", "--reveal", "emial", "--mask", "email")
        site.worker.rest.wait_until("none", lambda: len(site.read("typo-out")) == 2, "the records")
        equal(site.read("typo-out"), ['1|{"id": 7}', '2|{"email":"****"}'], "the records")


def bad_record(site: Site) -> None:
    """a bad record fails the pipe after the records before it, or becomes a dead letter"""
    site.send("bad", ("1", {"pin": "a"}))
    with site.pipe("bad", "--mask", "pin"):
        site.send("bad", ("2", {"pin": "b"}), ("3", "pin: c"), ("4", {"pin": "d"}))
        search("offset 2 of bad-0.*not a JSON object", site.failure("bad"))
        equal(site.read("bad-out", "%k\\n"), ["1", "2"], "the keys")
        letters = ["--config", "errors.tolerance=all", "--config", "errors.deadletterqueue.topic.name=bad-dead"]
        search("would skip 1 of 4", site.milena("pipe", "set", "bad", *letters))
        site.worker.rest.wait_until("none", lambda: len(site.read("bad-out")) == 3, "the records")
        equal((site.read("bad-out", "%k\\n"), site.read("bad-dead")), (["1", "2", "4"], ["3|pin: c"]), "keys and letters")


def hashed_keys(site: Site) -> None:
    """a field that is also the key is hashed in both, and a compacted output deletes what leaves the filter"""
    site.topic("users", 2, {"cleanup.policy": "compact"})
    site.send("users", *[("a@b.c", {"email": "a@b.c", "paid": paid}) for paid in (True, False)])
    (secret := site.node.scratch / "secret").write_text("a long secret\n")
    options = ["--where", "value.paid", "--hash", "email", "--hash-secret-file", str(secret)]
    site.create("users", *options, fails="key=hash")
    with site.pipe("users", *options, "--key", "hash"):
        site.settle("users", 2)
        true("a long secret" not in site.milena("pipe", "describe", "users"), "the secret is shown")
    digest = hashlib.sha256(b"a long secreta@b.c").hexdigest()
    equal(site.read("users-out"), [f'{digest}|{{"email":"{digest}","paid": true}}', f"{digest}|NULL"], "the records")


def again(site: Site) -> None:
    """a recreated pipe repeats nothing, a new output gets everything, and lost offsets fail the pipe"""
    site.send("again", ("1", "one"), ("2", "two"))
    for key in ("3", "4"):
        with site.pipe("again"):
            site.send("again", (key, "more"))
            site.settle("again")
    keys = lambda topic: site.read(topic, "%k\\n")
    guaranteed(keys("again-out"), list("1234"), "the keys")
    with site.pipe("again"):
        old = site.milena("topic", "describe", "again-out", "-o", "template={id}")
        site.milena("topic", "delete", "again-out", "--yes")
        site.worker.rest.wait_until("again", lambda: site.node.end_offsets("again-out", 1)[0] >= 5, "the new output")
        true(site.milena("topic", "describe", "again-out", "-o", "template={id}") != old, "the topic is the old one")
        site.send("again", ("5", "more"))
        site.settle("again")
        guaranteed(keys("again-out"), list("12345"), "the keys")
        site.milena("connector", "stop", "again")
        site.milena("group", "delete", "connect-again")
        site.worker.rest.call("PUT", "/connectors/again/resume")
        search("could copy records twice", site.failure("again"))


def chain(site: Site) -> None:
    """a pipe reads the output of another one, and its lag reaches 0"""
    site.send("link", ("1", {"a": "x", "b": "y"}))
    with site.pipe("link", "--drop", "a"):
        site.settle("link")
        with site.pipe("link-out", "--mask", "b"):
            site.settle("link-out")
            search("nothing waits", site.milena("why", "pipe", "link-out"))
    equal(site.read("link-out-out"), ['1|{"b":"****"}'], "the records")


def cycle(site: Site) -> None:
    """a pipe whose records would return to its input is rejected, and only that pipe fails if it is created without the check"""
    site.send("round", ("1", {"a": "x"}))
    with site.pipe("round"):
        site.settle("round")
        site.milena("pipe", "create", "about", "--from", "round-out", "--to", "round", fails="circle without end")
        site.worker.rest.call("POST", "/connectors", plain.connector("about", "Pipe", {"topics": "round-out", "to": "round"}))
        search("circle without end", site.failure("about"))
        site.milena("pipe", "restart", "round")
        site.send("round", ("2", {"a": "y"}))
        site.settle("round")
        site.milena("pipe", "delete", "about")
    equal(len(site.read("round")), 2, "the records of the input")


def other_secret(site: Site) -> None:
    """a pipe does not add hashes with another secret to its output, also after a run without a secret"""
    site.send("salted", ("1", {"a": "x"}))
    with site.pipe("salted", "--hash", "a"):
        site.settle("salted")
    with site.pipe("salted", "--drop", "a"):
        site.send("salted", ("2", {"a": "y"}))
        site.settle("salted")
    config = {"topics": "salted", "to": "salted-out", "hash": "a", "hash.secret": secrets.token_hex()}
    site.worker.rest.call("POST", "/connectors", plain.connector("salted", "Pipe", config))
    search("hashes with another secret", site.failure("salted"))
    site.milena("pipe", "delete", "salted")


SCENES = [keeps, dry_run, unmatched, bad_record, hashed_keys, again, chain, cycle, other_secret]
