"""The parts of the suite `connect-kit`: the rules, and an adapter for each class of connectors."""
