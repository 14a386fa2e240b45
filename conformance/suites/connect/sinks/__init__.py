"""The parts of the suites `connect-redis` and `connect-search`."""
