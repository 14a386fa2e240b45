//! Certificates that are renewed while nodes run.

use std::sync::Arc;
use std::time::Duration;

use config::NodeConfig;
use controller_node::{ConfigChange, ConfigOperation, ResourceChanges};
use io::disk::SimulatedDisk;
use metadata::ConfigResource;
use net::client::ConnectionSettings;
use net::tls::ClientAuth;
use tokio::sync::watch;
use tokio::time::timeout;
use types::NodeId;

use crate::Node;
use crate::security::Security;
use crate::security_test::{Certificate, TIMEOUT, open, properties, start, start_on};

const LISTENERS: (&str, &str) = ("listeners", "INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0");

/// The dynamic settings that give the listener this certificate.
fn with_certificate(new: &Certificate) -> ResourceChanges {
    let store = [("ssl.keystore.key", &new.key), ("ssl.keystore.certificate.chain", &new.pem)];
    let changes = store.map(|(key, value)| ConfigChange {
        name: format!("listener.name.inside.{key}"),
        operation: ConfigOperation::Set,
        value: Some(value.clone()),
    });
    ResourceChanges { resource: ConfigResource::broker(NodeId(1)), changes: changes.into() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_listener_has_the_certificate_that_its_dynamic_settings_contain() {
    let (old, new) = (Certificate::new(), Certificate::new());
    let mut served = start("1", &old, &[LISTENERS], None).await;
    let address = served.bootstrap();
    let controller = served.node().and_then(Node::controller).expect("its controller is here").clone();
    let changes = with_certificate(&new);
    let clients = async {
        assert!(open(&address, &new, "node", "lion").await.is_err(), "it still has the old one");
        let outcomes = controller.incremental_alter_configs(vec![changes], false).await.expect("decided");
        assert_eq!(outcomes[0].1, Ok(()));
        while open(&address, &new, "node", "lion").await.is_err() {}
    };
    tokio::select! {
        biased;
        failure = served.failed() => panic!("{failure}"),
        done = timeout(TIMEOUT, clients) => done.expect("it is renewed"),
    }
    served.stop(Duration::ZERO).await.expect("it stops cleanly");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_connection_after_a_start_has_the_dynamic_certificate() {
    let (old, new, disk) = (Certificate::new(), Certificate::new(), SimulatedDisk::default());
    let served = start_on(disk.clone(), "1", &old, &[LISTENERS], None).await;
    let controller = served.node().and_then(Node::controller).expect("its controller is here").clone();
    let outcomes = controller.incremental_alter_configs(vec![with_certificate(&new)], false).await;
    assert_eq!(outcomes.expect("decided")[0].1, Ok(()));
    served.stop(Duration::ZERO).await.expect("it stops cleanly");
    let served = start_on(disk.hand_over(), "1", &old, &[LISTENERS], None).await;
    open(&served.bootstrap(), &new, "node", "lion").await.expect("nobody renews it now");
    served.stop(Duration::ZERO).await.expect("it stops cleanly");
}

/// Apache Kafka stores this setting, which counts from the next start on.
#[tokio::test]
async fn clients_need_the_certificate_that_the_metadata_asks_for() {
    let certificate = Certificate::new();
    let config = |more: &[(&str, &str)]| {
        let properties = properties("1", &certificate, &[&[LISTENERS], more].concat());
        NodeConfig::from_properties(properties, "localhost").expect("the settings are valid").0
    };
    let security = Security::of(&config(&[]));
    let client_auth = || security.tls["INSIDE"].certificates().settings().client_auth;
    assert_eq!(client_auth(), ClientAuth::None);
    let stored = config(&[("listener.name.inside.ssl.client.auth", "required")]);
    let (_sender, settings) = watch::channel(Some(Arc::new(stored)));
    security.use_stored_settings(&settings).await;
    assert_eq!(client_auth(), ClientAuth::Required);
}

#[tokio::test(flavor = "multi_thread")]
async fn other_nodes_are_reached_with_the_stores_that_are_in_the_files_now() {
    let (old, new) = (Certificate::new(), Certificate::new());
    let served = start("1", &new, &[LISTENERS], None).await;
    let directory = tempfile::tempdir().expect("a temporary directory");
    let trusted = directory.path().join("trusted.pem");
    std::fs::write(&trusted, &old.pem).expect("written");

    let mut settings = properties("2", &old, &[LISTENERS]);
    settings.remove("ssl.truststore.certificates");
    settings.set("ssl.truststore.location", trusted.to_str().expect("a text"));
    let (config, _) = NodeConfig::from_properties(settings, "localhost").expect("the settings are valid");
    let security = Security::of(&config);
    let address = served.bootstrap();
    let reach = || security.brokers.connector.connect(&address, ConnectionSettings::default());
    assert!(reach().await.is_err(), "the certificate of the other node is not trusted");

    // With another length: the time of the file alone may not tell two writes apart.
    std::fs::write(&trusted, format!("{}\n", new.pem)).expect("written");
    let (_settings, unchanged) = watch::channel(None);
    let renewed = async { while reach().await.is_err() {} };
    tokio::select! {
        biased;
        never = security.renew_certificates(unchanged) => match never {},
        done = timeout(TIMEOUT, renewed) => done.expect("the new file is read"),
    }
    served.stop(Duration::ZERO).await.expect("it stops cleanly");
}
