"""Debian's Prometheus, with the alerts and dashboards of packaging/."""

import json
import pathlib
import re
import tempfile
import urllib.parse
import urllib.request

from harness import processes
from harness.nodes import brokers

RULES = brokers.ROOT / "packaging/prometheus/milena-alerts.yml"
CRUISE_CONTROL = RULES.with_name("milena-cruise-control.yml")
DASHBOARDS = brokers.ROOT / "packaging/grafana"
# What Grafana puts in the place of its variables.
VARIABLES = {"job": "milena", "node": ".*", "topic": ".*", "group": ".*", "client": ".*", "__rate_interval": "10s"}


class Prometheus:
    """A server that asks its targets each second. The alerts fire at once, as their tests look at how long they wait.

    `targets` are the addresses of nodes, by the name of their scrape job.
    """

    def __init__(self, targets: dict[str, list[str]]):
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="milena-conformance-"))
        self.port = processes.free_port()
        self.process = None
        # The alerts for which `await_alert` has waited with success.
        self.fired: set[str] = set()
        rules = self.scratch / "rules.yml"
        rules.write_text(re.sub(r"^ +for: .*\n", "", RULES.read_text(), flags=re.MULTILINE))
        jobs = [{"job_name": job, "static_configs": [{"targets": found}]} for job, found in targets.items()]
        # JSON is YAML, too.
        settings = {
            "global": {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(rules), str(CRUISE_CONTROL)],
            "scrape_configs": jobs,
        }
        (self.scratch / "prometheus.yml").write_text(json.dumps(settings))

    def __enter__(self) -> Prometheus:
        command = [
            "prometheus",
            f"--config.file={self.scratch}/prometheus.yml",
            f"--storage.tsdb.path={self.scratch}/data",
            f"--web.listen-address=127.0.0.1:{self.port}",
        ]
        with open(self.scratch / "log", "wb") as log:
            self.process = processes.start(command, stdout=log, stderr=log)
        processes.wait_until(self.is_ready, 60, "Prometheus answers", alive=self.process, pause=0.1)
        return self

    def is_ready(self) -> bool:
        """Whether it answers queries."""
        try:
            return urllib.request.urlopen(f"http://127.0.0.1:{self.port}/-/ready", timeout=10).status == 200
        except OSError:
            return False

    def __exit__(self, kind, failure, trace) -> None:
        processes.kill(self.process)
        brokers.discard(self.scratch)

    def ask(self, path: str, **parameters: str) -> dict:
        """The data in an answer of its API."""
        url = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(url, timeout=30) as answer:
            return json.load(answer)["data"]

    def series(self, expression: str) -> list[dict]:
        """What an expression gives now."""
        return self.ask("query", query=expression)["result"]

    def firing(self) -> set[str]:
        """The names of the alerts that fire now."""
        return {alert["labels"]["alertname"] for alert in self.ask("alerts")["alerts"] if alert["state"] == "firing"}

    def await_alert(self, name: str, seconds: float = 90) -> None:
        """Waits until an alert fires."""
        processes.wait_until(lambda: name in self.firing(), seconds, f"{name} fires", pause=0.2)
        self.fired.add(name)


def alerts() -> list[str]:
    """The names of all alerts."""
    return re.findall(r"- alert: (\w+)", RULES.read_text())


def dashboard_expressions() -> list[tuple[str, str]]:
    """The title and the expression of each query, and those of variables, with values in the place of variables."""
    found = []
    for path in sorted(DASHBOARDS.glob("*.json")):
        board = json.loads(path.read_text())
        for panel in board["panels"]:
            found += [(f"{board['title']}: {panel['title']}", target["expr"]) for target in panel.get("targets", [])]
        for variable in board["templating"]["list"]:
            values = re.fullmatch(r"label_values\((.*), (\w+)\)", variable.get("definition", ""))
            if values:
                found.append((f"{board['title']}: variable {variable['name']}", f"count by ({values[2]}) ({values[1]})"))
    return [(title, re.sub(r"\$(\w+)", lambda name: VARIABLES[name[1]], expression)) for title, expression in found]


def cruise_control_queries() -> list[str]:
    """What Cruise Control's DefaultPrometheusQuerySupplier asks of brokers, except for flushes and for replication by topic."""
    of_topics = ("BytesIn", "BytesOut", "MessagesIn", "TotalProduceRequests", "TotalFetchRequests")
    rates = [(name, topic) for name in of_topics for topic in ('topic=""', 'topic!=""')]
    rates += [(f"ReplicationBytes{way}", 'topic=""') for way in ("In", "Out")]
    requests = [f'request="{name}"' for name in ("Produce", "FetchConsumer", "FetchFollower")]
    times = [f'name="{stage}TimeMs",{request}' for stage in ("RequestQueue", "Local", "Total") for request in requests]
    of_requests = "kafka_network_RequestMetrics"
    return [
        *(f'kafka_server_BrokerTopicMetrics_OneMinuteRate{{name="{name}PerSec",{topic}}}' for name, topic in rates),
        *(f'sum by (instance) ({of_requests}_OneMinuteRate{{name="RequestsPerSec",{request}}})' for request in requests),
        *(f"{of_requests}_{kind}{{{time}}}" for time in times for kind in ("Max", "Mean", "50thPercentile", "999thPercentile")),
        *(f'kafka_network_RequestChannel_Value{{name="{kind}QueueSize"}}' for kind in ("Request", "Response")),
        'kafka_server_KafkaRequestHandlerPool_OneMinuteRate{name="RequestHandlerAvgIdlePercent"}',
        'kafka_log_Log_Value{name="Size",topic!="",partition!=""}',
    ]
