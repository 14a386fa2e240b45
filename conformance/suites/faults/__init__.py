"""Suites in which processes, networks and disks fail under load."""
