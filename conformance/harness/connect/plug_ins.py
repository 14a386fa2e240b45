"""The connectors for Java's workers, which Maven fetches into the cache: Kafka's own, and Debezium for PostgreSQL."""

import pathlib
import shutil

from harness import processes
from harness.clients import maven

# The version of Kafka that its own connectors are from, as in the pom.xml.
KAFKA_VERSION = "4.3.1"


class Archives(maven.Project):
    """A directory for each archive in the pom.xml."""

    def make(self) -> None:
        super().make()
        (self.built / "plug-ins").mkdir()
        for archive in self.built.glob("libraries/*.tar.gz"):
            processes.run(["tar", "-xzf", archive, "-C", self.built / "plug-ins"], seconds=300)


class PlugIns(Archives):
    """A directory for the file connectors, and one for each archive in the pom.xml."""

    def make(self) -> None:
        super().make()
        libraries, plug_ins, classes = self.built / "libraries", self.built / "plug-ins", self.built / "classes"
        (plug_ins / "file").mkdir()
        shutil.copy(libraries / f"connect-file-{KAFKA_VERSION}.jar", plug_ins / "file")
        # Only the file connectors see the moved class: the worker and the other plug-ins are as users have them.
        processes.run(["javac", "-d", classes, *self.sources.glob("moved/**/*.java")], seconds=120)
        processes.run(["jar", "--create", "--file", plug_ins / "file/moved.jar", "-C", classes, "."])


def directory() -> pathlib.Path:
    """The value of a worker's `plugin.path`."""
    return built() / "plug-ins"


def class_path() -> pathlib.Path:
    """Kafka's own connectors with MirrorMaker, for a class path with the jars of `KAFKA_VERSION`."""
    return built() / "libraries/*"


def built() -> pathlib.Path:
    project = PlugIns("kafka/connect-plug-ins")
    project.build()
    return project.built


def of_project(name: str) -> pathlib.Path:
    """A `plugin.path` with one plug-in: the libraries of a project in `kafka/`."""
    project = maven.Project(f"kafka/{name}")
    project.build()
    return pathlib.Path(project.built)


def jdbc_sink() -> pathlib.Path:
    """A `plugin.path` with Debezium's JDBC sink."""
    project = Archives("kafka/connect-sql")
    project.build()
    return project.built / "plug-ins"
