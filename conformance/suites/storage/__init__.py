"""Suites for data directories, which Milena and Kafka both have to accept."""
