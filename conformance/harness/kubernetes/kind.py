"""A cluster of kind in place of the control plane and its stand-ins: .github/workflows/kubernetes.yml sets it up.

The workflow loads the images, and gives this machine routes to pods and Services, and the cluster's DNS.
"""

import os
import pathlib
import shutil
import types
from typing import cast

from harness.faults.networks import Place
from harness.kubernetes.control_plane import ControlPlane

# The kubeconfig of that cluster.
VARIABLE = "MILENA_KIND"


class Kind(ControlPlane):
    def begin(self) -> None:
        self.place = cast(Place, types.SimpleNamespace(within=[]))
        shutil.copy(os.environ[VARIABLE], self.scratch / "kubeconfig")

    def volume(self, pod: str) -> pathlib.Path:
        name = self.get(f"pvc data-{pod}")["spec"]["volumeName"]
        machine, path = self.get(f"pod {pod}")["spec"]["nodeName"], self.get(f"pv {name}")["spec"]["hostPath"]["path"]
        self.run(f"docker cp {machine}:{path} {name}")
        return self.scratch / str(name)
