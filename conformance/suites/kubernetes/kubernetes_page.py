"""The examples of docs/kubernetes.md for the chart. It needs root, runc, and `cargo xtask dist`."""

from harness.checks import case
from harness.kubernetes import examples
from harness.kubernetes.releases import kubernetes, namespace

MILENA_ONLY = "tests Milena's chart"


def run(world):
    with kubernetes() as plane, namespace(plane, "page"):
        with case("the example installs"):
            examples.follow("kubernetes-install", plane)
        with case("a pod connects"):
            examples.follow("kubernetes-connect", plane)
        with case("an upgrade, and its rollback"):
            examples.follow("kubernetes-upgrade", plane)
        with case("more brokers, and fewer"):
            examples.follow("kubernetes-scale", plane)
