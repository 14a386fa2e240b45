"""The CPU-seconds of `milena rest`, without those of the broker, and those of a node for its console."""

import itertools
import json
import urllib.parse
from collections.abc import Callable

from harness import checks, processes
from harness.connect.rest import Rest
from harness.costs import console_costs
from harness.costs.growth import commands, pitching
from harness.costs.growth.site import PLAIN, SECONDS, Site
from harness.costs.http_costs import V2_RECORDS

# It holds for about one row in a thousand.
SEARCHED = "strikeouts > 300"


def timed[Result](pid: int, work: Callable[[], Result]) -> tuple[float, Result]:
    before = processes.cpu_seconds(pid)
    result = work()
    return processes.cpu_seconds(pid) - before, result


def posted(site: Site, path: str, body: bytes, *options: str) -> float:
    """With curl, which reads the response while it sends."""
    file = site.node.scratch / "body"
    file.write_bytes(body)
    send = lambda: site.gateway.curl(path, "-X", "POST", "-T", str(file), "-o", "/dev/null", *options)
    return timed(site.gateway.pid, send)[0]


def write(site: Site, rows: int, schema: str) -> float:
    encoding = "" if schema == PLAIN else f"&schema=id:{site.schema_id(schema)}"
    with site.receiving(rows, schema) as topic:
        return posted(site, f"/topics/{topic}/messages?lines=values{encoding}", site.table(rows).json.read_bytes())


def read(site: Site, rows: int, schema: str) -> float:
    path = f"/topics/{site.topic(rows, schema)}/messages{'' if schema == PLAIN else '?schema=decode'}"
    seconds, answer = timed(site.gateway.pid, lambda: Rest(site.gateway.port).ask("GET", path))
    site.table(rows).check_json(answer.body)
    return seconds


def confluent_values(site: Site, rows: int, schema: str) -> list[bytes]:
    """Confluent's APIs take Avro's JSON encoding."""
    file = site.table(rows).json
    if schema != PLAIN:
        file = file.with_suffix(f".{schema}")
        if not file.exists():
            file.write_bytes(commands.consumed(site, rows, schema, "--avro-json")[1])
    return file.read_bytes().splitlines()


def write_v2(site: Site, rows: int, schema: str) -> float:
    head = b"" if schema == PLAIN else b'"value_schema_id":%d,' % site.schema_id(schema)
    records = (b'{"value":%b}' % value for value in confluent_values(site, rows, schema))
    bodies = [b'{%b"records":[%b]}' % (head, b",".join(some)) for some in itertools.batched(records, V2_RECORDS, strict=False)]
    content_type = f"Content-Type: application/vnd.kafka.{schema}.v2+json"
    with site.receiving(rows, schema) as topic:
        return sum(posted(site, f"/topics/{topic}", body, "-H", content_type) for body in bodies)


def write_v3(site: Site, rows: int, schema: str) -> float:
    kind = b'"type":"JSON"' if schema == PLAIN else b'"schema_id":%d' % site.schema_id(schema)
    body = b"".join(b'{"value":{%b,"data":%b}}\n' % (kind, value) for value in confluent_values(site, rows, schema))
    cluster = site.gateway.curl("/v3/clusters")[0]["data"][0]["cluster_id"]
    with site.receiving(rows, schema) as topic:
        return posted(site, f"/v3/clusters/{cluster}/topics/{topic}/records", body)


def read_v2(site: Site, rows: int, schema: str) -> float:
    """A consumer with an assignment, so that it waits for no group."""
    topic, group = site.topic(rows, schema), f"/consumers/{site.name()}"
    api, instance = Rest(site.gateway.port, {"Content-Type": "application/vnd.kafka.v2+json"}), f"{group}/instances/one"
    polling = Rest(site.gateway.port, {"Accept": f"application/vnd.kafka.{schema}.v2+json"})
    api.call("POST", group, {"name": "one", "format": schema, "auto.offset.reset": "earliest"})
    api.call("POST", f"{instance}/assignments", {"partitions": [{"topic": topic, "partition": 0}]})
    ids: list[int] = []

    def has_all() -> bool:
        answer = polling.ask("GET", f"{instance}/records?timeout=100")
        checks.equal(answer.status, 200, f"the status of a poll: {answer.body[:300]!r}")
        ids.extend(pitching.ids_in(answer.body))
        return len(ids) >= rows

    seconds, _ = timed(site.gateway.pid, lambda: processes.wait_until(has_all, SECONDS, "all records"))
    api.call("DELETE", instance)
    checks.equal(ids, list(range(rows)), "the ids")
    return seconds


def export(site: Site, rows: int, schema: str) -> float:
    request = site.node.request(f"/topics/{site.topic(rows, schema)}/records.csv?columns=on&show={','.join(pitching.COLUMNS)}")
    seconds, text = timed(site.node.pid, lambda: console_costs.read(request))
    commands.check_csv(site, rows, text)
    return seconds


def search(site: Site, rows: int, schema: str) -> float:
    """All pages of the JSON API."""
    topic, expected = site.topic(rows, schema), site.table(rows).ids(SEARCHED)
    offsets: list[int] = []
    position = ""

    def is_at_end() -> bool:
        nonlocal position
        query = urllib.parse.urlencode({"expression": f"record.value.{SEARCHED}", "next": position})
        page = json.loads(console_costs.read(site.node.request(f"/topics/{topic}/records?{query}", "/api")))
        checks.equal([page[key]["count"] for key in ("failed", "skipped", "undecoded")], [0] * 3, "the records without a result")
        offsets.extend(record["offset"] for record in page["records"])
        position = page["next"]
        return not position

    seconds, _ = timed(site.node.pid, lambda: processes.wait_until(is_at_end, SECONDS, "the last page"))
    checks.equal(sorted(offsets), expected, "the offsets that match")
    return seconds
