//! The metadata of a schema: tags of fields, properties, and the names of sensitive properties.
//!
//! Nothing is encrypted or decrypted here. A value that Confluent's registry has encrypted stays as it is.

use std::collections::BTreeSet;

use schemas::json::Json;

use super::shape::Shape;
use crate::json::{ToJson, object};

pub(super) const METADATA: Shape = Shape::Object(&[
    ("tags", Shape::Map(&Shape::Set)),
    ("properties", Shape::Map(&Shape::Text)),
    ("sensitive", Shape::Set),
]);

/// The property in which the registry keeps the number of the version.
const VERSION: &str = "confluent:version";

/// The member `metadata` of a schema. Empty metadata differs from none: it is not replaced by inherited metadata.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Metadata(pub(super) Json);

impl Metadata {
    /// The value of a property.
    pub fn property(&self, name: &str) -> Option<&str> {
        self.0.get("properties")?.get(name)?.as_str()
    }

    /// The names that no field of the schema may have.
    pub(crate) fn reserved_fields(&self) -> BTreeSet<&str> {
        let names = self.property("confluent:reserved").unwrap_or_default().split(',');
        names.map(str::trim).filter(|name| !name.is_empty()).collect()
    }

    pub(crate) fn version(&self) -> Option<&str> {
        self.property(VERSION)
    }

    pub(crate) fn with_version(&self, version: i32) -> Self {
        let properties = object(&[(VERSION, &version.to_string())]);
        Self(METADATA.merge(&self.0, &object(&[("properties", &properties)])))
    }

    pub(crate) fn without_version(mut self) -> Self {
        if let Json::Object(members) = &mut self.0 {
            members.retain_mut(|member| match member {
                (name, Json::Object(properties)) if name == "properties" => {
                    properties.retain(|(name, _)| name != VERSION);
                    !properties.is_empty()
                }
                _ => true,
            });
        }
        self
    }
}

impl Default for Metadata {
    fn default() -> Self {
        Self(object(&[]))
    }
}

impl ToJson for Metadata {
    fn to_json(&self) -> Json {
        self.0.clone()
    }
}
