"""The examples of docs/kubernetes.md for the chart. It needs root, runc, and `cargo xtask dist`."""

from harness.checks import case
from harness.kubernetes.examples import follow
from harness.kubernetes.releases import kubernetes, namespace

MILENA_ONLY = "tests Milena's chart"


def run(world):
    with kubernetes() as plane, namespace(plane, "page"):
        for step in ("install", "connect", "upgrade", "scale"):
            with case(f"the example to {step}"):
                follow(plane, f"kubernetes-{step}")
