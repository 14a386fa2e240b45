//! Keeps connections, API destinations and archives, each as the members of its requests, with its ARN and its owner.
//!
//! Only the owner uses or updates an object. Operators also see and delete those of others, and own those that were made without a name.

use std::collections::BTreeMap;

use bus::{Error, Outcome, new_event_id};
use io::Clock;
use serde_json::Value;

use crate::call::Call;
use crate::json::{Json, merged, seconds};

/// Every worker has all objects in its memory.
const OBJECT_BYTES_MAX: usize = 32 << 10;
/// For a user who is no operator, so that one cannot use up the limit of all.
const OWN_OBJECTS_MAX: usize = 300;
const OWNER: &str = "Owner";

/// The word in ARNs, and the members with the name and the ARN.
pub(crate) struct Kind {
    word: &'static str,
    name: &'static str,
    arn: &'static str,
    /// Whether ARNs end with a random part, so that they never mean a later object of the same name.
    has_id: bool,
}

pub(crate) const CONNECTION: &Kind =
    &Kind { word: "connection", name: "Name", arn: "ConnectionArn", has_id: true };
pub(crate) const DESTINATION: &Kind =
    &Kind { word: "api-destination", name: "Name", arn: "ApiDestinationArn", has_id: true };
pub(crate) const ARCHIVE: &Kind =
    &Kind { word: "archive", name: "ArchiveName", arn: "ArchiveArn", has_id: false };

/// The objects of one kind at one moment.
pub(crate) struct Objects<'a> {
    call: &'a Call,
    kind: &'static Kind,
    is_operator: bool,
    /// Those of all users, by name.
    pub all: BTreeMap<String, Value>,
}

impl<'a> Objects<'a> {
    pub async fn read(call: &'a Call, kind: &'static Kind) -> Outcome<Self> {
        let (is_operator, all) = (call.session.is_operator().await?, call.session.objects(kind.word).await?);
        Ok(Self { call, kind, is_operator, all })
    }

    pub fn visible(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.all.iter().filter(|(_, object)| self.is_operator || self.owns(object))
    }

    /// The object that the request names, to see or to delete it.
    pub fn named(&self) -> Outcome<&Value> {
        self.get(self.name(), self.is_operator)
    }

    /// The object with this ARN, to use it.
    pub fn usable(&self, arn: &str) -> Outcome<&Value> {
        let name = self.call.resource(self.kind.word, arn)?.split('/').next().unwrap_or_default();
        Some(self.get(name, false)?)
            .filter(|it| it[self.kind.arn] == arn)
            .ok_or_else(|| Error::NotFound(arn.into()))
    }

    /// The object that the request creates. It is not stored yet.
    pub async fn created(&self) -> Outcome<Value> {
        let (session, word) = (&self.call.session, self.kind.word);
        if !self.is_operator && (session.user().is_none() || session.buses().await?.is_empty()) {
            let reason = "this request needs a user's name with a permission on a bus, or the Alter permission on the cluster";
            return Err(Error::Forbidden(reason.into()));
        }
        if self.all.contains_key(self.name()) {
            return Err(Error::Exists(format!("the {word} {}", self.name())));
        }
        if !self.is_operator && self.visible().count() >= OWN_OBJECTS_MAX {
            return Err(Error::Limit(format!("a user has at most {OWN_OBJECTS_MAX} of the kind {word}")));
        }
        let (arn, now) = (self.call.arn(word, self.name()), seconds(Clock::System.now_ms()));
        let arn = if self.kind.has_id { format!("{arn}/{}", new_event_id()) } else { arn };
        let object = self.call.input.clone().with(self.kind.arn, arn).with(OWNER, session.user());
        Ok(object.with("CreationTime", now).with("LastModifiedTime", now))
    }

    /// What the request makes of its object. It is not stored yet.
    pub fn updated(&self) -> Outcome<Value> {
        let object = merged(self.get(self.name(), false)?, &self.call.input);
        Ok(object.with("LastModifiedTime", seconds(Clock::System.now_ms())))
    }

    /// Stores or deletes the object that the request names, unless it has changed since it was read.
    pub async fn store(&self, new: Option<&Value>) -> Outcome {
        if new.is_some_and(|object| object.to_string().len() > OBJECT_BYTES_MAX) {
            return Err(Error::Limit(format!(
                "the {} has more than {OBJECT_BYTES_MAX} bytes",
                self.kind.word
            )));
        }
        let known = self.all.get(self.name());
        let change = |present: Option<&Value>| (present == known).then(|| new.cloned()).ok_or(Error::Raced);
        self.call.session.change_object(self.kind.word, self.name(), &change).await
    }

    fn name(&self) -> &str {
        self.call.input.text(self.kind.name)
    }

    fn owns(&self, object: &Value) -> bool {
        object[OWNER].as_str().map_or(self.is_operator, |owner| Some(owner) == self.call.session.user())
    }

    fn get(&self, name: &str, may_be_foreign: bool) -> Outcome<&Value> {
        match self.all.get(name) {
            Some(object) if may_be_foreign || self.owns(object) => Ok(object),
            Some(_) => {
                Err(Error::Forbidden(format!("the {} {name} belongs to another user", self.kind.word)))
            }
            None => Err(Error::NotFound(format!("the {} {name}", self.kind.word))),
        }
    }
}
