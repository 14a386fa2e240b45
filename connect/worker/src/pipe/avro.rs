//! Derives the Avro schema of a pipe's output from that of its input. Connect's schemas have no enums, unions, aliases or UUIDs, so
//! the text of the input is edited where the two Connect schemas differ, and all else stays.

use std::collections::BTreeMap;

use connect_model::{Logical, Schema, Text, Type};
use serde_json::{Value as Json, json};

/// `None` if the change is more than fields that are removed, added or replaced with simple ones.
pub(super) fn derive(text: &str, input: &Schema, output: &Schema) -> Option<String> {
    let root: Json = serde_json::from_str(text).ok()?;
    let mut deriver = Deriver::default();
    deriver.collect(&root, "");
    Some(deriver.derive(&root, "", input, output)?.to_string())
}

/// The schema in which no field with the name of a `changed` one is a UUID, which a mask or a hash is not. `None` if it has no such field.
pub(super) fn without_uuids(text: &str, changed: &[Text]) -> Option<String> {
    fn visit(node: &mut Json, is_changed: bool, changed: &[Text]) -> bool {
        let is_named = |path: &Text| node["name"].as_str() == path.rsplit('.').next();
        let is_changed = is_changed || changed.iter().any(is_named);
        let is_uuid = is_changed && node["logicalType"] == "uuid";
        let parts = match node {
            Json::Object(members) => {
                members.retain(|name, _| !(is_uuid && name == "logicalType"));
                Vec::from_iter(members.values_mut())
            }
            Json::Array(items) => items.iter_mut().collect(),
            _ => Vec::new(),
        };
        parts.into_iter().fold(is_uuid, |has_one, part| visit(part, is_changed, changed) | has_one)
    }
    let mut root = serde_json::from_str(text).ok()?;
    visit(&mut root, false, changed).then(|| root.to_string())
}

#[derive(Default)]
struct Deriver<'a> {
    /// The named types of the input, by their full names.
    defined: BTreeMap<String, &'a Json>,
    /// The variants of each that the output has. A type can be defined in a removed field, and can change in only one of its places.
    written: BTreeMap<String, Vec<Schema>>,
}

impl<'a> Deriver<'a> {
    fn collect(&mut self, node: &'a Json, namespace: &str) {
        let name = defined_name(node, namespace);
        let inner = name.as_deref().map_or(namespace, namespace_of);
        let fields = node["fields"].as_array().into_iter().flatten().map(|field| &field["type"]);
        let parts = ["items", "values"].into_iter().filter_map(|part| node.get(part));
        fields
            .chain(parts)
            .chain(node.as_array().into_iter().flatten())
            .for_each(|it| self.collect(it, inner));
        self.defined.extend(name.map(|name| (name, node)));
    }

    fn derive(&mut self, node: &'a Json, namespace: &str, input: &Schema, output: &Schema) -> Option<Json> {
        if let Json::Array(branches) = node {
            return self.union(branches, namespace, input, output);
        }
        let reference = node.as_str().map(|name| full_name(name, namespace));
        if let Some(name) = reference.or_else(|| defined_name(node, namespace))
            && let Some(&definition) = self.defined.get(&name)
        {
            return self.named(name, definition, input, output);
        }
        let mut derived = node.clone();
        let part = ["items", "values"].into_iter().find(|part| node.get(part).is_some());
        match (part, input.items().zip(output.items())) {
            // Connect reads an array of entries as a map, whose items are not the entries.
            (Some("items"), _) if input.kind() == Type::Map => (input == output).then_some(())?,
            (Some(part), Some((input, output))) => {
                derived[part] = self.derive(&node[part], namespace, input, output)?
            }
            _ => (input == output).then_some(())?,
        }
        Some(derived)
    }

    /// Connect reads several branches besides null as a struct with a field for each.
    fn union(
        &mut self,
        branches: &'a [Json],
        namespace: &str,
        input: &Schema,
        output: &Schema,
    ) -> Option<Json> {
        let is_single = branches.iter().filter(|branch| *branch != "null").count() == 1;
        (input.is_optional() == output.is_optional()).then_some(())?;
        (is_single || input.fields().len() == output.fields().len()).then_some(())?;
        let mut fields =
            input.fields().iter().zip(output.fields()).map(|(old, new)| (old.schema(), new.schema()));
        let derived = branches.iter().map(|branch| match branch {
            _ if branch == "null" => Some(branch.clone()),
            _ if is_single => self.derive(branch, namespace, input, output),
            _ => fields.next().and_then(|(input, output)| self.derive(branch, namespace, input, output)),
        });
        derived.collect()
    }

    fn named(&mut self, name: String, definition: &'a Json, input: &Schema, output: &Schema) -> Option<Json> {
        let is_record = definition.get("fields").is_some();
        (input == output || is_record && output.kind() == Type::Struct && input.name() == output.name())
            .then_some(())?;
        let variants = self.written.entry(name.clone()).or_default();
        let known = variants.iter().position(|variant| variant.fields() == output.fields());
        let numbered = match known.unwrap_or(variants.len()) {
            0 => name.clone(),
            earlier => format!("{name}_{}", earlier + 1),
        };
        if known.is_some() {
            return Some(numbered.into());
        }
        variants.push(output.clone());
        let (mut derived, namespace) = (definition.clone(), namespace_of(&name));
        derived["name"] = numbered.rsplit('.').next().into();
        derived["namespace"] = namespace.into();
        if !is_record {
            return Some(derived);
        }
        let mut fields = Vec::new();
        for field in output.fields() {
            let (name, new) = (field.name(), field.schema());
            let old =
                definition["fields"].as_array()?.iter().find(|it| it["name"] == name).zip(input.field(name));
            let kept = old.and_then(|(node, (_, old))| {
                let mut kept = node.clone();
                kept["type"] = self.derive(&node["type"], namespace, old, new)?;
                if old != new && !node["default"].is_null() {
                    kept.as_object_mut()?.remove("default");
                }
                Some(kept)
            });
            fields.push(kept.or_else(|| simple_field(name, new))?);
        }
        derived["fields"] = fields.into();
        Some(derived)
    }
}

fn simple_field(name: &str, schema: &Schema) -> Option<Json> {
    let kind = match (schema.kind(), schema.logical()) {
        (_, Some(Logical::Timestamp)) => json!({ "type": "long", "logicalType": "timestamp-millis" }),
        _ if schema.name().is_some() => return None,
        (Type::Int64, _) => "long".into(),
        (Type::Float64, _) => "double".into(),
        (kind @ (Type::Boolean | Type::String | Type::Bytes), _) => kind.name().into(),
        _ => return None,
    };
    Some(match schema.is_optional() {
        true => json!({ "name": name, "type": ["null", kind], "default": null }),
        false => json!({ "name": name, "type": kind }),
    })
}

fn defined_name(node: &Json, namespace: &str) -> Option<String> {
    matches!(node["type"].as_str()?, "record" | "error" | "enum" | "fixed").then_some(())?;
    Some(full_name(node["name"].as_str()?, node["namespace"].as_str().unwrap_or(namespace)))
}

fn full_name(name: &str, namespace: &str) -> String {
    if name.contains('.') || namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") }
}

fn namespace_of(full_name: &str) -> &str {
    full_name.rsplit_once('.').map_or("", |(namespace, _)| namespace)
}
