"""The cases of the suite `bus-faults`."""
