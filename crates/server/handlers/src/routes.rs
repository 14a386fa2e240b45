//! Which APIs are served, on both kinds of listeners: those with `yes` in the column `served` of the protocol's table.
//!
//! They are served on the listeners that the protocol specifies: brokers', controllers' or both. A broker answers itself (`crate::broker`) or, where the protocol says that the controller decides, forwards the request to it
//! (`crate::controller::routes`). The range advertised is the protocol's stable one (our own APIs apart, which are never advertised), except for
//! Produce, whose versions 0–2 are advertised and refused (KAFKA-18659: librdkafka requires them).

use net::{Answer, CloseReason, Request};
use protocol::api::{self, Api};

use crate::api_versions;
use crate::exchange::Handled;

/// The kind of listener that a request arrives on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    /// A broker's.
    Broker,
    /// A controller's.
    Controller,
}

/// Whether the responses of an API describe the current state, and it changes nothing ([`net::Service::tells_state`]).
///
/// Clients use the newest response. If the response waited for an earlier Produce request and names a former leader, librdkafka
/// may send requests there forever.
pub(crate) fn tells_state(key: i16) -> bool {
    Api::by_key(key).is_some_and(|api| api.tells_state)
}

/// The APIs served there and the oldest version advertised of each.
pub(crate) fn advertised(side: Side) -> impl Iterator<Item = (&'static Api, i16)> {
    let served = api::APIS.iter().filter(move |api| is_served(api, side));
    served.map(|api| {
        let min_version = if api.key == api::PRODUCE { 0 } else { api.min_version };
        (api, min_version)
    })
}

/// Accepts requests whose API and version are served; returns the answer to others.
#[allow(clippy::result_large_err, reason = "an answer that takes the place of the handler's is moved once")]
pub(crate) fn check(side: Side, request: &Request) -> Result<(), Handled> {
    let header = &request.header;
    match Api::by_key(header.api_key).filter(|api| is_served(api, side)) {
        None => Err(Err(unserved(header.api_key))),
        Some(api) if is_served_version(api, header.api_version) => Ok(()),
        Some(api) if api.key == api::API_VERSIONS => Err(api_versions::refuse_version(request)),
        Some(api) => Err(Err(CloseReason::refused(format!(
            "version {} of {} is not served, {} to {} are",
            header.api_version, api.name, api.min_version, api.stable_max_version
        )))),
    }
}

pub(crate) fn unserved(key: i16) -> CloseReason {
    CloseReason::refused(format!("API key {key} is not served"))
}

/// The outcome of a request: its answer, or the end of its connection.
pub(crate) fn answered(handled: Handled) -> Answer {
    handled.unwrap_or_else(Answer::Close)
}

fn is_served(api: &Api, side: Side) -> bool {
    api.is_served
        && match side {
            Side::Broker => api.on_brokers,
            Side::Controller => api.on_controllers,
        }
}

fn is_served_version(api: &Api, version: i16) -> bool {
    (api.min_version..=api.stable_max_version).contains(&version)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn produce_is_advertised_from_version_0_and_served_from_3() {
        let (produce, min_version) = advertised(Side::Broker).next().expect("Produce is the first");
        assert_eq!((produce.name, min_version), ("Produce", 0));
        assert!(!is_served_version(produce, 2));
        assert!(is_served_version(produce, 13));
    }

    #[test]
    fn private_apis_are_decided_by_one_side_and_not_advertised() {
        for private in api::private::APIS {
            assert_ne!(
                is_served(private, Side::Broker) && !private.forwarded,
                is_served(private, Side::Controller)
            );
            assert!(advertised(Side::Broker).all(|(api, _)| api.key != private.key));
        }
    }

    #[test]
    fn what_is_forwarded_is_served_by_the_controller() {
        let on_controllers: Vec<i16> = advertised(Side::Controller).map(|(api, _)| api.key).collect();
        for (api, _) in advertised(Side::Broker).filter(|(api, _)| api.forwarded) {
            assert!(on_controllers.contains(&api.key), "{}", api.name);
        }
        assert!(on_controllers.contains(&api::BROKER_REGISTRATION));
        assert!(advertised(Side::Broker).all(|(api, _)| api.key != api::BROKER_REGISTRATION));
    }

    #[test]
    fn unstable_versions_are_not_served() {
        let init = Api::by_key(api::INIT_PRODUCER_ID).expect("the API exists");
        assert!(is_served_version(init, 5) && !is_served_version(init, 6));
    }
}
