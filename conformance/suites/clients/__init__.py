"""Suites for client libraries and the frameworks that use them."""
