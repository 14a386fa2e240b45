//! Who an event is about, and the events that no single ACL decides: logins, lists and delegation tokens.

use audit::{Event, Kind};
use net::tls::TlsHandshakeError;
use net::{ConnectionContext, Request};
use protocol::api::{self, Api};
use security::Proof;
use security::acl::{AclOperation, ResourceType};
use types::ErrorCode;

use super::acl_policy::pattern;
use super::audited::Question;
use super::{Audited, Authorizer, Operation, Resource};
use crate::routes::Side;

impl Audited {
    fn of_client(&self, client: &ConnectionContext, kind: Kind, is_allowed: bool) -> Event {
        let identity = client.identity();
        let groups = identity.groups.as_ref().map(|groups| groups.principals()).unwrap_or_default();
        Event {
            source: if self.side == Side::Broker { "broker" } else { "controller" }.to_owned(),
            principal: identity.principal.to_string(),
            groups: groups.iter().map(|group| group.name().to_owned()).collect(),
            mechanism: client.mechanism().unwrap_or_default().to_owned(),
            token_id: match &identity.proof {
                Proof::Own => String::new(),
                Proof::Token(id) => id.clone(),
                Proof::TokenElsewhere => "(unknown)".to_owned(),
            },
            address: client.peer_ip().map(|address| address.to_canonical().to_string()).unwrap_or_default(),
            listener: if client.is_enveloped { String::new() } else { client.listener.to_string() },
            client_id: client.client_id().unwrap_or_default().to_owned(),
            ..Event::new(kind, is_allowed)
        }
    }

    /// A decision that the rules for `ruled_by` have made.
    #[cold]
    pub(super) fn of_decision(
        &self,
        question: Question<'_>,
        kind: Kind,
        is_allowed: bool,
        ruled_by: Resource<'_>,
    ) -> Event {
        let Question { request, operation, resource } = question;
        let (resource_type, name) = pattern(resource).map_or(("TOPIC", ""), |(of, name)| (of.name(), name));
        Event {
            operation: AclOperation::from_code(operation as i8).to_string(),
            resource_type: resource_type.to_owned(),
            resource: name.to_owned(),
            rule: self.rule(&request.connection, operation, ruled_by, is_allowed),
            ..self.of_request(request, kind, is_allowed)
        }
    }

    #[cold]
    pub(super) fn of_request(&self, request: &Request, kind: Kind, is_allowed: bool) -> Event {
        Event {
            client_id: request.header.client_id.as_deref().unwrap_or_default().to_owned(),
            request: Api::by_key(request.header.api_key).map_or("", |api| api.name).to_owned(),
            ..self.of_client(&request.connection, kind, is_allowed)
        }
    }
}

impl Authorizer {
    /// Records a login, after the connection has got its identity. A failure has the name that the client has claimed, without
    /// `User:`, and a reason without secrets.
    pub fn record_login(
        &self,
        connection: &ConnectionContext,
        mechanism: &str,
        outcome: Result<(), (Option<&str>, &str)>,
    ) {
        let Self::Audited(audited) = self else { return };
        let mut event = audited.of_client(connection, Kind::Login, outcome.is_ok());
        event.mechanism = mechanism.to_owned();
        match outcome {
            Ok(()) => connection.set_mechanism(mechanism),
            Err((claimed, reason)) => {
                event.principal = claimed.map(|user| format!("User:{user}")).unwrap_or_default();
                event.detail = reason.to_owned();
                event.groups.clear();
                event.token_id.clear();
            }
        }
        audited.trail.record(event);
    }

    /// Records a handshake that has failed, or in which a certificate is the login.
    pub(crate) fn record_handshake(
        &self,
        connection: &ConnectionContext,
        outcome: Result<(), &TlsHandshakeError>,
    ) {
        let has_certificate =
            connection.tls_session().is_some_and(|session| !session.certificates.is_empty());
        match outcome {
            Err(error) => self.record_login(connection, "SSL", Err((None, error.to_string().as_str()))),
            Ok(()) if has_certificate && connection.authentication().is_none() => {
                self.record_login(connection, "SSL", Ok(()))
            }
            Ok(()) => {}
        }
    }

    /// Notes a request for everything that the client may see.
    pub(crate) fn note_list(&self, request: &Request) {
        let Self::Audited(audited) = self else { return };
        let event = || Event {
            rule: "only what the user may see".to_owned(),
            ..audited.of_request(request, Kind::Describe, true)
        };
        audited.trail.note(
            Kind::Describe,
            (request.connection.id, audited.side == Side::Broker, request.header.api_key),
            &event,
        );
    }

    /// Records a request about a delegation token. Its id and its owner are empty if they are not known.
    pub(crate) fn record_token(&self, request: &Request, id: &str, owner: &str, error: Option<ErrorCode>) {
        let Self::Audited(audited) = self else { return };
        let (client, api_key) = (&request.connection, request.header.api_key);
        let kind = if api_key == api::DESCRIBE_DELEGATION_TOKEN { Kind::Describe } else { Kind::Admin };
        let rule = match error {
            Some(error) => error.to_string(),
            None if client.principal().to_string().as_str() == owner => "owner".to_owned(),
            None if api_key == api::CREATE_DELEGATION_TOKEN => {
                audited.rule(client, Operation::CreateTokens, Resource::User(owner), true)
            }
            None => "renewer".to_owned(),
        };
        audited.trail.record(Event {
            resource_type: ResourceType::DelegationToken.to_string(),
            resource: id.to_owned(),
            rule,
            detail: if owner.is_empty() { String::new() } else { format!("owner {owner}") },
            ..audited.of_request(request, kind, error.is_none())
        });
    }
}
