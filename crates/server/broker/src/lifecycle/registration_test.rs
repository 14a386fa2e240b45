//! A broker that registers, and what keeps it from it.

use std::collections::BTreeMap;
use std::time::Duration;

use controller_channel::{ControllerChannel, LocalController};
use net::client::{ApiConnectionSettings, ConnectionSettings, Connector};
use net::{Answer, CloseReason, Request, Response, Service};
use protocol::frame::encode_response_header;
use protocol::messages::broker_registration_request::BrokerRegistrationRequest;
use protocol::messages::broker_registration_response::BrokerRegistrationResponse;
use protocol::{Reader, Writer};
use quorum::QuorumInfo;
use tokio::sync::watch;
use tokio::time::Instant;
use types::{BrokerEpoch, ErrorCode, NodeId, Uuid};

use super::{LifecycleError, Registration, register};

/// Refuses with an error until a moment, and then registers every broker at epoch 5.
struct Registrar {
    error: ErrorCode,
    until: Instant,
}

impl Service for Registrar {
    #[io::boxed]
    async fn call(&self, request: Request) -> Answer {
        let version = request.header.api_version;
        if BrokerRegistrationRequest::decode(&mut Reader::new(request.body), version).is_err() {
            return Answer::Close(CloseReason::refused("malformed"));
        }
        let response = match Instant::now() < self.until {
            true => BrokerRegistrationResponse { error_code: self.error.code(), ..Default::default() },
            false => BrokerRegistrationResponse { broker_epoch: 5, ..Default::default() },
        };
        let mut writer = Writer::new();
        encode_response_header(&mut writer, request.header.api_key, version, 0);
        response.encode(&mut writer, version).expect("encoded");
        Answer::Now(Response::from(writer.into_bytes()))
    }
}

/// What comes of a registration that is refused for so long, where a minute is allowed.
async fn check(error: ErrorCode, refused_for: Duration, expect: Result<BrokerEpoch, LifecycleError>) {
    let quorum = watch::Sender::new(QuorumInfo { leader_id: Some(NodeId(1)), ..Default::default() });
    let calls = ApiConnectionSettings {
        client_id: "test".to_owned(),
        connection: ConnectionSettings::default(),
        connector: Connector::Tcp,
        login: None,
    };
    let controller = ControllerChannel::new(NodeId(1), calls, quorum.subscribe());
    let until = Instant::now() + refused_for;
    let [own, clients] = [Registrar { error, until }, Registrar { error, until }];
    controller.connect_local(LocalController::new(own, clients, "CONTROLLER"));
    let new = Registration {
        cluster_id: "c".to_owned(),
        id: NodeId(1),
        incarnation_id: Uuid::from_halves(1, 1),
        listeners: BTreeMap::new(),
        features: BTreeMap::new(),
        rack: None,
        directories: vec![Uuid::from_halves(2, 2)],
        previous_epoch: BrokerEpoch(-1),
    };
    assert_eq!(register(&controller, &new, Duration::from_secs(60)).await, expect, "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_broker_waits_for_the_session_of_its_earlier_process() {
    let error = ErrorCode::DuplicateBrokerRegistration;
    check(error, Duration::from_secs(9), Ok(BrokerEpoch(5))).await;
    check(error, Duration::from_secs(3600), Err(LifecycleError::Refused { error })).await;
}

#[tokio::test(start_paused = true)]
async fn a_refusal_that_does_not_pass_is_told_at_once() {
    let error = ErrorCode::InconsistentClusterId;
    let began_at = Instant::now();
    check(error, Duration::from_secs(9), Err(LifecycleError::Refused { error })).await;
    assert_eq!(began_at.elapsed(), Duration::ZERO);
}
