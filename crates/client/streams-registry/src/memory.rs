//! The registry of tests: a list of schemas, whose ids begin at 1.

use registry_client::{
    Encoded, Encoder, Part, RegistryError, SchemaChoice, SchemaId, SchemaSource, SchemaText,
};
use schemas::Codec;
use schemas::payload::Payload;
use types::Mutex;

use crate::backend::{Backend, Failure};

#[derive(Default)]
pub(crate) struct Memory(Mutex<Vec<(SchemaText, Codec)>>);

impl Backend for Memory {
    fn encoder(&self, _: &str, _: Part, choice: &SchemaChoice) -> Result<Encoder, Failure> {
        let schema = match &choice.source {
            SchemaSource::Register(schema) | SchemaSource::LookUp(schema) if schema.references.is_empty() => {
                schema
            }
            _ => {
                Err(RegistryError::Schema("a registry in memory needs its text, without references".into()))?
            }
        };
        let codec = Codec::new(&schema.schema_type, &schema.text, &[]).map_err(RegistryError::from)?;
        let mut all = self.0.lock();
        let index = all.iter().position(|(known, _)| known == schema).unwrap_or(all.len());
        if index == all.len() {
            all.push((schema.clone(), codec.clone()));
        }
        Ok(Encoder::with_id(index as i32 + 1, codec, choice)?)
    }

    fn codec_of(&self, encoded: Encoded<'_>) -> Result<Codec, Failure> {
        let payload = Payload::read(encoded.header, encoded.bytes).map_err(RegistryError::from)?;
        let codec = match payload.id {
            SchemaId::Number(id @ 1..) => self.0.lock().get(id as usize - 1).map(|(_, codec)| codec.clone()),
            _ => None,
        };
        Ok(codec.ok_or(RegistryError::UnknownId(payload.id))?)
    }
}
