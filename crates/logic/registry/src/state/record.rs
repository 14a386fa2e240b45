//! The records of `_schemas`. Compaction compares the bytes of keys, so keys are written exactly as Confluent's are.
//! No other type of key may be written: it would stop the reader of Confluent's registry.

use schemas::json::{Json, Quoted};

use crate::entities::{Config, Mode, Subject, SubjectVersion, Version};
use crate::json::{Malformed, ToJson, joined, object, optional, parse_json, required};

/// A member of our own in the value of a schema that is written back. Other registries ignore unknown members.
pub(super) const RESTORED: &str = "restored";

/// A record to append.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The key.
    pub key: Vec<u8>,
    /// The value; none for a tombstone.
    pub value: Option<Vec<u8>>,
}

impl Record {
    pub(crate) fn new(key: Vec<u8>, value: Option<Json>) -> Self {
        Self { key, value: value.map(|value| value.to_string().into_bytes()) }
    }

    pub(crate) fn version(version: &Version) -> Self {
        Key::Schema(version.place.clone()).with(version.to_record())
    }

    pub(crate) fn config(subject: &Subject, config: &Config) -> Self {
        Key::Config(subject.clone()).with(setting(subject, &config.to_record()))
    }

    pub(crate) fn mode(subject: &Subject, mode: Mode) -> Self {
        Key::Mode(subject.clone()).with(setting(subject, &mode))
    }

    pub(crate) fn context(name: &Subject) -> Self {
        Key::Context(name.clone()).with(context(name))
    }

    pub(crate) fn delete_subject(highest: &SubjectVersion) -> Self {
        Key::DeleteSubject(highest.subject.clone()).with(highest.to_json())
    }

    pub(crate) fn clear_subject(scope: &Subject) -> Self {
        Key::ClearSubject(scope.clone()).with(object(&[("subject", &scope.in_record())]))
    }

    pub(crate) fn size_bytes(&self) -> usize {
        self.key.len() + self.value.as_ref().map_or(0, Vec::len)
    }
}

pub(super) fn setting(subject: &Subject, setting: &dyn ToJson) -> Json {
    joined(object(&[("subject", &subject.in_record())]), setting.to_json())
}

pub(super) fn context(context: &Subject) -> Json {
    object(&[("tenant", &"default"), ("context", &context.context_name())])
}

pub(super) fn restored(value: Json) -> Json {
    joined(value, object(&[(RESTORED, &true)]))
}

/// What a key means, however it is spelled.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key {
    Schema(SubjectVersion),
    Config(Subject),
    Mode(Subject),
    Context(Subject),
    /// Soft deletes the versions up to a number.
    DeleteSubject(Subject),
    /// Removes soft deleted versions before an import.
    ClearSubject(Subject),
    /// The end marker.
    Noop,
}

impl Key {
    pub fn read(bytes: &[u8]) -> Result<Self, Malformed> {
        let key = parse_json(bytes)?;
        if !matches!(optional(&key, "magic")?, None | Some(0 | 1)) {
            return Err(Malformed::member("magic", "0 or 1"));
        }
        let subject = Subject::new(optional(&key, "subject")?.unwrap_or(""));
        Ok(match required(&key, "keytype")? {
            "SCHEMA" => match required(&key, "version")? {
                version @ 1.. => Self::Schema(SubjectVersion { subject, version }),
                _ => return Err(Malformed::member("version", "positive")),
            },
            "CONFIG" => Self::Config(subject),
            "MODE" => Self::Mode(subject),
            "CONTEXT" => Self::Context(Subject::of_context(required(&key, "context")?)?),
            "DELETE_SUBJECT" => Self::DeleteSubject(subject),
            "CLEAR_SUBJECT" => Self::ClearSubject(subject),
            "NOOP" => Self::Noop,
            other => return Err(Malformed(format!("the keytype {} is unknown", Quoted(other)))),
        })
    }

    /// The newest spelling.
    pub fn bytes(&self) -> Vec<u8> {
        let of_subject = |keytype: &str, subject: &Subject| {
            object(&[("keytype", &keytype), ("subject", &subject.in_record()), ("magic", &0)]).to_string()
        };
        let text = match self {
            Self::Schema(SubjectVersion { subject, version }) => {
                let subject = Quoted(subject.as_str());
                format!(r#"{{"keytype":"SCHEMA","subject":{subject},"version":{version},"magic":1}}"#)
            }
            Self::Context(context) => {
                let context = Quoted(context.context_name());
                format!(r#"{{"keytype":"CONTEXT","tenant":"default","context":{context},"magic":0}}"#)
            }
            Self::Config(subject) => of_subject("CONFIG", subject),
            Self::Mode(subject) => of_subject("MODE", subject),
            Self::DeleteSubject(subject) => of_subject("DELETE_SUBJECT", subject),
            Self::ClearSubject(subject) => of_subject("CLEAR_SUBJECT", subject),
            Self::Noop => of_subject("NOOP", &Subject::default()),
        };
        text.into_bytes()
    }

    pub fn with(&self, value: Json) -> Record {
        Record::new(self.bytes(), Some(value))
    }
}
