"""Faults of processes, networks, disks and object stores, the load during them, and the checkers of the outcome."""
