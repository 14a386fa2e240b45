//! The data of records as JSON text or as a program's own values, and back, for a schema of any type.

use std::sync::Arc;

use crate::avro::{AvroCodec, AvroSchema, Cursor, JsonStyle, TimeType};
use crate::data::{DataError, Fault, InputRules, Members, Note, Notes, Source, json_text};
use crate::json_schema::JsonCodec;
use crate::payload::{Payload, SchemaId};
use crate::protobuf::{self, Message, ProtobufSchema};
use crate::schema::SchemaType;
use crate::source::Strictness::Stored;
use crate::source::{Referenced, SchemaError};

/// Encodes and decodes the records of one schema. Clones are cheap, and threads can share one codec.
#[derive(Clone, Debug)]
pub struct Codec {
    typed: Typed,
    rules: InputRules,
}

#[derive(Clone, Debug)]
enum Typed {
    Avro(Arc<AvroCodec>),
    Json(Arc<JsonCodec>),
    /// With the indexes of the message that is encoded.
    Protobuf(Arc<ProtobufSchema>, Arc<[i32]>),
}

impl Codec {
    /// Prepares a schema that a registry has accepted. Of a Protobuf file, the codec encodes the first message.
    ///
    /// # Errors
    /// If the type has no parser, or if the text or a reference is not a schema of this type.
    pub fn new(
        schema_type: &SchemaType,
        text: &str,
        references: &[Referenced<'_>],
    ) -> Result<Self, SchemaError> {
        let typed = match schema_type {
            SchemaType::Avro => {
                Typed::Avro(AvroCodec::new(AvroSchema::parse(text, references, Stored)?).into())
            }
            SchemaType::Json => Typed::Json(JsonCodec::new(text, references)?.into()),
            SchemaType::Protobuf => {
                Typed::Protobuf(ProtobufSchema::parse(text, references, Stored)?.into(), [0].into())
            }
            SchemaType::Other(_) => return Err(schema_type.unsupported()),
        };
        Ok(Self { typed, rules: InputRules::default() })
    }

    /// A codec that treats its input by these rules.
    #[must_use]
    pub fn with_rules(self, rules: InputRules) -> Self {
        Self { rules, ..self }
    }

    /// A codec that encodes the Protobuf message with this name, in which the package may be left out. `None` if the schema
    /// has no such message, or is not Protobuf.
    pub fn with_message(&self, name: &str) -> Option<Self> {
        let Typed::Protobuf(schema, _) = &self.typed else { return None };
        let typed = Typed::Protobuf(Arc::clone(schema), schema.message_indexes(name)?.into());
        Some(Self { typed, ..*self })
    }

    /// The language of the schema.
    pub fn schema_type(&self) -> SchemaType {
        match self.typed {
            Typed::Avro(_) => SchemaType::Avro,
            Typed::Json(_) => SchemaType::Json,
            Typed::Protobuf(..) => SchemaType::Protobuf,
        }
    }

    /// The name for `RecordNameStrategy` and `TopicRecordNameStrategy`: the full name of the Avro record or of the Protobuf
    /// message, or the `title` of the JSON Schema. `None` if the schema has no such name.
    pub fn record_name(&self) -> Option<String> {
        match &self.typed {
            Typed::Avro(codec) => codec.record_name().map(str::to_owned),
            Typed::Json(codec) => codec.title.clone(),
            Typed::Protobuf(schema, indexes) => schema.message_name(indexes),
        }
    }

    /// What a number means in this field of the outermost Avro record, if the field holds only dates or times, or null.
    pub fn time_type(&self, field: &str) -> Option<TimeType> {
        let Typed::Avro(codec) = &self.typed else { return None };
        codec.time_type(field)
    }

    /// Appends what stands before the data or in the header: the id, and for Protobuf the indexes of the message.
    pub fn write_id(&self, id: SchemaId, out: &mut Vec<u8>) {
        match &self.typed {
            Typed::Avro(_) | Typed::Json(_) => id.write(&[], out),
            Typed::Protobuf(_, indexes) => id.write(indexes, out),
        }
    }

    /// Appends the data for one JSON value, without the id. `style` applies only to Avro.
    ///
    /// # Errors
    /// If the text is not JSON, does not fit the schema, or exceeds a limit. `data` is then unchanged.
    pub fn encode(&self, json: &str, style: JsonStyle, data: &mut Vec<u8>) -> Result<(), DataError> {
        let start = data.len();
        let members = if let Typed::Json(_) = self.typed { None } else { Members::parse(json) };
        let direct = members.and_then(|members| self.encode_directly(&members, style, data));
        direct.unwrap_or_else(|| self.encode_tree(json, style, data)).inspect_err(|_| data.truncate(start))
    }

    /// [`Self::encode`] for a program's own value. Avro and Protobuf write it directly.
    ///
    /// # Errors
    /// As [`Self::encode`], and those of the source.
    pub fn encode_from(
        &self,
        source: &impl Source,
        style: JsonStyle,
        data: &mut Vec<u8>,
    ) -> Result<(), DataError> {
        let start = data.len();
        self.encode_directly(source, style, data)
            .unwrap_or_else(|| self.encode_tree(&json_text(source)?, style, data))
            .inspect_err(|_| data.truncate(start))
    }

    /// `None` if the schema needs the value as a tree.
    fn encode_directly(
        &self,
        source: &impl Source,
        style: JsonStyle,
        data: &mut Vec<u8>,
    ) -> Option<Result<(), DataError>> {
        match &self.typed {
            Typed::Avro(codec) => Some(codec.encode_from(source, style, data)?.map_err(DataError::from)),
            Typed::Json(_) => None,
            Typed::Protobuf(schema, indexes) => {
                Some(schema.encode_from(indexes, source, data)?.map_err(invalid))
            }
        }
    }

    fn encode_tree(&self, json: &str, style: JsonStyle, data: &mut Vec<u8>) -> Result<(), DataError> {
        match &self.typed {
            Typed::Avro(codec) => codec.encode(json, style, data),
            Typed::Json(codec) => codec.encode(json, self.rules, data),
            Typed::Protobuf(schema, indexes) => schema.encode(indexes, json, data).map_err(invalid),
        }
    }

    /// Whether it depends only on a member of the outermost object, and not on the other members, if the schema accepts it.
    pub fn judges_members_separately(&self) -> bool {
        match &self.typed {
            Typed::Avro(codec) => !codec.is_union(),
            Typed::Json(codec) => !codec.has_conditions,
            Typed::Protobuf(..) => true,
        }
    }

    /// The data of a payload for direct reading, if the schema is Avro.
    pub fn cursor<'a>(&'a self, payload: &Payload<'a>) -> Option<Cursor<'a>> {
        let Typed::Avro(codec) = &self.typed else { return None };
        Some(Cursor::new(codec, payload.data()))
    }

    /// The data of a payload for direct reading, if the schema is Protobuf and the data is a [`Message`]. [`Self::decode`]
    /// reads any other data, or says what is wrong with it.
    pub fn message<'a>(&'a self, payload: &Payload<'a>) -> Option<Message<'a>> {
        let Typed::Protobuf(schema, _) = &self.typed else { return None };
        let (indexes, data) = payload.indexes_and_data().ok()?;
        schema.read(&indexes, data)
    }

    /// Appends the data of a payload as JSON without line breaks. A Protobuf payload names its own message, and the data of
    /// a JSON Schema is not validated. `style` applies only to Avro.
    ///
    /// # Errors
    /// If the data is damaged, or exceeds a limit. `json` is then unchanged.
    pub fn decode(
        &self,
        payload: &Payload<'_>,
        style: JsonStyle,
        json: &mut String,
    ) -> Result<(), DataError> {
        self.print(payload, style, json, &Notes::default())
    }

    /// What [`Self::decode`] prints in the plain style, but only with these fields of the outermost record. That is much cheaper.
    /// `None` unless the schema is an Avro record, and the data fits it and has at most 100 levels.
    pub fn decode_fields(&self, payload: &Payload<'_>, names: &[String]) -> Option<String> {
        let Typed::Avro(codec) = &self.typed else { return None };
        codec.decode_fields(payload.data(), names)
    }

    /// [`Self::decode`], which also appends notes, each with the position in `json` at which its value begins. The positions never
    /// fall, and [`Note::Branch`] and [`Note::Unset`] come before another note on the same value.
    ///
    /// # Errors
    /// As [`Self::decode`]. `notes` is then unchanged, too.
    pub fn decode_with_notes(
        &self,
        payload: &Payload<'_>,
        style: JsonStyle,
        json: &mut String,
        notes: &mut Vec<(usize, Note)>,
    ) -> Result<(), DataError> {
        self.print(payload, style, json, &Notes::kept_in(notes))
    }

    fn print(
        &self,
        payload: &Payload<'_>,
        style: JsonStyle,
        json: &mut String,
        notes: &Notes<'_>,
    ) -> Result<(), DataError> {
        let start = json.len();
        let result = match &self.typed {
            Typed::Avro(codec) => codec.decode(payload.data(), style, json, notes).map_err(DataError::from),
            Typed::Json(_) => JsonCodec::decode(payload.data(), json),
            Typed::Protobuf(schema, _) => {
                let (indexes, data) =
                    payload.indexes_and_data().map_err(|error| Fault::invalid(error.to_string()))?;
                schema.decode(&indexes, data, json, notes).map_err(invalid)
            }
        };
        result.inspect_err(|_| notes.truncate(json, start))
    }
}

/// Protobuf's errors do not tell a mistake from an exceeded limit.
fn invalid(protobuf::DataError { path, reason }: protobuf::DataError) -> DataError {
    DataError::Invalid { path: if path.is_empty() { path } else { format!("/{path}") }, reason }
}
