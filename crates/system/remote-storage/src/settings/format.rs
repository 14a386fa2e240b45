//! The settings that say how segments become objects.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::{PlugIn, SettingError};

const COMPRESSION: &str = "compression.enabled";
const HEURISTIC: &str = "compression.heuristic.enabled";
const KEY_PAIR: &str = "encryption.key.pair.id";
const KEY_PAIRS: &str = "encryption.key.pairs";
const FIELDS: &str = "custom.metadata.fields.include";

/// What Aiven recommends; its plug-in has no default.
const CHUNK_BYTES: u64 = 4 << 20;

#[derive(Clone, Debug)]
pub(crate) enum Format {
    /// Kafka's `LocalTieredStorage`: each file is an object.
    Files,
    Aiven(AivenFormat),
}

#[derive(Clone, Debug)]
pub(crate) struct AivenFormat {
    /// Bytes of a segment that are compressed or encrypted together.
    pub(crate) chunk_bytes: u64,
    pub(crate) compresses: bool,
    /// Segments whose first batch is compressed are not compressed again.
    pub(crate) spares_compressed: bool,
    /// The pair for new segments comes first; none without encryption.
    pub(crate) key_pairs: Vec<KeyFiles>,
    pub(crate) custom_fields: BTreeSet<CustomField>,
}

/// A pair of RSA keys.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct KeyFiles {
    pub id: String,
    pub public: PathBuf,
    pub private: PathBuf,
}

/// What the ledger is told about a copy, by its tag.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CustomField {
    RemoteSize = 0,
    ObjectPrefix = 1,
    ObjectKey = 2,
}

impl AivenFormat {
    pub(super) fn read(plug_in: &PlugIn<'_>) -> Result<Self, SettingError> {
        if plug_in.get("segment.format").is_some_and(|format| !format.eq_ignore_ascii_case("kafka")) {
            return Err(plug_in.wrong("segment.format", "only kafka is supported"));
        }
        let is_on = |key| plug_in.flag(key).map(|flag| flag == Some(true));
        let (compresses, spares_compressed) = (is_on(COMPRESSION)?, is_on(HEURISTIC)?);
        if spares_compressed && !compresses {
            return Err(plug_in.wrong(HEURISTIC, format!("it needs {COMPRESSION}=true")));
        }
        let field = |name| match name {
            "REMOTE_SIZE" => Ok(CustomField::RemoteSize),
            "OBJECT_PREFIX" => Ok(CustomField::ObjectPrefix),
            "OBJECT_KEY" => Ok(CustomField::ObjectKey),
            _ => Err(plug_in.wrong(FIELDS, "it may have REMOTE_SIZE, OBJECT_PREFIX and OBJECT_KEY")),
        };
        Ok(Self {
            chunk_bytes: plug_in.number("chunk.size", 1..=(1 << 30) - 1)?.unwrap_or(CHUNK_BYTES),
            compresses,
            spares_compressed,
            key_pairs: if is_on("encryption.enabled")? { key_pairs(plug_in)? } else { Vec::new() },
            custom_fields: list(plug_in.get(FIELDS).unwrap_or_default())
                .map(field)
                .collect::<Result<_, _>>()?,
        })
    }
}

fn key_pairs(plug_in: &PlugIn<'_>) -> Result<Vec<KeyFiles>, SettingError> {
    let active = plug_in.required(KEY_PAIR)?;
    let mut ids: Vec<&str> = list(plug_in.required(KEY_PAIRS)?).collect();
    if !ids.contains(&active) || active.contains(':') {
        return Err(plug_in.wrong(KEY_PAIR, format!("it has to be one of {KEY_PAIRS}, without a colon")));
    }
    ids.sort_by_key(|id| *id != active);
    let files = |id: &str| {
        let file = |kind| plug_in.required(&format!("{KEY_PAIRS}.{id}.{kind}.key.file")).map(PathBuf::from);
        Ok(KeyFiles { id: id.to_owned(), public: file("public")?, private: file("private")? })
    };
    ids.into_iter().map(files).collect()
}

fn list(text: &str) -> impl Iterator<Item = &str> {
    text.split(',').map(str::trim).filter(|entry| !entry.is_empty())
}
