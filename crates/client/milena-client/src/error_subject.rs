//! Writes and reads the field `subject` of [`ClientError::Topic`](crate::ClientError::Topic), which is a text.

use std::fmt;

const TOPIC: &str = "topic ";
const GROUP: &str = "group ";
const TRANSACTIONAL_ID: &str = "transactional id ";

/// The item that an error is about. It is displayed as the error's `subject`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorSubject<'a> {
    /// A topic.
    Topic(&'a str),
    /// A group. In an error about one of its offsets, the partition follows the group's id.
    Group(&'a str),
    /// A transactional id.
    TransactionalId(&'a str),
    /// An item of another kind, or a name without its kind.
    Other(&'a str),
}

impl<'a> ErrorSubject<'a> {
    /// Reads the `subject` of an error.
    pub fn of(subject: &'a str) -> Self {
        let topic = subject.strip_prefix(TOPIC).map(Self::Topic);
        let group = subject.strip_prefix(GROUP).map(Self::Group);
        let transactional_id = subject.strip_prefix(TRANSACTIONAL_ID).map(Self::TransactionalId);
        topic.or(group).or(transactional_id).unwrap_or(Self::Other(subject))
    }
}

impl fmt::Display for ErrorSubject<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topic(name) => write!(f, "{TOPIC}{name}"),
            Self::Group(id) => write!(f, "{GROUP}{id}"),
            Self::TransactionalId(id) => write!(f, "{TRANSACTIONAL_ID}{id}"),
            Self::Other(subject) => f.write_str(subject),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ErrorSubject::{self, *};

    #[test]
    fn a_subject_is_read_as_it_was_written() {
        for subject in [Topic("group"), Group("topic t"), TransactionalId(""), Other("topic-0")] {
            assert_eq!(ErrorSubject::of(&subject.to_string()), subject);
        }
    }
}
