"""A Kafka-compatible cluster for tests, which starts in milliseconds and fails on command."""

from milena._cluster import Milena, Partition, Record
from milena._process import MilenaError
from milena._rules import Requests, Rule

__all__ = ["Milena", "MilenaError", "Partition", "Record", "Requests", "Rule"]
