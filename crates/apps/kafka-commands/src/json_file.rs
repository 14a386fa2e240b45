//! The files of JSON that name partitions.

use serde_json::Value;
use types::TopicPartition;

use crate::exception::{Exception, Outcome, Stop, failed};

/// A value of a document, with the errors of Kafka's commands for what does not have the expected type.
#[derive(Clone, Copy)]
pub(crate) struct Json<'a>(pub(crate) &'a Value);

/// The first value of a text; what follows it is ignored.
pub(crate) fn parse(text: &str) -> Result<Value, String> {
    let first = serde_json::Deserializer::from_str(text).into_iter().next();
    first.ok_or("The input string shouldn't be empty")?.map_err(|error| error.to_string())
}

/// A document in the only version that there is.
pub(crate) fn versioned(text: &str) -> Outcome<Value> {
    let document = parse(text).map_err(|_| failed("The input string is not a valid JSON"))?;
    match Json(&document).get("version")?.map(Json::integer).transpose()? {
        None | Some(1) => Ok(document),
        Some(other) => Err(failed(format!("Not supported version field value {other}"))),
    }
}

/// A text as a value of JSON.
pub(crate) fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

fn mistyped(message: String) -> Stop {
    Exception::new("com.fasterxml.jackson.databind.JsonMappingException", message).into()
}

impl<'a> Json<'a> {
    /// A field of an object.
    pub(crate) fn get(self, name: &str) -> Outcome<Option<Self>> {
        let object = self
            .0
            .as_object()
            .ok_or_else(|| mistyped(format!("Expected JSON object, received {}", self.0)))?;
        Ok(object.get(name).map(Json))
    }

    /// A field that an object must have.
    pub(crate) fn field(self, name: &str) -> Outcome<Self> {
        self.get(name)?.ok_or_else(|| mistyped(format!("No such field exists: `{name}`")))
    }

    pub(crate) fn items(self) -> Outcome<impl Iterator<Item = Self>> {
        let items =
            self.0.as_array().ok_or_else(|| mistyped(format!("Expected JSON array, received {}", self.0)))?;
        Ok(items.iter().map(Json))
    }

    pub(crate) fn text(self) -> Outcome<&'a str> {
        self.0.as_str().ok_or_else(|| self.expected("String"))
    }

    pub(crate) fn integer(self) -> Outcome<i32> {
        self.0.as_i64().and_then(|number| number.try_into().ok()).ok_or_else(|| self.expected("Integer"))
    }

    pub(crate) fn long(self) -> Outcome<i64> {
        self.0.as_i64().ok_or_else(|| self.expected("Long"))
    }

    /// The partition of an object with the fields `topic` and `partition`.
    pub(crate) fn partition(self) -> Outcome<TopicPartition> {
        Ok(TopicPartition::new(self.field("topic")?.text()?, self.field("partition")?.integer()?))
    }

    fn expected(self, class: &str) -> Stop {
        mistyped(format!("Expected `{class}` value, received {}", self.0))
    }
}
