//! The requests of the worker, and the frame of the answers.

use std::time::Duration;

use connector::Fault;
use serde::Deserialize;
use serde_json::Value as Json;

use crate::json::{Part, Raw, Reader, array, breach, fields, object, optional, raw, required, written};

/// The version of the protocol. New members of requests do not raise it.
pub(crate) const PROTOCOL: u32 = 1;
/// The reason in the status for the member `dropped` of a result.
pub(crate) const DROPPED: &str = "items that the plugin has skipped";

pub(crate) enum Request<'a> {
    Spec { protocol: u32 },
    Tasks { name: &'a str, config: &'a Json, tasks_max: u32 },
    Open(&'a Opening),
    Poll,
    Commit { poll: u64, offsets: Vec<Position> },
    Put { records: Vec<Raw> },
}

/// What a task learns at the start of its process.
pub(crate) struct Opening {
    pub(crate) name: String,
    pub(crate) config: Json,
    pub(crate) task: u32,
    pub(crate) share: Option<Raw>,
    pub(crate) offsets: Vec<Position>,
}

/// The offset of a source's partition; null removes it.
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
struct Reported {
    cause: String,
    remedy: Option<String>,
    wait_ms: Option<u64>,
}

impl Request<'_> {
    pub(crate) fn line(&self, id: u64) -> Vec<u8> {
        let numbered = |verb: &str, members: &[(&str, &str)]| {
            object(&[&[("id", written(&id).as_str()), ("verb", written(verb).as_str())], members].concat())
        };
        let json = match self {
            Self::Spec { protocol } => numbered("spec", &[("protocol", &written(protocol))]),
            Self::Tasks { name, config, tasks_max } => numbered(
                "tasks",
                &[("name", &written(name)), ("config", &written(config)), ("tasks_max", &written(tasks_max))],
            ),
            Self::Open(Opening { name, config, task, share, offsets }) => numbered(
                "open",
                &[
                    ("name", &written(name)),
                    ("config", &written(config)),
                    ("task", &written(task)),
                    ("share", share.as_deref().unwrap_or("null")),
                    ("offsets", &Position::list(offsets)),
                ],
            ),
            Self::Poll => numbered("poll", &[]),
            Self::Commit { poll, offsets } => {
                numbered("commit", &[("poll", &written(poll)), ("offsets", &Position::list(offsets))])
            }
            Self::Put { records } => numbered("put", &[("records", &array(records))]),
        };
        (json + "\n").into_bytes()
    }
}

impl Position {
    pub(crate) fn list(positions: &[Self]) -> Raw {
        let json =
            |Self { partition, offset }: &Self| object(&[("partition", partition), ("offset", offset)]);
        array(&Vec::from_iter(positions.iter().map(json)))
    }
}

impl Part for Position {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Fault> {
        let mut partition = None;
        let mut offset = None;
        fields(
            reader,
            [
                ("partition", &mut |it| raw(it).map(|json| partition = Some(json))),
                ("offset", &mut |it| raw(it).map(|json| offset = Some(json))),
            ],
        )?;
        Ok(Self { partition: required("partition", partition)?, offset: required("offset", offset)? })
    }
}

/// The result in the answer to the request `id`. Without ids, a second answer would confirm the records of the next request.
pub(crate) fn result_of<T: Part>(line: &[u8], id: u64) -> Result<T, Fault> {
    let mut reader = Reader::new(str::from_utf8(line).map_err(breach)?);
    let mut answered = None;
    let mut result = None;
    let mut fault = None;
    fields(
        &mut reader,
        [
            ("id", &mut |it| u64::read(it).map(|id| answered = Some(id))),
            ("result", &mut |it| optional(it, T::read).map(|read| result = read)),
            ("fault", &mut |it| optional(it, Reported::read).map(|read| fault = read)),
        ],
    )?;
    reader.end()?;
    match (required("id", answered)?, fault) {
        (other, _) if other != id => Err(breach(format!("it has the id {other}, not {id}"))),
        (_, Some(Reported { cause, remedy, wait_ms })) => {
            Err(Fault::new(cause, remedy).after(wait_ms.map(Duration::from_millis)))
        }
        (_, None) => result.ok_or_else(|| breach("it has neither a result nor a fault")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_one_line_with_all_digits() {
        let records = vec!["1.50".into()];
        assert_eq!(Request::Put { records }.line(7), b"{\"id\":7,\"verb\":\"put\",\"records\":[1.50]}\n");
    }

    #[test]
    fn each_request_has_its_members() {
        let config = &serde_json::json!({"a": 1});
        let offsets = vec![Position { partition: "{}".into(), offset: "null".into() }];
        let opening =
            Opening { name: "\"".into(), config: config.clone(), task: 2, share: None, offsets: Vec::new() };
        for (request, members) in [
            (Request::Spec { protocol: 1 }, r#""spec","protocol":1"#),
            (
                Request::Tasks { name: "n", config, tasks_max: 3 },
                r#""tasks","name":"n","config":{"a":1},"tasks_max":3"#,
            ),
            (
                Request::Open(&opening),
                r#""open","name":"\"","config":{"a":1},"task":2,"share":null,"offsets":[]"#,
            ),
            (Request::Poll, r#""poll""#),
            (
                Request::Commit { poll: 4, offsets },
                r#""commit","poll":4,"offsets":[{"partition":{},"offset":null}]"#,
            ),
        ] {
            assert_eq!(
                String::from_utf8(request.line(7)).unwrap(),
                format!("{{\"id\":7,\"verb\":{members}}}\n")
            );
        }
    }

    #[test]
    fn only_a_result_with_the_right_id_is_a_success() {
        let read = |line: &str| result_of::<Done>(line.as_bytes(), 2).map(drop);
        assert_eq!(read(r#"{"id":2,"result":{}}"#), Ok(()));
        assert_eq!(read(r#"{"id":2,"result":{},"fault":{"cause":"a"}}"#), Err(Fault::temporary("a")));
        assert_eq!(read(r#"{"id":2,"fault":{"cause":"a","remedy":"b"}}"#), Err(Fault::lasting("a", "b")));
        let later = Fault::temporary("a").after(Some(Duration::from_secs(7)));
        assert_eq!(read(r#"{"id":2,"fault":{"cause":"a","wait_ms":7000}}"#), Err(later));
        let wrong = [r#"{"id":1,"result":{}}"#, r#"{"id":2}"#, r#"{"id":2,"result":{"a":1}}"#];
        for line in wrong.into_iter().chain([r#"{"id":2,"result":"private"}"#, "private"]) {
            let fault = read(line).unwrap_err();
            assert!(!fault.is_temporary() && !fault.cause.contains("private"), "{fault}");
        }
    }
}
