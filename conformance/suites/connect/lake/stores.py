"""Aiven's formats, and the requests of the classes for GCS and Azure. The suite `object-stores` tests their clients."""

import base64
import datetime
import gzip
import json
import secrets
import urllib.parse
import urllib.request
from compression import zstd

from harness.checks import case, equal, true
from harness.clients import kcat
from harness.connect import lake_readers as read
from harness.services.seaweed import BUCKET
from harness.services.tinyproxy import USER, Tinyproxy
from suites.connect.lake.bucket import Bucket
from suites.connect.lake.site import TYPED, Site, json_rows, struct, typed


def run(site: Site) -> None:
    site.produce("a", [typed(struct(id={"type": "int32"}), {"id": 1}), None], "-H", "h=x")
    site.produce("one", [1])
    aiven(site)
    parts(site)
    through_proxy(site)
    with Bucket() as bucket:
        clouds(site, bucket)
    refusals(site)


def parts(site: Site) -> None:
    with case("a file above s3.part.size is written in parts"):
        values = [letter * 500_000 for letter in "abcdefghijkl"]
        site.produce("large", values)
        site.copy("large", "large", site.s3("large") | {"flush.size": str(len(values)), "s3.part.size": str(5 << 20)})
        (name,) = files = site.objects("large")
        equal(json_rows(files), values, "the rows")
        with urllib.request.urlopen(f"{site.server.url}/{BUCKET}/large/{urllib.parse.quote(name)}", timeout=60) as answer:
            true(answer.headers["ETag"].endswith('-2"'), f"{answer.headers['ETag']} is not the tag of two parts")


def through_proxy(site: Site) -> None:
    with case("the requests to a bucket go through the proxy of the settings"), Tinyproxy() as proxy:
        own = {"s3.proxy.url": f"http://{proxy.bootstrap}", "s3.proxy.user": USER, "s3.proxy.password": proxy.password}
        site.copy("proxied", "one", site.s3("proxied") | own)
        equal(json_rows(site.objects("proxied")), [1], "the rows")
        true(proxy.said(f"PUT {site.server.url}/{BUCKET}/proxied/"), "the proxy has seen no request")


def aiven(site: Site) -> None:
    def written(kind: str, topic: str, config: dict[str, str]) -> dict[str, bytes]:
        own = {
            "connector.class": "io.aiven.kafka.connect.s3.AivenKafkaConnectS3SinkConnector",
            "aws.s3.endpoint": site.server.url,
            "aws.s3.bucket.name": BUCKET,
            "file.name.prefix": f"aiven-{kind}/",
            "file.max.records": str(site.counts[topic]),
            "rotate.schedule.interval.ms": "-1",
            "format.output.type": kind,
            "format.output.fields": "key,value,offset,headers",
        }
        site.copy(f"aiven-{kind}", topic, own | site.login | config)
        return site.objects(f"aiven-{kind}")

    rows = lambda headers: [
        {"key": f"k{at}", "value": value, "offset": at, "headers": headers} for at, value in enumerate([{"id": 1}, None])
    ]
    with case("Aiven: envelopes with a tombstone in JSON lines, Avro and Parquet"):
        lines = gzip.decompress(written("jsonl", "a", TYPED)["a-0-0.gz"]).split(b"\n")
        equal(list(map(json.loads, lines)), rows([{"key": "h", "value": "x"}]), "JSON lines")
        equal(read.avro(gzip.decompress(written("avro", "a", TYPED)["a-0-0.avro.gz"])), rows({"h": "x"}), "Avro")
        equal(read.parquet(written("parquet", "a", TYPED)["a-0-0.gz"]), rows([("h", "x")]), "Parquet")

    with case("Aiven: CSV with snappy, below the former prefix"):
        content = written("csv", "one", {"file.compression.type": "snappy", "aws.s3.prefix": "{{topic}}/"})[
            f"one/one-0-{0:020}.snappy"
        ]
        equal((content[:8], int.from_bytes(content[16:20])), (b"\x82SNAPPY\0", len(content) - 20), "the frame")
        equal(bytes(read.library("cramjam").snappy.decompress_raw(content[20:])), b"azA=,MQ==,0,", "the line")

    with case("Aiven: an array with zstd, named by the time of the record"):
        time = datetime.datetime.fromtimestamp(int(kcat.consume(site.node, "one", format="%T\\n")[0]) / 1000, datetime.UTC)
        config = {
            "file.name.template": "{{timestamp:unit=HH}}/{{topic}}-{{partition:padding=true}}-{{start_offset}}",
            "file.name.timestamp.source": "event",
            "file.compression.type": "zstd",
            "format.output.fields": "timestamp",
            "format.output.envelope": "false",
        }
        content = zstd.decompress(written("json", "one", config)[f"{time:%H}/one-0000000000-0"])
        equal(list(map(datetime.datetime.fromisoformat, json.loads(content))), [time], "the array")


def refusals(site: Site) -> None:
    dated = {"Date": "Thu, 01 Jan 1970 00:00:00 GMT", "Retry-After": "Thu, 01 Jan 1970 00:00:03 GMT"}
    for name, headers in {"seconds": {"Retry-After": "3"}, "date": dated}.items():
        with case(f"a refused write is repeated, but not before the {name} of Retry-After"), Bucket() as bucket:
            bucket.refusals = [(503, "SlowDown", headers), (409, "OperationAborted", {}), (400, "ThrottlingException", {})]
            site.copy(f"later-{name}", "one", site.s3(name, bucket.url))
            equal(json_rows(bucket.objects), [1], "the rows")
            true(bucket.write_times[1] - bucket.write_times[0] > 2, "the second write has come early")


def clouds(site: Site, bucket: Bucket) -> None:
    url = bucket.url
    key = base64.b64encode(secrets.token_bytes(32)).decode()
    token = json.dumps({"access_token": key})
    (site.node.scratch / "token.json").write_text(token)
    connection = f"AccountName=me;AccountKey={key};BlobEndpoint={url}"
    classes = {
        "io.confluent.connect.gcs.GcsSinkConnector": {
            "gcs.bucket.name": "b",
            "gcs.credentials.path": "token.json",
            "store.url": url,
        },
        "io.confluent.connect.azure.blob.AzureBlobStorageSinkConnector": {
            "azblob.container.name": "b",
            "azblob.account.name": "me",
            "azblob.account.key": key,
            "store.url": url,
        },
        "io.aiven.kafka.connect.gcs.GcsSinkConnector": {
            "gcs.bucket.name": "b",
            "gcs.credentials.json": token,
            "gcs.endpoint": url,
        },
        "io.aiven.kafka.connect.azure.sink.AzureBlobSinkConnector": {
            "azure.storage.container.name": "b",
            "azure.storage.connection.string": connection,
        },
    }
    for name, config in classes.items():
        with case(f"{name} sends its file and its login to a mock"):
            own, expected = {"file.max.records": "1"}, ("/b/one-0-0", b"MQ==")
            if "confluent" in name:
                own = {"flush.size": "1", "format.class": "JsonFormat"}
                expected = ("/b/topics/one/partition=0/one+0+0000000000.json", b'"1"\n')
            site.copy(name, "one", config | own | {"connector.class": name})
            equal(bucket.objects.popitem(), expected, "the request")
            true(bucket.last_login.startswith(f"Bearer {key}" if "gcs" in name else "SharedKey me:"), "the login differs")
