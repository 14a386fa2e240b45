//! Two brokers that register with one id at the same time: the first one learns of the second from the metadata.

use config::NodeConfig;
use controller_node::NewBroker;
use handlers::{Authorizer, ControllerHandlers};
use io::disk::SimulatedDisk;
use metadata::{Endpoint, SecurityProtocol, supported_features};
use net::{Answer, Request, Service};
use protocol::api;
use tokio::sync::watch;
use types::{NodeId, Uuid};

use crate::lone_controller::LoneController;
use crate::node_test::{config, environment};
use crate::security::Security;
use crate::simulated_network::Network;
use crate::{BoundListener, Environment, Node};

const CONTROLLER: NodeId = NodeId(101);
const BROKER: NodeId = NodeId(1);

/// The service of a controller with which every broker registers twice, before the metadata arrives.
struct Doubling {
    handlers: ControllerHandlers,
    /// Registrations that have begun or ended: odd during one.
    registrations: watch::Sender<u32>,
}

impl Doubling {
    async fn register_another(&self) {
        let endpoint =
            Endpoint { host: "other".to_owned(), port: 9092, security_protocol: SecurityProtocol::Plaintext };
        let new = NewBroker {
            cluster_id: self.handlers.controller.settings().cluster_id.clone(),
            id: BROKER,
            incarnation_id: Uuid::from_bytes([9; 16]),
            listeners: [("PLAINTEXT".to_owned(), endpoint)].into(),
            features: supported_features(),
            rack: None,
            directories: vec![Uuid::from_bytes([8; 16])],
            previous_epoch: None,
            is_migrating_zk_broker: false,
        };
        self.handlers.controller.register_broker(new).await.expect("the first one has sent no heartbeat");
    }
}

impl Service for Doubling {
    #[io::boxed]
    async fn call(&self, request: Request) -> Answer {
        if request.header.api_key == api::BROKER_REGISTRATION {
            self.registrations.send_modify(|count| *count += 1);
            let answer = self.handlers.call(request).await;
            self.register_another().await;
            self.registrations.send_modify(|count| *count += 1);
            return answer;
        }
        if request.header.api_key != api::FETCH {
            return self.handlers.call(request).await;
        }
        let mut registrations = self.registrations.subscribe();
        loop {
            let count = *registrations.wait_for(|count| count % 2 == 0).await.expect("the sender is here");
            let same = Request {
                header: request.header.clone(),
                body: request.body.clone(),
                connection: request.connection.clone(),
                received_at: request.received_at,
            };
            let answer = match self.handlers.call(same).await {
                Answer::Later(response) => Answer::Now(response.await),
                answer => answer,
            };
            // Records of the first registration alone are not sent.
            if *registrations.borrow() == count {
                return answer;
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_broker_whose_id_was_taken_while_it_registered_does_not_start() {
    let settings = [
        ("process.roles", "controller"),
        ("node.id", "101"),
        ("listeners", "CONTROLLER://localhost:9093"),
        ("controller.quorum.bootstrap.servers", "localhost:9093"),
    ];
    let controllers = config(&settings);
    let disk = SimulatedDisk::default();
    let (security, environment_of_it) = (Security::of(&controllers), environment(&disk));
    let controller = LoneController::secured(&controllers, &environment_of_it, security);
    let controller = controller.await.expect("it starts");
    let cluster_id = controller.controller().settings().cluster_id.clone();
    let handlers = ControllerHandlers {
        controller: controller.controller().clone(),
        authorizer: Authorizer::AllowAll,
        sasl: Default::default(),
        loggers: None,
    };
    let network = Network::default();
    let doubling = Doubling { handlers, registrations: watch::Sender::new(0) };
    network.listen(CONTROLLER, "localhost:9093", "CONTROLLER", doubling);

    let settings = [("process.roles", "broker"), ("controller.quorum.bootstrap.servers", "localhost:9093")];
    let config = NodeConfig { cluster_id: Some(cluster_id), ..config(&settings) };
    let disk = SimulatedDisk::default();
    let environment = Environment { connector: network.connector(BROKER), ..environment(&disk) };
    let listener = BoundListener { name: "PLAINTEXT".to_owned(), host: "localhost".to_owned(), port: 9092 };
    let refused = Node::start(config, environment, &[listener]).await.expect_err("the id is taken");
    assert!(refused.is_id_taken(), "{refused}");
}
