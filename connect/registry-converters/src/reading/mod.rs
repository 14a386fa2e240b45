//! From the data of a record to a value of Connect. Avro and Protobuf are read directly.

mod avro;
mod json;
mod protobuf;

use connect_model::{DataError, Value};
use schemas::avro::JsonStyle;
use schemas::payload::Payload;
use schemas::{Codec, Datum};

use crate::shape::{Outcome, Rules, Shape, failed};

/// The limits of a record are stated for its JSON, which is printed only if the record needs more than one step for each byte,
/// within these bounds. Below them, no JSON with names of a usual length is too large.
const UNMEASURED_STEPS_MIN: usize = 8 << 10;
const UNMEASURED_STEPS_MAX: usize = 256 << 10;

/// Adds the times that are cut to milliseconds to `cut_times`.
pub(crate) fn read(
    rules: Rules,
    shape: &Shape,
    codec: &Codec,
    payload: &Payload<'_>,
    cut_times: &mut u64,
) -> Outcome<Value> {
    let steps_max = payload.data().len().clamp(UNMEASURED_STEPS_MIN, UNMEASURED_STEPS_MAX);
    let mut reader = Reader { rules, steps: 0, steps_max, unmeasured: Some((codec, payload)), cut_times };
    let direct = if let Some(mut cursor) = codec.cursor(payload) {
        let root = cursor.root();
        reader.avro(shape, &mut cursor, root).and_then(|value| cursor.end().map(|()| value).map_err(corrupt))
    } else if let Some(message) = codec.message(payload) {
        reader.message(shape, &message)
    } else {
        return read_json(rules, shape, &json_of(codec, payload)?, cut_times);
    };
    // The codec says where corrupt data is, and that matters more than a value that does not fit Connect.
    direct.map_err(|error| json_of(codec, payload).err().unwrap_or(error))
}

/// [`read`] for the JSON of the whole data.
pub(crate) fn read_json(rules: Rules, shape: &Shape, text: &str, cut_times: &mut u64) -> Outcome<Value> {
    Reader { rules, steps: 0, steps_max: steps_max_for(text), unmeasured: None, cut_times }.text(shape, text)
}

/// The whole data as JSON.
pub(crate) fn json_of(codec: &Codec, payload: &Payload<'_>) -> Outcome<String> {
    let mut text = String::new();
    codec.decode(payload, JsonStyle::Avro, &mut text).map_err(failed)?;
    Ok(text)
}

struct Reader<'a> {
    rules: Rules,
    /// Missing members, empty items and the branches of unions cost work that the size of a record does not show.
    steps: usize,
    steps_max: usize,
    /// The record, until `steps_max` follows from the size of its JSON.
    unmeasured: Option<(&'a Codec, &'a Payload<'a>)>,
    cut_times: &'a mut u64,
}

impl Reader<'_> {
    #[inline]
    fn spend(&mut self, steps: usize) -> Outcome<()> {
        self.steps += steps;
        if self.steps < self.steps_max { Ok(()) } else { self.measure() }
    }

    #[inline]
    fn spend_on(&mut self, datum: Datum<'_>) -> Outcome<()> {
        self.spend(match datum {
            Datum::Text(text) => 1 + text.len() / 32,
            Datum::Bytes(bytes) => 1 + bytes.len() / 32,
            _ => 1,
        })
    }

    #[cold]
    fn measure(&mut self) -> Outcome<()> {
        if let Some((codec, payload)) = self.unmeasured.take() {
            self.steps_max = steps_max_for(&json_of(codec, payload)?);
        }
        if self.steps < self.steps_max {
            Ok(())
        } else {
            Err(failed("the record needs too much work for its size"))
        }
    }
}

fn steps_max_for(json: &str) -> usize {
    1_000_000 + 4 * json.len()
}

/// Protobuf's oneof with these values for its fields.
fn oneof(values: Vec<Value>) -> Value {
    if values.iter().all(Value::is_null) { Value::Null } else { Value::Struct(values) }
}

fn misfit(shape: &Shape) -> DataError {
    failed(format!(
        "the value is no {}",
        shape.schema.logical().map_or(shape.schema.kind().name(), |it| it.name())
    ))
}

fn corrupt(fault: schemas::Fault) -> DataError {
    failed(schemas::DataError::from(fault))
}
