"""One pod under runc. A field of its spec that is not known here is an error."""

import base64
import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import threading
import time
import urllib.request
from typing import Any

from harness import processes
from harness.faults.networks import Place
from harness.kubernetes.api import ADDRESS, PORT, SERVICES, Api

# The fields that are carried out, and then those that are for the control plane, or have no effect in a test.
OF_POD = """containers initContainers volumes securityContext restartPolicy serviceAccountName hostname
    affinity automountServiceAccountToken dnsPolicy enableServiceLinks nodeName nodeSelector preemptionPolicy priority
    schedulerName serviceAccount subdomain terminationGracePeriodSeconds tolerations topologySpreadConstraints"""
OF_CONTAINER = """name image command args env envFrom workingDir volumeMounts securityContext readinessProbe livenessProbe
    imagePullPolicy ports resources terminationMessagePath terminationMessagePolicy"""
# The annotation with which a scene ends the machine of a pod.
DEAD = "example.org/dead"
TICK, BACK_OFF, PROJECTION_INTERVAL = 0.1, 2, 2


class Waiting(Exception):
    """Why a container cannot start: the reason, and the message."""


def expect_known(item: Any, fields: str) -> None:
    if unknown := set(item) - set(fields.split()):
        raise NotImplementedError(f"the stand-in for the kubelet does not know {unknown}")


