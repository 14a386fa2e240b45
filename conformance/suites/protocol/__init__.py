"""Suites that send the same requests to Milena and to Kafka, and compare the answers."""
