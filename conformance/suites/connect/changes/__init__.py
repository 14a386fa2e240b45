"""The sources for the changes of databases."""
