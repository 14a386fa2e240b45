"""What an operator meets: the first start, mistakes in settings, failed tasks, secrets, metrics, and many connectors."""

import concurrent.futures
import json
import secrets
from typing import Any

from harness import processes
from harness.checks import case, equal, search, true
from harness.clients import kcat
from harness.connect import workers
from harness.connect.rest import Rest, path_of
from harness.nodes import brokers
from suites.connect.parts import files, plain

PROVIDERS = {
    "config.providers": "env,file",
    "config.providers.env.class": "org.apache.kafka.common.config.provider.EnvVarConfigProvider",
    "config.providers.file.class": "org.apache.kafka.common.config.provider.FileConfigProvider",
}
JSON = {"value.converter": "JsonConverter", "value.converter.schemas.enable": "false"}


class FirstWorker(workers.MilenaWorker):
    """The worker with the files of docs/connect.md; `properties` is the address of the broker."""

    def command(self) -> list[str]:
        return [workers.binary(), "-b", self.properties, "--listener", self.id, "in.properties", "out.json"]


def play(world: Any) -> None:
    with world.Node() as node:
        first_start(node)
    secret = secrets.token_hex(8)
    with world.Node() as node:
        group = [plain.worker(node, PROVIDERS | {"exactly.once.source.support": "enabled"}, SECRET=secret) for _ in range(2)]
        with workers.running(group):
            many(node, group, world.amount(100, 10))
            group[1].stop()
            mistakes(group[0])
            failures(node, group[0].rest)
            hidden(node, group[0], secret)
            with case("a worker whose config topic is replaced ends with an error"):
                for words in (["delete", "connect-configs", "--yes"], ["create", "connect-configs"]):
                    processes.run([brokers.Milena.binary(), "topic", *words, "-b", node.bootstrap])
                equal(group[0].process.wait(120), 1, "the exit code")
                search("connect-configs was cut, replaced", group[0].last_words())


def write_first_files(node: brokers.Node) -> None:
    page = (brokers.ROOT / "docs/connect.md").read_text()
    for name in ("in.properties", "out.json"):
        (node.scratch / name).write_text(search(rf"(?s)`{name}`:\n\n```text\n(.*?)```", page)[1])


def first_start(node: brokers.Node) -> None:
    write_first_files(node)
    out = node.scratch / "out.txt"
    with case("the files of the page run without settings, and a clean stop repeats nothing"):
        for line in ("one", "two"):
            files.append(node.scratch / "in.txt", [line])
            with FirstWorker(node.bootstrap, node.scratch) as worker:
                processes.wait_until(lambda line=line: line in plain.lines(out), 120, "the line", worker.process, 0.05)
                equal((processes.stop(worker.process, 120), worker.said("WARN")), (0, []), "the exit code and the warnings")
        equal(plain.lines(out), ["one", "two"], "the copy")


def many(node: brokers.Node, group: list[workers.MilenaWorker], count: int) -> None:
    files.append(node.scratch / "one", ["1"])
    with case(f"each of {count} connectors is posted to both workers at once, is created once, and writes once"):
        post = lambda at: (
            group[at % 2]
            .rest.ask("POST", "/connectors", plain.connector(f"c{at // 2}", "FileStreamSource", {"file": "one", "topic": "many"}))
            .status
        )
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            equal(sorted(pool.map(post, range(2 * count))), [201] * count + [409] * count, "the answers")
        equal(plain.values(node, "many", count), ["1"] * count, "the records")


def mistakes(worker: workers.Worker) -> None:
    wrong = {
        "file": str(worker.properties_file),
        "topics": f"${{file:{worker.properties_file}:listeners}}",
        "connector.class": "FileStreamSinc",
        "tasks.max": "${env:MISSING}",
        "consumer.override.enable.auto.commit": "true",
        "consumer.override.ssl.truststore.location": str(worker.properties_file),
        "errors.deadletterqueue.topic.name": "a",
        "transforms.x.type": "Cast",
    }
    for key, value in wrong.items():
        with case(f"a mistake in {key} is refused by name"):
            listed = {"transforms": "x"} if key.startswith("transforms.") else {}
            config = {"file": "a", "topics": "a", key: value} | listed
            answer = worker.rest.ask("POST", "/connectors", plain.connector("wrong", "FileStreamSink", config))
            true(answer.status == 400 and f"\n{key}: " in answer.json()["message"], str(answer))
    for key in ("fiel", "value.converter.schemas.enable", "producer.override.lingr.ms"):
        with case(f"{key}, which Java's worker ignores, gets a warning"):
            config = plain.connector("odd", "FileStreamSink", {"name": "odd", "file": "a", "topics": "a", key: "1"})["config"]
            answer = worker.rest.call("PUT", "/connector-plugins/FileStreamSink/config/validate?remarks=true", config)
            equal(
                (answer["error_count"], [(each["level"], each["key"]) for each in answer["remarks"]]),
                (0, [("warning", key)]),
                "the answer",
            )
    with case("bodies that are no settings get 400"):
        for body in (
            b"",
            b"[" * 1_000_000,
            b"\xff",
            [],
            {"a": {}},
            {"connector.class": "FileStreamSink", "file": "${" * 500_000},
        ):
            equal(worker.rest.ask("PUT", path_of("wrong", "config"), body).status, 400, "the status")


