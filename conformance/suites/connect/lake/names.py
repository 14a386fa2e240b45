"""The names of files, the examples of the page, and settings that are refused."""

import re

from harness.checks import case, equal, true
from harness.connect import lake_readers as read
from harness.nodes import brokers
from harness.services.seaweed import BUCKET
from suites.connect.lake.site import JSON, TYPED, Site, json_rows, struct, typed

BY_FIELD = {"partitioner.class": "io.confluent.connect.storage.partitioner.FieldPartitioner", "partition.field.name": "kind"}
HOSTILE = [
    "../../../out",
    "/root",
    "..",
    ".hidden",
    "a/b",
    "a%2Fb",
    "a\\b",
    "x=y?z#",
    "a b+c&<d>",
    "line\nfeed\x85",
    "žluť",
    None,
]


def run(site: Site) -> None:
    page(site)
    fields(site)

    with case("directories by the time in a field: at the end of a year, and when the clocks change"):
        times = ["2024-12-30T22:59:59Z", "2024-12-31T23:00:00Z", "2025-03-30T00:59:00Z", "2025-03-30T01:00:00Z"]
        site.produce("times", [{"source": {"at": time}} for time in times])
        config = {
            "partitioner.class": "TimeBasedPartitioner",
            "path.format": "'Y'=YYYY/MM-dd/HH.mm",
            "partition.duration.ms": "900000",
        }
        config |= {
            "timezone": "Europe/Prague",
            "locale": "cs_CZ",
            "timestamp.extractor": "RecordField",
            "timestamp.field": "source.at",
        }
        site.copy("times", "times", site.s3("times") | config)
        expected = ["2024/12-30/23.45", "2025/01-01/00.00", "2025/03-30/01.45", "2025/03-30/03.00"]
        equal(
            list(site.objects("times")),
            [f"times/Y={each}/times+0+{at:010}.json" for at, each in enumerate(expected)],
            "the names",
        )

    with case("two topics that are routed to one name do not replace each other's files"):
        for topic in ("left", "right"):
            site.produce(topic, [topic])
        config = {
            "transforms": "r",
            "transforms.r.type": "RegexRouter",
            "transforms.r.regex": ".+",
            "transforms.r.replacement": "../all",
        }
        files = site.to_directory("routed", "left,right", JSON | config | {"format.class": "JsonFormat"})
        equal(list(files), [f"%2E.%2Fall/partition=0/{topic}+0+0000000000.json" for topic in ("left", "right")], "the names")

    with case("what is not served is refused by name"):
        s3, directory = site.s3("refused"), {"connector.class": "DirectorySink", "directory": "refused"}
        gcs = {
            "connector.class": "io.aiven.kafka.connect.gcs.GcsSinkConnector",
            "gcs.bucket.name": BUCKET,
            "gcs.endpoint": site.server.url,
        }
        for config, key, value in (
            (directory, "directory", "../outside"),
            (directory, "topics.dir", "a/../.."),
            (directory, "timezone", "Europe/Atlantis"),
            (directory | {"partitioner.class": "TimeBasedPartitioner", "partition.duration.ms": "1"}, "path.format", "xxxx/ww"),
            (s3, "s3.sse.kms.key.id", "key"),
            (s3, "partitioner.class", "com.example.FieldPartitioner"),
            (s3, "schema.compatibility", "FORWARD"),
            (s3, "behavior.on.null.values", "write"),
            (s3, "store.url", f"{site.server.url}?{site.server.secret}"),
            (gcs, "gcs.credentials.path", "../key.json"),
            (gcs, "gcs.credentials.json", f'"{site.server.secret}"'),
        ):
            answer = site.rest.ask("POST", "/connectors", {"name": "refused", "config": config | {"topics": "left", key: value}})
            true(answer.status == 400 and f"{key}: " in answer.body.decode(), f"{key}: {answer}")
            true(site.server.secret not in answer.body.decode(), f"{key}: the answer has the secret")


def page(site: Site) -> None:
    blocks = re.findall(r"(?s)```text\n(name=.*?)```", (brokers.ROOT / "docs/connect-lake.md").read_text())
    directory, bucket = (dict(line.split("=", 1) for line in block.splitlines()) | TYPED for block in blocks)
    site.produce("orders", [typed(struct(id={"type": "int32"}), {"id": 7}), None])
    with case("the page: Parquet in a directory appears without further records"):
        site.copy(directory["name"], "orders", directory | {"behavior.on.null.values": "ignore"})
        equal(read.query(f"select id from '{site.node.scratch}/lake/orders/*/*.parquet'"), [(7,)], "the rows")

    with case("the page: a bucket, with TLS"):
        own = {"store.url": site.server.tls_url, "s3.bucket.name": BUCKET, "rotate.schedule.interval.ms": "500"}
        site.copy(bucket["name"], "orders", bucket | own | site.login)
        ((name, content),) = site.objects("topics").items()
        true(re.fullmatch(r"orders/year=\d{4}/month=\d\d/day=\d\d/orders\+0\+0{10}\.snappy\.parquet", name), name)
        equal(read.parquet(content), [{"id": 7}], "the rows")


def fields(site: Site) -> None:
    rows = [{"at": at, "kind": kind} for at, kind in enumerate(HOSTILE)]
    site.produce("hostile", [{"kind": "x" * 300}, {"kind": [1]}, {}, *rows])
    config = JSON | BY_FIELD | {"format.class": "JsonFormat", "errors.tolerance": "all", "flush.size": str(len(rows))}
    with case("each value of a field is one directory, from which DuckDB reads it back; the bucket has the same names"):
        files = site.to_directory("hostile", "hostile", config)
        equal(sorted(json_rows(files), key=lambda row: row["at"]), rows, "the rows")
        source = f"""read_json('{site.node.scratch}/hostile/hostile/*/*.json', hive_partitioning=true, columns={{"at": 'int'}})"""
        equal(read.query(f'select "at", kind from {source} order by 1'), list(enumerate(HOSTILE)), "the directories")
        site.copy("hostile-s3", "hostile", site.s3("hostile") | config)
        equal(site.objects("hostile"), files, "the objects")
