"""A stand-in for what surrounds pods: the kubelet, a driver of volumes, and Services. It runs until its standard input ends.

A real kubelet changes kernel settings and control groups of the whole machine. This one changes only the network of the suite.
"""

import http.server
import os
import pathlib
import ssl
import sys
import threading
import traceback
from collections.abc import Callable

from harness.kubernetes.api import ADDRESS, KUBELET_PORT, Api
from harness.kubernetes.pods import DEAD, Pod
from harness.kubernetes.services import Services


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
            if uid in self.pods and DEAD in item["metadata"].get("annotations", {}):
                self.pods[uid].die()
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
    services = Services(kubelet.api, kubelet.scratch / "hosts")
    for part in (kubelet.run_pods, kubelet.provide_volumes, kubelet.serve_logs, services.serve):
        start(part)
    start(lambda: services.follow("/api/v1/services", services.services))
    start(lambda: services.follow("/apis/discovery.k8s.io/v1/endpointslices", services.slices))
    start(lambda: ended.set() if not os.read(0, 1) else None)
    try:
        ended.wait()
    finally:
        for pod in list(kubelet.pods.values()):
            pod.delete(0)
        for pod in list(kubelet.pods.values()):
            pod.has_ended.wait(10)
