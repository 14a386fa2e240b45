"""Programs of earlier releases, unchanged, that are built with the libraries of this checkout.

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

# The commits that were released.
COMMITS = ["53bd3a0", "71c85848", "7240ed5a"]
WAYS = ["path", "git"]
# What programs may depend on: the packages of the libraries by both names, and those that released examples also use.
PACKAGES = ["client", "embedded", "io", "milena-client", "milena-embedded", "record", "types"]
# The client program of the conformance suites, as it was released.
PROGRAM = "conformance/clients/milena"
# Which files of a release are programs of users, besides the blocks of its documents.
EXAMPLES = re.compile(r"crates/(\w+/)?(client|embedded|milena-client|milena-embedded)/examples/\w+\.rs")
# A program in a document.
BLOCK = re.compile(r"^```rust\n(.*?)^```$", re.DOTALL | re.MULTILINE)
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

    def build(self) -> None:
        """Takes the sources out of the repository, and builds all programs."""
        shutil.rmtree(self.tree, ignore_errors=True)
        paths = git("ls-tree", "-r", "--name-only", self.commit).decode().splitlines()
        examples = [path for path in paths if EXAMPLES.fullmatch(path)]
        archive = git("archive", self.commit, PROGRAM, "docs", *examples)
        with tarfile.open(fileobj=io.BytesIO(archive)) as sources:
            sources.extractall(self.tree, filter="data")
        for path in examples:
            file = self.tree / path
            self.examples[f"{file.parts[-3]}-{file.stem}"] = file
        self.add_pages()
        self.add_caller()
        manifest = self.tree / PROGRAM / "Cargo.toml"
        manifest.write_text(self.manifest(manifest.read_text()))
        # The versions of other libraries that this checkout uses; those of its own packages are found anew.
        shutil.copy(brokers.ROOT / "Cargo.lock", manifest.parent)
        command = ["cargo", "build", "--quiet", "--bins", "--examples", "--manifest-path", str(manifest)]
        environment = {**os.environ, **PROFILE}
        processes.run([*command, "--target-dir", str(PLACE / "build")], seconds=SECONDS_TO_BUILD, environment=environment)

    def add_pages(self) -> None:
        """Each program in the documents becomes an example, unless it is one."""
        known = {source.read_text() for source in self.examples.values()}
        (self.tree / "pages").mkdir()
        for page in sorted((self.tree / "docs").glob("*.md")):
            for number, program in enumerate(BLOCK.findall(page.read_text()), 1):
                if program not in known:
                    name = f"{page.stem}-{number}"
                    self.examples[name] = self.tree / "pages" / f"{name}.rs"
                    self.examples[name].write_text(program)

    def add_caller(self) -> None:
        """The examples of milena-client expect a broker at localhost:9092: another program calls them with its address."""
        beside = self.examples.get("milena-client-bills")
        if beside is not None:
            self.examples["page"] = beside.with_name("page.rs")
            shutil.copy(kafka.HERE / "released/page.rs", self.examples["page"])

    def manifest(self, released: str) -> str:
        """The released manifest of the client program with the packages of this checkout, and with the examples."""
        where = self.places()
        inherited = re.sub(r'^([\w-]+) = \{ path = "[^"]*" \}$', lambda found: where[found[1]], released, flags=re.MULTILINE)
        others = [where[name] for name in PACKAGES if where[name] not in inherited]
        lines = [inherited, "[dev-dependencies]", *others, 'tempfile = "3"']
        for name, source in self.examples.items():
            lines += ["[[example]]", f'name = "{name}"', f"path = {json.dumps(str(source))}"]
        return "\n".join(lines) + "\n"

    def places(self) -> dict[str, str]:
        """The line of a manifest for each package of this checkout."""
        if self.way == "git":
            address = json.dumps(brokers.ROOT.as_uri())
            return {name: f"{name} = {{ git = {address} }}" for name in PACKAGES}
        command = ["cargo", "metadata", "--no-deps", "--format-version=1", f"--manifest-path={brokers.ROOT / 'Cargo.toml'}"]
        packages = json.loads(processes.run(command))["packages"]
        directories = {each["name"]: json.dumps(str(pathlib.Path(each["manifest_path"]).parent)) for each in packages}
        return {name: f"{name} = {{ path = {directories[name]} }}" for name in PACKAGES}

    @property
    def program(self) -> str:
        """The client program; the next build of another release replaces it."""
        return str(PLACE / "build/debug/milena-program")

    def run(self, example: str, *arguments: object, seconds: float = 120) -> str:
        """What an example prints."""
        return processes.run([str(PLACE / "build/debug/examples" / example), *map(str, arguments)], seconds=seconds).decode()
