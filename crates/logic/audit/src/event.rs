//! Who did what, from where, and with which outcome.

use serde::{Deserialize, Serialize};

use crate::kind::Kind;

const TEXT_BYTES_MAX: usize = 512;
const DETAIL_BYTES_MAX: usize = 4096;
const GROUPS_MAX: usize = 32;

/// Whether the user had the right. What is allowed may still fail for another reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    /// The user had it, or has logged in.
    #[default]
    Allowed,
    /// The user lacked it, or the login has failed.
    Refused,
}

/// What has happened. No field may contain a secret. Empty fields are not written, and long ones are cut and end in `…`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// What it is about.
    pub kind: Kind,
    /// Allowed or refused.
    pub outcome: Outcome,
    /// `broker`, `controller`, `console`, `registry` or `rest`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// Such as `User:alice`. In a failed login, it is only a claim.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub principal: String,
    /// How the user has logged in, such as `SCRAM-SHA-512` or `SSL`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub mechanism: String,
    /// The id of the delegation token of the login.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub token_id: String,
    /// The client's IP address. It has no port, so that repeats on new connections are summed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub address: String,
    /// The name of the listener.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub listener: String,
    /// What the client calls itself.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub client_id: String,
    /// The name of an API, or a method and a route.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub request: String,
    /// The operation, as ACLs name it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub operation: String,
    /// The type of the resource, as ACLs name it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub resource_type: String,
    /// The name of the resource.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub resource: String,
    /// What has decided: an ACL, `super user`, `no ACL` or `no authorizer`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub rule: String,
    /// What is to be changed, or why a login has failed.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub detail: String,
    /// The groups of the user.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    /// It is noted once in an interval, and its repeats are not counted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub noted: bool,
}

/// Events that share a budget of memory. A flood in one lane takes nothing from the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    Change,
    Access,
    Login,
    Refusal,
    FailedLogin,
    Own,
}

impl Lane {
    pub(crate) const COUNT: usize = Self::Own as usize + 1;

    /// The limit for the sums of an interval, and for the queue of each destination.
    pub(crate) fn bytes_max(self) -> usize {
        match self {
            Self::Change | Self::Access => 8 << 20,
            Self::Login | Self::Refusal => 2 << 20,
            Self::FailedLogin => 1 << 20,
            // There is at most one for each batch that was written.
            Self::Own => usize::MAX,
        }
    }
}

impl Event {
    /// An event whose other fields are empty.
    pub fn new(kind: Kind, is_allowed: bool) -> Self {
        Self {
            kind,
            outcome: if is_allowed { Outcome::Allowed } else { Outcome::Refused },
            ..Self::default()
        }
    }

    /// Whether the outcome is [`Outcome::Allowed`].
    pub fn is_allowed(&self) -> bool {
        self.outcome == Outcome::Allowed
    }

    /// Takes the principal from `sub`, if the JSON of a bearer token's claims has it.
    pub fn name_subject(&mut self, claims: &[u8]) {
        let claims: serde_json::Value = serde_json::from_slice(claims).unwrap_or_default();
        if let Some(subject) = claims["sub"].as_str() {
            self.principal = format!("User:{subject}");
        }
    }

    pub(crate) fn lane(&self) -> Lane {
        match (self.kind, self.outcome) {
            (Kind::Login, Outcome::Refused) => Lane::FailedLogin,
            (_, Outcome::Refused) => Lane::Refusal,
            (Kind::Admin, _) if !self.noted => Lane::Change,
            (Kind::Login, _) => Lane::Login,
            _ => Lane::Access,
        }
    }

    pub(crate) fn bounded(mut self) -> Self {
        if self.groups.len() > GROUPS_MAX {
            self.groups.truncate(GROUPS_MAX);
            self.groups.push("…".to_owned());
        }
        let texts = [
            &mut self.source,
            &mut self.principal,
            &mut self.mechanism,
            &mut self.token_id,
            &mut self.address,
            &mut self.listener,
            &mut self.client_id,
            &mut self.request,
            &mut self.operation,
            &mut self.resource_type,
            &mut self.resource,
            &mut self.rule,
        ];
        for text in texts.into_iter().chain(&mut self.groups) {
            cut(text, TEXT_BYTES_MAX);
        }
        cut(&mut self.detail, DETAIL_BYTES_MAX);
        self
    }
}

fn cut(text: &mut String, bytes_max: usize) {
    if text.len() > bytes_max {
        text.truncate(text.floor_char_boundary(bytes_max));
        text.push('…');
    }
}
