//! The numbers of Protobuf fields. A field keeps the number that it has in the subject, and a new field gets one that no field has had.

use std::collections::{BTreeMap, BTreeSet};

use connect_model::Field;
use registry_client::{Deleted, RegistryClient, RegistryError, SchemaType, Version};
use schemas::Strictness;
use schemas::protobuf::ProtobufSchema;

/// Each version costs a request.
const VERSIONS_MAX: usize = 100;

/// The versions of a subject, newest first. Without any, the number of a field is its position.
#[derive(Default)]
pub(crate) struct Numbering(pub(crate) Vec<ProtobufSchema>);

impl Numbering {
    pub(crate) async fn load(client: &RegistryClient, subject: &str) -> Result<Self, RegistryError> {
        let versions = match client.versions(subject, Deleted::Hidden).await {
            Err(error) if error.is_not_found() => Vec::new(),
            versions => versions?,
        };
        let mut files = Vec::new();
        for version in versions.into_iter().rev().take(VERSIONS_MAX) {
            let schema = client.version(subject, Version::Number(version), Deleted::Hidden).await?.schema;
            if schema.schema_type == SchemaType::Protobuf {
                let texts = client.referenced(subject, &schema.references).await?;
                let parse =
                    move || ProtobufSchema::parse(&schema.text, &texts.borrowed(), Strictness::Stored);
                files.push(io::Blocking::Threads.run(parse).await?);
            }
        }
        Ok(Self(files))
    }

    /// The number of each field. `path` is the name of their message without its package.
    pub(crate) fn of(&self, path: &str, fields: &[Field]) -> Vec<i32> {
        let earlier =
            self.0.iter().filter_map(|file| file.fields(&file.message_name(&file.message_indexes(path)?)?));
        let (mut by_name, mut used) = (BTreeMap::new(), BTreeSet::new());
        for field in earlier.flatten() {
            // If a number has had several fields, it belongs to the newest.
            if used.insert(field.number) {
                by_name.entry(field.name).or_insert(field.number);
            }
        }
        let mut last = used.last().copied().unwrap_or(0);
        let number = |field: &Field| {
            by_name.get(field.name()).copied().unwrap_or_else(|| {
                last += 1;
                last
            })
        };
        fields.iter().map(number).collect()
    }
}

#[cfg(test)]
mod tests {
    use connect_model::{Schema, Type};

    use super::*;
    use crate::round_trip_test::rules;
    use crate::shape::Language;

    #[test]
    fn a_column_keeps_its_number_and_a_dropped_number_is_not_reused() {
        let mut numbering = Numbering::default();
        for (columns, expected) in [
            ("a b c", vec![1, 2, 3]),
            ("a c", vec![1, 3]),
            ("a new c", vec![1, 4, 3]),
            ("a", vec![1]),
            ("a other", vec![1, 5]),
            ("a b c", vec![1, 2, 3]),
        ] {
            let row =
                Schema::structure(columns.split(' ').map(|name| Field::new(name, Type::Int32))).unwrap();
            let envelope = Schema::structure([Field::new("after", row.named("shop.Value"))]).unwrap();
            let text = crate::protobuf::text(
                rules(Language::Protobuf),
                &envelope.named("shop.Envelope"),
                &numbering,
            );
            let file = ProtobufSchema::parse(&text.unwrap(), &[], Strictness::New).unwrap();
            let numbers =
                Vec::from_iter(file.fields("shop.Envelope.Value").unwrap().iter().map(|it| it.number));
            assert_eq!(numbers, expected, "{columns}");
            numbering.0.insert(0, file);
        }
    }
}
