//! The types of serde as the data of a schema, and back.

use schemas::avro::JsonStyle;
use schemas::payload::Payload;
use schemas::{Codec, Note, SchemaType};
use serde::Serialize;
use serde::de::DeserializeOwned;
use typed_json::{Hint, Spelling};

use crate::decoding::{Decoded, Encoded};
use crate::error::Outcome;

/// A decoded key or value with what its JSON does not show, so that a time can become a number, and bytes a `Vec<u8>`.
#[derive(Debug)]
pub struct Typed {
    json: String,
    notes: Vec<(usize, Note)>,
    spelling: Spelling,
}

impl Typed {
    /// Decodes a key or a value with the codec of its schema.
    ///
    /// # Errors
    /// If it has no id, or its data is damaged.
    pub fn decode(codec: &Codec, encoded: Encoded<'_>) -> Outcome<Self> {
        let payload = Payload::read(encoded.header, encoded.bytes)?;
        let spelling =
            if codec.schema_type() == SchemaType::Protobuf { Spelling::Protobuf } else { Spelling::Lenient };
        let mut typed = Self { json: String::new(), notes: Vec::new(), spelling };
        codec.decode_with_notes(&payload, JsonStyle::Plain, &mut typed.json, &mut typed.notes)?;
        Ok(typed)
    }

    /// The value as a type of serde.
    ///
    /// # Errors
    /// If it does not fit the type.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, String> {
        typed_json::read(&self.json, &self.hints(), self.spelling).map_err(|error| error.to_string())
    }

    fn hints(&self) -> Vec<(usize, Hint<'_>)> {
        self.notes.iter().map(|(at, note)| (*at, hint(note))).collect()
    }
}

impl Decoded {
    /// The JSON as a type of serde. Times and bytes are texts here; [`Typed`] also has their other forms.
    ///
    /// # Errors
    /// If the JSON does not fit the type.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, String> {
        typed_json::read(&self.json, &[], Spelling::Lenient).map_err(|error| error.to_string())
    }
}

/// The JSON that an encoder takes for a value in [`JsonStyle::Plain`].
///
/// # Errors
/// If the value refuses to be serialized, or has a map whose keys cannot be texts.
pub fn json_of<T: Serialize + ?Sized>(value: &T) -> Result<String, String> {
    let mut json = Vec::with_capacity(128);
    typed_json::write(value, &mut json).map_err(|error| error.to_string())?;
    Ok(String::from_utf8(json).expect("serde_json writes UTF-8"))
}

fn hint(note: &Note) -> Hint<'_> {
    match note {
        Note::Integer(number) => Hint::Integer(*number),
        Note::Quoted => Hint::Quoted,
        Note::Bytes(bytes) => Hint::Bytes(bytes),
        Note::Wrapper => Hint::Wrapper,
        Note::Branch(label) => Hint::Branch(label),
        Note::Unset => Hint::Unset,
    }
}
