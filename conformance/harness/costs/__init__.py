"""The measurements of bench.py: CPU time, memory and latency."""
