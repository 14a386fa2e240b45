"""Both ways of docs/schemas.md to move a registry with its ids: from a topic in Apache Kafka, and from there into a node.

No other registry is run. kcat writes the old topic, whose records and expected answers are model-labelled.
"""

from typing import Any

from harness import processes
from harness.checks import case, equal
from harness.nodes import brokers
from harness.nodes.registries import Registry

MILENA_ONLY = "tests Milena's registry, also with a broker of Kafka"

# Keys and values as Confluent's releases, Karapace and Redpanda spell them.
OLD_TOPIC = rb"""{"keytype":"NOOP","magic":0}|
{"keytype":"CONFIG","subject":null,"magic":0}|{"compatibilityLevel":"NONE"}
{"keytype":"CONFIG","magic":0}|{"compatibilityLevel":"FORWARD","offset":2,"ts":5}
{"subject": null, "magic": 0, "keytype": "CONFIG"}|{"subject":null,"compatibilityLevel":"FULL"}
{"keytype":"CONFIG","subject":"a","magic":0}|{"compatibilityLevel":"NONE"}
{"keytype":"MODE","subject":null,"magic":0}|{"mode":"READWRITE"}
{"keytype":"MODE","subject":"b","magic":0}|{"subject":"b","mode":"READONLY"}
{"keytype":"SCHEMA","subject":"a","version":1,"magic":0}|{"subject":"a","version":1,"id":1,"schema":"\"int\""}
{"subject":"a","version":2,"magic":1,"keytype":"SCHEMA"}|{"deleted":false,"id":21,"references":null,"schema":"\"long\""}
{"keytype":"SCHEMA","subject":"a","version":3,"magic":1}|{"id":22,"schemaType":"AVRO","schema":"\"null\"","ts":9,"deleted":true}
{"subject":"a","magic":0,"keytype":"DELETE_SUBJECT"}|{"subject":"a","version":1}
{"keytype":"SCHEMA","subject":"b","version":4,"magic":1,"seq":9,"node":0}|{"id":41,"schemaType":"JSON","schema":"{}","new":1}
{"keytype":"SCHEMA","subject":"c","version":1,"magic":1}|{"id":42,"schemaType":"JSON","schema":"{\"$ref\":\"b.json\"}",%s}
{"keytype":"SCHEMA","subject":"removed","version":1,"magic":0}|{"id":5,"schema":"\"bytes\"","deleted":true}
{"keytype":"SCHEMA","subject":"removed","version":1,"magic":1}|
{"keytype":"SCHEMA","subject":"cleared","version":1,"magic":1}|{"id":6,"schema":"\"float\"","deleted":true}
{"keytype":"CLEAR_SUBJECT","subject":"cleared","magic":0}|{"subject":"cleared"}
{"keytype":"OF_A_LATER_RELEASE","magic":0}|{}
{"keytype":"CONTEXT","tenant":"default","context":".lab","magic":0}|{"tenant":"default","context":".lab"}
{"keytype":"SCHEMA","subject":":.lab:a","version":1,"magic":1}|{"id":1,"schema":"\"string\"","metadata":{"properties":{"a":"b"}}}
""" % (b'"references":[{"name":"b.json","subject":"b","version":4}]',)
PLACES = [(":.lab:a", 1, 1), ("a", 1, 1), ("a", 2, 21), ("a", 3, 22), ("b", 4, 41), ("c", 1, 42)]


def run(world: Any) -> None:
    new = Registry()
    with world.Oracle() as kafka, brokers.Milena(overrides={"milena.registry.listener": new.listener}):
        create = ["topic", "create", "_schemas", "--config=cleanup.policy=compact", "-b", kafka.bootstrap]
        processes.run([brokers.Milena.binary(), *create])
        processes.run(["kcat", "-P", "-b", kafka.bootstrap, "-t", "_schemas", "-K", "|", "-Z"], OLD_TOPIC)
        servers = f"PLAINTEXT://{kafka.bootstrap}"
        with Registry().alone({"kafkastore.bootstrap.servers": servers, "kafkastore.topic": "_schemas", "debug": "false"}) as old:
            with case("with Confluent's file, a topic with every spelling opens whole"):
                is_whole(old)
                status = old.call("GET", "/milena/status")
                equal((status["anomalies"], status["conflicts"]), (1, []), "skipped records and conflicts")
            with case("an import keeps ids, versions, deletions, configs and modes"):
                move(old, new)
                is_whole(new)
                equal(versions(new), versions(old), "the schemas")
            for title, registry in (("alone", old), ("in a node", new)):
                with case(f"{title}: new ids follow the highest one, and promtool accepts the metrics"):
                    equal(registry.call("POST", "/subjects/d/versions", {"schema": '"double"'}), {"id": 43}, "the id")
                    page = processes.run(["curl", "-sSf", "--noproxy", "*", f"{registry.url}/metrics"])
                    processes.run(["promtool", "check", "metrics"], page)
                    equal(page.count(b"\nmilena_registry_schemas 7\n"), 1, f"the number of schemas in {page!r}")


def is_whole(registry: Registry) -> None:
    equal([(it["subject"], it["version"], it["id"]) for it in versions(registry)], PLACES, "subjects, versions and ids")
    for path, expected in {
        "/subjects/a/versions": [2],
        "/schemas/ids/1": {"schema": '"int"'},
        "/subjects/b/versions/4/referencedby": [42],
        "/config": {"compatibilityLevel": "FULL"},
        "/config/a": {"compatibilityLevel": "NONE"},
        "/mode/b": {"mode": "READONLY"},
    }.items():
        equal(registry.call("GET", path), expected, path)


def versions(registry: Registry) -> list[Any]:
    return [
        registry.call("GET", f"/subjects/{subject}/versions/{number}?deleted=true")
        for subject in registry.call("GET", "/subjects?deleted=true")
        for number in registry.call("GET", f"/subjects/{subject}/versions?deleted=true")
    ]


def move(old: Registry, new: Registry) -> None:
    """The steps of the manual."""
    modes = ["/mode" if name == "." else f"/contexts/{name}/mode" for name in old.call("GET", "/contexts")]
    for path in modes:
        new.call("PUT", path, {"mode": "IMPORT"})
    moved = sorted(versions(old), key=lambda it: it["id"])
    for version in moved:
        new.call("POST", f"/subjects/{version['subject']}/versions", version)
    for version in reversed(moved):
        path = f"/subjects/{version['subject']}/versions"
        status, listed = old.ask("GET", path)
        if status == 404 or version["version"] not in listed:
            new.call("DELETE", f"{path}/{version['version']}")
    for scope in ("", *dict.fromkeys(f"/{it['subject']}" for it in moved)):
        for path in (f"/config{scope}", f"/mode{scope}"):
            status, setting = old.ask("GET", path)
            if status == 200:
                new.call("PUT", path, {key.removesuffix("Level"): value for key, value in setting.items()})
    for path in modes:
        new.call("PUT", path, {"mode": "READWRITE"})
