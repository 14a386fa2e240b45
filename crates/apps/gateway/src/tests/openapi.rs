//! The description that is served.

use std::collections::BTreeSet;

use super::described::{name, table};
use super::fixture::Server;

#[tokio::test]
async fn the_served_description_has_exactly_the_routes_of_the_table() {
    let (_node, server) = Server::with_node(&[]).await;
    let served = server.get("/openapi.json").await;
    let (mut described, mut ids) = (BTreeSet::new(), BTreeSet::new());
    for (path, methods) in served["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            described.insert(format!("{} {path}", method.to_uppercase()));
            assert!(ids.insert(operation["operationId"].to_string()), "{operation}");
        }
    }
    assert_eq!(described, table().map(|(_, route)| name(route)).collect());
    for target in served.to_string().split('"').filter_map(|text| text.strip_prefix('#')) {
        assert!(served.pointer(target).is_some(), "{target}");
    }
}
