"""Maven projects of this directory, built into the cache with the libraries that they name."""

import shutil

from harness import processes
from harness.checks import equal
from harness.clients.libraries import CACHE, build_if_changed
from harness.nodes import kafka


class Project:
    """A directory with a pom.xml; its output goes to the directory that the property `built` names.

    The property `oracle.version` is the version of Kafka that the suites run with.
    """

    def __init__(self, name):
        self.sources, self.built = kafka.HERE / name, CACHE / f"{name.replace('/', '-')}-{kafka.VERSION}"

    def build(self):
        """Builds the project where it changed since the last time."""
        build_if_changed(self.sources, self.built, self.make)

    def make(self) -> None:
        # Libraries of other versions must not stay.
        shutil.rmtree(self.built, ignore_errors=True)
        self.built.mkdir(parents=True)
        where = ["--file", str(self.sources / "pom.xml"), f"-Dbuilt={self.built}", f"-Doracle.version={kafka.VERSION}"]
        goals = ["compile", f"{kafka.DEPENDENCY_PLUGIN}:copy-dependencies", f"-DoutputDirectory={self.built / 'libraries'}"]
        done = processes.finish(["mvn", "--quiet", "--batch-mode", *where, *goals], seconds=900)
        # Maven complains on standard output.
        equal(done.returncode, 0, f"how Maven ended: {done.stdout.decode(errors='replace')[:1500]}")

    def java(self, main, *arguments, jvm=()):
        """The command line that runs a class of the project or of its libraries."""
        path = f"{self.built / 'classes'}:{self.built / 'libraries'}/*"
        return ["java", *kafka.TOOL_JVM, *jvm, "-Djava.awt.headless=true", "-cp", path, main, *map(str, arguments)]
