"""The cases of the suite `bus-webhooks`."""
