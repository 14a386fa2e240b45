"""Suites for TLS, logins and ACLs."""
