"""Client programs, applications and a browser that work with nodes, and the data that they send."""
