//! What a target gets of an event: `Input`, `InputPath` or `InputTransformer` of EventBridge.

mod path;
mod template;

use std::borrow::Cow;

use path::Path;
use template::Template;

use crate::json::{Read, Reader, SyntaxError};

/// The limits of EventBridge.
const TEXT_CHARACTERS_MAX: usize = 8192;
const VARIABLES_MAX: usize = 100;

/// Makes the body for a target. The default gives the whole event.
#[derive(Debug, Default)]
pub struct Transform(Kind);

#[derive(Debug, Default)]
enum Kind {
    #[default]
    Whole,
    Constant(String),
    Part(Path),
    Template(Template),
}

/// Why a rule runs: the values of the predefined variables of templates.
#[derive(Clone, Copy, Debug)]
pub struct Trigger<'a> {
    /// `<aws.events.rule-name>`.
    pub rule_name: &'a str,
    /// `<aws.events.rule-arn>`.
    pub rule_arn: &'a str,
    /// `<aws.events.event.ingestion-time>`, in milliseconds since 1970.
    pub ingested_ms: i64,
}

/// A transform cannot be made, or has no result for an event.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransformError {
    /// A constant, a path or a template is invalid.
    #[error("{subject}: {error}")]
    Invalid {
        /// Such as "the template".
        subject: String,
        /// What is wrong, and where.
        error: SyntaxError,
    },
    /// The event is not JSON.
    #[error("the event: {0}")]
    Event(SyntaxError),
    /// The result would be larger than this number of bytes.
    #[error("the result would have more than {0} bytes")]
    TooLarge(usize),
}

impl Transform {
    /// Gives the same JSON for each event.
    ///
    /// # Errors
    /// If it is not JSON, or has more than 8,192 characters.
    pub fn constant(text: &str) -> Result<Self, TransformError> {
        let mut reader = Reader::new(text);
        let checked = check_length(text).and_then(|()| reader.skip()).and_then(|()| reader.end());
        about("the input", checked).map(|()| Self(Kind::Constant(text.into())))
    }

    /// Gives the part of the event that a path such as `$.data.items[0]` selects, or `null`.
    ///
    /// # Errors
    /// If the path is invalid.
    pub fn part(path: &str) -> Result<Self, TransformError> {
        about("the path", Path::parse(path)).map(|path| Self(Kind::Part(path)))
    }

    /// Gives a text in which each `<NAME>` is replaced by what the path of that variable selects.
    ///
    /// In a template of JSON, a variable outside a string becomes a JSON value, or `null` if the event has none. Within a string, it
    /// becomes escaped text. In any other template, it becomes plain text.
    ///
    /// # Errors
    /// If a name or a path is invalid, there are more than 100 variables or 8,192 characters, the template names an unknown
    /// variable or uses one as the name of a member, or it begins like JSON and is none.
    pub fn template(text: &str, variables: &[(&str, &str)]) -> Result<Self, TransformError> {
        let mut paths = Vec::new();
        for (name, path) in variables {
            let subject = format!("the variable {name:.64}");
            let problem = match () {
                () if !template::is_own_name(name) => "a name has only letters, digits, _ and -",
                () if paths.iter().any(|(known, _)| known == name) => "it is defined twice",
                () if paths.len() == VARIABLES_MAX => "a template has at most 100 variables",
                () => {
                    paths.push((*name, about(&subject, Path::parse(path))?));
                    continue;
                }
            };
            return about(&subject, Err(SyntaxError::at(name, 0, problem)));
        }
        let template = check_length(text).and_then(|()| Template::parse(text, paths));
        about("the template", template).map(|template| Self(Kind::Template(template)))
    }

    /// Lets a template write `""` in place of `null` for a variable without a value, as Amazon's service does.
    #[must_use]
    pub fn with_empty_if_missing(mut self) -> Self {
        if let Kind::Template(template) = &mut self.0 {
            template.missing = "\"\"";
        }
        self
    }

    /// The body for an event, which is a JSON object.
    ///
    /// # Errors
    /// If the transform reads the event and finds invalid JSON, or a template would give more than 1 MiB plus twice the event.
    pub fn apply<'a>(&'a self, event: &'a str, trigger: Trigger<'_>) -> Result<Cow<'a, str>, TransformError> {
        match &self.0 {
            Kind::Whole => Ok(event.into()),
            Kind::Constant(text) => Ok(text.into()),
            Kind::Part(path) => Ok(path.select(event)?.unwrap_or("null".into())),
            Kind::Template(template) => template.fill(event, trigger).map(Cow::Owned),
        }
    }
}

impl From<Box<SyntaxError>> for TransformError {
    fn from(error: Box<SyntaxError>) -> Self {
        Self::Event(*error)
    }
}

fn about<T>(subject: &str, result: Read<T>) -> Result<T, TransformError> {
    result.map_err(|error| TransformError::Invalid { subject: subject.into(), error: *error })
}

fn check_length(text: &str) -> Read {
    let excess = text.char_indices().nth(TEXT_CHARACTERS_MAX);
    excess.map_or(Ok(()), |(at, _)| Err(SyntaxError::at(text, at, "it has more than 8,192 characters")))
}