def failures(node: brokers.Node, rest: Rest) -> None:
    with case("a bad record fails its task after the earlier ones, and the offset points at it"):
        kcat.produce(node, "mixed", [b"1", b"no JSON", b"3"])
        rest.call(
            "POST", "/connectors", plain.connector("mixed", "FileStreamSink", {"file": "mixed", "topics.regex": "mix.*"} | JSON)
        )
        search(r"(?s)offset 1 of mixed-0: VALUE_CONVERTER.*help: .*errors.tolerance", rest.await_trace("mixed", "FAILED"))
        equal(
            (plain.lines(node.scratch / "mixed"), rest.offsets("mixed")["offsets"][0]["offset"]),
            (["1"], {"kafka_offset": 1}),
            "the progress",
        )
        search(rb'task_status\{connector="mixed",task="0",status="failed"\} 1', rest.ask("GET", "/metrics").body)
        rest.call("PATCH", path_of("mixed", "config"), {"errors.tolerance": "all"})
        processes.wait_until(lambda: plain.lines(node.scratch / "mixed") == ["1", "3"], 120, "the next record", pause=0.05)

    with case("a failed source goes on after a restart, in a topic and with offsets of its own"):
        own = {"topic.creation.groups": "a", "topic.creation.a.include": "cu.", "topic.creation.a.retention.ms": "86400123"}
        files.append(node.scratch / "cut", ["one"])
        rest.create(
            plain.connector("cut", "FileStreamSource", {"file": "cut", "topic": "cut", "offsets.storage.topic": "own"} | own)
        )
        plain.values(node, "cut", 1)
        (node.scratch / "cut").write_text("")
        search("was cut or replaced", rest.await_trace("cut", "FAILED"))
        files.append(node.scratch / "cut", ["one", "two"])
        rest.call("POST", path_of("cut", "restart?includeTasks=true&onlyFailed=true"))
        equal(plain.values(node, "cut", 2), ["one", "two"], "the records")
        equal(json.loads(kcat.consume(node, "own")[0])["position"], 4, "the first offset")
        search(
            b"86400123", processes.run([brokers.Milena.binary(), "topic", "describe", "cut", "-o", "json", "-b", node.bootstrap])
        )

    with case("a class of Java in the topic is FAILED with a hint, and can be stopped"):
        kcat.produce(node, "connect-configs", [b'connector-java|{"properties":{"connector.class":"com.example.Other"}}'], "-K|")
        search("connect-java.md", rest.await_trace("java", "FAILED"))
        rest.stop_failed("java")


def hidden(node: brokers.Node, worker: workers.Worker, secret: str) -> None:
    with case("the value of a provider is used, and is in no setting, status or log"):
        request = plain.connector("secret", "FileStreamSource", {"file": "a-${env:SECRET}", "topic": "secret", "name": "secret"})
        worker.rest.create(request)
        search(r"a-\[hidden\] does not exist", worker.rest.await_trace("secret", "RUNNING"))
        files.append(node.scratch / f"a-{secret}", ["found"])
        equal(plain.values(node, "secret", 1), ["found"], "the records")
        shown = [worker.rest.call("GET", path_of("secret", part)) for part in ("config", "tasks")]
        shown.append(worker.rest.call("PUT", "/connector-plugins/FileStreamSource/config/validate", request["config"]))
        stored = [kcat.consume(node, topic) for topic in ("connect-configs", "connect-status")]
        true(secret not in f"{json.dumps(shown)} {stored} {worker.log.read_text()}", "the secret is shown")
