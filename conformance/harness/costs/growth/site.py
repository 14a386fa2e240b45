"""The servers, files and topics that the rows of `interfaces` share. Each is made when a row first needs it."""

import contextlib
import functools
import itertools
import resource
from collections.abc import Iterator

from harness import checks, processes
from harness.clients import kcat, wire
from harness.connect import plug_ins
from harness.costs import console_costs
from harness.costs.connect.stage import OVERRIDES, Java, Ours, Stage, worker_at
from harness.costs.growth import pitching
from harness.nodes import gateways
from harness.nodes.registries import Registry
from harness.services import apicurio
from harness.services.postgres import Postgres

# In place of the subject of a schema.
PLAIN = "json"
SECONDS = 600
# A sink has finished when it has committed its offsets.
PROMPT_COMMITS = "offset.flush.interval.ms=250"
CONVERTERS = {"avro": "io.confluent.connect.avro.AvroConverter", "protobuf": "io.confluent.connect.protobuf.ProtobufConverter"}


class Site:
    """A node with a schema registry and a console, and Milena's worker. `stack` ends all that it starts."""

    def __init__(self, stack: contextlib.ExitStack):
        self.stack, self.numbers = stack, itertools.count()
        self.table, self.topic = functools.cache(self.new_table), functools.cache(self.filled_topic)
        self.schema_id = functools.cache(self.register)

    @functools.cached_property
    def node(self) -> console_costs.Watched:
        own = {"milena.registry.listener": Registry().listener, "log.segment.delete.delay.ms": 0}
        return self.stack.enter_context(console_costs.Watched(overrides=OVERRIDES | own))

    @functools.cached_property
    def registry(self) -> Registry:
        port = int(self.node.overrides["milena.registry.listener"].rpartition(":")[2])
        processes.wait_until(lambda: processes.answers(port), 60, "the registry listens", alive=self.node.process)
        return Registry(port)

    @functools.cached_property
    def registry_url(self) -> str:
        return self.registry.url

    @functools.cached_property
    def gateway(self) -> gateways.Gateway:
        options = ("-b", self.node.bootstrap, "--override", f"schema.registry.url={self.registry_url}")
        return self.stack.enter_context(gateways.alone(*options))

    @functools.cached_property
    def postgres(self) -> Postgres:
        return self.stack.enter_context(Postgres(autovacuum="off"))

    @functools.cached_property
    def stage(self) -> Stage:
        return Stage(self.node, self.stack.enter_context(worker_at(self.node, Ours, [PROMPT_COMMITS])))

    @functools.cached_property
    def java(self) -> JavaSite:
        return JavaSite(self.stack)

    def converter(self, schema: str) -> dict[str, str]:
        """The settings of a connector for values with this kind of schema."""
        if schema == PLAIN:
            return {}
        return {"value.converter": CONVERTERS[schema], "value.converter.schema.registry.url": self.registry_url}

    def name(self) -> str:
        """A new name for a topic, a table or a connector."""
        return f"seasons{next(self.numbers)}"

    def milena(self, *words: object) -> tuple[float, bytes]:
        """The CPU-seconds and the output of a command."""
        command = [self.node.binary(), *map(str, words), "-b", self.node.bootstrap]
        used = lambda: sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        before = used()
        output = processes.run(command, seconds=SECONDS)
        return used() - before, output

    def encoding(self, schema: str) -> list[str]:
        """The options with which `milena produce` uses a schema."""
        return [] if schema == PLAIN else [f"--schema=id:{self.schema_id(schema)}", "--registry", self.registry_url]

    @contextlib.contextmanager
    def receiving(self, rows: int, schema: str, pattern: str = "{}") -> Iterator[str]:
        """A new name. The topic whose name `pattern` makes of it must get so many records, and is then deleted."""
        name = self.name()
        topic = pattern.format(name)
        wire.create_topic(self.node.port, topic, 1, {})
        yield name
        self.check(topic, rows, schema)
        self.milena("topic", "delete", topic, "--yes")

    def check(self, topic: str, rows: int, schema: str) -> None:
        checks.equal(self.node.end_offsets(topic, 1), [rows], f"the end of {topic}")
        last = kcat.run(self.node, "-C", "-q", "-t", topic, "-o", rows - 1, "-c", 1)
        checks.equal(last[:1], b"{" if schema == PLAIN else b"\0", f"the first byte of the last value in {topic}")

    def new_table(self, rows: int) -> pitching.Table:
        return pitching.Table(self.node.scratch, rows)

    def filled_topic(self, rows: int, schema: str) -> str:
        topic = self.name()
        wire.create_topic(self.node.port, topic, 1, {})
        self.milena("produce", topic, self.table(rows).json, *self.encoding(schema))
        self.check(topic, rows, schema)
        return topic

    def register(self, schema: str) -> int:
        return int(self.registry.call("POST", f"/subjects/{schema}/versions", pitching.SCHEMAS[schema])["id"])


class JavaSite(Site):
    """Java's worker with Debezium's connectors and Apicurio's converter, which needs Apicurio's registry."""

    @functools.cached_property
    def registry(self) -> Registry:
        registry = Registry()
        self.stack.enter_context(apicurio.started(registry.port))
        return registry

    @functools.cached_property
    def registry_url(self) -> str:
        return self.registry.url + apicurio.BASE

    @functools.cached_property
    def stage(self) -> Stage:
        paths = f"plugin.path=plugins,{plug_ins.jdbc_sink()},{plug_ins.of_project('connect-avro')}"
        # The converter has no manifest for `service_load`.
        lines = [PROMPT_COMMITS, paths, "plugin.discovery=hybrid_warn"]
        return Stage(self.node, self.stack.enter_context(worker_at(self.node, Java, lines)))

    def converter(self, schema: str) -> dict[str, str]:
        """Only for Avro, in Confluent's wire format."""
        checks.equal(schema, "avro", "the kind of schema")
        settings = {
            **{"url": f"{self.registry.url}/apis/registry/v2", "auto-register": "true"},
            **{"as-confluent": "true", "use-id": "contentId", "headers.enabled": "false"},
        }
        own = {f"value.converter.apicurio.registry.{key}": value for key, value in settings.items()}
        return {"value.converter": "io.apicurio.registry.utils.converter.AvroConverter", **own}

    def register(self, schema: str) -> int:
        path, headers = f"{apicurio.BASE}/subjects/{schema}/versions", {"Content-Type": "application/json"}
        return int(self.registry.call("POST", path, pitching.SCHEMAS[schema], **headers)["id"])
