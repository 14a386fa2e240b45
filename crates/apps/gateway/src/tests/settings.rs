//! The keys of the file.

use client::producer::Acks;

use super::fixture::Server;
use crate::Settings;

#[test]
fn the_most_specific_prefix_wins() {
    let settings =
        Settings::read(&[("producer.acks", "1"), ("acks", "0"), ("client.linger.ms", "7")]).unwrap();
    assert_eq!((settings.producer.acks, settings.producer.linger.as_millis()), (Acks::Leader, 7));
    assert!(settings.consumer.enable_auto_commit && settings.consumer.group_id.is_none());
}

#[test]
fn a_protection_that_does_not_exist_is_never_accepted() {
    for setting in [
        ("rate.limit.enable", "true"),
        ("producer.interceptor.classes", "Audit"),
        ("producer.transactional.id", "x"),
    ] {
        assert!(Settings::read(&[setting]).is_err(), "{setting:?}");
    }
    // The reader of the file refuses unknown keys of this kind.
    for key in ["api.endpoints.blocklist", "producer.security.protocol", "consumer.sasl.jaas.config"] {
        assert!(!Settings::knows(key), "{key}");
    }
}

#[tokio::test]
async fn an_api_that_is_switched_off_has_no_routes() {
    let file = [
        ("api.v3.enable", "false"),
        ("milena.messages.enable", "false"),
        ("advertised.listeners", "https://rest.example/"),
    ];
    let (_node, server) = Server::with_node(&file).await;
    server.play(r#"
        GET /v3/clusters => 404
        GET /topics/t/messages => 404
        GET /openapi.json => 200 {"paths":{"/v3/clusters":null,"/topics":{}}}
        POST /consumers/a%2Fb < {"name":"i"} => 200 {"base_uri":"https://rest.example/consumers/a%2Fb/instances/i"}
    "#).await;
}
