"""What topics in an object store cost."""
