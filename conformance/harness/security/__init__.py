"""Certificates, logins and the settings of protected listeners."""
