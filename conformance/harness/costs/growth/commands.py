"""The CPU-seconds of `milena produce` and `milena consume`, and of DuckDB for the same work. Those of the broker do not count."""

from harness import checks
from harness.costs.growth import pitching
from harness.costs.growth.site import PLAIN, Site

# It holds for about one row in a hundred.
CONDITION = "strikeouts > 200"


def produce(site: Site, rows: int, schema: str) -> float:
    with site.receiving(rows, schema) as topic:
        return site.milena("produce", topic, site.table(rows).json, *site.encoding(schema))[0]


def produce_csv(site: Site, rows: int, schema: str) -> float:
    with site.receiving(rows, schema) as topic:
        return site.milena("produce", topic, site.table(rows).csv, "--csv", *site.encoding(schema))[0]


def produce_inferred(site: Site, rows: int) -> float:
    with site.receiving(rows, "avro") as topic:
        return site.milena("produce", topic, site.table(rows).csv, "--csv", "--infer-schema", "--registry", site.registry_url)[0]


def consumed(site: Site, rows: int, schema: str, *options: str) -> tuple[float, bytes]:
    decoding = [] if schema == PLAIN else ["--decode", "--registry", site.registry_url]
    return site.milena("consume", site.topic(rows, schema), "--exit-at-end", *decoding, *options)


def consume(site: Site, rows: int, schema: str) -> float:
    seconds, output = consumed(site, rows, schema)
    site.table(rows).check_json(output)
    return seconds


def consume_csv(site: Site, rows: int, schema: str) -> float:
    seconds, output = consumed(site, rows, schema, "--csv")
    check_csv(site, rows, output)
    return seconds


def consume_matching(site: Site, rows: int, schema: str) -> float:
    seconds, output = consumed(site, rows, schema, "--condition", f"event.data.{CONDITION}")
    checks.equal(pitching.ids_in(output), site.table(rows).ids(CONDITION), "the ids that match")
    return seconds


def check_csv(site: Site, rows: int, text: bytes) -> None:
    file = site.node.scratch / "output.csv"
    file.write_bytes(text)
    site.table(rows).check_file(f"read_csv('{file}')")


def duckdb_matching(site: Site, rows: int) -> float:
    table, file = site.table(rows), site.node.scratch / "duckdb.jsonl"
    seconds = pitching.duckdb(f"copy (from {table.from_json} where {CONDITION}) to '{file}' (format json)")
    checks.equal(pitching.ids_in(file.read_bytes()), table.ids(CONDITION), "the ids that match")
    return seconds


def duckdb_converting(site: Site, rows: int, extension: str) -> float:
    """From JSON lines to `csv` or `parquet`."""
    table, file = site.table(rows), site.node.scratch / f"duckdb.{extension}"
    seconds = pitching.duckdb(f"copy (from {table.from_json}) to '{file}'")
    table.check_file(f"'{file}'")
    return seconds
