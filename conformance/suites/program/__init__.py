"""Suites for the program, its packages, and the instructions in the manual."""
