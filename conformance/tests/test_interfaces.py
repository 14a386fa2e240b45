"""How the rows of `bench.py interfaces` are selected, compared and reported."""

import contextlib
import io
import tomllib
import unittest

import report
from harness import checks
from harness.costs.growth import interfaces
from harness.costs.growth.interfaces import Peer, Row, Work

BOTH = ["milena", "oracle"]


def names(asked: str, kinds: list[str] = BOTH) -> list[str]:
    return [row.name for row in interfaces.chosen([asked], kinds)]


def printed(*rows: Row) -> tuple[list[str], list[str]]:
    """The rows of the table, and the names of those that failed."""
    with contextlib.redirect_stdout(io.StringIO()) as output, contextlib.redirect_stderr(io.StringIO()):
        failed = interfaces.report(rows, 10, 1)
    return output.getvalue().splitlines()[3:], failed


class Selection(unittest.TestCase):
    def test_the_start_of_a_name_selects_its_rows(self) -> None:
        self.assertEqual(names("interfaces-sql"), ["interfaces-sql-insert", "interfaces-sql-upsert"])
        self.assertEqual(names("interfaces-job-acls"), ["interfaces-job-acls"])

    def test_java_runs_only_when_it_is_asked_for(self) -> None:
        self.assertEqual([name for name in names("interfaces") if "java" in name], [])
        self.assertIn("avro-java-snapshot", names("avro-java"))
        self.assertEqual(names("avro-java", ["milena"]), [])


class Report(unittest.TestCase):
    linear = Work(lambda _, size: size / 10)

    def test_growth_and_ratio_are_bold_if_they_miss_their_targets(self) -> None:
        square = Row("b", "square", Work(lambda _, size: size * size / 100), Peer("line", self.linear, 2))
        expected = [
            "| `a` | line | 10 | 1.000 s | 10.000 s | 10 |  |  |  |  |",
            "| `b` | square | 10 | 1.000 s | 100.000 s | **100** | line | 10.000 s | **10** | ≤ 2 |",
        ]
        self.assertEqual(printed(Row("a", "line", self.linear), square), (expected, []))

    def test_a_row_that_loses_records_has_no_result_and_stops_no_other(self) -> None:
        losing = Work(lambda _, size: checks.equal(size - 1, size, "the records"))
        lines, failed = printed(Row("a", "losing", losing), Row("b", "line", self.linear))
        self.assertEqual(([line.split("`")[1] for line in lines], failed), (["b"], ["a"]))

    def test_the_recorded_table_has_the_printed_columns(self) -> None:
        self.assertEqual(tomllib.loads(report.MEASURED.read_text())["tables"]["interfaces"]["columns"], interfaces.COLUMNS)
