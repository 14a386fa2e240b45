"""Pipes for records with schemas. Confluent's serializers for Python write the input and read the output."""

import json
from typing import Any

from harness.checks import equal, guaranteed, search, true
from suites.clients.registry import PYTHON, SCHEMAS, perform
from suites.events.pipes.site import Site

PLACE = {"type": "record", "name": "Place", "fields": [{"name": "street", "type": "string"}, {"name": "city", "type": "string"}]}
FIELDS: list[dict[str, Any]] = [
    {"name": "id", "type": "long", "doc": "The order."},
    {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}},
    {"name": "code", "type": ["null", "int", "string"], "default": None},
    {"name": "card", "type": PLACE},
    {"name": "billing", "type": "Place"},
    {"name": "shipping", "type": ["null", "Place"], "default": None},
]
PHONE = {"name": "phone", "type": ["null", "string"], "default": None}
HOME = {"street": "Main 1", "city": "Ulm"}
ORDER = {"id": 7, "state": "PAID", "code": "x", "card": HOME, "billing": HOME, "shipping": HOME}


def avro(*fields: Any) -> str:
    return json.dumps({"type": "record", "name": "Order", "namespace": "shop", "fields": fields})


def write(site: Site, topic: str, kind: str, schema: str, value: Any, key: bytes = b"k", partition: int = 0) -> bytes:
    PYTHON.build()
    task = {"type": kind, "topic": topic, "schema": schema, "value": value}
    data = bytes.fromhex(perform(PYTHON.command(), "write", site.registry, [task])[0])
    site.send_bytes(topic, key, data, partition)
    return data


def read(site: Site, topic: str, kind: str) -> list[Any]:
    tasks = [{"type": kind, "topic": topic, "bytes": value.hex()} for value in site.read_bytes(topic)]
    return perform(PYTHON.command(), "read", site.registry, tasks)


def same_schema(site: Site) -> None:
    """a filter and a mask keep the schemas of keys and values, with their ids, in each of the three languages"""
    for kind, schema in SCHEMAS.items():
        name = f"same-{kind}"
        key = site.registry.call("POST", f"/subjects/{name}-key/versions", {"schema": '"int"'})["id"].to_bytes(5) + b"\x54"
        sent = [write(site, name, kind, schema, {"id": id, "item": "Füße"}, key) for id in (1, 2)]
        with site.pipe(name, "--where", "value.id == 2 && key == 42", "--mask", "item"):
            site.settle(name)
        equal(read(site, f"{name}-out", kind), [{"id": 2, "item": "****"}], kind)
        equal((site.read_bytes(f"{name}-out")[0][:5], site.read_bytes(f"{name}-out", "%K:%k")), (sent[1][:5], [key]), "the ids")
        for part in ("key", "value"):
            ids = [
                site.registry.call("GET", f"/subjects/{topic}-{part}/versions/latest")["id"] for topic in (name, f"{name}-out")
            ]
            equal(ids[1], ids[0], f"the id of the {part}")


def untyped_members(site: Site) -> None:
    """a mask in JSON Schema leaves absent members absent, and those without a type as they are"""
    text = {"type": "string"}
    inner = {"type": "object", "properties": {"email": text, "note": text, "meta": {}, "n": {"type": "number"}}}
    schema = json.dumps({"title": "A", "type": "object", "properties": {"all": {"type": "array", "items": inner}, "any": {}}})
    value = lambda email: {"all": [{"email": email, "meta": {"a": [1]}, "n": 1.5}, {"meta": "b"}], "any": {"c": None}}
    write(site, "untyped", "JSON", schema, value("a@b.c"))
    with site.pipe("untyped", "--mask", "all.email"):
        site.settle("untyped")
    guaranteed(read(site, "untyped-out", "JSON"), [value("****")], "the record")


def json_constraints(site: Site) -> None:
    """a derived JSON Schema keeps untyped members and the constraints of unchanged fields, also behind a shared $ref"""
    email = {"type": "string", "title": "Email", "pattern": "@"}
    person = {"type": "object", "properties": {"email": email, "age": {"type": "integer"}}, "required": ["email", "age"]}
    link, state = {"$ref": "#/definitions/person"}, {"enum": ["NEW", "PAID"]}
    properties = {"buyer": link, "seller": link, "state": state, "card": {"type": "string"}, "note": email, "any": {}}
    schema = {"title": "A", "type": "object", "properties": properties, "required": ["card"], "definitions": {"person": person}}
    ann = {"email": "a@b.c", "age": 30}
    order = {"buyer": ann, "seller": ann, "state": "NEW", "card": "41", "any": {"a": [1]}}
    write(site, "strict", "JSON", json.dumps(schema | {"additionalProperties": False}), order)
    with site.pipe("strict", "--mask", "buyer.email,state", "--drop", "card,buyer.age", "--set", "old=value.buyer.age > 20"):
        site.settle("strict")
    expected = {"buyer": {"email": "****"}, "seller": ann, "state": "****", "any": {"a": [1]}, "old": True}
    guaranteed(read(site, "strict-out", "JSON"), [expected], "the record")
    derived = site.latest("strict-out-value")
    kept = [derived["properties"][name] for name in ("seller", "note", "any")]
    equal((kept, derived["definitions"], derived["required"]), ([link, email, {}], {"person": person}, []), "the schema")


