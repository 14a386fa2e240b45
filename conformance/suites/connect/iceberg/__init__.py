"""The parts of the suite connect-iceberg."""
