"""The parts of the suite connect-sql."""
