"""The parts of the suite `connect-lake`."""
