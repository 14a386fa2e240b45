"""Turns measured.toml into the tables of the documents. The header of that file describes its format."""

import dataclasses
import re
import tomllib

# The name of README's table, which repeats rows of the others.
HEADLINES = "figures"
FIGURE = re.compile(r"\**\d.{0,20}")


@dataclasses.dataclass(frozen=True)
class Row:
    """One result, and where it comes from."""

    cells: list[str]
    commit: str
    machine: str


def tables(text: str) -> dict[str, list[str]]:
    """The lines of each table in Markdown, by its name. Raises ValueError if a result is incomplete."""
    data = tomllib.loads(text)
    written = {}
    compared = []
    for name, table in data["tables"].items():
        rows = [row for run in table["runs"] for row in rows_of(name, run, len(table["columns"]), data["machines"])]
        written[name] = with_origins(table["columns"], rows)
        if table["columns"][1:3] == ["Milena", "Kafka"]:
            compared += rows
    chosen = [headline(title, compared) for title in data["headlines"]]
    written[HEADLINES] = [*markdown(["measured", "Milena", "Kafka"], [row.cells[:3] for row in chosen]), "", origins(chosen)]
    return written


def rows_of(name: str, run: dict, width: int, machines: dict[str, str]) -> list[Row]:
    if not re.fullmatch("[0-9a-f]{8}", run.get("commit", "")):
        raise ValueError(f"a run of {name} needs a commit of 8 digits")
    if run.get("machine") not in machines:
        raise ValueError(f"a run of {name} needs one of the machines {', '.join(machines)}")
    if any(len(cells) != width for cells in run["rows"]):
        raise ValueError(f"each row of {name} needs {width} cells")
    return [Row(cells, run["commit"], machines[run["machine"]]) for cells in run["rows"]]


def headline(title: str, rows: list[Row]) -> Row:
    found = [row for row in rows if row.cells[0] == title]
    if len(found) != 1:
        raise ValueError(f"the headline {title!r} needs one row that compares Milena with Kafka, and has {len(found)}")
    return found[0]


def with_origins(columns: list[str], rows: list[Row]) -> list[str]:
    """A table and its origins. Rows name their commit only if the table has several."""
    if len({row.commit for row in rows}) == 1:
        lines = markdown(columns, [row.cells for row in rows])
    else:
        lines = markdown([*columns, "commit"], [[*row.cells, f"`{row.commit}`"] for row in rows])
    return [*lines, "", origins(rows)]


def markdown(columns: list[str], rows: list[list[str]]) -> list[str]:
    """A table whose first column names the rows. The other columns are aligned to the right if they have figures."""
    rules = ["---:" if any(FIGURE.fullmatch(row[at]) for row in rows) else "---" for at in range(1, len(columns))]
    header, *body = (f"| {' | '.join(cells)} |" for cells in [columns, *rows])
    return [header, f"|---|{'|'.join(rules)}|", *body]


def origins(rows: list[Row]) -> str:
    commits: dict[str, list[str]] = {}
    for machine, commit in dict.fromkeys((row.machine, row.commit) for row in rows):
        commits.setdefault(machine, []).append(f"`{commit}`")
    parts = [f"{', '.join(listed)} on {machine}" for machine, listed in commits.items()]
    return f"*As of {'; '.join(parts)}.*"
