//! What the answer to a request `_bulk` means for each action. Only known errors are blamed on a record: an error of the index
//! must not turn all records into dead letters.

use std::collections::{BTreeMap, BTreeSet};

use connect_model::DataError;
use connector::Fault;
use serde::Deserialize;
use types::Offset;
use web::client::header::HeaderMap;
use web::client::{StatusCode, Verdict};

use crate::action::{Action, Conflict};

/// The path for answers with only the members that are read here.
pub(crate) const BULK: &str = "/_bulk?filter_path=error,items.*.status,items.*.result,items.*.error.type,items.*.error.reason,items.*.error.index";

/// The errors of mappings and of the processors of ingest pipelines. Some come with the status 500.
const OF_DOCUMENTS: &[&str] = &[
    "action_request_validation_exception",
    "date_time_parse_exception",
    "document_parsing_exception",
    "fail_processor_exception",
    "illegal_argument_exception",
    "json_e_o_f_exception",
    "json_parse_exception",
    "mapper_exception",
    "mapper_parsing_exception",
    "number_format_exception",
    "routing_missing_exception",
    "script_exception",
    "strict_dynamic_mapping_exception",
    "x_content_parse_exception",
];
/// The beginnings of reasons for which those errors are about the index.
const OF_INDEXES: &[&str] = &[
    "only write ops",
    "no write index",
    "pipeline with id",
    "index request targeting data stream",
    "compile error",
    "timed out while waiting",
];

#[derive(Debug, PartialEq)]
pub(crate) enum Outcome {
    Written,
    /// An ingest pipeline has discarded the document.
    Dropped,
    /// The id of the position was in use.
    Repeated,
    /// This index of a data stream has an event with the key.
    Occupied {
        index: Option<String>,
    },
    /// The document has this higher offset as its version.
    Behind(Option<Offset>),
    Outdated(DataError),
    Malformed(DataError),
    /// The record has to be sent again.
    Failed(Fault),
}

/// Any answer of the server.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct Answer {
    pub(crate) error: Error,
    items: Vec<BTreeMap<String, Item>>,
}

#[derive(Deserialize)]
struct Item {
    status: u16,
    result: Option<Effect>,
    error: Option<Error>,
}

#[derive(Deserialize, PartialEq)]
enum Effect {
    #[serde(rename = "noop")]
    Nothing,
    #[serde(other)]
    Other,
}

#[derive(Default, Deserialize)]
pub(crate) struct Error {
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// It can repeat values of a document.
    pub(crate) reason: Option<String>,
    index: Option<String>,
}

impl Answer {
    /// A body in another format, such as the page of a proxy, gives an empty answer.
    pub(crate) fn read(body: &[u8]) -> Self {
        serde_json::from_slice(body).unwrap_or_default()
    }

    /// Whether the whole request was refused because of one of its documents.
    pub(crate) fn blames_a_document(&self) -> bool {
        self.error.kind.ends_with("_parse_exception")
    }

    /// `None` unless there is an item for each action.
    pub(crate) fn outcomes(&self, actions: &[Action]) -> Option<Vec<Outcome>> {
        let (items, mut failed) =
            (Vec::from_iter(self.items.iter().flat_map(BTreeMap::values)), BTreeSet::new());
        let outcomes = items.iter().zip(actions).map(|(item, action)| {
            let document = action.id.as_ref().map(|id| (&action.index, id));
            // Otherwise the repetition of the earlier change would undo this one.
            if document.is_some_and(|document| failed.contains(&document)) {
                return Outcome::Failed(Fault::temporary("an earlier change of the document has failed"));
            }
            let outcome = item.outcome(action);
            failed.extend(document.filter(|_| matches!(outcome, Outcome::Failed(_))));
            outcome
        });
        (items.len() == actions.len()).then(|| outcomes.collect())
    }
}

impl Item {
    fn outcome(&self, action: &Action) -> Outcome {
        let (kind, reason) = match &self.error {
            Some(error) => (&*error.kind, error.reason.as_deref().unwrap_or_default()),
            // An upsert also has no effect if the document has its values already.
            None if self.result == Some(Effect::Nothing) && !matches!(action.conflict, Conflict::Race) => {
                return Outcome::Dropped;
            }
            // A new document gets 201.
            None if matches!((self.status, action.conflict), (200, Conflict::Repeated)) => {
                return Outcome::Repeated;
            }
            // A repeated deletion finds nothing.
            None if matches!(self.status, 200..300 | 404) => return Outcome::Written,
            None => ("", ""),
        };
        let cause = format!("the index {} answers {} {kind:.100}", action.index, self.status);
        let is_of_index =
            kind == "cluster_block_exception" || OF_INDEXES.iter().any(|start| reason.starts_with(start));
        let cause =
            match reason.split_once("failed to parse field [").and_then(|(_, rest)| rest.split_once(']')) {
                Some((field, _)) => format!("{cause} for the field {field:.200}"),
                None if is_of_index => format!("{cause}: {reason:.300}"),
                None => cause,
            };
        let verdict = StatusCode::from_u16(self.status).map(|status| Verdict::of(status, &HeaderMap::new()));
        match (self.status, action.conflict) {
            (409, Conflict::Repeated) => Outcome::Repeated,
            (409, Conflict::Outdated) => Outcome::Outdated(DataError::new(
                "version conflict: the stored document with this id has precedence",
            )),
            (409, Conflict::Behind) => Outcome::Behind(stored_version(reason)),
            (409, Conflict::Occupied) => {
                Outcome::Occupied { index: self.error.as_ref().and_then(|error| error.index.clone()) }
            }
            (409 | 429 | 503, _) => Outcome::Failed(Fault::temporary(cause)),
            _ if OF_DOCUMENTS.contains(&kind) && !is_of_index => Outcome::Malformed(DataError::new(cause)),
            _ if matches!(verdict, Ok(Verdict::Again)) => Outcome::Failed(Fault::temporary(cause)),
            _ => Outcome::Failed(Fault::lasting(
                cause,
                "let the index take these writes of this user, then restart",
            )),
        }
    }
}

