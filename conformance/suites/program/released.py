"""What the manual of the last release shows still works: programs that use the libraries, the command line, and settings.

Every program is the released one, unchanged but for the place of the libraries. All are built with the libraries of this
checkout, by their paths and by git. Most also run, against a node of the program under test or with nodes of their own.
"""

from harness.checks import case, equal
from harness.clients import released
from suites.program import released_commands, released_fields

MILENA_ONLY = "tests Milena's released interfaces"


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


def examples(world, title: str, programs: released.Programs) -> None:
    """The examples and the programs in the documents."""
    with case(f"{title}: the examples of docs/client.md write, read and commit"), world.Node() as node:
        programs.run("page", node.bootstrap)
        equal(node.end_offsets("bills", 1), [2], "one bill, and the marker of its transaction")
    with case(f"{title}: the example schema_orders writes and reads"), released_fields.with_registry(world) as (node, url):
        programs.run("schema_page", node.bootstrap, url)
    for name in programs.self_contained:
        page, _, number = name.rpartition("-")
        with case(f"{title}: program {number} of docs/{page}.md ends well"):
            programs.run(name)
