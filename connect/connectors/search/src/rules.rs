//! The settings that decide how a record becomes a document, whatever keys a class has for them.

use connect_model::Text;
use connect_model::settings::{Problems, Settings};

use crate::document::Maps;
use crate::naming::Naming;

const ON_NULL: &str = "behavior.on.null.values";

pub(crate) struct Rules {
    pub(crate) naming: Naming,
    pub(crate) upserts: bool,
    pub(crate) on_null: OnNull,
    /// The topics whose ids follow `keyless_id`.
    pub(crate) keyless: Topics,
    pub(crate) keyless_id: Id,
    /// The topics whose schemas give no mapping.
    pub(crate) unmapped: Topics,
    pub(crate) maps: Maps,
    pub(crate) version_header: Option<Text>,
    pub(crate) routing: Option<Routing>,
    pub(crate) stream: Option<Stream>,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum OnNull {
    Ignore,
    Delete,
    Fail,
}

/// Where the id of a document comes from.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Id {
    Key,
    Position,
    Generated,
}

pub(crate) enum Routing {
    Key,
    Pointer(String),
}

/// A data stream only appends, and needs a time in each document.
pub(crate) struct Stream {
    pub(crate) field: Text,
    pub(crate) timestamp: Timestamp,
    /// `None` if the server must have a template already.
    pub(crate) template: Option<Template>,
}

pub(crate) enum Timestamp {
    OfRecord,
    OfRecordIfMissing,
    FirstOf(Vec<Text>),
}

pub(crate) enum Template {
    OfStream,
    Named(String),
}

pub(crate) struct Topics {
    pub(crate) has_all: bool,
    named: Vec<Text>,
}

impl Rules {
    /// Reads the keys that all classes have. `method` is the key that selects upserts.
    pub(crate) fn read(settings: &Settings, method: &str) -> Result<Self, Problems> {
        Ok(Self {
            naming: Naming::mapped(settings)?,
            upserts: settings.text(method) == Some("upsert"),
            on_null: match settings.text(ON_NULL) {
                Some("ignore") => OnNull::Ignore,
                Some("delete") => OnNull::Delete,
                _ => OnNull::Fail,
            },
            keyless: Topics {
                has_all: settings.get("key.ignore")?,
                named: settings.get("topic.key.ignore")?,
            },
            keyless_id: Id::Position,
            unmapped: Topics {
                has_all: settings.get("schema.ignore")?,
                named: settings.get("topic.schema.ignore")?,
            },
            maps: if settings.get("compact.map.entries")? { Maps::Objects } else { Maps::Entries },
            version_header: None,
            routing: None,
            stream: None,
        })
    }

    /// Refuses settings with which the server would refuse every record of a kind.
    pub(crate) fn checked(self, method: &str) -> Result<Self, Problems> {
        let mut problems = Problems::default();
        if self.upserts && (self.stream.is_some() || self.keyless_id == Id::Generated) {
            problems.add(method, "an upsert needs an id, and is not possible in a data stream");
        }
        if self.on_null == OnNull::Delete
            && (self.stream.is_some() || matches!(self.routing, Some(Routing::Pointer(_))))
        {
            problems.add(ON_NULL, "a tombstone cannot delete in a data stream, or with routing by the value");
        }
        problems.or(self)
    }
}

impl Topics {
    pub(crate) fn contains(&self, topic: &Text) -> bool {
        self.has_all || self.named.contains(topic)
    }
}
