//! Which errors the admin client retries.

use std::collections::BTreeMap;

use crate::broker::Broker;
use milena_client::admin::acls::AclFilter;
use milena_client::admin::{Admin, ConfigResource, Effect, ResourceType, ScramAlteration, ScramMechanism};
use milena_client::{ClientConfig, ClientError, NetworkClient};
use types::ErrorCode;

async fn assert_retried<T>(
    broker: &Broker,
    name: &str,
    change: impl Future<Output = Result<T, ClientError>>,
) {
    broker.state().on_change = [ErrorCode::NotController, ErrorCode::None].into();
    assert_eq!(change.await.err(), None, "{name}");
    assert!(broker.state().on_change.is_empty(), "{name} was sent only once");
}

#[tokio::test]
async fn changes_are_sent_again_after_not_controller() {
    let broker = Broker::start().await;
    let admin = Admin::new(NetworkClient::new(ClientConfig::new(vec![broker.address.clone()], "test")));
    let configs = BTreeMap::from([(ConfigResource::new(ResourceType::Topic, "t"), Vec::new())]);
    let deletion = ScramAlteration { mechanism: ScramMechanism::Sha256, password: None };
    let users = BTreeMap::from([("alice".to_owned(), vec![deletion])]);
    assert_retried(&broker, "configs", admin.incremental_alter_configs(&configs, Effect::Apply)).await;
    assert_retried(&broker, "new topics", admin.create_topics(&[], Effect::Apply)).await;
    assert_retried(&broker, "partitions", admin.create_partitions(&BTreeMap::new(), Effect::Apply)).await;
    assert_retried(&broker, "deleted topics", admin.delete_topics(&[])).await;
    assert_retried(&broker, "new ACLs", admin.create_acls(&[])).await;
    assert_retried(&broker, "deleted ACLs", admin.delete_acls(&AclFilter::EVERY)).await;
    assert_retried(&broker, "quotas", admin.alter_quotas(&BTreeMap::new(), Effect::Apply)).await;
    assert_retried(&broker, "passwords", admin.alter_scram_credentials(&users)).await;
}
