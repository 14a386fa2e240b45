"""Nodes and clusters of Milena and of Apache Kafka, and what they report about themselves."""