def undeclared_members(site: Site) -> None:
    """a member that its JSON Schema does not declare makes a bad record, or is dropped on request"""
    inner = {"type": "object", "properties": {"n": {"type": "integer"}}}
    schema = {"title": "A", "type": "object", "properties": {"email": {"type": "string"}, "inner": inner}}
    write(site, "open", "JSON", json.dumps(schema), {"email": "a@b.c", "copy": "a@b.c", "inner": {"n": 1, "email": "a@b.c"}})
    site.create("open", "--mask", "email", fails="ignore.unknown.fields=true")
    with site.pipe("open", "--mask", "email", "--config", "ignore.unknown.fields=true"):
        site.settle("open")
    guaranteed(read(site, "open-out", "JSON"), [{"email": "****", "inner": {"n": 1}}], "the record")


def unions(site: Site) -> None:
    """paths and filters lead into the branches of a JSON Schema, and an optional path does not miss a field in a oneof"""
    branch = lambda kind, name: {
        "type": "object",
        "properties": {"kind": {"const": kind}, name: {"type": "string"}},
        "required": [name],
    }
    pay = {"title": "Pay", "oneOf": [{"$ref": "#/definitions/card"}, branch("bank", "iban")]}
    schema = {"title": "A", "type": "object", "properties": {"pay": pay}, "definitions": {"card": branch("card", "pan")}}
    for value in ({"kind": "card", "pan": "4111"}, {"kind": "bank", "iban": "DE1"}):
        write(site, "unions", "JSON", json.dumps(schema), {"pay": value})
    options = ["--where", "has(value.pay.pan)", "--mask", "pay.pan"]
    search(r'out: k => \{"pay":\{"kind":"card","pan":"\*{4}"\}\}', site.create("unions", *options, "--dry-run"))
    with site.pipe("unions", *options):
        site.settle("unions")
    guaranteed(read(site, "unions-out", "JSON"), [{"pay": {"kind": "card", "pan": "****"}}], "the records")

    text = 'syntax = "proto3"; message M { oneof pay { string pan = 1; string iban = 2; } }'
    number = site.registry.call("POST", "/subjects/oneof-value/versions", {"schemaType": "PROTOBUF", "schema": text})["id"]
    site.send_bytes("oneof", b"k", number.to_bytes(5) + bytes.fromhex("00 0a02 3431"))
    for path in ("pan", "pan?", "pay.pan?"):
        site.create("oneof", "--mask", path, fails="misses the field pay_0.pan")
    search(r"cvc\? matches no field", site.create("oneof", "--mask", "pay_0.pan,cvc?", "--dry-run"))


def masked_types(site: Site) -> None:
    """a masked enum and a hashed UUID are strings in Avro, and a dry run rejects the mask of an enum in Protobuf"""
    user = {"name": "user", "type": {"type": "string", "logicalType": "uuid"}}
    write(site, "typed", "AVRO", avro(FIELDS[1], user), {"state": "NEW", "user": "b68a35a7-17ad-45b3-af2a-ae46edb4545a"})
    with site.pipe("typed", "--mask", "state", "--hash", "user"):
        site.settle("typed")
    search(r'^\[\{"state": "\*{4}", "user": "[0-9a-f]{64}"\}\]$', json.dumps(read(site, "typed-out", "AVRO"), sort_keys=True))

    text = 'syntax = "proto3"; message M { enum E { A = 0; B = 1; } E e = 1; }'
    number = site.registry.call("POST", "/subjects/enums-value/versions", {"schemaType": "PROTOBUF", "schema": text})["id"]
    site.send_bytes("enums", b"k", number.to_bytes(5) + bytes.fromhex("00 0801"))
    site.create("enums", "--mask", "e", "--dry-run", fails="offset 0 of enums-0")


