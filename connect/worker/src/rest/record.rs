//! Records each change with its user: a line in the log, and an event in the audit trail. No setting goes into either.

use std::net::IpAddr;
use std::sync::Arc;

use audit_trail::Trail;
use connection::audited::Audited;
use connection::logins::{Login, Logins};
use web_api::{Credentials, Refusal};

/// The record of one request. It is written when it is dropped, so that a client cannot hide a change by hanging up.
pub(super) struct Record {
    audited: Option<Audited>,
    client: IpAddr,
    user: Option<String>,
    /// The request, and what it is about.
    change: Option<(String, String)>,
    status: Option<u16>,
}

impl Record {
    pub(super) fn new(trail: &Trail, client: IpAddr) -> Self {
        Self {
            audited: Some(Audited::new(trail, "connect", Some(client))),
            client,
            user: None,
            change: None,
            status: None,
        }
    }

    pub(super) async fn log_in(
        &mut self,
        logins: &Logins,
        credentials: Credentials,
    ) -> Result<Arc<Login>, Refusal> {
        let audited = self.audited.as_mut().expect("only the drop takes it");
        let login = logins.log_in_audited(credentials, self.client, audited).await?;
        self.user = Some(login.user().unwrap_or("the bearer of a token").to_owned());
        Ok(login)
    }

    /// `request` is a method and the pattern of a path. This must follow the login.
    pub(super) fn describe(
        &mut self,
        (method, pattern): (&str, &str),
        (kind, name): (&str, &str),
        is_change: bool,
    ) {
        let name = format!("{name:.300}");
        if let Some(audited) = &mut self.audited {
            audited.route(method, pattern);
            audited.resource(if name.is_empty() { "" } else { kind }, &name);
            if is_change {
                audited.change();
            }
        }
        self.change = is_change.then(|| (format!("{method} {pattern}"), name));
    }

    pub(super) fn end(mut self, status: u16) {
        self.status = Some(status);
    }
}

impl Drop for Record {
    fn drop(&mut self) {
        if let Some((request, name)) =
            self.change.as_ref().filter(|_| self.status.is_none_or(|status| status / 100 != 4))
        {
            tracing::info!(user = self.user, client = %self.client, request, name, status = self.status, "a change was asked for");
        }
        if let Some((audited, status)) = self.audited.take().zip(self.status) {
            audited.end(status);
        }
    }
}
