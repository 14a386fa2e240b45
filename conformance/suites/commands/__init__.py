"""Suites for command-line tools: Kafka's, Milena's, and Milena's versions of Kafka's."""
