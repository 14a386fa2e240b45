//! Takes apart the messages of a compatibility check. They look like JSON, but are not: quotes inside them have no escapes.

use schemas::json::Json;

use crate::entities::{items, lacks};
use crate::error::Outcome;

/// Whether a schema can be the next version of a subject.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// The decision of the registry.
    pub is_compatible: bool,
    /// The reasons against the schema. Older registries give none.
    pub problems: Vec<Problem>,
    /// The version with which the schema is incompatible, if the registry names it.
    pub old_version: Option<i32>,
}

/// One reason against a schema.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Problem {
    /// The `errorType`, such as `READER_FIELD_MISSING_DEFAULT_VALUE`.
    pub kind: Option<String>,
    /// What cannot be read, and where. A message of an unknown form is here as a whole.
    pub reason: String,
    /// The `additionalInfo`. Milena's registry says here what would be compatible.
    pub hint: Option<String>,
}

impl Verdict {
    pub(crate) fn read(answer: &Json) -> Outcome<Self> {
        let is_compatible =
            answer.get("is_compatible").and_then(Json::as_bool).ok_or_else(|| lacks("is_compatible"))?;
        let mut verdict = Self { is_compatible, ..Self::default() };
        for message in items(answer, "messages").iter().filter_map(Json::as_str) {
            let message = message.replace(char::is_control, " ");
            match message.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')?.split_once(':')) {
                Some(("oldSchemaVersion", number)) => verdict.old_version = number.trim().parse().ok(),
                Some(("oldSchema" | "validateFields" | "compatibility", _)) => {}
                Some(("errorType", rest)) if let Some(problem) = Problem::read(rest) => {
                    verdict.problems.push(problem)
                }
                _ => verdict.problems.push(Problem { reason: message, ..Problem::default() }),
            }
        }
        Ok(verdict)
    }
}

impl Problem {
    fn read(members: &str) -> Option<Self> {
        let unquoted =
            |text: &str| Some(text.strip_prefix(['\'', '"'])?.strip_suffix(['\'', '"'])?.to_owned());
        let (kind, rest) = members.split_once(", description:")?;
        let (reason, hint) = rest.rsplit_once(", additionalInfo:").unwrap_or((rest, "''"));
        let hint = Some(unquoted(hint)?).filter(|hint| !hint.is_empty());
        Some(Self { kind: unquoted(kind), reason: unquoted(reason)?, hint })
    }
}
