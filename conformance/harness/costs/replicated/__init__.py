"""The comparison that people make: three nodes, three replicas, acks=all, and records of 1 KB in many partitions."""
