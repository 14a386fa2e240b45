"""A stand-in for DNS and kube-proxy: one hosts file, and rules of nftables in the network of the suite."""

import os
import pathlib
import threading
from typing import Any

from harness import processes
from harness.kubernetes.api import ADDRESS, SERVICES, Api

# An annotation of a Service, by which external-dns would give it a name.
PUBLIC_NAME = "external-dns.alpha.kubernetes.io/hostname"
# Answers have to come back through the rules, and a Service without pods refuses connections.
TABLE = f"""table ip services {{
    chain pods {{
        RULES
    }}
    chain entering {{ type nat hook prerouting priority -100; jump pods; }}
    chain own {{ type nat hook output priority -100; jump pods; }}
    chain leaving {{ type nat hook postrouting priority 100; ct status dnat masquerade; }}
    chain forwarded {{ type filter hook forward priority 0; ip daddr {SERVICES} meta l4proto tcp reject with tcp reset; }}
    chain sent {{ type filter hook output priority 0; ip daddr {SERVICES} meta l4proto tcp reject with tcp reset; }}
}}"""


class Services:
    def __init__(self, api: Api, hosts: pathlib.Path):
        self.api, self.hosts, self.changed = api, hosts, threading.Event()
        self.services: dict[str, Any] = {}
        self.slices: dict[str, Any] = {}

    def follow(self, path: str, known: dict[str, Any]) -> None:
        for exists, item in self.api.watch(path):
            known.update({item["metadata"]["uid"]: item}) if exists else known.pop(item["metadata"]["uid"])
            self.changed.set()

    def serve(self) -> None:
        while self.changed.wait():
            self.changed.clear()
            lines, rules, slices = ["127.0.0.1 localhost"], [], list(self.slices.values())
            for service in list(self.services.values()):
                uid = service["metadata"]["uid"]
                own = [it for it in slices if any(owner["uid"] == uid for owner in it["metadata"].get("ownerReferences", []))]
                ready = [it for each in own for it in each.get("endpoints") or [] if it["conditions"]["ready"]]
                lines += names(service, ready)
                rules += routes(service["spec"], [it["addresses"][0] for it in ready])
            table = TABLE.replace("RULES", "\n".join(rules))
            processes.run(["nft", "--file", "-"], f"add table ip services; delete table ip services\n{table}\n".encode())
            # In place and in one write, because pods have mounted the file, and read it at any time.
            with open(self.hosts, "r+b", buffering=0) as hosts:
                hosts.write("\n".join([*lines, ""]).encode().ljust(os.fstat(hosts.fileno()).st_size, b"\n"))


def names(service: Any, ready: list[Any]) -> list[str]:
    """The lines of the hosts file."""
    name, namespace, address = service["metadata"]["name"], service["metadata"]["namespace"], service["spec"]["clusterIP"]
    both = lambda short: f"{short}.{namespace}.svc.cluster.local {short}"
    if address != "None":
        return [f"{address} {both(name)} {service['metadata'].get('annotations', {}).get(PUBLIC_NAME, '')}"]
    own = lambda endpoint: both(f"{endpoint['hostname']}.{name}") if "hostname" in endpoint else ""
    return [f"{it['addresses'][0]} {own(it)} {both(name)}" for it in ready]


def routes(spec: Any, pods: list[str]) -> list[str]:
    """The rules that lead the address and the node ports of a Service to its pods."""
    rules = []
    for port in spec["ports"] if pods and spec["clusterIP"] != "None" else []:
        targets = ", ".join(f"{at} : {pod} . {port['targetPort']}" for at, pod in enumerate(pods))
        for address, number in ((spec["clusterIP"], port["port"]), (ADDRESS, port.get("nodePort"))):
            choice = f"numgen random mod {len(pods)} map {{ {targets} }}"
            rules += [f"ip daddr {address} tcp dport {number} dnat ip addr . port to {choice}"] if number else []
    return rules
