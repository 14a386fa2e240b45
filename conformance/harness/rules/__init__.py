"""Events and rules: generated patterns with their judges, a client of the event bus, and listeners for its webhooks."""
