"""The cases of the suite `bus-routing`."""
