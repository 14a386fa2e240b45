"""The chart inside a parent chart, and with many topics. It needs root, runc, and `cargo xtask dist`."""

import json
import shutil
from typing import Any

from harness import processes, scenes
from harness.checks import equal, true
from harness.kubernetes.control_plane import CHART, ControlPlane
from harness.kubernetes.releases import NAME, WITHOUT_SERVICES, Release, kubernetes, many_topics, namespace

MILENA_ONLY = "tests Milena's chart"
SECRETS_OF_PARENT = """{{- range $name, $data := .Values.secrets }}
---
{apiVersion: v1, kind: Secret, metadata: {name: {{ $name }}}, stringData: {{ toJson $data }}}
{{- end }}
"""
SINGLE = WITHOUT_SERVICES | {"development": True}


def run(world: Any) -> None:
    with kubernetes() as plane:
        scenes.play([parent_chart, late_secret, thousand_topics], plane)


def certificate(plane: ControlPlane, domain: str) -> dict[str, str]:
    new = "openssl req -x509 -newkey rsa:2048 -nodes"
    plane.run(f"{new} -subj /CN=parent -keyout ca.key -out ca.crt")
    extensions = f"-addext 'subjectAltName=DNS:*.{domain}' -addext basicConstraints=CA:FALSE"
    plane.run(f"{new} -subj /CN=kafka -CA ca.crt -CAkey ca.key {extensions} -keyout tls.key -out tls.crt")
    return {name: (plane.scratch / name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")}


def parent_chart(plane: ControlPlane) -> None:
    """a parent chart creates the Secrets in the same installation; its later changes take effect, or are rejected"""
    with namespace(plane, "parent"):
        parent = plane.scratch / "parent"
        shutil.copytree(CHART, parent / "charts/milena")
        (parent / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0"}))
        (parent / "templates").mkdir()
        (parent / "templates/secrets.yaml").write_text(SECRETS_OF_PARENT)
        passwords = {f"{user}-password": f"of-{user}" for user in ("node", "admin", "registry", "rest", "connect", "metrics")}
        secrets = {"passwords": passwords, "tls": certificate(plane, "parent.svc.cluster.local"), "shop": {"password": "first"}}
        own = {
            "security": {"existingSecret": "passwords", "tls": {"existingSecret": "tls"}},
            "users": [{"name": "shop", "existingSecret": "shop"}],
        }
        release = Release(plane, {"milena": SINGLE | own}, parent)
        for password in ("first", "second"):
            release.upgrade("--wait", secrets=secrets | {"shop": {"password": password}})
            equal(release.secret("user-shop")["password"], password, "the password in the user's Secret")
            release.milena("topic list", "shop")
        (claim,) = plane.get("pvc")["items"]
        equal(claim["metadata"]["annotations"]["argocd.argoproj.io/sync-options"], "Prune=false,Delete=false", "the claim")
        before, changed = release.uids(), secrets | {"passwords": passwords | {"node-password": "other"}}
        release.refused("node-password in the Secret", secrets=changed, milena=SINGLE | own | {"image": {"tag": "next"}})
        equal(release.uids(), before, "pods and claims")
        plane.run("helm uninstall events --wait; kubectl wait --for delete pod --selector app.kubernetes.io/component=node")
        release.upgrade(secrets=changed)
        release.milena("topic list", "shop")


def late_secret(plane: ControlPlane) -> None:
    """a user whose Secret is missing holds up nothing else, fails the upgrade, and is created when the Secret arrives"""
    with namespace(plane, "late"):
        release = Release(plane, dict(SINGLE))
        release.upgrade()
        users = [{"name": "late", "existingSecret": "late"}, {"name": "other"}]
        release.refused("user late: there is no Secret late", users=users, topics=[{"name": "t"}], upgrade={"patience": "5s"})
        names = [set(release.milena(f"{noun} list -o name").split()) for noun in ("user", "topic")]
        equal(names, [{"other"}, {"t"}], "users and topics")
        plane.run(f"kubectl delete job {NAME}-apply")
        helm = release.begin(users=users)
        processes.wait_until(lambda: "waiting: user late" in release.log("apply"), 120, "the Job waits", helm, 0.5)
        plane.run("kubectl create secret generic late --from-literal password=arrived")
        equal(helm.wait(120), 0, "the exit code of Helm")
        release.milena("topic list", "late")


def thousand_topics(plane: ControlPlane) -> None:
    """1,000 topics and 2,000 ACLs are installed, and an upgrade touches only what has changed"""
    with namespace(plane, "thousand"):
        values = many_topics(1000)
        release = Release(plane, SINGLE | values)
        release.upgrade()
        equal((len(release.json("topic list")), len(release.json("acl list"))), (1000, 2002), "topics and ACLs")
        *kept, last = values["topics"]
        log = release.upgrade(topics=[*kept, last | {"config": {"retention.ms": "4d"}}], acls=values["acls"][1:])
        changes = [line for line in log.splitlines() if any(f"{sign} topic " in line for sign in "+~-")]
        true(len(changes) == 1 and f"~ topic {last['name']}" in changes[0], f"the changes: {changes[:5]}")
        equal(len(release.json("acl list")), 2001, "the ACLs")
