"""The chart, rendered: Helm's lint, the schema of its values, and the admission of its objects by the API server. No pod runs."""

import json
import pathlib
import re
from typing import Any

from harness import processes
from harness.checks import case, equal, true
from harness.kubernetes import programs
from harness.kubernetes.control_plane import CHART, ControlPlane
from harness.kubernetes.releases import IMAGE, many_topics

MILENA_ONLY = "tests Milena's chart"
EVERYTHING: dict[str, Any] = {
    "config": {
        "log.retention.bytes": 1_000_000_000,
        "super.users": "User:ann",
        "ssl.principal.mapping.rules": "RULE:^CN=(\\w+)$/$1/",
    },
    "pools": {"brokers": {"replicaCount": 2}, "large": {"replicaCount": 1, "firstId": 200, "persistence": {"size": "1Ti"}}},
    "topics": [{"name": "orders", "config": {"retention.bytes": 5_000_000_000}}],
    "users": [{"name": "My_Shop", "existingSecret": "shop"}],
    "rack": {"enabled": True},
    "external": {"enabled": True, "host": "kafka-{id}.example.org", "annotations": {"a": "{id}"}},
    "objectStore": {"bucket": "kafka", "existingSecret": "s3", "backupTopics": "*", "diskless": True},
    "metrics": {"dashboards": {"enabled": True}},
    "commonLabels": {"team": "events"},
    "connect": {"extraEnv": [{"name": "A", "value": "b"}], "tolerations": [{"operator": "Exists"}]},
}
OF_OTHERS = {
    "users": [{"name": "prometheus"}],
    "metrics": {"podMonitor": {"enabled": True, "user": "prometheus"}, "prometheusRule": {"enabled": True}},
    "external": {"enabled": True, "type": "TLSRoute", "host": "kafka-{id}.example.org", "parentRefs": [{"name": "gateway"}]},
}
NATIVE = [{}, EVERYTHING, {"development": True, "security": {"enabled": False}}]
# Each changes a value that only the Jobs read.
OF_JOBS = [
    {"topics": [{"name": "other"}]},
    {"acls": [{"user": "My_Shop", "operations": ["read"], "topic": "orders"}]},
    {"users": [{"name": "My_Shop"}]},
    {"objectStore": EVERYTHING["objectStore"] | {"diskless": False}},
    {"clusterId": "4L6g3nShT-eMCtK--X86sw"},
    {"upgrade": {"acceptOutage": True}},
    {"jobs": {"nodeSelector": {"pool": "small"}}},
]
MISTAKES = [
    ({"replicaCount": 5}, "replicaCount"),
    ({"nodes": {"persistance": {}}}, "persistance"),
    ({"nodes": {"replicaCount": 2}}, "replicaCount"),
    ({"pools": {"more": {"replicaCount": 1}}}, "firstId"),
    ({"config": {"log": {"retention": 1}}}, "/config/log"),
    ({"config": {"log.retention.ms": 2**63 - 1}}, "log.retention.ms"),
    ({"config": {"listeners": "PLAINTEXT://:1"}}, "the chart sets listeners itself"),
    ({"users": [{"name": "admin"}]}, "has the user admin already"),
    ({"pools": {"rest": {"replicaCount": 1, "firstId": 200}}}, "uses this name itself"),
    ({"metrics": {"podMonitor": {"enabled": True}}}, "metrics.podMonitor.user"),
    ({"fullnameOverride": "1st"}, "begins with a letter"),
    ({"config": {"sasl.enabled.mechanisms": "SCRAM-SHA-512"}}, "needs PLAIN"),
    ({"topics": [{"name": "t", "storage": "tiered"}]}, "needs objectStore.bucket"),
    ({"external": {"enabled": True, "type": "NodePort", "host": "a", "firstNodePort": 32766}}, "lower external.firstNodePort"),
    ({"acls": [{"user": "a", "operations": ["raed"], "topic": "t"}]}, "operations"),
    ({"external": {"enabled": True, "host": "kafka.example.org"}}, "a name for each broker"),
    ({"objectStore": {"backupTopics": "*"}}, "need objectStore.bucket"),
]


