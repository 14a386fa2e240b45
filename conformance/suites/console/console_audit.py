"""The console's page of the audit trail in Chromium, and its forms for ACLs about tokens."""

from typing import Any

from harness.checks import equal
from harness.clients.browser import chromium, with_query
from harness.nodes import consoles
from suites.console.parts import changes, hostile, looks, tour

MILENA_ONLY = "tests Milena's console"

SETTINGS = {
    "milena.audit.kinds": "admin,http",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}


def run(world: Any) -> None:
    with (
        consoles.NodeWithConsole(overrides=SETTINGS) as node,
        chromium() as browser,
        consoles.of_node(node).tab(browser, node) as tab,
    ):
        for resource, operation, name in (("user", "create_tokens", "bob"), ("delegation-token", "describe", "some-id")):
            with tab.case(f"an ACL for a {resource} is added, and the trail has the change"):
                tab.open(with_query("/change/add-acl", user="ann", resource=resource, operation=operation, name=name))
                tab.press("Preview")
                equal((changes.confirm(tab), tab.alerts()), (200, []), "status and failures")
                tour.visit(tab, "/acls", f"{resource.upper().replace('-', '_')}.*{name}")
                tour.visit(tab, with_query("/audit", kind="admin", resource=name), "POST /change/add-acl")
        with tab.case("the form filters the events"):
            tab.open("/acls")
            tab.follow("Audit trail")
            tab.fill({"Resource": "bob", "Kinds": "admin", "Since": "1h"})
            tab.press("Find")
            equal([row[5:7] for row in tab.cells()], [["POST /change/add-acl", "bob"]], "requests and resources")
        with tab.case("markup in a name stays text"):
            tab.open(with_query("/group", name=hostile.NAMES["markup"]), None)
            tour.visit(tab, with_query("/audit", resource=hostile.NAMES["markup"]), "GET /group")
            hostile.is_text(tab)
        looks.check(tab, ["/audit?kind=admin"])
