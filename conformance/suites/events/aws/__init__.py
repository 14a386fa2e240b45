"""The parts of the suite `eventbridge`."""