def helm(words, values):
    program = programs.directory(programs.HELM) / "helm"
    return processes.finish(
        [program, *words.split(), CHART, "--kube-version", programs.VERSION, "-f", "-"], json.dumps(values).encode()
    )


def rendered(values, options=""):
    done = helm(f"template {options} events", values)
    true(done.returncode == 0, done.stderr.decode())
    return done.stdout.decode()


def objects(values: dict[str, Any]) -> list[str]:
    return str(rendered(values)).split("\n---\n")


def run(world):
    with case("the chart passes Helm's lint, and two renderings are equal"):
        for values in (*NATIVE, OF_OTHERS):
            equal(helm("lint --strict", values).returncode, 0, "the exit code of the lint")
            equal(rendered(values), rendered(values), "the objects")
        templates = "".join(map(pathlib.Path.read_text, CHART.glob("templates/*")))
        equal(re.findall(r"\b(?:lookup|rand[A-Z]\w+|gen[A-Z]\w+|uuidv4|now|Release\.Revision)\b", templates), [], "what changes")
    with case("the chart has the version of the program"):
        equal(set(re.findall(r'image: "(.*)"', rendered({}))), {IMAGE}, "the images")
        manifest = (CHART.parent.parent / "kubernetes.yaml").read_text()
        equal(re.findall(r"image: (.*)", manifest), [IMAGE], "the image of kubernetes.yaml")
    with case("mistakes in the values are errors that name them"):
        for values, named in MISTAKES:
            done = helm("template events", values)
            true(done.returncode != 0 and named in done.stderr.decode(), f"{values}: {done.stderr.decode()}")
    with case("settings arrive as they were written, and OpenShift chooses the user"):
        for line in ("log.retention.bytes=1000000000", "super.users=User:node;User:admin;User:ann", r"RULE:^CN=(\\w+)$/$1/"):
            true(f"{line}\n" in rendered(EVERYTHING), line)
        text = rendered({"global": {"imageRegistry": "example.org", "imagePullSecrets": ["pull"], "storageClass": "fast"}})
        true(all(it in text for it in (f"example.org/{IMAGE}", 'name: "pull"', '"storageClassName":"fast"')), "the global values")
        true("runAsUser" not in rendered({}, "--api-versions security.openshift.io/v1"), "no fixed user")
    with case("every change of the values changes an object that Argo CD compares"):
        compared = lambda values: [it for it in objects(values) if "helm.sh/hook" not in it]
        before = compared(EVERYTHING)
        for change in OF_JOBS:
            true(compared(EVERYTHING | change) != before, f"{change} changes only hooks")
    with case("with 1,000 topics and 2,000 ACLs, each object fits into an annotation, and each Job gets every entry"):
        texts = objects(many_topics(1000))
        true(max(len(json.dumps(it)) for it in texts) < 200_000, "the largest object")
        for kind, count in (("topics", 1000), ("acls", 2000)):
            equal(sum(it.count(f'{{"{kind}":') for it in texts), 2 * count, f"the {kind}")
    with case("the alerts are those of this release, and keep their own templates"):
        text = rendered(OF_OTHERS)
        true(
            'job=~"milena-default-events-milena"' in text and "milena.*" not in text and "{{ $labels.instance }}" in text,
            text[-900:],
        )
    if not world.ci:
        with case("the API server admits every object under restricted"), ControlPlane(has_machines=False) as plane:
            plane.enter("default-like")
            plane.run("kubectl create serviceaccount default")
            for values in NATIVE:
                text = rendered(values, "--namespace default-like")
                plane.run("kubectl create --dry-run=server --validate=strict --warnings-as-errors --filename -", text.encode())
