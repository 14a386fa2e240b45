"""The parts of the suite `connect-mysql`."""
