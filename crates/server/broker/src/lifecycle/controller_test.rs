//! Registrations and heartbeats that a controller refuses.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use config::TakenId;
use controller_channel::{ChannelError, ControllerChannel, LocalController};
use io::disk::SimulatedDisk;
use io::{Disk, Entropy};
use net::client::{ApiConnectionSettings, ConnectionSettings, Connector};
use net::{Answer, Request, Response, Service};
use protocol::frame::encode_response_header;
use protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use protocol::messages::broker_registration_request::BrokerRegistrationRequest;
use protocol::messages::broker_registration_response::BrokerRegistrationResponse;
use protocol::{Reader, Writer};
use quorum::QuorumInfo;
use storage::LogSettings;
use storage::log_dirs::{DataDirectory, LogDirs};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use types::{BrokerEpoch, ErrorCode, NodeId, Offset, Uuid};

use super::{BrokerLifecycle, LifecycleError, Registration, register, shut_down};
use crate::{AppliedMetadata, BrokerIdentity};

/// Refuses with an error until a moment, and then registers every broker at epoch 5 and lets it shut down.
struct Registrar {
    error: ErrorCode,
    until: Instant,
}

impl Service for Registrar {
    #[io::boxed]
    async fn call(&self, request: Request) -> Answer {
        let version = request.header.api_version;
        let error_code = if Instant::now() < self.until { self.error.code() } else { 0 };
        let mut writer = Writer::new();
        encode_response_header(&mut writer, request.header.api_key, version, 0);
        if request.header.api_key == protocol::api::BROKER_HEARTBEAT {
            let response =
                BrokerHeartbeatResponse { error_code, should_shut_down: true, ..Default::default() };
            response.encode(&mut writer, version).expect("encoded");
        } else {
            BrokerRegistrationRequest::decode(&mut Reader::new(request.body), version).expect("decoded");
            let response = BrokerRegistrationResponse { error_code, broker_epoch: 5, ..Default::default() };
            response.encode(&mut writer, version).expect("encoded");
        }
        Answer::Now(Response::from(writer.into_bytes()))
    }
}

/// The channel lives as long as the sender.
fn refusing(error: ErrorCode, refused_for: Duration) -> (ControllerChannel, watch::Sender<QuorumInfo>) {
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
    (controller, quorum)
}

/// What comes of a registration that is refused for so long.
async fn check(error: ErrorCode, refused_for: Duration, expect: Result<BrokerEpoch, LifecycleError>) {
    let (controller, _quorum) = refusing(error, refused_for);
    assert_eq!(register_within_a_minute(&controller, TakenId::Await).await, expect, "{error}");
}

async fn register_within_a_minute(
    controller: &ControllerChannel,
    taken_id: TakenId,
) -> Result<BrokerEpoch, LifecycleError> {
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
    register(controller, &new, Duration::from_secs(60), taken_id).await
}

#[tokio::test(start_paused = true)]
async fn a_broker_waits_for_the_session_of_its_earlier_process() {
    let error = ErrorCode::DuplicateBrokerRegistration;
    check(error, Duration::from_secs(9), Ok(BrokerEpoch(5))).await;
    check(error, Duration::from_secs(3600), Err(LifecycleError::Refused { error })).await;
}

#[tokio::test(start_paused = true)]
async fn a_joining_broker_does_not_wait_for_a_taken_id() {
    let error = ErrorCode::DuplicateBrokerRegistration;
    let (controller, _quorum) = refusing(error, Duration::from_millis(100));
    assert_eq!(
        register_within_a_minute(&controller, TakenId::GiveUp).await,
        Err(LifecycleError::Refused { error })
    );
}

#[tokio::test(start_paused = true)]
async fn an_id_counts_as_taken_if_the_controller_falls_silent_late_but_not_if_early() {
    let error = ErrorCode::DuplicateBrokerRegistration;
    let silence = LifecycleError::from(ChannelError::NoController { last: None });
    for (seconds, expected) in [(58, LifecycleError::Refused { error }), (2, silence)] {
        let (controller, quorum) = refusing(error, Duration::from_secs(3600));
        let lose_leader = async {
            sleep(Duration::from_secs(seconds)).await;
            quorum.send_modify(|info| info.leader_id = None);
        };
        let (result, ()) = tokio::join!(register_within_a_minute(&controller, TakenId::Await), lose_leader);
        assert_eq!(result, Err(expected), "silent after {seconds} s");
    }
}

#[tokio::test(start_paused = true)]
async fn a_refusal_that_does_not_pass_is_told_at_once() {
    let error = ErrorCode::InconsistentClusterId;
    let began_at = Instant::now();
    check(error, Duration::from_secs(9), Err(LifecycleError::Refused { error })).await;
    assert_eq!(began_at.elapsed(), Duration::ZERO);
}

/// The result and the whole seconds of a controlled shutdown whose heartbeats, due every 2 s, are refused for 3 s.
async fn refused_shutdown(error: ErrorCode) -> (Result<(), LifecycleError>, u64) {
    let (controller, _quorum) = refusing(error, Duration::from_secs(3));
    let (images, secured) = (watch::Sender::new(Arc::default()), watch::Sender::new(Offset(-1)));
    let sources = (images.subscribe(), secured.subscribe());
    let metadata = AppliedMetadata::new(NodeId(1), "c".to_owned(), sources, Entropy::from_seed(1));
    let disk = Disk::Simulated(SimulatedDisk::default());
    disk.create_directory(Path::new("/data")).expect("made");
    let data = DataDirectory::lock(disk.clone(), Path::new("/data")).expect("free");
    let log_dirs =
        LogDirs::begin(disk, Entropy::from_seed(1), LogSettings::default(), vec![data]).expect("begun");
    let identity = BrokerIdentity { node_id: NodeId(1), epoch: BrokerEpoch(5) };
    let times = (Duration::from_secs(2), Duration::from_secs(9));
    let lifecycle = BrokerLifecycle::new(identity, controller, Arc::new(metadata), Arc::new(log_dirs), times);
    let began_at = Instant::now();
    (shut_down(&lifecycle).await, began_at.elapsed().as_secs())
}

#[tokio::test(start_paused = true)]
async fn only_a_busy_controller_is_asked_again_and_no_sooner_than_heartbeats_are_due() {
    assert_eq!(refused_shutdown(ErrorCode::RequestTimedOut).await, (Ok(()), 4));
    let error = ErrorCode::StaleBrokerEpoch;
    assert_eq!(refused_shutdown(error).await, (Err(LifecycleError::Refused { error }), 0));
}
