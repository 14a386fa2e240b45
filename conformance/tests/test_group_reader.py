"""What the checker of a group's records and commits finds."""

import types
import unittest

from harness.checks import Mismatch
from harness.clients.group_reader import GroupReader

# The member joins, and its only partition is assigned to it.
JOINED = [{"assigned": [["t", 0]]}]


def read(*offsets):
    return [{"partition": 0, "offset": offset, "size": 1} for offset in offsets]


def committed(offset):
    return [{"committed": [["t", 0, offset]]}]


class Check(unittest.TestCase):
    def check(self, reports, ends=(5,)):
        reader = GroupReader.__new__(GroupReader)
        reader.name, reader.topic, reader.program = "reader", "t", types.SimpleNamespace(reports=reports)
        reader.check(list(ends))

    def test_records_may_be_read_again_from_the_last_commit(self):
        self.check(JOINED + read(0, 1, 2) + committed(3) + read(3) + JOINED + read(3, 4) + committed(5))

    def test_a_record_that_is_left_out_is_found(self):
        with self.assertRaisesRegex(Mismatch, "skipped poll: reader reads t-0:3 after 1"):
            self.check(JOINED + read(0, 1, 3, 4))

    def test_an_offset_that_falls_back_is_found(self):
        with self.assertRaisesRegex(Mismatch, "nonmonotonic poll: reader reads t-0:2 after 2"):
            self.check(JOINED + read(0, 1, 2) + committed(3) + JOINED + read(2, 3, 4))

    def test_an_end_that_is_not_reached_is_found(self):
        with self.assertRaisesRegex(Mismatch, "2 × lost write"):
            self.check(read(0, 1, 2))


if __name__ == "__main__":
    unittest.main()
