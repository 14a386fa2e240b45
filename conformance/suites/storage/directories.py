"""Moves between the data directories of a broker, and cordoned ones: as with Apache Kafka, which also finishes Milena's moves."""

import contextlib
import json
import pathlib
import re
from collections.abc import Callable, Iterator
from typing import Any

from harness import processes
from harness.checks import case, equal, titled
from harness.clients import kcat
from harness.clients.libraries import client
from harness.nodes import brokers, kafka, moves
from harness.nodes.clusters import Cluster

INCLUDES_KAFKA = "compares what Kafka's commands print for Milena and for Kafka"
RECORDS = [b"%01000d" % number for number in range(6000)]
SETTINGS = {"log.segment.bytes": 1 << 20, "auto.create.topics.enable": "false"}
# Arguments: the broker, and a directory.
KAFKA_PYTHON = """
import sys
from kafka import KafkaAdminClient
admin = KafkaAdminClient(bootstrap_servers=sys.argv[1])
for topic, index, path in [("t", 0, sys.argv[2]), ("t", 0, "/nowhere"), ("t", 7, sys.argv[2]), ("none", 0, sys.argv[2])]:
    print(topic, index, [error.__name__ for error in admin.alter_replica_log_dirs({(topic, index, 1): path}).values()])
"""
# The output and the exit code of one of Kafka's commands, by its name and its arguments.
Tool = Callable[..., tuple[str, int]]


def run(world: Any) -> None:
    expected = transcript("oracle", of_kafka)
    for title, tool in (("Kafka's commands", of_kafka), ("Milena's commands", of_milena))[: 1 + (world.target == "milena")]:
        with titled(title):
            for step, told in transcript(world.target, tool).items():
                with case(f"{step}: as with Kafka"):
                    equal(told, expected[step], "the output")
    for first, then in ((world.target, "oracle"), ("oracle", world.target)):
        with case(f"a move that {first} has begun is finished by {then}"):
            handed_over(first, then)


def of_kafka(name: str, *arguments: object) -> tuple[str, int]:
    output, _, code = kafka.finish(name, *arguments)
    return output, code


def of_milena(name: str, *arguments: object) -> tuple[str, int]:
    done = processes.finish([brokers.Milena.binary(), "kafka", name.removeprefix("kafka-"), *map(str, arguments)])
    return done.stdout.decode(), done.returncode


@contextlib.contextmanager
def filled(kind: str) -> Iterator[tuple[Cluster, pathlib.Path, pathlib.Path]]:
    """A single node with t-0, the directory that it is in, and the other one."""
    with moves.with_two_disks(Cluster([kind], (), overrides=SETTINGS)) as cluster:
        cluster.create_topic("t", [[1]])
        kcat.produce(cluster, "t", RECORDS, "-X", "batch.size=50000")
        node = cluster.broker(1)
        yield cluster, *sorted((node.data, moves.second_disk(node)), key=lambda path: "t-0" not in moves.logs_in(path))


def plan(cluster: Cluster, directory: object) -> tuple[str, pathlib.Path]:
    """The options for a plan that moves t-0 there."""
    return moves.plan(cluster, "t", 1, directory)


def await_log(directory: pathlib.Path, suffix: str = "") -> None:
    is_there = lambda: "t-0" in moves.logs_in(directory, suffix)
    processes.wait_until(is_there, moves.SECONDS, f"t-0{suffix} is in {directory}", pause=0.05)


def transcript(kind: str, tool: Tool) -> dict[str, object]:
    """What the commands print in each step."""
    told: dict[str, object] = {}
    with filled(kind) as (cluster, here, there):

        def ask(name: str, *arguments: object) -> tuple[str, int]:
            text, code = tool(name, "--bootstrap-server", cluster.bootstrap, *arguments)
            lines = text.replace(str(here), "HERE").replace(str(there), "THERE").splitlines()
            return "\n".join(line for line in lines if not re.match(r"\s+(at|\.\.\.) ", line)), code

        def logs() -> list[tuple[str, str, bool]]:
            directories = json.loads(ask("kafka-log-dirs", "--describe")[0].splitlines()[-1])["brokers"][0]["logDirs"]
            return sorted((it["logDir"], log["partition"], log["isFuture"]) for it in directories for log in it["partitions"])

        reassign = lambda to, *options: ask("kafka-reassign-partitions", *plan(cluster, to), *options)
        cordon = lambda value: ask("kafka-configs", "--alter", "--broker", 1, "--add-config", f"cordoned.log.dirs={value}")
        told["a move that has not begun"] = reassign(there, "--verify")
        told["a directory that is not there"] = reassign("/nowhere", "--execute", "--timeout", 3000)[1]
        told["a slow move begins"] = reassign(there, "--execute", "--replica-alter-log-dirs-throttle", 1000)
        await_log(there, "-future")
        told["its logs"] = logs()
        told["it is verified"] = reassign(there, "--verify")
        told["it is cancelled"] = reassign(there, "--cancel")
        processes.wait_until(lambda: not moves.logs_in(there, "-future"), 60, "the copy is removed", pause=0.05)
        told["the logs after that"] = logs()
        told["a move"] = reassign(there, "--execute")
        await_log(there)
        processes.wait_until(lambda: len(logs()) == 1, 60, "the move has ended", pause=0.2)
        told["its end is verified"] = reassign(there, "--verify")
        told["the records"] = kcat.consume(cluster, "t") == RECORDS
        told["an unknown directory is cordoned"] = cordon("/nowhere")[1]
        told["a directory is cordoned"] = cordon(here)
        kafka.await_changes(("--bootstrap-server", cluster.bootstrap))
        told["a move to it"] = reassign(here, "--execute", "--timeout", 3000)[1]
        cluster.create_topic("later", [[1]] * 3)
        processes.wait_until(lambda: len(logs()) == 4, 60, "the logs are there", pause=0.2)
        told["new logs"] = logs()
        told["the cordon ends"] = ask("kafka-configs", "--alter", "--broker", 1, "--delete-config", "cordoned.log.dirs")
        kafka.await_changes(("--bootstrap-server", cluster.bootstrap))
        library = client("kafka-python")
        library.build()
        told["kafka-python"] = processes.run([library.command()[0], "-c", KAFKA_PYTHON, cluster.bootstrap, str(here)])
        await_log(here)
    return told


def handed_over(first: str, then: str) -> None:
    with filled(first) as (cluster, _, there):
        reassign = ("kafka-reassign-partitions", "--bootstrap-server", cluster.bootstrap, *plan(cluster, there))
        kafka.tool(*reassign, "--execute", "--replica-alter-log-dirs-throttle", 200_000)
        is_begun = lambda: any(file.stat().st_size for file in there.glob("t-0.*-future/*.log"))
        processes.wait_until(is_begun, moves.SECONDS, "a segment is copied", pause=0.05)
        node = cluster.broker(1)
        node.kill()
        equal(moves.logs_in(there, "-future"), ["t-0"], "what is being copied")
        node.kind = then
        node.start()
        kafka.tool(*reassign, "--execute", "--additional", "--replica-alter-log-dirs-throttle", 1 << 30)
        await_log(there)
        equal(kcat.consume(cluster, "t") == RECORDS, True, "whether all records are there")
