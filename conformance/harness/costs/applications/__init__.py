"""What applications and their tests pay: the client library, and clusters for tests."""
