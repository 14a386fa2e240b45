//! The requests of the worker, and the frame of the answers.

use std::fmt::Display;

use connector::Fault;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use serde_json::value::RawValue;

/// The version of the protocol. New members of requests do not raise it.
pub(crate) const PROTOCOL: u32 = 1;

/// JSON as text, because the tree of `serde_json` rounds decimals.
pub(crate) type Raw = Box<RawValue>;

#[derive(Serialize)]
#[serde(tag = "verb", rename_all = "lowercase")]
pub(crate) enum Request<'a> {
    Spec { protocol: u32 },
    Tasks { name: &'a str, config: &'a Json, tasks_max: u32 },
    Open(&'a Opening),
    Poll,
    Commit { poll: u64, offsets: Vec<Position> },
    Put { records: Vec<Raw> },
}

/// What a task learns at the start of its process.
#[derive(Serialize)]
pub(crate) struct Opening {
    pub(crate) name: String,
    pub(crate) config: Json,
    pub(crate) task: u32,
    pub(crate) share: Option<Raw>,
    pub(crate) offsets: Vec<Position>,
}

/// The offset of a source's partition; null removes it.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Position {
    pub(crate) partition: Raw,
    pub(crate) offset: Raw,
}

/// The result `{}`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Done {}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Answer<T> {
    id: u64,
    result: Option<T>,
    fault: Option<Reported>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Reported {
    cause: String,
    remedy: Option<String>,
}

impl Request<'_> {
    pub(crate) fn line(&self, id: u64) -> Vec<u8> {
        #[derive(Serialize)]
        struct Numbered<'a> {
            id: u64,
            #[serde(flatten)]
            request: &'a Request<'a>,
        }
        let mut line = serde_json::to_vec(&Numbered { id, request: self }).expect("all names are strings");
        line.push(b'\n');
        line
    }
}

/// The result in the answer to the request `id`. Without ids, a second answer would confirm the records of the next request.
pub(crate) fn result_of<T: DeserializeOwned>(line: &[u8], id: u64) -> Result<T, Fault> {
    match parse::<Answer<T>>(line)? {
        answer if answer.id != id => Err(breach(format!("it has the id {}, not {id}", answer.id))),
        Answer { fault: Some(Reported { cause, remedy }), .. } => Err(Fault { cause, remedy }),
        Answer { result, .. } => result.ok_or_else(|| breach("it has neither a result nor a fault")),
    }
}

/// Reads an answer or a part of it. The fault repeats no value, as the message of `serde_json` would.
pub(crate) fn parse<T: DeserializeOwned>(text: &[u8]) -> Result<T, Fault> {
    serde_json::from_slice(text).map_err(|error| {
        let message = error.to_string();
        match message.rsplit_once(", expected ") {
            Some((_, wanted)) if message.starts_with("invalid") => breach(format!("expected {wanted}")),
            _ => breach(message),
        }
    })
}

/// The fault for an answer that the protocol does not allow. A new process would give the same answer.
pub(crate) fn breach(cause: impl Display) -> Fault {
    let remedy = "correct the plug-in (docs/connect-plug-ins.md), then restart";
    Fault::lasting(format!("an answer of the plug-in is not valid: {cause}"), remedy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_one_line_with_all_digits() {
        let records = vec![RawValue::from_string("1.50".into()).unwrap()];
        assert_eq!(Request::Put { records }.line(7), b"{\"id\":7,\"verb\":\"put\",\"records\":[1.50]}\n");
    }

    #[test]
    fn only_a_result_with_the_right_id_is_a_success() {
        let read = |line: &str| result_of::<Done>(line.as_bytes(), 2).map(drop);
        assert_eq!(read(r#"{"id":2,"result":{}}"#), Ok(()));
        assert_eq!(read(r#"{"id":2,"result":{},"fault":{"cause":"a"}}"#), Err(Fault::temporary("a")));
        assert_eq!(read(r#"{"id":2,"fault":{"cause":"a","remedy":"b"}}"#), Err(Fault::lasting("a", "b")));
        let wrong = [r#"{"id":1,"result":{}}"#, r#"{"id":2}"#, r#"{"id":2,"result":{"a":1}}"#];
        for line in wrong.into_iter().chain([r#"{"id":2,"result":"private"}"#, "private"]) {
            let fault = read(line).unwrap_err();
            assert!(!fault.is_temporary() && !fault.cause.contains("private"), "{fault}");
        }
    }
}