/// The reason begins with the id, which can be any text.
fn stored_version(reason: &str) -> Option<Offset> {
    reason.rsplit_once("current version [")?.1.split_once(']')?.0.parse().ok().map(Offset)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn upsert(id: &str) -> Action {
        Action {
            index: "i".into(),
            id: Some(id.into()),
            schema: None,
            offset_of: None,
            conflict: Conflict::Race,
            lines: Vec::new(),
        }
    }

    fn outcome(status: u16, kind: &str, reason: &str) -> Outcome {
        Item {
            status,
            result: None,
            error: Some(Error { kind: kind.into(), reason: Some(reason.into()), index: None }),
        }
        .outcome(&upsert("a"))
    }

    #[test]
    fn the_stored_version_is_not_taken_from_the_id() {
        let reason = "[current version [9]]: version conflict, current version [5] is higher than the one provided [3]";
        assert_eq!([reason, "conflict"].map(stored_version), [Some(Offset(5)), None]);
    }

    #[test]
    fn later_changes_of_a_document_are_repeated_after_one_that_has_failed() {
        let body = json!({"items": ([429, 200, 200].map(|status| json!({"update": {"status": status}})))});
        let answer = Answer::read(body.to_string().as_bytes());
        let outcomes = answer.outcomes(&["a", "b", "a"].map(upsert)).unwrap();
        assert!(matches!(outcomes[..], [Outcome::Failed(_), Outcome::Written, Outcome::Failed(_)]));
    }

    #[test]
    fn a_position_that_is_in_use_is_noticed_in_indexes_and_data_streams() {
        let action = Action { conflict: Conflict::Repeated, ..upsert("t+0+0") };
        let outcomes =
            [201, 200, 409].map(|status| Item { status, result: None, error: None }.outcome(&action));
        assert_eq!(outcomes, [Outcome::Written, Outcome::Repeated, Outcome::Repeated]);
    }

    #[test]
    fn a_success_without_items_confirms_nothing() {
        assert_eq!(Answer::read(b"<html>").outcomes(&[upsert("a")]), None);
    }

    #[test]
    fn a_refusal_names_the_field_but_not_its_value() {
        let refused = outcome(
            400,
            "document_parsing_exception",
            "[1:9] failed to parse field [age] of type [long]: 'private'",
        );
        let expected = "the index i answers 400 document_parsing_exception for the field age";
        assert_eq!(refused, Outcome::Malformed(DataError::new(expected)));
    }

    #[test]
    fn an_error_of_the_index_is_no_bad_record() {
        for (status, kind, reason) in [
            (400, "illegal_argument_exception", "no write index is defined for alias [i]"),
            (400, "index_closed_exception", "closed"),
            (400, "script_exception", "compile error"),
            (403, "security_exception", ""),
            (404, "index_not_found_exception", ""),
        ] {
            assert!(
                matches!(outcome(status, kind, reason), Outcome::Failed(fault) if !fault.is_temporary()),
                "{kind}"
            );
        }
    }

    #[test]
    fn a_document_that_a_pipeline_refuses_is_a_bad_record() {
        for (status, kind) in [(500, "fail_processor_exception"), (400, "script_exception")] {
            assert!(matches!(outcome(status, kind, "runtime error"), Outcome::Malformed(_)), "{kind}");
        }
    }

    #[test]
    fn a_busy_server_is_no_bad_record() {
        for (status, kind, reason) in [
            (500, "mapper_exception", "timed out while waiting for a dynamic mapping update"),
            (429, "script_exception", "runtime error"),
        ] {
            assert!(matches!(outcome(status, kind, reason), Outcome::Failed(fault) if fault.is_temporary()));
        }
    }

    #[test]
    fn a_document_that_a_pipeline_drops_is_noticed() {
        let items =
            ["noop", "updated", "noop"].map(|result| json!({"index": {"status": 200, "result": result}}));
        let actions = [Conflict::Behind, Conflict::Behind, Conflict::Race]
            .map(|conflict| Action { conflict, ..upsert("a") });
        let outcomes = Answer::read(json!({"items": items}).to_string().as_bytes()).outcomes(&actions);
        assert_eq!(outcomes.unwrap(), [Outcome::Dropped, Outcome::Written, Outcome::Written]);
    }
}
