"""Which second copies of a record count as librdkafka's own."""

import unittest

from harness.faults.written_again import Written, copies


def log(*records):
    """Pairs of number and producer epoch, as they are in partition 3."""
    return [Written(3, offset, number, epoch) for offset, (number, epoch) in enumerate(records)]


class Copies(unittest.TestCase):
    def test_a_copy_in_a_newer_epoch_is_librdkafkas(self):
        self.assertEqual(copies(log((7, 0), (8, 0), (7, 1), (8, 1), (9, 1))), {(3, 2), (3, 3)})

    def test_a_copy_in_the_same_epoch_is_the_brokers(self):
        self.assertEqual(copies(log((7, 0), (7, 0))), set())
        self.assertEqual(copies(log((7, 0), (7, 1), (7, 1))), {(3, 1)})

    def test_another_partition_is_another_record(self):
        self.assertEqual(copies([Written(0, 0, 7, 0), Written(1, 0, 7, 1)]), set())


if __name__ == "__main__":
    unittest.main()
