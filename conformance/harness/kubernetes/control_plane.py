"""etcd, the API server, the controllers and the scheduler of Kubernetes, in a network of their own. It needs root."""

import contextlib
import json
import os
import pathlib
import secrets
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from typing import Any

from harness import processes
from harness.checks import true
from harness.faults.networks import Place
from harness.kubernetes import programs
from harness.kubernetes.api import ADDRESS, KUBELET_PORT, PORT, SERVICES
from harness.nodes import brokers, kafka

CHART = brokers.ROOT / "packaging/helm/milena"
MACHINES = 6
ZONE = "topology.kubernetes.io/zone"
SECONDS = 600


class ControlPlane:
    """With `has_machines`, pods run: see kubelet.py. Commands run in the network, and know the names of Services."""

    def __init__(self, has_machines: bool = True):
        self.has_machines, self.stack = has_machines, contextlib.ExitStack()
        self.scratch = pathlib.Path(self.stack.enter_context(tempfile.TemporaryDirectory(prefix="milena-kubernetes-")))
        path = f"{programs.directory(programs.ALL)}:{self.scratch}/bin:{os.environ['PATH']}"
        self.variables = {"PATH": path, "KUBECONFIG": str(self.scratch / "kubeconfig"), "HOME": str(self.scratch)}

    def __enter__(self) -> ControlPlane:
        try:
            self.begin()
        except BaseException:
            self.stack.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def begin(self) -> None:
        self.place = self.stack.enter_context(contextlib.closing(Place("kubernetes")))
        self.scratch.chmod(0o755)
        (self.scratch / "hosts").write_text("127.0.0.1 localhost\n")
        (self.scratch / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        self.place.run(
            f"ip link add pods address 02:00:00:00:00:01 type bridge; ip address add {ADDRESS}/16 dev pods; ip link set pods up\n"
            f"ip route add {SERVICES} dev pods; echo 1 >/proc/sys/net/ipv4/ip_forward\n"
            "echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects\n"
            f"mount --bind {self.scratch}/hosts /etc/hosts; mount --bind {self.scratch}/resolv.conf /etc/resolv.conf"
        )
        self.write_logins()
        key, certificate = self.scratch / "server.key", self.scratch / "server.crt"
        self.start("etcd", {"data-dir": self.scratch / "etcd", "unsafe-no-fsync": "true"})
        server = {
            **{
                "etcd-servers": "http://127.0.0.1:2379",
                "bind-address": ADDRESS,
                "advertise-address": ADDRESS,
                "secure-port": PORT,
            },
            **{"tls-cert-file": certificate, "tls-private-key-file": key, "token-auth-file": self.scratch / "tokens.csv"},
            **{"service-account-key-file": certificate, "service-account-signing-key-file": key},
            **{"service-account-issuer": "https://kubernetes", "service-cluster-ip-range": SERVICES},
            **{"authorization-mode": "RBAC", "disable-admission-plugins": "TaintNodesByCondition"},
        }
        started = self.start("kube-apiserver", server)
        is_ready = lambda: self.finish("kubectl get --raw /readyz").returncode == 0
        processes.wait_until(is_ready, 120, "the API server is ready", started, 0.3)
        if self.has_machines:
            self.add_machines()

    def write_logins(self) -> None:
        token, at = secrets.token_hex(16), self.scratch
        names = ["-subj", "/CN=kubernetes", "-addext", f"subjectAltName=IP:{ADDRESS}"]
        files = ["-keyout", at / "server.key", "-out", at / "server.crt"]
        processes.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", *names, *files]
        )
        (at / "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
        cluster = {"server": f"https://{ADDRESS}:{PORT}", "certificate-authority": str(at / "server.crt")}
        config = {
            **{"apiVersion": "v1", "kind": "Config", "current-context": "here"},
            "clusters": [{"name": "here", "cluster": cluster}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "here", "context": {"cluster": "here", "user": "admin"}}],
        }
        (at / "kubeconfig").touch(0o600)
        (at / "kubeconfig").write_text(json.dumps(config))

    def add_machines(self) -> None:
        common = {"kubeconfig": self.scratch / "kubeconfig", "leader-elect": "false", "secure-port": 0}
        # No machine sends heartbeats.
        own = {"controllers": "*,-node-lifecycle-controller", "root-ca-file": self.scratch / "server.crt", "kube-api-qps": 200}
        self.start("kube-controller-manager", common | own)
        self.start("kube-scheduler", common)
        status = {
            "allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}],
            "addresses": [{"type": "InternalIP", "address": ADDRESS}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": KUBELET_PORT}},
        }
        for name, zone in ((f"machine-{at}", "abc"[at % 3]) for at in range(MACHINES)):
            metadata = {"name": name, "labels": {"kubernetes.io/hostname": name, ZONE: zone}}
            self.create({"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status})
        for name, is_usual in (("growing", True), ("fixed", False)):
            notes = {"storageclass.kubernetes.io/is-default-class": json.dumps(is_usual)}
            kind = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name, "annotations": notes}}
            self.create(kind | {"provisioner": "example.org/directories", "allowVolumeExpansion": is_usual})
        command = ["env", "-C", kafka.HERE, sys.executable, "-m", "harness.kubernetes.kubelet", self.scratch]
        with open(self.scratch / "kubelet.log", "wb") as log:
            self.kubelet = processes.start([*self.place.within, *command], stdin=subprocess.PIPE, stdout=log, stderr=log)
        self.stack.callback(self.kubelet.communicate, timeout=120)

    def start(self, program: str, options: Mapping[str, object]) -> subprocess.Popen:
        command = [*self.place.within, program, *(f"--{name}={value}" for name, value in options.items())]
        with open(self.scratch / f"{program}.log", "wb") as log:
            process: subprocess.Popen = processes.start(command, stdout=log, stderr=log, env=self.variables)
        self.stack.callback(processes.kill, process)
        return process

    def command(self, script: str) -> list[str]:
        """What runs a script of the shell in the network, in the scratch directory."""
        return [*self.place.within, "env", "-C", str(self.scratch), *map("=".join, self.variables.items()), "bash", "-ec", script]

    def finish(self, script: str, stdin: bytes | None = None) -> subprocess.CompletedProcess:
        done: subprocess.CompletedProcess = processes.finish(self.command(script), stdin, SECONDS)
        true(not hasattr(self, "kubelet") or self.kubelet.poll() is None, f"the kubelet has ended: {self.log('kubelet')}")
        return done

    def run(self, script: str, stdin: bytes | None = None) -> str:
        """The standard output of a script, which has to succeed."""
        done = self.finish(script, stdin)
        true(done.returncode == 0, f"{script}: {(done.stdout + done.stderr).decode()[-3000:]}")
        return str(done.stdout.decode())

    def log(self, program: str) -> str:
        path = self.scratch / f"{program}.log"
        return path.read_text(errors="replace")[-3000:] if path.exists() else ""

    def create(self, item: Any) -> None:
        self.run("kubectl create --filename -", json.dumps(item).encode())

    def get(self, what: str) -> Any:
        return json.loads(self.run(f"kubectl get {what} --output json"))

    def volume(self, pod: str) -> pathlib.Path:
        """The files of a pod's claim."""
        return self.scratch / "volumes" / str(self.get(f"pvc data-{pod}")["metadata"]["uid"])

    def enter(self, namespace: str) -> None:
        """Later commands are for a new namespace, which enforces the Pod Security level `restricted`."""
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace, "labels": labels}})
        self.run(f"kubectl config set-context --current --namespace {namespace}")
