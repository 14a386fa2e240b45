//! The tags of buses and rules. They are kept in notes, and have no effect.

use bus::{Error, Notes, Outcome};
use serde_json::Value;

use crate::json::{Json, note, set_note};
use crate::shape::Shape::{self, List, Object, Text};

const TAGS_MAX: usize = 50;
pub(crate) const TAGS: Shape =
    List(&Object(&[("Key!", Text(1, 128)), ("Value!", Text(0, 256))]), 0, TAGS_MAX);

/// Adds the `Tags` of a request, and removes its `TagKeys`.
pub(crate) fn apply(input: &Value, notes: &mut Notes) -> Outcome {
    let mut tags = note(notes)["Tags"].clone();
    for tag in input.items("Tags") {
        tags = tags.with(tag.text("Key"), tag.text("Value"));
    }
    for key in input.items("TagKeys").iter().filter_map(Value::as_str) {
        tags = tags.with(key, Value::Null);
    }
    if tags.as_object().is_some_and(|tags| tags.len() > TAGS_MAX) {
        return Err(Error::Limit(format!("a resource has at most {TAGS_MAX} tags")));
    }
    set_note(notes, "Tags", tags);
    Ok(())
}
