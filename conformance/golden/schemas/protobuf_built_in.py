"""Writes the .proto files that schemas can import without a reference, without their comments.

Needs grpcio-tools and googleapis-common-protos from PyPI. The argument is the folder `protobuf-types/src/main/proto`
of Confluent's schema-registry, a module with the Apache License 2.0.
"""

import re
import sys
import sysconfig
from importlib.metadata import version
from pathlib import Path

TARGET = Path(__file__).resolve().parents[3] / "crates/logic/schemas/src/protobuf/built_in"
PACKAGES = Path(sysconfig.get_path("purelib"))
WELL_KNOWN = "any api descriptor duration empty field_mask source_context struct timestamp type wrappers"


def shortened(text: str) -> str:
    """The declarations of a file, in lines of about 120 characters."""
    text = re.sub(r'("[^"\n]*")|//[^\n]*|/\*.*?\*/', lambda found: found[1] or "", text, flags=re.DOTALL)
    text = re.sub(r'^option ("[^"]*"|[^;"])*;', "", text, flags=re.MULTILINE)
    text = re.sub(r"\s*\[\s*(retention|declaration|feature_support)\b[^\]]*\]", "", text)
    return re.sub(r"(.{1,120}[;{}])( |$)", "\\1\n", " ".join(text.split()))


def main() -> None:
    protoc, confluent = PACKAGES / "grpc_tools/_proto", Path(sys.argv[1])
    files = [(protoc, protoc / f"google/protobuf/{name}.proto") for name in WELL_KNOWN.split()]
    files += [(PACKAGES, file) for file in sorted(PACKAGES.glob("google/type/*.proto"))]
    files += [(confluent, file) for file in sorted(confluent.rglob("*.proto"))]
    head = f"""Written by conformance/golden/schemas/protobuf_built_in.py, which removes comments and most options.
google/protobuf: Copyright 2008 Google Inc., BSD-3-Clause (LICENSE-protobuf), from grpcio-tools {version("grpcio-tools")}.
google/type: Copyright Google LLC, Apache-2.0, from googleapis-common-protos {version("googleapis-common-protos")}.
confluent: Copyright Confluent Inc., Apache-2.0, from the module protobuf-types of schema-registry.
"""
    texts = [f"== {file.relative_to(folder)}\n{shortened(file.read_text())}" for folder, file in files]
    (TARGET / "files.txt").write_text("\n".join([head, *texts]))
    licence = files[0][1].read_text().split("\n\n")[0]
    (TARGET / "LICENSE-protobuf").write_text(re.sub(r"^// ?", "", licence, flags=re.MULTILINE) + "\n")


if __name__ == "__main__":
    main()
