"""Cases that the suites for clusters play."""
