"""The control API of `milena start --ephemeral --control`, with librdkafka as the client."""

import base64
import contextlib
import http.client
import json
import pathlib
import subprocess
import sys
import types

from harness import processes
from harness.checks import case, equal, true
from harness.clients import kcat
from harness.nodes import brokers

MILENA_ONLY = "Kafka has no control API"
IDEMPOTENT = ("-X", "enable.idempotence=true")
BRIEFLY = ("-X", "message.timeout.ms=1500")


def run(world):
    for scenario in (guards, rules, nodes, resets, clock, services, parents):
        scenario()


def start(*options):
    return [brokers.Milena.binary(), "start", *options]


@contextlib.contextmanager
def started(*options):
    process = processes.start(start("--ephemeral", *options), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    try:
        addresses = json.loads(process.stdout.readline())
        yield types.SimpleNamespace(bootstrap=addresses["bootstrap_servers"], **addresses)
        equal(processes.stop(process, 30), 0, "the exit code")
    finally:
        processes.kill(process)


def request(url, method, path, body=None, **headers):
    with contextlib.closing(http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)) as connection:
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json", **headers})
        response = connection.getresponse()
        return response.status, json.load(response)


def call(cluster, method, path, status=200, **body):
    found, content = request(cluster.control, method, f"/v1{path}", body or None, Authorization=f"Bearer {cluster.token}")
    equal(found, status, f"the status of {method} {path}: {content}")
    return content


def values(cluster, topic, query=""):
    return [base64.b64decode(it["value"]) for it in call(cluster, "GET", f"/topics/{topic}/records{query}")]


def is_delivered(cluster, topic, *options):
    return processes.finish(kcat.command(cluster, ["-P", "-t", topic, *options]), stdin=b"record\n").returncode == 0


def guards():
    with case("the API needs its token, and rejects mistakes by name"), started("--control") as cluster:
        for headers in ({}, {"Authorization": "Bearer wrong"}):
            equal(request(cluster.control, "POST", "/v1/reset", **headers)[0], 401, "the status")
        for status, path, body, words in (
            (400, "/rules", {"api": "produce", "action": "lose_request"}, "Produce, Fetch"),
            (400, "/rules", {"api": "Produce", "action": "respond_with", "error": "NONE"}, "not a Kafka error"),
            (400, "/rules", {"api": "Produce", "action": "lose_request", "time": 2}, "unknown field `time`"),
            (400, "/reset?timeout=1", {}, "timeout_ms"),
            (404, "/nodes/2/kill", {}, "no node 2"),
            (409, "/nodes/1/start", {}, "is running"),
            (409, "/clock/advance", {"ms": 1}, "virtual clock"),
            (404, "/groups/nobody/rebalance", {}, "nobody"),
        ):
            message = call(cluster, "POST", path, status, **body)["error"]
            true(words in message, message)
    with case("small records count towards the limit of a response"), started("--control") as cluster:
        kcat.produce(cluster, "many", [b"x"] * 270_000)
        true("256 MiB" in call(cluster, "GET", "/topics/many/records", 409)["error"], "the limit")
    with case("there is no API for a node with real data"):
        for options in (["--control"], ["--control", "--data-dir=x"], ["--ephemeral", "--control", "--override=log.dirs=x"]):
            equal(processes.finish(start(*options)).returncode, 2, f"the exit code of {options}")


