"""Generated topologies of Kafka Streams, which Java and Rust interpret. `conformance/topologies/README.md` has the format."""
