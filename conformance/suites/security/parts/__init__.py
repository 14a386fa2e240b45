"""Scenes of the suites for delegation tokens and for groups of users."""
