"""The HTTP API with curl, kcat on the other side, npm's EventSource, a client of REST v2, and a validator of OpenAPI.

The same cases run against a node, and against `milena rest` in front of Apache Kafka. Further cases have TLS with logins, slow
readers, and a node that dies under a stream, also under that of Chromium.
"""

import base64
import contextlib
import http.client
import json
import secrets
import subprocess

from harness import processes
from harness.checks import case, equal, titled, true
from harness.clients import browser, browser_packages, kcat, libraries, wire
from harness.nodes import brokers, clusters, gateways
from harness.nodes.gateways import Gateway
from harness.security import certificates

MILENA_ONLY = "Kafka has no HTTP API; the suite runs `milena rest` in front of Kafka, too"

EVENT_SOURCE = libraries.Node("eventsource", "4.1.1")
V2_CLIENT = libraries.Python("rest-v2", "1.0.0")
LISTEN = """(url) => {
    Object.assign(window, {values: [], starts: 0, source: new EventSource(url)});
    source.addEventListener("start", () => starts++);
    source.onmessage = (event) => values.push(JSON.parse(event.data).value);
}"""


def run(world) -> None:
    EVENT_SOURCE.build()
    V2_CLIENT.build()
    in_a_node()
    before_kafka()
    with case("an EventSource gets each record once although its node is killed"):
        node_dies()
    with case("Chromium continues at the next record after its node was killed"):
        in_a_browser()
    if not world.ci:
        with case("slow readers get every record, and the server's memory stays"):
            slow_readers()
    with case("over TLS, a login writes and reads, and nobody else does"):
        over_tls()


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


def in_a_browser() -> None:
    """The page has another origin. Records are written while no HTTP API runs, which `from=latest` alone would skip."""
    port, page_port, node = processes.free_port(), processes.free_port(), brokers.Milena()
    origin, file = f"http://127.0.0.1:{page_port}", node.scratch / "rest.properties"
    file.write_text(f"access.control.allow.origin={origin}\n")
    node.overrides = serving = {"milena.rest.listener": f"127.0.0.1:{port}", "milena.rest.config": file}
    values = [str(number) for number in range(300)]
    write = lambda some: kcat.produce(node, "events", [value.encode() for value in some])
    with node, browser.chromium() as chromium:
        write(["too early"])
        page = chromium.new_page()
        with gateways.alone("-b", node.bootstrap, port=page_port):
            page.goto(f"{origin}/v3/clusters")
        until = lambda holds: processes.wait_until(lambda: page.evaluate(holds), browser.SECONDS, holds, pause=0.05)
        page.evaluate(LISTEN, f"http://127.0.0.1:{port}/topics/events/messages?from=latest")
        until("starts > 0")
        write(values[:100])
        until("values.length > 0")
        for node.overrides, some in (({}, values[100:200]), (serving, values[200:])):
            node.kill()
            node.start()
            write(some)
        until(f"values.includes('{values[-1]}')")
        equal(page.evaluate("values"), values, "the values")


def slow_readers() -> None:
    """Two readers take a tenth of the 200 MB while those are written. One reader then leaves, and the other takes the rest."""
    steps, records = 10, 2000
    with brokers.Milena() as node, gateways.alone("-b", node.bootstrap) as gateway, contextlib.ExitStack() as stack:
        wire.create_topic(node.port, "t", 1, {})
        streams, megabytes = [], []
        for _ in range(2):
            connection = stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", gateway.port, 120)))
            connection.request("GET", "/topics/t/messages", headers={"Accept": "text/event-stream"})
            lines = connection.getresponse()
            streams.append(enumerate(json.loads(line[5:])["offset"] for line in lines if line.startswith(b'data: {"topic"')))

        def read(count: int) -> None:
            for stream in streams * count:
                expected, offset = next(stream)
                equal(offset, expected, "the next offset")
            megabytes.append(processes.resident_megabytes(gateway.pid, "RssAnon"))

        for _ in range(steps):
            kcat.produce(node, "t", [b"x" * 10_000] * records)
            read(records // 10)
        streams.pop()
        connection.close()
        for _ in range(steps - 1):
            read(records)
        true(max(megabytes) < megabytes[0] + 40, f"the memory in MB after each step: {megabytes}")


def over_tls() -> None:
    node, password, users = brokers.Milena(), secrets.token_hex(), f"127.0.0.1:{processes.free_port()}"
    signer, module = certificates.Authority(node.scratch), "org.apache.kafka.common.security.plain.PlainLoginModule required"
    listeners, port = f"PLAINTEXT://{node.bootstrap},SASL_PLAINTEXT://{users}", processes.free_port()
    own = {"listeners": f"https://127.0.0.1:{port}", "ssl.keystore.type": "PEM", "ssl.keystore.location": signer.identity("rest")}
    (node.scratch / "own").write_text("".join(f"{key}={value}\n" for key, value in own.items()))
    node.overrides = {
        "listeners": f"{listeners},CONTROLLER://127.0.0.1:0",
        "advertised.listeners": listeners,
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": f'{module} user_ann="{password}";',
        "milena.rest.listener": f"127.0.0.1:{port}",
        "milena.rest.config": node.scratch / "own",
    }
    trust, ann, path = ("--cacert", str(signer.certificate)), ("-u", f"ann:{password}"), "/topics/t/messages"
    values = [f"{number:0100}" for number in range(10_000)]
    with node:
        gateway = Gateway(port, node.pid, "https").ready()
        for options, status in (((*trust, "-u", "ann:wrong"), b"401"), (trust, b"401"), (ann, b"000")):
            command = ["curl", "-s", "--noproxy", "*", "-w", "%{http_code}", "-d", "refused", *options, gateway.url + path]
            equal(processes.finish(command).stdout[-3:], status, "the status with a wrong login, with none, or without trust")
        gateway.curl(f"{path}?lines=values", *trust, *ann, body="\n".join(values).encode())
        equal([value.decode() for value in kcat.consume(node, "t")], values, "what kcat reads")
        equal([record["value"] for record in gateway.curl(path, *trust, *ann)[:-1]], values, "what curl reads")
        link = gateway.curl("/v3/clusters", *trust, *ann)[0]["metadata"]["self"]
        true(link.startswith("https://"), f"the scheme of {link}")
