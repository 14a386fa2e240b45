//! An HTTP request as an event of the audit trail. No query, header or body may go into it: they can hold secrets.

use std::fmt::Display;
use std::net::IpAddr;

use audit::{Event, Kind, Outcome};
use audit_trail::Trail;

/// Gathers the event of one request, and records it when dropped, so that a client cannot hide a request by hanging up. A request
/// without a [route](Self::route) leaves no event.
pub struct Audited(Option<Box<(Trail, Event)>>);

impl Audited {
    /// `source` names the service. If the trail is off, no method does anything.
    pub fn new(trail: &Trail, source: &str, address: Option<IpAddr>) -> Self {
        Self(trail.is_on().then(|| {
            let event = Event {
                source: source.to_owned(),
                address: address.map(|it| it.to_canonical().to_string()).unwrap_or_default(),
                rule: "no login".to_owned(),
                detail: "not answered".to_owned(),
                ..Event::new(Kind::Http, true)
            };
            Box::new((trail.clone(), event))
        }))
    }

    /// Whether the trail is on.
    pub fn is_on(&self) -> bool {
        self.0.is_some()
    }

    /// `pattern` is such as `/topics/{topic}`.
    pub fn route(&mut self, method: &str, pattern: &str) {
        self.edit(&|event| event.request = format!("{method} {pattern}"));
    }

    /// What the request is about.
    pub fn resource(&mut self, resource_type: &str, name: &str) {
        self.edit(&|event| {
            (event.resource_type, event.resource) = (resource_type.to_owned(), name.to_owned())
        });
    }

    /// The request has a login at the cluster. For a token, see [`Self::bearer`].
    pub fn user(&mut self, user: Option<&str>) {
        self.edit(&|event| event.principal = principal(user, event));
        self.rule(&"the brokers' ACLs");
    }

    /// Names the user whom a bearer token claims. The brokers check the token.
    pub fn bearer(&mut self, token: &str) {
        self.edit(&|event| {
            if let Some(claims) = token.split('.').nth(1).and_then(types::base64::decode_url) {
                event.name_subject(&claims);
            }
        });
    }

    /// What decides on the request.
    pub fn rule(&mut self, rule: &dyn Display) {
        self.edit(&|event| event.rule = rule.to_string());
    }

    /// The request asks for an administrative change. Changes are not summed, so this must follow the login.
    pub fn change(&mut self) {
        self.edit(&|event| event.kind = Kind::Admin);
    }

    /// Records a login with the password of `user`, or with a token. A refused one takes the place of the request's event.
    pub fn login(&mut self, user: Option<&str>, refusal: Option<&str>) {
        let Some((trail, event)) = self.0.as_deref() else { return };
        trail.record(Event {
            source: event.source.clone(),
            address: event.address.clone(),
            principal: principal(user, event),
            mechanism: if user.is_some() { "password" } else { "token" }.to_owned(),
            detail: refusal.unwrap_or_default().to_owned(),
            ..Event::new(Kind::Login, refusal.is_none())
        });
        if refusal.is_some() {
            self.discard();
        }
    }

    /// Another event stands for the request.
    pub fn discard(&mut self) {
        self.edit(&|event| event.request.clear());
    }

    /// Records the event, with the status of the response.
    pub fn end(mut self, status: u16) {
        self.edit(&|event| {
            event.detail = format!("status {status}");
            match status {
                401 | 403 | 421 => event.outcome = Outcome::Refused,
                // A malformed change needs no right, and must not use up the memory for real ones.
                _ if status / 100 == 4 => event.kind = Kind::Http,
                _ => {}
            }
        });
    }

    fn edit(&mut self, edit: &dyn Fn(&mut Event)) {
        if let Some((_, event)) = self.0.as_deref_mut() {
            edit(event);
        }
    }
}

impl Drop for Audited {
    fn drop(&mut self) {
        if let Some((trail, event)) = self.0.as_deref_mut()
            && !event.request.is_empty()
        {
            trail.record(std::mem::take(event));
        }
    }
}

fn principal(user: Option<&str>, event: &Event) -> String {
    user.map_or_else(|| event.principal.clone(), |name| format!("User:{name}"))
}
