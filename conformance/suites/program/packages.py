"""The libraries can be published: Cargo packs the copy of `cargo xtask package`, and programs build from the packages.

The programs are the first examples of the manual. They find Milena's code only in the unpacked `.crate` files. With `--quick`,
Cargo does not build each package alone, and only checks the programs. Nothing is uploaded.
"""

import json
import os
import pathlib
import shutil
import tarfile
import tempfile
from typing import Any

from harness import processes
from harness.checks import case, equal, search, true
from harness.nodes import brokers

MILENA_ONLY = "tests the packages of Milena's libraries"

# The page of the manual for each library.
PAGES = {
    "milena-client": "client.md",
    "milena-embedded": "embedding.md",
    "milena-registry-client": "schema-commands.md",
    "milena-streams": "streams.md",
}
# What a page tells its reader to add, besides its library and Tokio.
ALSO_NEEDED = {
    "milena-registry-client": ['milena-client = "*"', 'serde = { version = "1", features = ["derive"] }'],
    "milena-streams": ['tracing-subscriber = "0.3"'],
}
PREFIX = "milena-internal-"
TARGET = pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or brokers.ROOT / "target").resolve()
PLACE = TARGET / "packages-suite"
COPY = PLACE / "copy"
UNPACKED = PLACE / "unpacked"
PROGRAMS = PLACE / "programs"
# Without debug information and incremental state, the builds stay small.
PROFILE = {"CARGO_INCREMENTAL": "0", "CARGO_PROFILE_DEV_DEBUG": "false"}
SECONDS_TO_BUILD = 3 * 3600
# The limit of crates.io.
PACKAGE_BYTES_MAX = 10 * 1024 * 1024
PROGRAM_MANIFEST = """\
[package]
name = "uses-{library}"
edition = "2024"

[dependencies]
{library} = "={version}"
tokio = {{ version = "1", features = ["macros", "rt-multi-thread", "signal"] }}
"""

# A package as `cargo metadata` describes it.
Package = dict[str, Any]


def run(world: Any) -> None:
    shutil.rmtree(PLACE, ignore_errors=True)
    with case("cargo package --workspace passes in the copy"):
        cargo(brokers.ROOT, "run", "--package=xtask", "--", "package", f"--out={COPY}")
        packages = pack(["--no-verify"] if world.quick else [])
        with case("every package has its prefix, a description, the licence and exact versions"):
            check_contents(packages)
        write_programs(packages)
        if world.quick:
            with case("the first examples pass cargo check with the packages alone"):
                cargo(PROGRAMS, "check", "--workspace", f"--target-dir={TARGET}")
            return
        # One at a time, so that no library profits from the features that another one turns on.
        for library, page in PAGES.items():
            with case(f"the first example of docs/{page} builds from the packages alone"):
                cargo(PROGRAMS, "build", f"--package=uses-{library}", f"--target-dir={TARGET}")


def pack(options: list[str]) -> dict[str, Package]:
    """Packs the copy with these options of Cargo, and replaces it by the content of its packages; these by name."""
    # Cargo takes a version in a registry as unchanging, also in the one that it makes here, so each run gets a new place.
    with tempfile.TemporaryDirectory(dir=PLACE) as target:
        cargo(COPY, "package", "--workspace", f"--target-dir={target}", *options)
        for file in pathlib.Path(target, "package").glob("*.crate"):
            true(file.stat().st_size <= PACKAGE_BYTES_MAX, f"{file.name} is too large for crates.io")
            with tarfile.open(file) as archive:
                archive.extractall(UNPACKED, filter="data")
    shutil.rmtree(COPY)
    # Packed files have a fixed time, at which Cargo would take the build of an earlier run as current.
    for file in UNPACKED.rglob("*"):
        file.touch()
    write_workspace(UNPACKED, sorted(directory.name for directory in UNPACKED.iterdir()), [])
    metadata = json.loads(cargo(UNPACKED, "metadata", "--no-deps", "--format-version=1"))
    return {package["name"]: package for package in metadata["packages"]}


def check_contents(packages: dict[str, Package]) -> None:
    """Checks what a registry and its users need, but `cargo package` does not demand."""
    equal({name for name in packages if not name.startswith(PREFIX)}, set(PAGES), "the packages without the prefix")
    for name, package in packages.items():
        true(package["publish"] != [], f"{name} has publish = false")
        true(package["description"], f"{name} has no description")
        true(package["license"] and (directory_of(package) / "LICENSE").is_file(), f"{name} has no licence")
        for dependency in package["dependencies"]:
            if dependency["name"] in packages:
                equal(dependency["req"], f"={package['version']}", f"the version of {dependency['name']} in {name}")
    for library, page in PAGES.items():
        true((directory_of(packages[library]) / "included/docs" / page).is_file(), f"{library} lacks {page} for its tests")


def write_programs(packages: dict[str, Package]) -> None:
    """A workspace with the first example of each library, for which the unpacked packages stand in for crates.io."""
    for library, page in PAGES.items():
        program = PROGRAMS / library
        (program / "src").mkdir(parents=True)
        example = search(r"(?ms)^```rust[^\n]*\n(.*?)^```$", (brokers.ROOT / "docs" / page).read_text())[1]
        (program / "src/main.rs").write_text(example)
        manifest = PROGRAM_MANIFEST.format(library=library, version=packages[library]["version"])
        (program / "Cargo.toml").write_text(manifest + "\n".join(ALSO_NEEDED.get(library, [])))
    places = [f"{name}.path = {json.dumps(str(directory_of(package)))}" for name, package in packages.items()]
    write_workspace(PROGRAMS, list(PAGES), ["[patch.crates-io]", *places])
    # With the tested versions of other libraries, no new release of one can fail the suite.
    shutil.copy(brokers.ROOT / "Cargo.lock", PROGRAMS)


def write_workspace(directory: pathlib.Path, members: list[str], more_lines: list[str]) -> None:
    lines = ["[workspace]", 'resolver = "3"', f"members = {json.dumps(members)}", *more_lines]
    (directory / "Cargo.toml").write_text("\n".join(lines) + "\n")


def directory_of(package: Package) -> pathlib.Path:
    return pathlib.Path(package["manifest_path"]).parent


def cargo(workspace: pathlib.Path, verb: str, *options: str) -> bytes:
    """What a command of Cargo prints for a workspace; it has to succeed."""
    command = ["cargo", verb, "--quiet", f"--manifest-path={workspace / 'Cargo.toml'}", *options]
    return processes.run(command, seconds=SECONDS_TO_BUILD, environment={**os.environ, **PROFILE})