def rules():
    with started("--control", "--nodes=3") as cluster:
        call(cluster, "POST", "/topics", name="a", configs={"retention.ms": "-1"})
        activate = lambda **rule: f"/rules/{call(cluster, 'POST', '/rules', **rule)['id']}"
        with case("after a lost response, only an idempotent producer writes no duplicate"):
            for options, count in ((IDEMPOTENT, 1), ((), 3)):
                rule = activate(api="Produce", action="lose_response")
                true(is_delivered(cluster, "a", *options), "the record is delivered")
                equal((call(cluster, "GET", rule)["hits"], len(values(cluster, "a"))), (1, count), "hits and records")
        with case("a rule spares replication and the API itself"):
            rule = activate(api="Fetch", action="lose_request", always=True)
            true(is_delivered(cluster, "a"), "the record is delivered")
            equal((len(values(cluster, "a")), call(cluster, "GET", rule)["hits"]), (4, 0), "records and hits")
            call(cluster, "DELETE", rule)
        with case("a rule applies to a client whose name only resembles that of a node"):
            rule = activate(api="Metadata", action="lose_request", client_id="broker-1-app")
            processes.finish(kcat.command(cluster, ["-L", "-X", "client.id=broker-1-app"]))
            equal(call(cluster, "GET", rule)["hits"], 1, "hits")
        with case("an error reaches the client, and the request has no effect"):
            activate(api="Produce", action="respond_with", error="TOPIC_AUTHORIZATION_FAILED")
            equal((is_delivered(cluster, "a"), len(values(cluster, "a"))), (False, 4), "the delivery and the records")
        with case("a held response waits until its rule is removed"):
            rule = activate(api="Produce", action="hold_response")
            call(cluster, "POST", f"{rule}/wait?timeout_ms=1", 504)
            producer = kcat.start(cluster, "-P", "-t", "a", stdin=subprocess.PIPE)
            producer.stdin.write(b"held\n")
            producer.stdin.close()
            call(cluster, "POST", f"{rule}/wait?timeout_ms=30000")
            equal((values(cluster, "a", "?count=5")[-1], producer.poll()), (b"held", None), "the record and the producer")
            call(cluster, "DELETE", rule)
            equal(producer.wait(30), 0, "the exit code of the producer")
        with case("a transaction is committed once, although the response to its commit is lost"):
            rules = [activate(api="AddPartitionsToTxn", action="respond_with", error="COORDINATOR_LOAD_IN_PROGRESS")]
            rules.append(activate(api="EndTxn", action="lose_response"))
            true(is_delivered(cluster, "a", "-X", "transactional.id=t"), "the transaction is committed")
            equal([call(cluster, "GET", rule)["hits"] for rule in rules], [1, 1], "hits")
            equal(len(values(cluster, "a", "?count=6")), 6, "records")
        with case("a rebalance reaches a consumer"):
            member = kcat.start(cluster, "-G", "g", "a", "-X", "heartbeat.interval.ms=100", stderr=subprocess.PIPE)
            true(any(b"assigned" in line for line in member.stderr), "the member has its partition")
            call(cluster, "POST", "/groups/g/rebalance")
            true(any(b"revoked" in line for line in member.stderr), "the member revokes its partition")
            processes.kill(member)


def nodes():
    with case("a killed leader is replaced, and returns with its data"), started("--control", "--nodes=3") as cluster:
        partitions = lambda: call(cluster, "GET", "/topics/a")["partitions"]
        call(cluster, "POST", "/topics", name="a", partitions=3)
        led = next(it["partition"] for it in partitions() if it["leader"] == 2)
        true(is_delivered(cluster, "a", "-p", led), "the first record is delivered")
        equal([it["running"] for it in call(cluster, "POST", "/nodes/2/kill")["nodes"]], [True, False, True], "the nodes")
        equal(len(values(cluster, "a")), 1, "the records at the new leader")
        true(is_delivered(cluster, "a", "-p", led, *IDEMPOTENT), "the second record is delivered")
        call(cluster, "POST", "/nodes/2/start")
        processes.wait_until(lambda: len(partitions()[led]["in_sync_replicas"]) == 3, 60, "all in sync", pause=0.05)
        equal(len(values(cluster, "a")), 2, "the records")
        call(cluster, "POST", "/nodes/1/kill")
        true("node 1" in call(cluster, "GET", "/topics/a/records", 409)["error"], "the error names the missing leader")
        true("the controller" in call(cluster, "POST", "/topics", 409, name="b")["error"], "the error names the controller")
    with case("a full disk rejects writes until it is freed"), started("--control") as cluster:
        call(cluster, "POST", "/topics", name="a")
        call(cluster, "PUT", "/nodes/1/disk", bytes_left=0)
        true(not is_delivered(cluster, "a", *BRIEFLY), "the record is rejected")
        call(cluster, "PUT", "/nodes/1/disk")
        true(is_delivered(cluster, "a"), "the record is delivered")
    with case("a node that cannot write its metadata stops, and can be started again"), started("--control") as cluster:
        call(cluster, "POST", "/topics", name="a")
        call(cluster, "PUT", "/nodes/1/disk", bytes_left=0)
        is_delivered(cluster, "new", *BRIEFLY)
        processes.wait_until(lambda: not call(cluster, "GET", "/cluster")["nodes"][0]["running"], 30, "the node stops")
        call(cluster, "PUT", "/nodes/1/disk")
        call(cluster, "POST", "/nodes/1/start")
        true(is_delivered(cluster, "a"), "the record is delivered")