class Pod:
    """`number` gives the pod an address that no other one has had."""

    def __init__(self, api: Api, scratch: pathlib.Path, item: Any, number: int):
        self.api, self.scratch, self.item, self.spec, self.number = api, scratch, item, item["spec"], number
        self.name, self.namespace, self.uid = (item["metadata"][key] for key in ("name", "namespace", "uid"))
        self.address, self.directory = f"10.197.{number // 250}.{number % 250 + 2}", scratch / "pods" / self.uid
        self.is_deleted, self.has_ended, self.killed_at = threading.Event(), threading.Event(), float("inf")
        self.phase, self.projected, self.told, self.is_dead = "Pending", dict[str, dict[str, bytes]](), "", False
        self.containers = {it["name"]: it for it in [*self.spec.get("initContainers", []), *self.spec["containers"]]}
        waiting = {"ready": False, "restartCount": 0, "imageID": "", "state": {"waiting": {"reason": "PodInitializing"}}}
        self.states = {name: {"name": name, "image": it["image"], **waiting} for name, it in self.containers.items()}

    def path(self, kind: str, name: str) -> str:
        return f"/api/v1/namespaces/{self.namespace}/{kind}/{name}"

    def delete(self, grace: float) -> None:
        self.killed_at = min(self.killed_at, time.monotonic() + grace)
        self.is_deleted.set()

    def die(self) -> None:
        """As with its machine: the process ends, and the control plane hears nothing of the pod any more."""
        self.is_dead = True
        self.delete(0)

    def run(self) -> None:
        expect_known(self.spec, OF_POD)
        # Containers run one after the other.
        (_,) = self.spec["containers"]
        self.directory.mkdir(parents=True)
        with contextlib.closing(Place(self.name)) as self.place:
            link = f"ip link add pod{self.number} type veth peer name ethernet netns {self.place.holder.pid}"
            processes.run(["sh", "-ec", f"{link}; ip link set pod{self.number} master pods up"])
            processes.run(["bridge", "link", "set", "dev", f"pod{self.number}", "hairpin", "on"])
            self.place.run(f"ip address add {self.address}/16 dev ethernet; ip link set ethernet up")
            self.place.run(f"ip route add {SERVICES} via {ADDRESS}")
            succeeded = all(map(self.keep_running, self.containers.values()))
        self.phase = "Succeeded" if succeeded else "Failed"
        self.has_ended.set()
        self.report()
        self.is_deleted.wait()
        if not self.is_dead:
            self.api.send("DELETE", self.path("pods", self.name), {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def keep_running(self, container: Any) -> bool:
        """Runs a container as the restart policy says; returns whether it has succeeded."""
        expect_known(container, OF_CONTAINER)
        state, is_last = self.states[container["name"]], container in self.spec["containers"]
        while not self.is_deleted.is_set():
            try:
                code = self.run_once(container, state)
                ended = {"terminated": {"exitCode": code, "message": self.log(container["name"])[-2048:] if code else ""}}
                state |= {"ready": False, "state": ended}
                if self.spec["restartPolicy"] == "Never" or self.is_deleted.is_set() or (code == 0 and not is_last):
                    return code == 0
                state |= {"lastState": ended, "restartCount": state["restartCount"] + 1}
                raise Waiting("CrashLoopBackOff", "back-off restarting failed container")
            except Waiting as waiting:
                state["state"] = {"waiting": dict(zip(("reason", "message"), waiting.args))}
            self.report()
            self.is_deleted.wait(BACK_OFF)
        return False

    def run_once(self, container: Any, state: Any) -> int:
        bundle, runc = self.directory / container["name"], ["runc", "--root", self.scratch / "runc"]
        bundle.mkdir(exist_ok=True)
        (bundle / "config.json").write_text(json.dumps(self.specification(container)))
        with open(bundle / "log", "wb") as log:
            command = [*runc, "run", "--bundle", bundle, "--pid-file", bundle / "pid", self.uid]
            process = processes.start(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        state["state"], is_stopping, failures = {"running": {}}, False, {"readinessProbe": 0, "livenessProbe": 0}
        self.phase = "Running" if container in self.spec["containers"] else "Pending"
        due = {"volumes": 0.0, **dict.fromkeys(failures, time.monotonic() + 0.5)}
        while process.poll() is None:
            now = time.monotonic()
            for kind in (kind for kind in failures if kind in container and now > due[kind]):
                due[kind] = now + container[kind]["periodSeconds"]
                failures[kind] = 0 if self.probe(container[kind]) else failures[kind] + 1
                if kind == "readinessProbe" and failures[kind] in (0, container[kind]["failureThreshold"]):
                    state["ready"] = failures[kind] == 0
            is_dead = "livenessProbe" in container and failures["livenessProbe"] >= container["livenessProbe"]["failureThreshold"]
            if now > self.killed_at or is_dead:
                processes.finish([*runc, "kill", self.uid, "KILL"])
            elif self.is_deleted.is_set() and not is_stopping:
                process.send_signal(signal.SIGTERM)
                is_stopping = True
            elif now > due["volumes"]:
                due["volumes"] = now + PROJECTION_INTERVAL
                with contextlib.suppress(Waiting):
                    [self.volume(it) for it in self.spec["volumes"] if "secret" in it]
            self.report()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(TICK)
        processes.forget(process)
        return int(process.returncode)

    def probe(self, probe: Any) -> bool:
        """As the kubelet, it checks no certificate."""
        try:
            if "tcpSocket" in probe:
                socket.create_connection((self.address, probe["tcpSocket"]["port"]), probe["timeoutSeconds"]).close()
                return True
            page, tls = probe["httpGet"], ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
            opener.open(f"{page['scheme']}://{self.address}:{page['port']}{page['path']}", None, probe["timeoutSeconds"]).close()
            return True
        except OSError:
            return False

    def report(self) -> None:
        states = lambda kind: [self.states[it["name"]] for it in self.spec.get(kind, [])]
        ready = str(states("containers")[0]["ready"])
        status = {"phase": self.phase, "podIP": self.address, "podIPs": [{"ip": self.address}], "hostIP": ADDRESS}
        status |= {"containerStatuses": states("containers"), "initContainerStatuses": states("initContainers")}
        if json.dumps(status) != self.told and not self.is_dead:
            self.told, now = json.dumps(status), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            conditions = [{"type": "Ready", "status": ready, "lastTransitionTime": now}]
            found = self.api.send("GET", self.path("pods", self.name))
            if found is not None and found["metadata"]["uid"] == self.uid:
                conditions += [it for it in found["status"].get("conditions", []) if it["type"] != "Ready"]
                self.api.send("PATCH", self.path("pods", f"{self.name}/status"), {"status": status | {"conditions": conditions}})

    def log(self, container: str) -> str:
        path = self.directory / container / "log"
        return path.read_text(errors="replace") if path.exists() else ""

    def specification(self, container: Any) -> Any:
        image = self.scratch / "images" / container["image"]
        if not image.exists():
            raise Waiting("ImagePullBackOff", f'Back-off pulling image "{container["image"]}"')
        config = json.loads((image / "config.json").read_text())
        context = self.spec["securityContext"] | container.get("securityContext", {})
        own = self.variables(container)
        words = [*container.get("command", config["Entrypoint"]), *container["args"]]
        given = {"KUBERNETES_SERVICE_HOST": ADDRESS, "KUBERNETES_SERVICE_PORT": str(PORT), **own}
        variables = dict(it.split("=", 1) for it in config["Env"]) | given
        user = {"uid": context["runAsUser"], "gid": context.get("runAsGroup", 0), "additionalGids": [context["fsGroup"]]}
        process: dict[str, Any] = {
            "user": user,
            "args": [expanded(word, own) for word in words],
            "env": list(map("=".join, variables.items())),
        }
        process |= {"cwd": container.get("workingDir", "/"), "noNewPrivileges": True}
        volumes = {it["name"]: it for it in self.spec["volumes"]}
        mounts: list[Any] = [{"destination": path, "type": kind} for path, kind in (("/proc", "proc"), ("/dev", "tmpfs"))]
        bound = [(f"/etc/{name}", self.scratch / name, True) for name in ("hosts", "resolv.conf")]
        for mount in container["volumeMounts"]:
            expect_known(mount, "name mountPath readOnly")
            bound.append((mount["mountPath"], self.volume(volumes[mount["name"]]), mount.get("readOnly", False)))
        for path, source, is_read_only in bound:
            mounts.append({"destination": path, "source": str(source), "options": ["rbind", "ro" if is_read_only else "rw"]})
        spaces = [{"type": "network", "path": f"/proc/{self.place.holder.pid}/ns/net"}]
        spaces += [{"type": kind} for kind in ("pid", "ipc", "uts", "mount")]
        root = {"path": str((image / "root").resolve()), "readonly": True}
        rest = {"hostname": self.name, "mounts": mounts, "linux": {"namespaces": spaces}}
        return {"ociVersion": "1.0.2", "root": root, "process": process, **rest}

    def variables(self, container: Any) -> dict[str, str]:
        found: dict[str, str] = {}
        for source in container.get("envFrom", []):
            found |= {key: value.decode() for key, value in self.data("secrets", source["secretRef"]["name"]).items()}
        for variable in container.get("env", []):
            ((kind, source),) = variable.get("valueFrom", {"value": variable.get("value", "")}).items()
            if kind in ("value", "fieldRef"):
                found[variable["name"]] = expanded(source, found) if kind == "value" else self.field(source)
            else:
                data = self.data({"secretKeyRef": "secrets", "configMapKeyRef": "configmaps"}[kind], source["name"])
                found[variable["name"]] = data[source["key"]].decode()
        return found

    def field(self, reference: Any) -> str:
        value: Any = self.item | {"status": {"hostIP": ADDRESS, "podIP": self.address}}
        for key, quoted in re.findall(r"(\w+)|\['(.*)'\]", reference["fieldPath"]):
            value = value[key or quoted]
        return str(value)

    def data(self, kind: str, name: str) -> dict[str, bytes]:
        if (found := self.api.send("GET", self.path(kind, name))) is None:
            raise Waiting("CreateContainerConfigError", f'{kind} "{name}" not found')
        return {key: base64.b64decode(value) if kind == "secrets" else value.encode() for key, value in found["data"].items()}

    def volume(self, volume: Any) -> pathlib.Path:
        ((kind, source),) = (it for it in volume.items() if it[0] != "name")
        directory = self.directory / "volumes" / volume["name"]
        if kind == "persistentVolumeClaim":
            claim = self.api.send("GET", self.path("persistentvolumeclaims", source["claimName"]))
            directory = self.scratch / "volumes" / claim["metadata"]["uid"]
            (directory / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
        directory.mkdir(parents=True, exist_ok=True)
        if kind in ("persistentVolumeClaim", "emptyDir"):
            os.chown(directory, 0, self.spec["securityContext"]["fsGroup"])
            directory.chmod(0o2775)
        elif (files := self.files(kind, source)) != self.projected.get(volume["name"]):
            self.projected[volume["name"]] = files
            swap(directory, files)
        return directory

    def files(self, kind: str, source: Any) -> dict[str, bytes]:
        if kind == "projected":
            return {name: content for it in source["sources"] for name, content in self.files(*next(iter(it.items()))).items()}
        if kind == "downwardAPI":
            return {it["path"]: self.field(it["fieldRef"]).encode() for it in source["items"]}
        if kind == "serviceAccountToken":
            token = self.api.send("POST", self.path("serviceaccounts", f"{self.spec['serviceAccountName']}/token"), {"spec": {}})
            if token is None:
                raise Waiting("ContainerCreating", "its service account does not exist")
            return {source["path"]: token["status"]["token"].encode()}
        data = self.data({"secret": "secrets", "configMap": "configmaps"}[kind], source.get("secretName") or source["name"])
        return {it["path"]: data[it["key"]] for it in source["items"]} if "items" in source else data


def expanded(text: str, variables: dict[str, str]) -> str:
    return re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), text)


def swap(directory: pathlib.Path, files: dict[str, bytes]) -> None:
    """Gives a volume other files as the kubelet does: all at once, by the change of one link."""
    version = directory / f"..{time.monotonic_ns()}"
    version.mkdir()
    for name, content in files.items():
        (version / name).write_bytes(content)
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    (directory / "..new").symlink_to(version.name)
    (directory / "..new").rename(directory / "..data")
