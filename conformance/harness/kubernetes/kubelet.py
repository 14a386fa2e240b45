"""A stand-in for what surrounds pods: the kubelet, a driver of volumes, and DNS. It runs until its standard input ends.

A real kubelet changes kernel settings and control groups of the whole machine. This one changes only the network of the suite.
Names are in one hosts file: that of a Service leads to its ready pods, as if they were behind its address.
"""

import http.server
import os
import pathlib
import ssl
import sys
import threading
import traceback
from collections.abc import Callable
from typing import Any

from harness.kubernetes.api import ADDRESS, KUBELET_PORT, Api
from harness.kubernetes.pods import Pod

# An annotation of a Service, by which external-dns would give it a name.
PUBLIC_NAME = "external-dns.alpha.kubernetes.io/hostname"


class Kubelet:
    def __init__(self, scratch: pathlib.Path):
        self.scratch, self.api = scratch, Api(scratch)
        self.pods: dict[str, Pod] = {}

    def run_pods(self) -> None:
        for exists, item in self.api.watch("/api/v1/pods"):
            uid = item["metadata"]["uid"]
            if uid not in self.pods and exists and item["spec"].get("nodeName"):
                self.pods[uid] = Pod(self.api, self.scratch, item, len(self.pods) + 2)
                start(self.pods[uid].run)
            if uid in self.pods and (not exists or item["metadata"].get("deletionTimestamp")):
                self.pods[uid].delete(item["metadata"].get("deletionGracePeriodSeconds", 0) if exists else 0)

    def provide_volumes(self) -> None:
        for exists, claim in self.api.watch("/api/v1/persistentvolumeclaims"):
            spec, named = claim["spec"], {key: claim["metadata"][key] for key in ("name", "namespace", "uid")}
            if exists and not spec.get("volumeName"):
                volume = {key: spec[key] for key in ("accessModes", "storageClassName")}
                volume |= {"capacity": spec["resources"]["requests"], "claimRef": named}
                volume |= {"csi": {"driver": "directories.example.org", "volumeHandle": named["uid"]}}
                self.api.send("POST", "/api/v1/persistentvolumes", {"metadata": {"name": named["uid"]}, "spec": volume})

    def write_names(self) -> None:
        lines: dict[str, list[str]] = {}
        for exists, item in self.api.watch("/apis/discovery.k8s.io/v1/endpointslices"):
            lines[item["metadata"]["uid"]] = self.names_of(item) if exists else []
            text = "".join(["127.0.0.1 localhost\n", *(line for some in lines.values() for line in some)])
            # In place and in one write, because pods have mounted the file, and read it at any time.
            with open(self.scratch / "hosts", "r+b", buffering=0) as hosts:
                hosts.write(text.encode().ljust(os.fstat(hosts.fileno()).st_size, b"\n"))

    def names_of(self, item: Any) -> list[str]:
        namespace, name = item["metadata"]["namespace"], item["metadata"]["labels"]["kubernetes.io/service-name"]
        service = self.api.send("GET", f"/api/v1/namespaces/{namespace}/services/{name}") or {"metadata": {}}
        lines = []
        for endpoint in item.get("endpoints") or []:
            short = [name, *([f"{endpoint['hostname']}.{name}"] if "hostname" in endpoint else [])]
            names = [*(f"{it}.{namespace}.svc.cluster.local" for it in short), *short]
            names.append(service["metadata"].get("annotations", {}).get(PUBLIC_NAME, ""))
            if endpoint["conditions"]["ready"]:
                lines.append(f"{endpoint['addresses'][0]} {' '.join(names)}\n")
        return lines

    def serve_logs(self) -> None:
        pods = self.pods

        class Logs(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                _, _, namespace, name, container = self.path.partition("?")[0].split("/")
                pod = [it for it in list(pods.values()) if (it.namespace, it.name) == (namespace, name)][-1]
                self.send_response(200)
                self.end_headers()
                self.wfile.write(pod.log(container).encode())

        server, tls = http.server.ThreadingHTTPServer((ADDRESS, KUBELET_PORT), Logs), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.scratch / "server.crt", self.scratch / "server.key")
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.serve_forever()


def start(work: Callable[[], None]) -> None:
    """A failure of any thread ends the stand-in, so that no scene passes without it."""

    def guarded() -> None:
        try:
            work()
        except Exception:
            traceback.print_exc()
            ended.set()

    threading.Thread(target=guarded, daemon=True).start()


ended = threading.Event()

if __name__ == "__main__":
    kubelet = Kubelet(pathlib.Path(sys.argv[1]))
    for part in (kubelet.run_pods, kubelet.provide_volumes, kubelet.write_names, kubelet.serve_logs):
        start(part)
    start(lambda: ended.set() if not os.read(0, 1) else None)
    try:
        ended.wait()
    finally:
        for pod in list(kubelet.pods.values()):
            pod.delete(0)
        for pod in list(kubelet.pods.values()):
            pod.has_ended.wait(10)
