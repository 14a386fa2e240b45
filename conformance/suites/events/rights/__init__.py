"""The cases of the suite `bus-secured`."""
