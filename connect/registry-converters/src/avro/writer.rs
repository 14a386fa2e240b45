//! Avro without a registry, for files that contain their schema.

use connect_model::settings::Rounding;
use connect_model::{DataError, Nulls, Schema, Value};
use schemas::avro::JsonStyle;
use schemas::{Codec, SchemaType};

use crate::shape::{Language, Rules, Shape, failed};
use crate::writing::Shaped;

/// Writes the values of one schema. Null stays null.
pub struct AvroWriter {
    rules: Rules,
    schema: Schema,
    text: String,
    shape: Shape,
    codec: Codec,
}

impl AvroWriter {
    /// With `has_labels`, the Avro schema gets properties such as `connect.name`.
    ///
    /// # Errors
    /// Avro cannot express the schema.
    pub fn new(schema: &Schema, has_labels: bool) -> Result<Self, DataError> {
        let (language, nulls) = (Language::Avro, Nulls::Keep);
        let rules = Rules {
            language,
            nulls,
            drops_unknown: false,
            rounding: Rounding::None,
            has_labels,
            part: registry_client::Part::Value,
            closes_objects: false,
            marks_optional: false,
            empties_null: false,
            has_exact_times: false,
        };
        let text = super::text(rules, schema)?;
        let codec = Codec::new(&SchemaType::Avro, &text, &[]).map_err(failed)?;
        Ok(Self { rules, schema: schema.clone(), shape: super::shape(&text, &[])?, text, codec })
    }

    /// The Avro schema, as JSON.
    pub fn schema_text(&self) -> &str {
        &self.text
    }

    /// Appends the binary encoding of a value.
    ///
    /// # Errors
    /// The value does not fit the schema.
    pub fn write(&self, value: &Value, out: &mut Vec<u8>) -> Result<(), DataError> {
        let source = Shaped::new(&self.rules, &self.shape, Some(&self.schema), value)?;
        self.codec.encode_from(&source, JsonStyle::Avro, out).map_err(failed)
    }
}
