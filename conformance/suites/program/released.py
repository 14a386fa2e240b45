"""What the released versions accept still works: programs that use the libraries, the command line, and settings.

Every program is the released one, unchanged but for the place of the libraries. All are built with the libraries of this
checkout, by their paths and by git. Most also run, against a node of the program under test or with nodes of their own.
"""

import scenarios
from harness.checks import case, equal, is_asked_for, true
from harness.clients import released
from harness.clients.libraries import Own
from harness.clients.scenario import Scene
from suites.clients.clients import SETTINGS
from suites.program import released_commands, released_fields

MILENA_ONLY = "tests Milena's released interfaces"

# Of conformance/scenarios, those that are over quickly: together they need every verb of the client program but `copy`.
SCENARIOS = ["codecs and acks", "record fields", "seeks", "administration", "commit and resume", "transactions"]


def run(world):
    for commit in released.COMMITS:
        released_commands.run(commit)
    released_fields.run(world)
    for way in released.WAYS:
        for commit in released.COMMITS:
            programs = released.Programs(commit, way)
            title = f"{commit} by {way}"
            with case(f"{title}: the programs are built with today's libraries"):
                programs.build()
                examples(world, title, programs)
                scenarios_of_clients(world, title, programs)


def examples(world, title: str, programs: released.Programs) -> None:
    """The examples and the programs in the documents."""
    with case(f"{title}: the example orders writes and reads"), world.Node() as node:
        printed = programs.run("client-orders", node.bootstrap)
        true("written to orders-0" in printed, printed)
        true("Some(7)" in printed and 'Some("paid")' in printed, printed)
    if "page" in programs.examples:
        with case(f"{title}: the examples of docs/client.md write, read and commit"), world.Node() as node:
            programs.run("page", node.bootstrap)
            equal(node.end_offsets("bills", 1), [2], "one bill, and the marker of its transaction")
    with case(f"{title}: the example time_to_ready starts nodes"):
        printed = programs.run("embedded-time_to_ready", 3).splitlines()
        equal([line.partition(":")[0] for line in printed], TIMES, "what is measured")
    if "schema_page" in programs.examples:
        with case(f"{title}: the example schema_orders writes and reads"), released_fields.with_registry(world) as (node, url):
            programs.run("schema_page", node.bootstrap, url)
    for name in programs.self_contained:
        page, _, number = name.rpartition("-")
        with case(f"{title}: program {number} of docs/{page}.md ends well"):
            programs.run(name)


TIMES = [f"in {place}, {event}" for place in ("memory", "a directory") for event in ("ready", "first answer", "stopped")]


class Released(Own):
    """The released client program."""

    def __init__(self, programs: released.Programs):
        super().__init__("milena", programs.commit)
        self.programs = programs

    def build(self):
        """It is built with the examples."""

    def command(self):
        return [self.programs.program]


def scenarios_of_clients(world, title: str, programs: released.Programs) -> None:
    """Today's scenarios for every client, with the released client program."""
    client = Released(programs)
    with world.Node(overrides=SETTINGS) as node:
        for name, scenario, _ in scenarios.ALL:
            if name in SCENARIOS and is_asked_for(f"{title}: {name}"):
                with case(f"{title}: {name}"):
                    scene = Scene(world, node, client, name)
                    try:
                        scenario(scene)
                    finally:
                        scene.close()
