"""A link copies a registry's schemas with their ids (docs/links.md)."""

import json
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.nodes import brokers
from harness.nodes.links import SECONDS, Link, milena, refused
from harness.nodes.registries import Registry

MILENA_ONLY = "Kafka has neither links nor a registry"
EVERYTHING = "/schemas?subjectPrefix=:*:&deleted="


def record(name: str, *fields: tuple[str, str]) -> dict[str, object]:
    return {"schema": json.dumps({"type": "record", "name": name, "fields": [{"name": n, "type": t} for n, t in fields]})}


def contents(registry: Registry) -> list[Any]:
    return [[{**it, "ts": None} for it in registry.call("GET", EVERYTHING + deleted)] for deleted in ("true", "false")]


def run(world: Any) -> None:
    old, new = Registry(), Registry()
    with case("all was tried"), brokers.Milena() as source, brokers.Milena() as target:
        with old.alone({}, "-b", source.bootstrap):
            fill(old)
            milena(source, "topic", "create", "orders")
            link = Link(target)
            check = ("link", "check", "--from", source.bootstrap, "--from-registry")
            with case("without a registry in this cluster, no link is created, and none is promoted"):
                link.refuses("no registry of this cluster responds", "create", *check[2:], old.url, "--registry", new.url)
                link.create(source, "-c", "schema.registry.url=").do("alter", "--from-registry", old.url)
                link.refuses("no registry of this cluster copies the schemas", "promote")
            with new.alone({}, "-b", target.bootstrap):
                with case("a check names a registry that does not answer, or is this cluster's"):
                    refused(target, "the schemas cannot be read", *check, Registry().url)
                    refused(target, "is this cluster's own registry", *check, new.url)
                    refused(target, "never shown", *check, f"http://ann:secret@{old.listener}")
                copying(link, old, new)
            collision(source, old)


def fill(old: Registry) -> None:
    """More than a page, a reference to a higher id, a deleted version, a context and configs."""
    old.call("PUT", "/mode", {"mode": "IMPORT"})
    old.call("POST", "/subjects/money/versions", record("Money") | {"id": 900, "version": 3})
    references = [{"name": "Money", "subject": "money", "version": 3}]
    old.call("POST", "/subjects/orders-value/versions", record("Order", ("a", "Money")) | {"id": 7, "references": references})
    old.call("PUT", "/mode", {"mode": "READWRITE"})
    for number in range(251):
        old.call("POST", f"/subjects/s{number}/versions", record(f"R{number}"))
    old.call("POST", "/subjects/:.lab:s0/versions", record("Lab"))
    old.call("DELETE", "/subjects/s0")
    old.call("PUT", "/config/orders-value", {"compatibility": "FULL"})
    old.call("PUT", "/config", {"compatibility": "NONE"})


def copying(link: Link, old: Registry, new: Registry) -> None:
    with case("versions, ids, references, deletions, contexts and configs are equal"):
        link.until("the schemas are copied", lambda it: it["schemas"] == 254 and not it["problems"])
        equal(contents(new), contents(old), "the schemas")
        equal(
            [new.call("GET", path)["compatibilityLevel"] for path in ("/config", "/config/orders-value")],
            ["NONE", "FULL"],
            "levels",
        )
    with case("the copy knows the source's schemas, and takes no others"):
        equal(new.call("POST", "/subjects/s1/versions", record("R1"))["id"], 902, "the id of a known schema")
        status, answer = new.ask("POST", "/subjects/other/versions", record("Other"))
        true(status == 422 and "the link old" in answer["message"], str(answer))
    with case("a soft deletion is copied, and a permanent one removes nothing"):
        old.call("DELETE", "/subjects/s1")
        processes.wait_until(lambda: contents(new) == contents(old), SECONDS, "the deletion", pause=0.2)
        old.call("DELETE", "/subjects/s1?permanent=true")
        link.until("the source has one less", lambda it: it["schemas"] == 253)
        new.call("GET", "/schemas/ids/902")
    with case("a promotion has the last schema, and the next id is a new one"):
        last = old.call("POST", "/subjects/last/versions", record("Last"))["id"]
        link.do("promote")
        equal(new.call("GET", "/subjects/last/versions/1")["id"], last, "the id")
        equal(new.call("POST", "/subjects/other/versions", record("Other"))["id"], last + 1, "the next id")


def collision(source: Any, old: Registry) -> None:
    with brokers.Milena() as target, Registry().alone({}, "-b", target.bootstrap) as new:
        with case("an id with another text is a problem, and stays as it is"):
            new.call("PUT", "/mode", {"mode": "IMPORT"})
            new.call("POST", "/subjects/own/versions", record("Own") | {"id": 7})
            link = Link(target)
            link.refuses("the id 7 belongs to another schema", "create", "--from", source.bootstrap, "--from-registry", old.url)
            link.create(source, "-c", "schema.registry.url=").do("alter", "--from-registry", old.url)
            link.refuses("the id 7 belongs to another schema", "promote")
            true("Own" in new.call("GET", "/schemas/ids/7")["schema"], "the schema with that id")
