//! The entries of `add.fields` and `add.headers`, such as `op`, `source.ts_ms` or `table:origin`.

use crate::error::Outcome;
use crate::settings::{Problems, Settings};
use crate::transforms::path::follow;
use crate::{Nulls, Schema, Text, Value};

/// A field of a change event.
pub(super) struct Reference {
    parent: Option<Text>,
    pub(super) field: Text,
    pub(super) new_name: Text,
}

/// Where the events of one schema have that field.
pub(super) struct Located {
    positions: Vec<usize>,
    pub(super) new_name: Text,
    pub(super) schema: Schema,
}

/// The entries of the setting `key`.
pub(super) fn read(settings: &Settings, key: &str) -> Result<Vec<Reference>, Problems> {
    let prefix: Text = settings.get(&format!("{key}.prefix"))?;
    if prefix.len() > 255 {
        return Err(Problems::of(&format!("{key}.prefix"), "has more than 255 bytes"));
    }
    let reference = |entry: &Text| {
        let (path, alias) = entry.split_once(':').map_or_else(
            || (entry.as_str(), entry.replace('.', "_")),
            |(path, alias)| (path, alias.to_owned()),
        );
        let (parent, field) = match (path.split_once('.'), path) {
            (Some((parent, field)), _) => (Some(parent), field),
            (None, "op" | "ts_ms" | "ts_us" | "ts_ns") => (None, path),
            (None, "id" | "total_order" | "data_collection_order") => (Some("transaction"), path),
            (None, _) => (Some("source"), path),
        };
        if alias.contains(':') || field.contains('.') {
            return Err(Problems::of(
                key,
                "each entry must be field or struct.field, and can end with :name",
            ));
        }
        Ok(Reference {
            parent: parent.map(Text::new),
            field: field.into(),
            new_name: format!("{prefix}{alias}").into(),
        })
    };
    settings.get::<Vec<Text>>(key)?.iter().map(reference).collect()
}

/// A field that its struct lacks is looked for in the envelope itself. As in Debezium, it is left out if both lack it.
pub(super) fn locate(references: &[Reference], envelope: &Schema) -> Outcome<Vec<Located>> {
    let mut found = Vec::new();
    for Reference { parent, field, new_name } in references {
        let parent = parent.as_ref().map(|name| envelope.required_field(name)).transpose()?;
        let nested = parent
            .and_then(|(outer, parent)| parent.field(field).map(|(at, schema)| (vec![outer, at], schema)));
        if let Some((positions, schema)) =
            nested.or_else(|| envelope.field(field).map(|(at, schema)| (vec![at], schema)))
        {
            found.push(Located {
                positions,
                new_name: new_name.clone(),
                schema: schema.clone().optional().with_default(Value::Null),
            });
        }
    }
    Ok(found)
}

impl Located {
    pub(super) fn value(&self, envelope: &Schema, event: &Value) -> Outcome<Value> {
        follow(&self.positions, envelope, event, Nulls::Keep).cloned()
    }
}
