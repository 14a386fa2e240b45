"""A release of the chart in a namespace of its own, and the commands of its operator."""

import base64
import contextlib
import json
import os
import pathlib
import shlex
import subprocess
import tomllib
from collections.abc import Iterator
from typing import Any

from harness import processes
from harness.checks import true
from harness.kubernetes import images, kind
from harness.kubernetes.control_plane import CHART, ControlPlane
from harness.nodes import brokers

IMAGE = f"milena:{tomllib.loads((brokers.ROOT / 'Cargo.toml').read_text())['workspace']['package']['version']}"
NAME = "events-milena"
NODES = "--selector app.kubernetes.io/component=node"
WITHOUT_SERVICES = {name: {"enabled": False} for name in ("registry", "rest", "connect", "console")}


@contextlib.contextmanager
def kubernetes() -> Iterator[ControlPlane]:
    """With the chart's image, the same as `milena:next`, and `milena:bad`, whose nodes do not start."""
    is_kind = kind.VARIABLE in os.environ
    with kind.Kind() if is_kind else ControlPlane() as plane:
        if not is_kind:
            images.unpack(plane.scratch, IMAGE)
            images.tag(plane.scratch, IMAGE, "milena:next")
            images.tag(plane.scratch, IMAGE, "milena:bad", ["KAFKA_NUM_PARTITIONS=many"])
        (plane.scratch / "bin").mkdir()
        (plane.scratch / "bin/milena").symlink_to(brokers.Milena.binary())
        (plane.scratch / "packaging").symlink_to(brokers.ROOT / "packaging")
        yield plane


@contextlib.contextmanager
def namespace(plane: ControlPlane, name: str) -> Iterator[None]:
    """Its pods end with the block. After a failure, their last words are printed."""
    plane.enter(name)
    try:
        yield
    except Exception:
        last_words = "for pod in $(kubectl get pods -o name); do echo $pod; kubectl logs --all-containers $pod | tail -6; done"
        print(plane.finish(f"kubectl get pods; {last_words}").stdout.decode(), flush=True)
        raise
    finally:
        plane.run("kubectl delete statefulsets,deployments,jobs,services --all --wait=false; kubectl delete pods --all --force")


class Release:
    """`values` are those of the next command."""

    def __init__(self, plane: ControlPlane, values: dict[str, Any], chart: pathlib.Path = CHART):
        self.plane, self.values, self.chart = plane, values, chart
        current = plane.run("kubectl config view --minify --output 'jsonpath={..namespace}'")
        self.bootstrap = f"{NAME}.{current}.svc.cluster.local:9092"

    def script(self, options: str = "", **values: Any) -> str:
        """Installs or upgrades, with these values over the earlier ones."""
        self.values |= values
        (self.plane.scratch / "values.json").write_text(json.dumps(self.values, ensure_ascii=False))
        return f"helm upgrade --install events {self.chart} --values values.json {options}"

    def upgrade(self, options: str = "", **values: Any) -> str:
        """Returns the log of the Job after the upgrade."""
        self.plane.run(self.script(options, **values))
        return self.log("apply")

    def begin(self, options: str = "", **values: Any) -> subprocess.Popen:
        command = self.plane.command(self.script(options, **values))
        started: subprocess.Popen = processes.start(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return started

    def refused(self, reason: str, options: str = "", **values: Any) -> None:
        """An upgrade that has to fail, and to print this reason. The next command does not have its values."""
        earlier = dict(self.values)
        done = self.plane.finish(self.script(options, **values))
        printed, self.values = (done.stdout + done.stderr).decode(), earlier
        true(done.returncode != 0 and reason in printed, f"Helm fails, and prints {reason!r}: {printed[-2000:]}")

    def sync(self, jobs: tuple[str, ...] = ("prepare", "apply"), **values: Any) -> bool:
        """Does what Argo CD does with the rendered chart: Helm's hooks first, then the other objects together with its own hook.

        Returns whether these Jobs have succeeded.
        """
        render = self.script(**values).replace("upgrade --install", "template")
        lines = self.plane.run(f"{render} | kubectl create --dry-run=client --output 'jsonpath={{@}}{{\"\\n\"}}' --filename -")
        phases: dict[str, list[Any]] = {"prepare": [], "apply": []}
        for item in map(json.loads, lines.splitlines()):
            notes = item["metadata"].get("annotations", {})
            if "helm.sh/hook" not in notes or notes.get("argocd.argoproj.io/hook") == "Sync":
                phases["apply"].append(item)
            elif "pre-upgrade" in notes["helm.sh/hook"]:
                phases["prepare"].append(item)
        for job in jobs:
            self.plane.run(f"kubectl delete job {NAME}-{job} --ignore-not-found")
            listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": phases[job]})
            self.plane.run("kubectl apply --filename -", listed.encode())
            ends = lambda job=job: {it["type"] for it in self.plane.get(f"job {NAME}-{job}")["status"].get("conditions", [])}
            processes.wait_until(lambda: ends() & {"Complete", "Failed"}, 300, f"the Job {job} ends", pause=0.5)
            if "Failed" in ends():
                return False
        return True

    def log(self, job: str) -> str:
        return self.plane.finish(f"kubectl logs job/{NAME}-{job}").stdout.decode()

    def pods(self) -> dict[str, Any]:
        return {it["metadata"]["name"]: it for it in self.plane.get(f"pods {NODES}")["items"]}

    def uids(self, kinds: str = "pods,pvc") -> dict[str, str]:
        return {it["metadata"]["name"]: it["metadata"]["uid"] for it in self.plane.get(f"{kinds} {NODES}")["items"]}

    def secret(self, name: str) -> dict[str, str]:
        return {key: base64.b64decode(value).decode() for key, value in self.plane.get(f"secret {NAME}-{name}")["data"].items()}

    def login(self, user: str) -> str:
        """The file with the settings of a user's clients."""
        file = self.plane.scratch / f"{user}.properties"
        file.write_text(self.secret(f"user-{user}")["client.properties"])
        return str(file)

    def milena(self, words: str, user: str = "admin", stdin: bytes | None = None) -> str:
        return self.plane.run(f"milena {words} --command-config {shlex.quote(self.login(user))}", stdin)

    def json(self, words: str) -> Any:
        return json.loads(self.milena(f"{words} -o json"))


def many_topics(count: int) -> dict[str, Any]:
    """Values with so many topics, and two ACLs for each."""
    names = [f"team.domain.topic-name-{number}" for number in range(count)]
    rule = lambda name, operation: {"user": "shop", "operations": [operation], "topic": name, "group": "orders-service"}
    return {
        "users": [{"name": "shop"}],
        "topics": [{"name": name, "partitions": 1, "config": {"retention.ms": "3d"}} for name in names],
        "acls": [rule(name, operation) for name in names for operation in ("read", "write")],
    }


def is_ready(pod: Any) -> bool:
    ready = any((it["type"], it["status"]) == ("Ready", "True") for it in pod["status"].get("conditions", []))
    return ready and "deletionTimestamp" not in pod["metadata"]
