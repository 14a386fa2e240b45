"""Other servers that nodes and consoles work with."""
