"""Suites for applications of Kafka Streams."""
