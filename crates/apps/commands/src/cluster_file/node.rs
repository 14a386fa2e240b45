//! A value of the file, with its line number.
//!
//! A scalar stays the text that was written: its place in the file decides its type. So `no`, `010` and `1e3` are valid names.
//! The accessors are for a tree that `shape` has validated, and treat a value of another type as absent.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use schemas::json::{Comments, Json};
use terminal::failure::Failure;

/// Clones share their content, so an alias takes no memory.
#[derive(Clone)]
pub(crate) struct Node {
    pub(super) file: Rc<str>,
    /// From 1; 0 if the source has no lines. For the value in a mapping, it is the line of the key.
    pub(super) line: usize,
    pub(super) content: Rc<Content>,
}

pub(super) enum Content {
    /// `is_plain`: without quotes.
    Scalar {
        text: String,
        is_plain: bool,
    },
    List(Vec<Node>),
    Map(Vec<(String, Node)>),
}

impl Node {
    /// A tree that the program has built. `source` takes the place of the file name in errors. Null members are omitted.
    pub(crate) fn of_json(source: &Rc<str>, json: &serde_json::Value) -> Self {
        use serde_json::Value;
        let content = match json {
            Value::String(text) => Content::Scalar { text: text.clone(), is_plain: false },
            Value::Array(items) => Content::List(items.iter().map(|it| Self::of_json(source, it)).collect()),
            Value::Object(members) => {
                let given = members.iter().filter(|(_, value)| !value.is_null());
                Content::Map(given.map(|(key, it)| (key.clone(), Self::of_json(source, it))).collect())
            }
            other => Content::Scalar { text: other.to_string(), is_plain: true },
        };
        Self { file: source.clone(), line: 0, content: Rc::new(content) }
    }

    pub(super) fn as_text(&self) -> Option<&str> {
        if let Content::Scalar { text, .. } = &*self.content { Some(text) } else { None }
    }

    /// The text of a scalar without quotes.
    pub(super) fn as_plain(&self) -> Option<&str> {
        if let Content::Scalar { text, is_plain: true } = &*self.content { Some(text) } else { None }
    }

    pub(super) fn as_flag(&self) -> Option<bool> {
        match self.as_plain()? {
            "true" | "True" | "TRUE" => Some(true),
            "false" | "False" | "FALSE" => Some(false),
            _ => None,
        }
    }

    pub(super) fn is_null(&self) -> bool {
        matches!(self.as_plain(), Some("" | "~" | "null" | "Null" | "NULL"))
    }

    pub(super) fn as_items(&self) -> &[Self] {
        if let Content::List(items) = &*self.content { items } else { &[] }
    }

    pub(super) fn as_members(&self) -> &[(String, Self)] {
        if let Content::Map(members) = &*self.content { members } else { &[] }
    }

    /// The value as JSON, for a place that accepts any type. Only JSON's own spellings are numbers.
    pub(super) fn as_json(&self) -> Json {
        match &*self.content {
            Content::List(items) => Json::Array(items.iter().map(Self::as_json).collect()),
            Content::Map(members) => {
                Json::Object(members.iter().map(|(key, it)| (key.clone(), it.as_json())).collect())
            }
            Content::Scalar { .. } if self.is_null() => Json::Null,
            Content::Scalar { text, is_plain } => {
                match (self.as_flag(), Json::parse(text, Comments::Refused)) {
                    (Some(flag), _) => Json::Bool(flag),
                    (_, Ok(number @ Json::Number(_))) if *is_plain => number,
                    _ => text.as_str().into(),
                }
            }
        }
    }

    pub(super) fn get(&self, key: &str) -> Option<&Self> {
        self.as_members().iter().find(|(own, _)| own == key).map(|(_, value)| value)
    }

    pub(super) fn text(&self, key: &str) -> Option<&str> {
        self.get(key)?.as_text()
    }

    /// The text of a required field.
    pub(super) fn name(&self, key: &str) -> &str {
        self.text(key).unwrap_or_default()
    }

    pub(super) fn number(&self, key: &str) -> Option<i32> {
        self.text(key)?.parse().ok()
    }

    pub(super) fn is(&self, key: &str) -> bool {
        self.get(key).and_then(Self::as_flag) == Some(true)
    }

    pub(super) fn items(&self, key: &str) -> &[Self] {
        self.get(key).map_or(&[], Self::as_items)
    }

    pub(super) fn members(&self, key: &str) -> &[(String, Self)] {
        self.get(key).map_or(&[], Self::as_members)
    }

    /// The field, or this node if it has no such field: the best place for an error.
    pub(super) fn at(&self, key: &str) -> &Self {
        self.get(key).unwrap_or(self)
    }

    /// A path in the file, which is relative to the file's directory.
    pub(super) fn path(&self, written: &str) -> PathBuf {
        Path::new(&*self.file).parent().unwrap_or(Path::new("")).join(written)
    }

    /// `cluster.yaml:7`.
    pub(super) fn place(&self) -> String {
        if self.line == 0 { self.file.to_string() } else { format!("{}:{}", self.file, self.line) }
    }

    pub(super) fn mistake(&self, reason: impl Display) -> Failure {
        Failure::usage("cluster-file", reason).about(self.place())
    }

    /// Adds the file and the line to each error. An error that mentions a key of this entry's `config` gets the line of that key.
    pub(super) fn blame(&self, failure: impl Into<Failure>) -> Failure {
        let failure: Failure = failure.into();
        let placed = failure.each().into_iter().map(|(code, message)| {
            let keys = self.members("config").iter().filter(|(key, _)| message.contains(key.as_str()));
            let node = keys.max_by_key(|(key, _)| key.len()).map_or(self, |(_, value)| value);
            Failure::new(failure.class(), code, message).about(node.place())
        });
        Failure::of_all(placed).expect_err("a failure has at least one error")
    }
}
