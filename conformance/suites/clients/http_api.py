"""The HTTP API with curl, kcat on the other side, npm's EventSource, a client of REST v2, and a validator of OpenAPI.

The same cases run against a node, and against `milena rest` in front of Apache Kafka. Then a node dies under a stream.
"""

import base64
import json
import subprocess

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import browser_packages, kcat, libraries
from harness.nodes import brokers, clusters, gateways
from harness.nodes.gateways import Gateway

MILENA_ONLY = "Kafka has no HTTP API; the suite runs `milena rest` in front of Kafka, too"

EVENT_SOURCE = libraries.Node("eventsource", "4.1.1")
V2_CLIENT = libraries.Python("rest-v2", "1.0.0")


def run(world) -> None:
    EVENT_SOURCE.build()
    V2_CLIENT.build()
    in_a_node()
    before_kafka()
    with case("an EventSource gets each record once although its node is killed"):
        node_dies()


def in_a_node() -> None:
    port = processes.free_port()
    with brokers.Milena(overrides={"milena.rest.listener": f"127.0.0.1:{port}"}) as node, titled("in a node"):
        gateway = Gateway(port, node.pid).ready()
        play(node, gateway)
        with case("the description is valid OpenAPI"):
            browser_packages.install()
            import openapi_spec_validator

            openapi_spec_validator.validate(gateway.curl("/openapi.json")[0])
        with case("protections that are not implemented stop the start"):
            for setting in ["api.endpoints.blocklist=api.v3.acls.*", "authentication.roles=a", "producer.security.protocol=SSL"]:
                options = ["-b", node.bootstrap, "--listener", "127.0.0.1:0", "--override", setting]
                ended = processes.finish([node.binary(), "rest", *options])
                true(ended.returncode == 2 and setting.split("=")[0].encode() in ended.stderr, f"{setting}: {ended.stderr}")


def before_kafka() -> None:
    with brokers.Oracle() as node, titled("in front of Kafka"):
        file = node.scratch / "kafka-rest.properties"
        file.write_text(f"id=test\nbootstrap.servers=PLAINTEXT://{node.bootstrap}\nproducer.compression.type=lz4\n")
        with gateways.alone("--config", str(file)) as gateway:
            play(node, gateway)


def play(node: brokers.Node, gateway: Gateway) -> None:
    curl = gateway.curl
    v3 = f"/v3/clusters/{curl('/v3/clusters')[0]['data'][0]['cluster_id']}"
    numbers = [b"%d" % number for number in range(20_000)]
    every_byte = bytes(range(256))

    with case("all bytes pass in both directions"):
        curl("/topics/bytes/messages?key=k", "-H", "Kafka-Header-Trace: 7", body=every_byte)
        equal(kcat.run(node, "-C", "-qe", "-t", "bytes", "-f", "%k %h %s"), b"k trace=7 " + every_byte, "what kcat reads")
        kcat.run(node, "-P", "-t", "bytes", "-D", "none", stdin=every_byte[::-1])
        equal(base64.b64decode(curl("/topics/bytes/messages?from=1")[0]["value_base64"]), every_byte[::-1], "what curl reads")

    with case("each line of NDJSON is where its answer says"):
        curl(f"{v3}/topics", body={"topic_name": "lines", "partitions_count": 3})
        lines = b"".join(b'{"key":"%s","value":"%s"}\n' % (number, b"x" * 100) for number in numbers)
        answers = curl("/topics/lines/messages", "-H", "Content-Type: application/x-ndjson", body=lines)
        told = [b"%d %d %d" % (answer["line"] - 1, answer["partition"], answer["offset"]) for answer in answers]
        equal(len(told), len(numbers), "the number of answers")
        equal(sorted(kcat.consume(node, "lines", format="%k %p %o\\n")), sorted(told), "keys and places")

    with case("pages have each of kcat's compressed records once"):
        kcat.produce(node, "pages", numbers, "-z", "zstd")
        read, place = [], "from=earliest"
        while len(page := curl(f"/topics/pages/messages?limit=3333&{place}")) > 1:
            read += [record["value"].encode() for record in page[:-1]]
            place = f"after={page[-1]['next']}"
        equal(read, numbers, "the values")

    with case("kcat reads a stream of v3"):
        objects = [json.dumps({"value": {"type": "JSON", "data": int(number)}}, indent=1) for number in numbers]
        reports = curl(f"{v3}/topics/streamed/records", "-H", "Transfer-Encoding: chunked", body="".join(objects).encode())
        equal([report["offset"] for report in reports], list(range(len(numbers))), "the reported offsets")
        equal(kcat.consume(node, "streamed"), numbers, "the values")

    with case("a client of v2 writes, subscribes and polls"):
        kcat.produce(node, "jobs-response", [b'"job"={"words":1}'], "-K", "=")
        printed = processes.run([*V2_CLIENT.command(), gateway.url, "jobs", "job"])
        equal(json.loads(printed), [{"key": "job", "value": {"words": 1}}], "what the client reads")
        equal(kcat.consume(node, "jobs"), [b'{"endpoint":"count","payload":{"text":"hello"}}'], "what kcat reads")

    with case("v3 tells the lag of kcat's group"):
        kcat.run(node, "-G", "readers", "-X", "auto.offset.reset=earliest", "-qe", "pages")
        kcat.produce(node, "pages", numbers[:5])
        equal(curl(f"{v3}/consumer-groups/readers/lag-summary")[0]["total_lag"], 5, "the lag")

    with case("a released record comes again, and an accepted one does not"):
        setting = ["group", "workers", "share.auto.offset.reset=earliest"]
        processes.run([brokers.Milena.binary(), "config", "set", "-b", node.bootstrap, *setting])
        for expected, outcome in [(("0", 1), "release"), (("0", 2), "accept"), (("1", 1), "accept")]:
            record, _ = curl("/topics/pages/messages?group=workers&wait=100s")
            equal((record["value"], record["delivery_count"]), expected, "the record and its deliveries")
            curl("/groups/workers/ack", body={outcome: [record["receipt"]]})


def node_dies() -> None:
    """The killed node serves the stream, and leads one of its partitions."""
    cluster = clusters.Cluster(["milena"] * 3, controllers=(), combined=3)
    ports = [processes.free_port() for _ in cluster.brokers]
    for node, port in zip(cluster.brokers, ports, strict=True):
        node.settings["milena.rest.listener"] = f"127.0.0.1:{port}"
    values = [b"%d" % number for number in range(6000)]
    write = lambda some: kcat.produce(cluster, "events", [b"%s=%s" % (it, it) for it in some], "-K=", "-Xenable.idempotence=true")
    with cluster:
        cluster.create_topic("events", [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
        urls = [f"http://127.0.0.1:{port}/topics/events/messages?from=latest" for port in ports]
        output = cluster.scratch / "events"
        printed = lambda: output.read_bytes().splitlines()
        with output.open("wb") as file:
            reader = processes.start([*EVENT_SOURCE.command(), str(len(values)), *urls], stdout=file, stdin=subprocess.DEVNULL)
        processes.wait_until(printed, 60, "the stream starts", alive=reader)
        write(values[:3000])
        processes.wait_until(lambda: len(printed()) > 1, 60, "the first record arrives", alive=reader)
        cluster.broker(1).kill()
        write(values[3000:])
        processes.wait_until(lambda: reader.poll() is not None, 120, "all records arrive", pause=0.1)
        true(printed().count(b"start") > 1, "the stream has connected again")
        equal(sorted(line for line in printed() if line != b"start"), sorted(values), "the values")
