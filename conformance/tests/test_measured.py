"""The tables of the documents are those of measured.toml, and each result has an origin."""

import unittest

import report
from harness import measured

DATA = """
headlines = ["start"]
machines = { small = "a small machine", large = "a large machine" }

[tables.node]
columns = ["work", "Milena", "Kafka", "target"]
runs = [
    { commit = "aaaaaaaa", machine = "small", rows = [["start", "1 s", "2 s", "≤ 3 s"]] },
    { commit = "bbbbbbbb", machine = "large", rows = [["stop", "4 s", "5 s", "none"]] },
]
"""


class Documents(unittest.TestCase):
    tables = measured.tables(report.MEASURED.read_text())

    def test_each_table_equals_its_data(self) -> None:
        for page in report.MEASURED_PAGES:
            with self.subTest(page.name):
                text = page.read_text()
                self.assertEqual(text, report.with_tables(text, self.tables), "run conformance/report.py --measured")

    def test_each_table_stands_once(self) -> None:
        shown = [name for page in report.MEASURED_PAGES for name in report.MARK.findall(page.read_text())]
        self.assertCountEqual(shown, self.tables)

    def test_the_benchmarks_have_no_table_that_is_written_by_hand(self) -> None:
        prose = report.with_tables(report.BENCHMARKS.read_text(), dict.fromkeys(self.tables, []))
        self.assertEqual([line for line in prose.splitlines() if line.startswith("|")], [])


class Tables(unittest.TestCase):
    def test_rows_of_several_runs_name_their_origins(self) -> None:
        expected = [
            "| work | Milena | Kafka | target | commit |",
            "|---|---:|---:|---|---|",
            "| start | 1 s | 2 s | ≤ 3 s | `aaaaaaaa` |",
            "| stop | 4 s | 5 s | none | `bbbbbbbb` |",
            "",
            "*As of `aaaaaaaa` on a small machine; `bbbbbbbb` on a large machine.*",
        ]
        self.assertEqual(measured.tables(DATA)["node"], expected)

    def test_a_headline_has_the_figures_and_the_origin_of_its_row(self) -> None:
        expected = ["| start | 1 s | 2 s |", "", "*As of `aaaaaaaa` on a small machine.*"]
        self.assertEqual(measured.tables(DATA)[measured.HEADLINES][2:], expected)

    def test_only_the_text_between_the_marks_is_replaced(self) -> None:
        page = "before\n<!-- node: written by conformance/report.py -->\n\n{}\n\n<!-- end of node -->\nafter\n"
        self.assertEqual(report.with_tables(page.format("old"), {"node": ["new"]}), page.format("new"))

    def test_an_incomplete_result_is_refused(self) -> None:
        for right, wrong, message in [
            ('commit = "aaaaaaaa",', "", "needs a commit"),
            ('machine = "small"', 'machine = "other"', "needs one of the machines"),
            (', "none"', "", "needs 4 cells"),
            ('["start"]', '["pause"]', "has 0"),
            ('"stop"', '"start"', "has 2"),
        ]:
            with self.subTest(message), self.assertRaisesRegex(ValueError, message):
                measured.tables(DATA.replace(right, wrong))
