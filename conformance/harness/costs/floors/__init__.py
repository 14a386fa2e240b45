"""Bare loops in C: the least that a broker has to do, as a measure for the brokers."""
