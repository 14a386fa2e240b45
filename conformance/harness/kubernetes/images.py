"""The images that the stand-in for the kubelet finds. All are the image of `cargo xtask dist`, with the programs under test."""

import json
import pathlib
import re
import shutil
import tarfile
from collections.abc import Sequence

from harness import processes
from harness.connect import workers
from harness.nodes import brokers
from suites.program import dist


def unpack(scratch: pathlib.Path, name: str, milena: str | None = None) -> None:
    """`milena`: another program than the one under test."""
    image, layout = scratch / "images" / name, dist.directory() / "oci"
    blob = lambda named: layout / "blobs" / named["digest"].replace(":", "/")
    manifest = json.loads(blob(json.loads((layout / "index.json").read_text())["manifests"][0]).read_text())
    with tarfile.open(blob(manifest["layers"][0])) as layer:
        layer.extractall(image / "root", filter="fully_trusted")
    (image / "config.json").write_text(json.dumps(json.loads(blob(manifest["config"]).read_text())["config"]))
    for program, source in (("milena", milena or brokers.Milena.binary()), ("milena-connect", workers.binary())):
        shutil.copy(source, image / "root/usr/bin" / program)
        # A program that is not static brings its libraries. Without ld.so.cache, the loader searches only its own directories.
        for arrow, library in re.findall(r"(=> )?(/\S+) \(0x", processes.finish(["ldd", source]).stdout.decode()):
            copy = image / "root" / (f"usr/lib/{pathlib.Path(library).name}" if arrow else library[1:])
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(library, copy)


def tag(scratch: pathlib.Path, name: str, other: str, variables: Sequence[str] = ()) -> None:
    """Gives the files of an image another name, with further variables."""
    image, copy = scratch / "images" / name, scratch / "images" / other
    config = json.loads((image / "config.json").read_text())
    copy.mkdir(parents=True)
    (copy / "root").symlink_to(image / "root")
    (copy / "config.json").write_text(json.dumps(config | {"Env": [*config["Env"], *variables]}))
