"""Every suite runs somewhere."""

import pathlib
import re
import unittest

import suites
from harness.nodes import brokers
from suites import selections

FOLDER = pathlib.Path(suites.__file__).parent


def workflow(name):
    return (brokers.ROOT / ".github/workflows" / name).read_text()


class Selections(unittest.TestCase):
    def test_the_nightly_workflow_runs_each_suite_once(self):
        nightly = workflow("nightly.yml")
        count = re.search(r"run.py --part \$\{\{ matrix.part }}/(\d+)", nightly)[1]
        numbers = re.search(r"part: \[(.*)]", nightly)[1].split(", ")
        self.assertCountEqual([name for it in numbers for name in selections.part(f"{it}/{count}")], set(selections.SUITES))

    def test_each_module_with_cases_is_a_suite_or_a_part_of_one(self):
        of_suites = "".join(suites.file_of(name).read_text() for name in selections.SUITES)
        imported = re.findall(r"\w+", " ".join(re.findall(r"(?m)^from suites\.\w+ import (.*)", of_suites)))
        modules = [file.stem for file in FOLDER.glob("*/*.py") if "\ndef run(" in file.read_text()]
        self.assertEqual([name for name in modules if name not in selections.SUITES and name not in imported], [])

    def test_the_selection_has_every_area(self):
        areas = lambda names: {suites.file_of(name).parent.name for name in names}
        self.assertEqual(areas(selections.EVERY_AREA), areas(selections.SUITES))

    def test_a_release_is_published_only_after_the_selection(self):
        before, publishing = workflow("release.yml").split("\n  test:\n")[1].split("\n  publish:\n")
        self.assertIn("run.py --selection", before)
        self.assertIn("needs: [test, test-packages, macos]", publishing)