def other_languages(site: Site) -> None:
    """a field is dropped from Protobuf and JSON Schema, and one is added to JSON Schema"""
    for kind, options, expected in [
        ("PROTOBUF", [], {"item": "a"}),
        ("JSON", ["--set", "n=value.id + 1"], {"item": "a", "n": 8}),
    ]:
        write(site, kind, kind, SCHEMAS[kind], {"id": 7, "item": "a"})
        with site.pipe(kind, "--drop", "id", *options):
            site.settle(kind)
        equal(read(site, f"{kind}-out", kind), [expected], kind)
    equal(sorted(site.latest("JSON-out-value")["properties"]), ["item", "n"], "the properties")


def protobuf_types(site: Site) -> None:
    """the other fields of a Protobuf message keep their bytes: times with nanoseconds, enums, oneofs and maps"""
    fields = "google.protobuf.Timestamp at = 1; string pin = 2; E e = 3; oneof o { int32 a = 4; string b = 5; }"
    fields += " map<string, int32> m = 7;"
    text = f'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M {{ enum E {{ A = 0; B = 1; }} {fields} }}'
    number = site.registry.call("POST", "/subjects/types-value/versions", {"schemaType": "PROTOBUF", "schema": text})["id"]
    message = lambda pin: number.to_bytes(5) + bytes.fromhex(f"00 0a04 0805 1001 {pin} 1801 2a0178 3a05 0a016b 1002")
    site.send_bytes("types", b"k", message("1202 3432"))
    with site.pipe("types", "--drop", "pin"):
        site.settle("types")
    equal([each.hex() for each in site.read_bytes("types-out")], [message("").hex()], "the messages")


def derived(site: Site) -> None:
    """a derived Avro schema keeps enums, unions and docs, follows the input's versions in order, and stops at a renamed field"""
    site.topic("avro", 2)
    write(site, "avro", "AVRO", avro(*FIELDS), ORDER, partition=1)
    write(site, "avro", "AVRO", avro(*FIELDS, PHONE), ORDER | {"phone": "555"})
    options = ["--drop", "card,billing.street", "--mask", "phone", "--truncate", "shipping.street:2", "--set", "big=value.id > 5"]
    search(r'"phone":"555".*\n.*"phone":"\*\*\*\*"', site.create("avro", *options, "--dry-run"))
    true(not any("avro-out" in each for each in site.registry.call("GET", "/subjects")), "the dry run has registered a schema")
    with site.pipe("avro", *options):
        site.settle("avro", 2)
        row = {
            "id": 7,
            "state": "PAID",
            "code": "x",
            "billing": {"city": "Ulm"},
            "shipping": HOME | {"street": "Ma"},
            "big": True,
        }
        equal(sorted(read(site, "avro-out", "AVRO"), key=len), [row, row | {"phone": "****"}], "the orders")
        fields = {each["name"]: each for each in site.latest("avro-out-value")["fields"]}
        equal(list(fields), ["id", "state", "code", "billing", "shipping", "phone", "big"], "the latest fields")
        equal(
            (fields["id"], fields["code"], fields["state"]["type"]["symbols"]), (FIELDS[0], FIELDS[2], ["NEW", "PAID"]), "types"
        )

        write(site, "avro", "AVRO", avro(*FIELDS, PHONE, PHONE | {"name": "note"}), ORDER | {"note": "n"})
        site.settle("avro", 2)
        equal(site.registry.call("GET", "/subjects/avro-out-value/versions"), [1, 2, 3], "the versions")
        write(site, "avro", "AVRO", avro(*FIELDS, PHONE | {"name": "mobile"}), ORDER | {"mobile": "555"})
        search("the schema has no field phone", site.failure("avro"))
    guaranteed([value for value in site.read_bytes("avro-out") if b"555" in value or b"Main" in value], [], "the leaks")


def binary_keys(site: Site) -> None:
    """a number in a key is not taken for a schema id"""
    key = (1 << 24).to_bytes(8)
    write(site, "longs", "AVRO", SCHEMAS["AVRO"], {"id": 1, "item": "a"}, key)
    with site.pipe("longs", "--hash", "id"):
        site.settle("longs")
    equal(site.read_bytes("longs-out", "%K:%k"), [key], "the keys")
    search("^[0-9a-f]{64}$", read(site, "longs-out", "AVRO")[0]["id"])


def binary_values(site: Site) -> None:
    """a filter on keys does not take a number in a value for a schema id"""
    for key in (b"a", b"b"):
        site.send_bytes("counts", key, (1 << 24).to_bytes(8))
    with site.pipe("counts", "--where", 'key == "b"'):
        site.settle("counts")
    equal(site.read_bytes("counts-out"), [(1 << 24).to_bytes(8)], "the values")


SCENES = [same_schema, untyped_members, json_constraints, undeclared_members, masked_types, other_languages, protobuf_types]
SCENES += [unions, derived, binary_keys, binary_values]
