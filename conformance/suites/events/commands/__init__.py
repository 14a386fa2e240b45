"""The parts of the suite `bus-commands`."""
