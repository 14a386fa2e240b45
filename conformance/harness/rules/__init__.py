"""Event patterns: generated cases, and the two programs that judge them."""
