"""The parts of the suite connect-postgres."""
