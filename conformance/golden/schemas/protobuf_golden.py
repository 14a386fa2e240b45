"""Writes descriptors of protoc and random records of Python's protobuf to crates/logic/schemas/testdata/protobuf.

It also checks that protoc compiles Milena's canonical and normalised texts there to the descriptor of the original.
Needs grpcio-tools from PyPI. The optional argument is the number of records for each schema.
"""

import base64
import json
import random
import sys
import sysconfig
import tempfile
from importlib import import_module
from importlib.metadata import version
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parents[3] / "crates/logic/schemas/testdata/protobuf"
PACKAGES = Path(sysconfig.get_path("purelib"))
protoc = import_module("grpc_tools.protoc")
descriptors = import_module("google.protobuf.descriptor_pb2")
pools = import_module("google.protobuf.descriptor_pool")
factory = import_module("google.protobuf.message_factory")
json_format = import_module("google.protobuf.json_format")

# By FieldDescriptor.cpp_type.
FLOATS = [0.0, 1.0, -19.5, 0.1, 1e30, float("inf"), float("-inf"), float("nan")]
VALUES: dict[int, list[Any]] = {
    1: [0, -1, 300, 2**31 - 1, -(2**31)],
    2: [0, -1, 2**63 - 1, -(2**63)],
    3: [0, 128, 2**32 - 1],
    4: [0, 1, 2**64 - 1],
    5: FLOATS,
    6: FLOATS,
    7: [False, True],
    9: ["", "a", 'é"\n😀{'],
}
WELL_KNOWN: dict[str, list[Any]] = {
    "Timestamp": ["0001-01-01T00:00:00Z", "1969-12-31T23:59:59.5Z", "9999-12-31T23:59:59.000000001Z"],
    "Duration": ["0s", "-0.000010s", "315576000000s"],
    "FieldMask": ["", "user.displayName,photo"],
    "Struct": [{}, {"a": [None, 1.5, {"b": False}]}],
    "ListValue": [[], [[], ""]],
    "Value": [None, 0.5, "", {}],
    "Any": [{}, {"@type": "t/shop.v1.Order.Line", "sku": "x"}, {"@type": "t/google.protobuf.Duration", "value": "1s"}],
}


def compiled(text: str) -> tuple[Any, Any]:
    """The descriptor of a text, and a pool with its types."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "default").write_text(text)
        paths = [f"-I{path}" for path in (folder, PACKAGES / "grpc_tools/_proto", PACKAGES)]
        names = ["google/protobuf/descriptor.proto", "default"]
        assert protoc.main(["protoc", *paths, "--include_imports", "--retain_options", f"-o{folder}/set", *names]) == 0
        files = descriptors.FileDescriptorSet.FromString(Path(folder, "set").read_bytes()).file
    pool = pools.DescriptorPool()
    for file in files:
        pool.Add(file)
    return files[-1], pool


def meaning(file: Any, pool: Any) -> Any:
    """A descriptor as JSON with its custom options, in which the order of lists does not count."""

    def unordered(value: Any) -> Any:
        if isinstance(value, list):
            return sorted(map(unordered, value), key=json.dumps)
        if not isinstance(value, dict):
            return value
        for field in value.get("field", []):
            if "oneofIndex" in field:
                field["oneofIndex"] = value["oneofDecl"][field["oneofIndex"]]
        if "publicDependency" in value:
            value["publicDependency"] = [value["dependency"][index] for index in value["publicDependency"]]
        return {name: unordered(inner) for name, inner in sorted(value.items()) if inner != {}}

    typed = factory.GetMessageClass(pool.FindMessageTypeByName("google.protobuf.FileDescriptorProto"))
    return unordered(json_format.MessageToDict(typed.FromString(file.SerializeToString())))


def scalar(field: Any) -> Any:
    if field.enum_type:
        return random.choice(field.enum_type.values).number
    return random.choice([b"", b"\xfb\xff\0\1"] if field.type == field.TYPE_BYTES else VALUES[field.cpp_type])


def fill(message: Any, pool: Any, share: float) -> None:
    """Sets about this share of the fields. A map gets one entry, because the order of entries is not defined."""
    message.SetInParent()
    if message.DESCRIPTOR.name in WELL_KNOWN:
        json_format.ParseDict(random.choice(WELL_KNOWN[message.DESCRIPTOR.name]), message, descriptor_pool=pool)
        return
    for field in [*message.DESCRIPTOR.fields, *pool.FindAllExtensions(message.DESCRIPTOR)]:
        if random.random() > share and not field.is_required:
            continue
        held = message.Extensions[field] if field.is_extension else getattr(message, field.name)
        if field.message_type and field.message_type.GetOptions().map_entry:
            key, value = field.message_type.fields
            if value.message_type:
                fill(held[scalar(key)], pool, share / 2)
            else:
                held[scalar(key)] = scalar(value)
        elif field.message_type:
            for inner in [held.add(), held.add()] if field.is_repeated else [held]:
                fill(inner, pool, share / 2)
        elif field.is_repeated:
            held.extend([scalar(field), scalar(field)])
        elif field.is_extension:
            message.Extensions[field] = scalar(field)
        else:
            setattr(message, field.name, scalar(field))


def in_base64(message: Any) -> str:
    return base64.b64encode(message.SerializeToString(deterministic=True)).decode()


def main() -> None:
    random.seed(1)
    for name in ("order", "legacy", "edition"):
        file, pool = compiled((FOLDER / f"{name}.proto").read_text())
        # Generated code has no json_name unless the text sets one, and serializers register that descriptor.
        plain = descriptors.FileDescriptorProto.FromString(file.SerializeToString())
        waiting, fields = list(plain.message_type), list(plain.extension)
        for message in waiting:
            waiting += message.nested_type
            fields += [*message.field, *message.extension]
        for field in fields:
            if field.json_name.lower() == field.name.replace("_", ""):
                field.ClearField("json_name")
        lines = [f"# grpcio-tools {version('grpcio-tools')}, protobuf {version('protobuf')}", in_base64(plain)]
        first = factory.GetMessageClass(pool.FindMessageTypeByName(f"{file.package}.{file.message_type[0].name}"))
        for _ in range(int(sys.argv[1]) if sys.argv[1:] else 16):
            record = first()
            fill(record, pool, 0.4)
            members = json_format.MessageToDict(record, always_print_fields_with_no_presence=True, descriptor_pool=pool)
            text = json.dumps(members, separators=(",", ":"))
            lines.append(f"{in_base64(record)}\t{text}")
        (FOLDER / f"{name}.tsv").write_text("\n".join(lines) + "\n")
        for printed in FOLDER.glob(f"{name}.*.proto"):
            assert meaning(*compiled(printed.read_text())) == meaning(file, pool), printed


if __name__ == "__main__":
    main()
