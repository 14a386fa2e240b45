"""The Iceberg sink keeps tables current and small. PyIceberg, DuckDB and Spark read them."""

from typing import Any

from suites.connect.iceberg import maintenance, mirror, specification, upserts


def run(world: Any) -> None:
    with mirror.stage(world) as (house, worker):
        mirrors = [upserts.by_key(house, version) for version in (2, 3)]
        for part in (upserts.events, upserts.rejections, upserts.evolution, upserts.other_writers, upserts.index_on_disk):
            part(house)
        upserts.routes(house)
        upserts.omitted_partition(house)
        mirrors += [maintenance.race(house, version) for version in (2, 3)]
        maintenance.split(house)
        maintenance.expiries(house)
        maintenance.appends(house)
        for part in (specification.columns, specification.overrides, specification.signatures):
            part(house)
        upserts.zombie(house, worker)
        maintenance.with_spark(house, mirrors)
