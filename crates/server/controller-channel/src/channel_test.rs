//! The channel with a controller in the same process, and with one that is not active yet.

use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};
use std::time::Duration;

use net::client::{ApiConnectionSettings, ConnectionSettings, Connector};
use net::{Answer, CloseReason, Request, Response, Service};
use protocol::frame::encode_response_header;
use protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use protocol::{Reader, Writer};
use quorum::QuorumInfo;
use tokio::sync::watch;
use types::{ErrorCode, LeaderEpoch, NodeId};

use crate::{ChannelError, ControllerChannel, LocalController};

fn quorum_led_by(leader_id: Option<NodeId>) -> QuorumInfo {
    QuorumInfo { leader_id, epoch: LeaderEpoch(1), kraft_version: 1, ..Default::default() }
}

fn channel(quorum: watch::Receiver<QuorumInfo>) -> ControllerChannel {
    let settings = ApiConnectionSettings {
        client_id: "test".to_owned(),
        connection: ConnectionSettings::default(),
        connector: Connector::Simulated(Arc::new(|_| {
            Box::pin(async { Err(std::io::Error::other("there is no network")) })
        })),
        login: None,
    };
    ControllerChannel::new(NodeId(1), settings, quorum)
}

/// Answers heartbeats; the first ones with NOT_CONTROLLER.
struct Heartbeats {
    refusals: AtomicI32,
}

impl Service for Heartbeats {
    #[io::boxed]
    async fn call(&self, request: Request) -> Answer {
        let version = request.header.api_version;
        let Ok(heartbeat) = BrokerHeartbeatRequest::decode(&mut Reader::new(request.body), version) else {
            return Answer::Close(CloseReason::refused("malformed"));
        };
        let is_active = self.refusals.fetch_sub(1, Ordering::Relaxed) <= 0;
        let error = if is_active { ErrorCode::None } else { ErrorCode::NotController };
        let response = BrokerHeartbeatResponse {
            error_code: error.code(),
            is_caught_up: heartbeat.current_metadata_offset == 7,
            ..Default::default()
        };
        let mut writer = Writer::new();
        encode_response_header(&mut writer, request.header.api_key, version, 0);
        response.encode(&mut writer, version).expect("encoded");
        Answer::Now(Response::from(writer.into_bytes()))
    }
}

#[tokio::test(start_paused = true)]
async fn a_controller_of_this_process_is_asked_until_it_is_active() {
    let quorum = watch::Sender::new(quorum_led_by(Some(NodeId(1))));
    let channel = channel(quorum.subscribe());
    let [own, clients] = [2, 0].map(|refusals| Heartbeats { refusals: AtomicI32::new(refusals) });
    channel.connect_local(LocalController::new(own, clients, "CONTROLLER"));
    let heartbeat = BrokerHeartbeatRequest { current_metadata_offset: 7, ..Default::default() };
    let answer = channel.call(&heartbeat, Duration::from_secs(1)).await.expect("answered");
    assert!(answer.is_caught_up);
}

#[tokio::test(start_paused = true)]
async fn the_timeout_ends_the_wait_for_a_leader() {
    let quorum = watch::Sender::new(quorum_led_by(None));
    let channel = channel(quorum.subscribe());
    let answer = channel.call(&BrokerHeartbeatRequest::default(), Duration::from_secs(1)).await;
    assert_eq!(answer, Err(ChannelError::NoController { last: None }));
}
