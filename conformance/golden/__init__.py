"""Programs that create the test data of `cargo test` with Apache Kafka; `cargo xtask golden` runs them."""
