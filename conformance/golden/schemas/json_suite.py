"""Prints cases of the JSON Schema Test Suite as crates/logic/schemas/testdata/json-suite.txt has them.

    python3 json_suite.py CHECKOUT [--all]

CHECKOUT is a clone of https://github.com/json-schema-org/JSON-Schema-Test-Suite. With --all, every required case is printed.
Each line is a JSON array: the draft and file, the schema, its references by name, the valid values, the invalid values.
"""

import json
import re
import sys
from pathlib import Path

DRAFTS = {
    "draft2020-12": "https://json-schema.org/draft/2020-12/schema",
    "draft2019-09": "https://json-schema.org/draft/2019-09/schema",
    "draft7": "http://json-schema.org/draft-07/schema#",
    "draft6": "http://json-schema.org/draft-06/schema#",
    "draft4": "http://json-schema.org/draft-04/schema#",
}

# The files of earlier drafts whose keywords have changed since.
CHANGED = re.compile(r"draft2019-09/recursiveRef|draft7/(ref|dependencies|additionalItems)|draft4/m..imum")


def references(remotes: Path, draft: str, schema: object) -> dict[str, object]:
    """The remote files whose names occur in the schema or in each other."""
    found: dict[str, object] = {}
    for path in 2 * sorted(remotes.rglob("*.json")):
        name = path.relative_to(remotes).as_posix()
        is_for_draft = name.startswith(draft) or not name.startswith(("draft", "v1"))
        if is_for_draft and path.name in json.dumps([schema, found]):
            found[f"http://localhost:1234/{name}"] = json.loads(path.read_bytes())
    return found


def is_in_sample(name: str, index: int, line: str) -> bool:
    """Leaves out meta-schemas and vocabularies, which Milena does not have, and two of three groups."""
    is_supported = not re.search(r'"\$ref":"https?://json-schema|\$vocabulary', line)
    return is_supported and index % 3 == 0 and (name.startswith("draft2020") or bool(CHANGED.fullmatch(name)))


def main() -> None:
    suite = Path(sys.argv[1])
    print("# From https://github.com/json-schema-org/JSON-Schema-Test-Suite, by conformance/golden/schemas/json_suite.py.")
    for line in (suite / "LICENSE").read_text().splitlines():
        print(f"# {line}".rstrip())
    for draft, address in DRAFTS.items():
        for path in sorted((suite / "tests" / draft).glob("*.json")):
            for index, group in enumerate(json.loads(path.read_bytes())):
                name, schema = f"{draft}/{path.stem}", group["schema"]
                if isinstance(schema, dict):
                    schema = {"$schema": address, **schema}
                values = [[test["data"] for test in group["tests"] if test["valid"] is valid] for valid in (True, False)]
                line = json.dumps([name, schema, references(suite / "remotes", draft, schema), *values], separators=(",", ":"))
                if "--all" in sys.argv or is_in_sample(name, index, line):
                    print(line)


if __name__ == "__main__":
    main()
