"""The sink for Iceberg appends each record once. Iceberg's own catalog takes the commits, and pyiceberg reads the tables."""

import os
from typing import Any
from unittest import mock

from harness.services.iceberg_catalog import Catalog
from harness.services.seaweed import BUCKET, Seaweed
from suites.connect.iceberg import access, columns, dedupe, faults, losses, offsets, oracle, tables
from suites.connect.iceberg.house import House


def run(world: Any) -> None:
    overrides = {
        "group.min.session.timeout.ms": 2000,
        "group.initial.rebalance.delay.ms": 0,
        "auto.create.topics.enable": "false",
    }
    with (
        # The readers must stay on loopback.
        mock.patch.dict(os.environ, AWS_EC2_METADATA_DISABLED="true", no_proxy="127.0.0.1"),
        world.Node(overrides=overrides) as node,
        Seaweed({"sink": ["Read", "Write", "List"]}) as server,
        Catalog(f"s3://{BUCKET}/house") as catalog,
    ):
        house = House(node, server, catalog)
        with house.worker({}) as worker:
            house.rest = worker.rest
            for part in (columns, tables, offsets, oracle):
                part.run(house)
            offsets.reused(house)
            losses.run(house, worker)
            dedupe.run(house, worker)
            access.run(house, worker)
            faults.of_servers(house, worker)
        faults.of_workers(house, kills=world.amount(100, 3), pauses=world.amount(12, 3))
