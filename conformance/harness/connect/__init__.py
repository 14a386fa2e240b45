"""Kafka Connect: workers, their plug-ins, and a client of their REST API."""
