"""A cluster, with one method for each route of the control API."""

import base64
import dataclasses
import urllib.parse
from collections.abc import Mapping
from typing import Any, Self

from milena._process import Duration, Process, milliseconds
from milena._rules import Requests

type Properties = Mapping[str, str | int | float | bool]


@dataclasses.dataclass(frozen=True)
class Record:
    partition: int
    offset: int
    timestamp_ms: int
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]


@dataclasses.dataclass(frozen=True)
class Partition:
    partition: int
    leader: int | None
    replicas: list[int]
    in_sync_replicas: list[int]


class Milena:
    """Starts a cluster in memory, on free ports. It runs until `close`, the end of a `with` block, or the end of this process."""

    def __init__(
        self,
        *,
        nodes: int = 1,
        properties: Properties | None = None,
        registry: bool = False,
        rest: bool = False,
        virtual_clock: bool = False,
    ) -> None:
        flags = {"--registry": registry, "--rest": rest, "--virtual-clock": virtual_clock}
        overrides = [f"--override={key}={value}" for key, value in _as_text(properties).items()]
        self._process = Process([f"--nodes={nodes}", *overrides, *(flag for flag, is_set in flags.items() if is_set)])
        self.bootstrap_servers: str = self._process.addresses["bootstrap_servers"]
        self.registry_url: str | None = self._process.addresses.get("registry")
        self.rest_url: str | None = self._process.addresses.get("rest")

    @property
    def log(self) -> str:
        """The last 64 KiB of the nodes' log."""
        return self._process.log

    @property
    def now_ms(self) -> int:
        """The cluster's time, in milliseconds since 1970. With a virtual clock, use it as the timestamp of new records."""
        return int(self._process.call("GET", "/cluster")["now_ms"])

    def on(
        self, api: str, *, client_id: str | None = None, nth: int | None = None, times: int | None = None, always: bool = False
    ) -> Requests:
        """Selects requests of a Kafka API, such as Produce: by default, the next one from any client."""
        return Requests(self._process, api=api, client_id=client_id, nth=nth, times=times, always=always)

    def create_topic(
        self, name: str, partitions: int | None = None, replication_factor: int | None = None, configs: Properties | None = None
    ) -> None:
        self._process.call(
            "POST", "/topics", name=name, partitions=partitions, replication_factor=replication_factor, configs=_as_text(configs)
        )

    def partitions(self, topic: str) -> list[Partition]:
        return [Partition(**partition) for partition in self._process.call("GET", f"/topics/{_quoted(topic)}")["partitions"]]

    def records(self, topic: str, count: int = 0, timeout: Duration = 10) -> list[Record]:
        """All committed records, by partition and offset. It waits up to `timeout` (timedelta or seconds) for `count` of them."""
        path = f"/topics/{_quoted(topic)}/records?count={count}&timeout_ms={milliseconds(timeout)}"
        return [_record(**record) for record in self._process.call("GET", path)]

    def stop_node(self, node: int) -> None:
        """Shuts a node down cleanly. Node ids start at 1, and node 1 is the controller."""
        self._process.call("POST", f"/nodes/{node}/stop")

    def kill_node(self, node: int) -> None:
        """Ends a node as kill -9 does."""
        self._process.call("POST", f"/nodes/{node}/kill")

    def start_node(self, node: int) -> None:
        """Starts a stopped or killed node with its data and its port."""
        self._process.call("POST", f"/nodes/{node}/start")

    def fill_disk(self, node: int = 1) -> None:
        self._process.call("PUT", f"/nodes/{node}/disk", bytes_left=0)

    def free_disk(self, node: int = 1) -> None:
        self._process.call("PUT", f"/nodes/{node}/disk")

    def rebalance(self, group: str) -> None:
        """Makes the members of a consumer group revoke their partitions, and receive them again."""
        self._process.call("POST", f"/groups/{_quoted(group)}/rebalance")

    def fence_producers(self, topic: str) -> int:
        """Fences the idempotent producers that have written to a topic, and returns their number."""
        return int(self._process.call("POST", f"/topics/{_quoted(topic)}/fence-producers")["fenced"])

    def advance(self, time: Duration) -> None:
        """Advances the virtual clock by a timedelta or seconds, and runs everything that is due in that time."""
        self._process.call("POST", "/clock/advance", ms=milliseconds(time))

    def reset(self) -> None:
        """Replaces the cluster with an empty one at the same addresses."""
        self._process.call("POST", "/reset")

    def close(self) -> None:
        """Ends the cluster. Raises MilenaError if its process has crashed."""
        self._process.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _as_text(properties: Properties | None) -> dict[str, str]:
    return {key: str(value).lower() if isinstance(value, bool) else str(value) for key, value in (properties or {}).items()}


def _quoted(segment: str) -> str:
    return urllib.parse.quote(segment, safe="")


def _bytes(encoded: str | None) -> bytes | None:
    return None if encoded is None else base64.b64decode(encoded)


def _record(key: str | None, value: str | None, headers: list[dict[str, Any]], **place: int) -> Record:
    return Record(key=_bytes(key), value=_bytes(value), headers=[(it["key"], _bytes(it["value"])) for it in headers], **place)
