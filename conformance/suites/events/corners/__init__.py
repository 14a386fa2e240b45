"""The cases of the suite `bus-corners`."""