def resets():
    with case("a reset leaves no topic, rule or stopped node, and no producer id is used twice"):
        with started("--control", "--nodes=2") as cluster:
            ids = set()
            for _ in range(3):
                call(cluster, "POST", "/topics", name="a")
                command = kcat.command(cluster, ["-P", "-t", "a", *IDEMPOTENT, "-d", "eos"])
                ids.add(processes.finish(command, stdin=b"record\n").stderr.split(b"Acquired PID{Id:")[1].split(b",")[0])
                equal(values(cluster, "a"), [b"record"], "the records")
                call(cluster, "POST", "/rules", api="Produce", action="lose_request", always=True)
                call(cluster, "POST", "/nodes/2/kill")
                equal([it["running"] for it in call(cluster, "POST", "/reset")["nodes"]], [True, True], "the nodes")
                call(cluster, "GET", "/topics/a/records", 404)
            equal(len(ids), 3, "the number of producer ids")


def clock():
    with case("records expire only when the clock advances, which a restart does not undo"):
        with started("--control", "--virtual-clock") as cluster:
            call(cluster, "POST", "/topics", name="a", configs={"retention.ms": "600000"})
            true(is_delivered(cluster, "a"), "the record is delivered")
            # It ends at the first empty fetch.
            equal(kcat.consume(cluster, "a"), [b"record"], "the records that a consumer gets")
            before = call(cluster, "POST", "/clock/advance", ms=400_000)["now_ms"]
            equal(values(cluster, "a"), [b"record"], "the records")
            call(cluster, "POST", "/nodes/1/stop")
            true(call(cluster, "POST", "/nodes/1/start")["now_ms"] >= before, "the clock has not gone back")
            call(cluster, "POST", "/clock/advance", ms=900_000)
            equal(values(cluster, "a"), [], "the records")


def services():
    with case("a reset empties the registry, at the same address"), started("--control", "--registry") as cluster:
        for _ in range(2):
            equal(request(cluster.registry, "GET", "/subjects"), (200, []), "the subjects")
            equal(request(cluster.registry, "POST", "/subjects/a/versions", {"schema": '"int"'})[0], 200, "the status")
            call(cluster, "POST", "/reset")
    with case("with --port 0, the services of two ordinary nodes get free ports, which are printed"):
        options = ("--port=0", "--registry", "--rest", "--console", "--print-addresses")
        with started(*options) as first, started(*options) as second:
            equal(len({getattr(it, name) for it in (first, second) for name in ("registry", "rest", "console")}), 6, "addresses")
            equal(request(second.registry, "GET", "/subjects"), (200, []), "the subjects")


def parents():
    with case("the nodes end with a parent that is killed"):
        script = "import subprocess, sys; child = subprocess.Popen(sys.argv[1:]); print(child.pid, flush=True); child.wait()"
        command = [sys.executable, "-c", script, *start("--ephemeral", "--control", "--nodes=3", "--end-with-parent")]
        parent = processes.start(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        child = min((parent.stdout.readline() for _ in range(2)), key=len).decode().strip()
        parent.kill()
        parent.wait()
        processes.wait_until(lambda: not pathlib.Path(f"/proc/{child}/exe").exists(), 30, "the end of the nodes")
