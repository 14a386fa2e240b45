"""Apache Kafka on this machine: its jars, resolved once by Maven, and its classes run by Java."""

import functools
import hashlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import threading
from typing import Any

from harness import processes
from harness.clients import wire
from harness.security import client_logins

HERE = pathlib.Path(__file__).resolve().parents[2]
# The versions that the suites know. The variable KAFKA chooses that of Kafka's nodes, commands and clients.
VERSIONS = ["4.4.0", "4.3.1"]
NEWEST = VERSIONS[0]
VERSION = os.environ.get("KAFKA") or NEWEST
if VERSION not in VERSIONS:
    raise SystemExit(f"KAFKA is {VERSION}: the suites know {' and '.join(VERSIONS)}")
# Its release, such as 4.4: a cluster with nodes of this version has at most the feature levels of this release.
RELEASE = VERSION.rpartition(".")[0]
CACHES = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
# With its version, Maven reads no metadata, which another Maven may be writing.
DEPENDENCY_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0"
CACHE = CACHES / f"milena-kafka-{VERSION}"
# Programs in conformance/java that use Kafka's inner classes, which differ between versions: they get those of the newest.
OF_NEWEST = ["wire", "ControllerScenarios"]
TOOL_JVM = ["-Xmx256M", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto"]
# With huge pages, Java needs less CPU time in a virtual machine. Where they are off, the option prints a warning.
HUGE_PAGES = pathlib.Path("/sys/kernel/mm/transparent_hugepage/enabled")
if HUGE_PAGES.exists() and "[madvise]" in HUGE_PAGES.read_text():
    TOOL_JVM.append("-XX:+UseTransparentHugePages")
# The classes of Kafka's clients as an archive, with which a tool starts faster. brokers.py writes it.
CLIENT_CLASSES = CACHE / "clients.jsa"

# Kafka's command names and their classes.
TOOLS = {
    "kafka-acls": "org.apache.kafka.tools.AclCommand",
    "kafka-topics": "org.apache.kafka.tools.TopicCommand",
    "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
    "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "kafka-console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "kafka-console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "kafka-console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "kafka-share-consumer-perf-test": "org.apache.kafka.tools.ShareConsumerPerformance",
    "kafka-verifiable-share-consumer": "org.apache.kafka.tools.VerifiableShareConsumer",
    "kafka-groups": "org.apache.kafka.tools.GroupsCommand",
    "kafka-verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
    "kafka-verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
    "kafka-client-compatibility": "org.apache.kafka.tools.ClientCompatibilityTest",
    "kafka-delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
    "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "kafka-dump-log": "org.apache.kafka.tools.DumpLogSegments",
    "kafka-metadata-shell": "org.apache.kafka.shell.MetadataShell",
    "kafka-consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
    "kafka-e2e-latency": "org.apache.kafka.tools.EndToEndLatency",
    "kafka-streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "kafka-streams-application-reset": "org.apache.kafka.tools.StreamsResetter",
    "kafka-producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "kafka-features": "org.apache.kafka.tools.FeatureCommand",
    "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "kafka-replica-verification": "org.apache.kafka.tools.ReplicaVerificationTool",
    "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
    "kafka-transactional-message-copier": "org.apache.kafka.tools.TransactionalMessageCopier",
    "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "kafka-storage": "kafka.tools.StorageTool",
    "kafka-server-start": "kafka.Kafka",
}
# The classes that they have in the earlier version.
EARLIER_TOOLS = {"kafka-configs": "kafka.admin.ConfigCommand"}
# Those of them that write and read records.
CLIENTS = [
    "kafka-console-producer",
    "kafka-console-consumer",
    "kafka-verifiable-producer",
    "kafka-verifiable-consumer",
    "kafka-client-compatibility",
    "kafka-producer-perf-test",
    "kafka-transactional-message-copier",
    "kafka-server-start",
]

# Clients that commands may leave in a process they share, before it is ended.
LEFTOVERS = 10


def jars(version: str = VERSION) -> pathlib.Path:
    """The directory of Kafka's jars; Maven fetches them the first time, and adds to them when kafka/pom.xml has changed."""
    cache = CACHES / f"milena-kafka-{version}"
    directory = cache / "jars"
    complete = cache / f"complete-{hashlib.sha256((HERE / 'kafka/pom.xml').read_bytes()).hexdigest()[:12]}"
    if not complete.exists():
        cache.mkdir(parents=True, exist_ok=True)
        before = set(directory.glob("*.jar"))
        goal = [f"{DEPENDENCY_PLUGIN}:copy-dependencies", f"-Dkafka.version={version}", f"-DoutputDirectory={directory}"]
        processes.run(["mvn", "--quiet", "--batch-mode", "--file", str(HERE / "kafka/pom.xml"), *goal], seconds=900)
        if set(directory.glob("*.jar")) != before:
            # Java refuses an archive of classes (brokers.py) that was written with another class path.
            for archive in cache.glob("*.jsa"):
                archive.unlink()
        complete.touch()
    return directory


def jars_for(classes: pathlib.Path, version: str = VERSION) -> pathlib.Path:
    """The jars that the program with this directory of classes is compiled and run with."""
    return jars(NEWEST if classes.name in OF_NEWEST else version)


def java(main, *arguments, jvm=TOOL_JVM, classes=None, version=VERSION):
    """The command line that runs a class with Kafka's jars (and a directory of further classes) on its path."""
    libraries = jars(version) if classes is None else jars_for(classes, version)
    # Java uses an archive only if the path begins with the jars from which the archive was written.
    path = f"{libraries}/*" if classes is None else f"{libraries}/*:{classes}"
    if jvm is TOOL_JVM and libraries.parent == CACHE and CLIENT_CLASSES.exists():
        jvm = [*jvm, f"-XX:SharedArchiveFile={CLIENT_CLASSES}"]
    logging = f"-Dlog4j2.configurationFile={HERE / 'kafka/log4j2.yaml'}"
    return [
        "java",
        *jvm,
        logging,
        "-Djava.awt.headless=true",
        f"-Doracle.version={VERSION}",
        "-cp",
        path,
        main,
        *map(str, arguments),
    ]


def format_storage(version: str, *arguments: object) -> None:
    """Runs `kafka-storage format` of any version of Kafka."""
    if version == VERSION:
        tool("kafka-storage", "format", *arguments)
    else:
        processes.run(java(TOOLS["kafka-storage"], "format", *arguments, version=version), seconds=120)


def tool(name, *arguments, stdin=None, seconds=120):
    """Runs one of Kafka's commands, named like its script, and returns its standard output as text."""
    output, text, code = finish(name, *arguments, stdin=stdin, seconds=seconds)
    if code != 0:
        raise subprocess.SubprocessError(f"{name} {' '.join(map(str, arguments))[:300]} ended with {code}: {text[-1500:]}")
    return output


def finish(name, *arguments, stdin=None, seconds=60):
    """Runs one of Kafka's commands, however it ends: its standard output, all that it printed, and its exit code.

    Those that carry records get a process of their own, for they end by signals and keep threads.
    """
    arguments = tuple(client_logins.with_settings(arguments))
    if name in CLIENTS:
        await_changes(arguments)
        done = processes.finish(java(TOOLS[name], *arguments), stdin=stdin, seconds=seconds)
        output = done.stdout.decode()
        return output, output + done.stderr.decode(errors="replace"), done.returncode
    answer = shared_tools().ask(name, *arguments, seconds=seconds)
    return answer["output"], answer["text"], answer["exit"]


def await_changes(arguments):
    """Waits until the brokers that a command may ask show what was changed before."""
    for option, server in itertools.pairwise(map(str, arguments)):
        if option == "--bootstrap-server":
            for address in server.split(","):
                port = int(address.rpartition(":")[2])
                processes.wait_until(lambda: wire.works_by_its_metadata(port), 60, f"changes applied by {address}")


@functools.cache
def shared_tools():
    """The Java process that `finish` runs commands in."""
    return Tools()


class Tools:
    """Kafka's commands, run one after the other in one Java process (java/Tools.java)."""

    def __init__(self, version: str = VERSION, jvm: list[str] = TOOL_JVM):
        self.version, self.jvm = version, jvm
        self.classes = TOOLS if version == NEWEST else TOOLS | EARLIER_TOOLS
        self.process: Any = None
        self.turn = threading.Lock()

    def run(self, name, *arguments):
        """What a command prints, on both outputs, and its exit code."""
        answer = self.ask(name, *arguments)
        return answer["text"], answer["exit"]

    def ask(self, name, *arguments, seconds=180, stdin=""):
        """The answer of java/Tools.java to a command; one that takes longer ends the process."""
        await_changes(arguments)
        line = json.dumps({"words": [self.classes[name], *map(str, arguments)], "input": stdin})
        with self.turn:
            if self.process is None:
                pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
                self.process = processes.start(
                    java("Tools", jvm=self.jvm, classes=compiled("Tools", self.version), version=self.version), **pipes
                )
            self.process.stdin.write(line.encode() + b"\n")
            self.process.stdin.flush()
            overdue = threading.Timer(seconds, self.process.kill)
            overdue.start()
            line = self.process.stdout.readline()
            overdue.cancel()
            answer = json.loads(line) if line else None
            if answer is None or answer["leftovers"] > LEFTOVERS:
                self.close()
        if answer is None:
            raise processes.Overdue(f"{name} {' '.join(map(str, arguments))[:300]}: no response within {seconds} s")
        return answer

    def close(self):
        if self.process is not None:
            processes.kill(self.process)
            self.process = None


def sorted_settings(text):
    """What kafka-topics describes with a topic's settings by name; Kafka shows them in the order of a hash map."""
    return re.sub(r"(?<=Configs: )\S+", lambda found: ",".join(sorted(found.group().split(","))), text)


def compiled(program, version=VERSION):
    """The directory of the classes of a program in conformance/java, compiled against Kafka's jars when it changed.

    A program is one file, or a package: a directory of them, which may have folders.
    """
    package = HERE / "java" / program
    sources = sorted(package.rglob("*.java")) if package.is_dir() else [package.with_suffix(".java")]
    classes = CACHES / f"milena-kafka-{version}" / "classes" / program
    mark = classes / "compiled"
    if not mark.exists() or mark.stat().st_mtime < max(source.stat().st_mtime for source in sources):
        classes.mkdir(parents=True, exist_ok=True)
        processes.run(["javac", "-cp", f"{jars_for(classes, version)}/*", "-d", str(classes), *map(str, sources)], seconds=120)
        mark.touch()
    return classes
