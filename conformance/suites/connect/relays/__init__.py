"""The parts of the suites `connect-mqtt` and `connect-plug-ins`, which have both a source and a sink."""
