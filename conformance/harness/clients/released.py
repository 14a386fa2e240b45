"""The programs that the manual of a release shows, unchanged, built with the libraries of this checkout.

The sources come from the history of this repository. Only the manifest says something new: where the libraries are. That is
either the path of their package, wherever it is in the checkout, or the checkout as a git repository, where cargo finds the
package by its name. By git, the libraries are those of the last commit.
"""

import io
import json
import os
import pathlib
import re
import shutil
import tarfile

from harness import processes
from harness.nodes import brokers, kafka

# The releases whose documented programs, commands and settings must keep working.
COMMITS = ["b47cef9f"]
WAYS = ["path", "git"]
# The packages that the manual and its examples use.
PACKAGES = ["connector", "milena-client", "milena-embedded", "milena-streams", "redis-connectors", "registry-client"]
FEATURES = {"milena-streams": ["registry"]}
# The third-party libraries that the examples use.
FOREIGN = [
    'serde = { version = "1", features = ["derive"] }',
    'serde_json = "1"',
    'tempfile = "3"',
    'tokio = { version = "1", features = ["macros", "rt-multi-thread", "signal", "time"] }',
    'tracing-subscriber = { version = "0.3", default-features = false, features = ["fmt", "ansi"] }',
]
# Which files of a release are programs of users, besides the blocks of its documents.
EXAMPLES = re.compile(r"(?P<folder>.*/(?P<library>milena-client|registry-client|redis)/examples)/(?P<name>\w+)\.rs")
# A program in a document, or some items of one.
BLOCK = re.compile(r"^```rust( no_run)?\n(.*?)^```$", re.DOTALL | re.MULTILINE)
# In cargo's directory, so that `cargo clean` removes it. The profile keeps it small.
PLACE = pathlib.Path(os.environ.get("CARGO_TARGET_DIR") or brokers.ROOT / "target") / "released"
PROFILE = {"CARGO_INCREMENTAL": "0", "CARGO_PROFILE_DEV_DEBUG": "false"}
SECONDS_TO_BUILD = 3600


def text(commit: str, path: str) -> str:
    """A file of a release."""
    return git("show", f"{commit}:{path}").decode()


def git(*words: str) -> bytes:
    """What git says about the repository of this checkout."""
    return processes.run(["git", "-C", str(brokers.ROOT), *words])


class Programs:
    """The programs of a release, built with the libraries of this checkout that are found in one of the `WAYS`."""

    def __init__(self, commit: str, way: str):
        self.commit, self.way = commit, way
        self.tree = PLACE / f"{commit}-{way}"
        # The source of each example by its name.
        self.examples: dict[str, pathlib.Path] = {}
        # The examples from the documents that need no server, and end by themselves.
        self.self_contained: list[str] = []

    def build(self) -> None:
        """Builds all programs."""
        command = ["cargo", "build", "--quiet", "--examples", "--manifest-path", str(self.write())]
        environment = {**os.environ, **PROFILE}
        processes.run([*command, "--target-dir", str(PLACE / "build")], seconds=SECONDS_TO_BUILD, environment=environment)

    def write(self) -> pathlib.Path:
        """Takes the sources out of the repository, and returns their manifest."""
        shutil.rmtree(self.tree, ignore_errors=True)
        paths = git("ls-tree", "-r", "--name-only", self.commit).decode().splitlines()
        examples = [found for path in paths if (found := EXAMPLES.fullmatch(path))]
        archive = git("archive", self.commit, "docs", *{found["folder"] for found in examples})
        with tarfile.open(fileobj=io.BytesIO(archive)) as sources:
            sources.extractall(self.tree, filter="data")
        # The files have the time of their commit, at which Cargo would take the build of another release as current.
        for file in self.tree.rglob("*.rs"):
            file.touch()
        self.examples = {f"{found['library']}-{found['name']}": self.tree / found[0] for found in examples}
        self.add_pages()
        self.add_callers()
        manifest = self.tree / "Cargo.toml"
        manifest.write_text(self.manifest())
        # The versions of other libraries that this checkout uses; those of its own packages are found anew.
        shutil.copy(brokers.ROOT / "Cargo.lock", manifest.parent)
        return manifest

    def add_pages(self) -> None:
        """Each block of Rust in the documents becomes an example, unless it is one."""
        known = {source.read_text() for source in self.examples.values()}
        (self.tree / "pages").mkdir()
        for page in sorted((self.tree / "docs").glob("*.md")):
            for number, (no_run, program) in enumerate(BLOCK.findall(page.read_text()), 1):
                if program in known:
                    continue
                if "fn main(" not in program:
                    program = f"#![allow(dead_code)]\n{program}fn main() {{}}\n"
                name = f"{page.stem}-{number}"
                self.examples[name] = self.tree / "pages" / f"{name}.rs"
                self.examples[name].write_text(program)
                if not no_run:
                    self.self_contained.append(name)

    def add_callers(self) -> None:
        """Some examples expect servers at fixed ports: other programs call them with the addresses of a node."""
        bills = self.examples["milena-client-bills"]
        shutil.copy(self.examples["milena-client-typed_orders"], bills.with_name("orders.rs"))
        self.add_caller("page", bills)
        self.add_caller("schema_page", self.examples["registry-client-schema_orders"])

    def add_caller(self, name: str, beside: pathlib.Path) -> None:
        self.examples[name] = beside.with_stem(name)
        shutil.copy(kafka.HERE / f"released/{name}.rs", self.examples[name])

    def manifest(self) -> str:
        """A manifest for the examples, with the packages of this checkout."""
        ours = [
            f"{name} = {{ {place}, features = {json.dumps(FEATURES.get(name, []))} }}" for name, place in self.places().items()
        ]
        lines = ["[workspace]", "[package]", 'name = "released"', 'edition = "2024"', "[dependencies]", *ours, *FOREIGN]
        for name, source in self.examples.items():
            lines += ["[[example]]", f'name = "{name}"', f"path = {json.dumps(str(source))}"]
        return "\n".join(lines) + "\n"

    def places(self) -> dict[str, str]:
        """Where each package of this checkout is, as a key of a manifest and its value."""
        if self.way == "git":
            address = json.dumps(brokers.ROOT.as_uri())
            return dict.fromkeys(PACKAGES, f"git = {address}")
        command = ["cargo", "metadata", "--no-deps", "--format-version=1", f"--manifest-path={brokers.ROOT / 'Cargo.toml'}"]
        packages = json.loads(processes.run(command))["packages"]
        directories = {each["name"]: json.dumps(str(pathlib.Path(each["manifest_path"]).parent)) for each in packages}
        return {name: f"path = {directories[name]}" for name in PACKAGES}

    def run(self, example: str, *arguments: object, seconds: float = 120) -> str:
        """What an example prints."""
        return processes.run([str(PLACE / "build/debug/examples" / example), *map(str, arguments)], seconds=seconds).decode()
