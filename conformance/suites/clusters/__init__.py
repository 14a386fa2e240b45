"""Suites for quorums, roles, moves of replicas, migrations and upgrades."""
