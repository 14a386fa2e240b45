//! Edits the text of a JSON Schema where the Connect schemas of input and output differ, and where the steps replace values.

use connect_model::transforms::pipe::is_within;
use connect_model::{Schema, Text};
use registry_converters::json_schema_of;
use schemas::json::{Comments, Json};

/// A mask or a hash would violate these.
const CONSTRAINTS: [&str; 12] = [
    "format",
    "pattern",
    "minLength",
    "maxLength",
    "contentEncoding",
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "multipleOf",
    "minItems",
    "minProperties",
];

struct Deriver<'a> {
    root: &'a Json,
    changed: &'a [Text],
}

/// `text` itself if it fits the output. `None` if a change is in another document. The steps replace the values at the `changed` paths.
pub(in super::super) fn derive(
    text: &str,
    input: &Schema,
    output: &Schema,
    changed: &[Text],
) -> Option<String> {
    let root = &Json::parse(text, Comments::Allowed).ok()?;
    let derived = Deriver { root, changed }.derive(root, "", input, output)?;
    Some(if derived == *root { text.into() } else { derived.to_string() })
}

impl Deriver<'_> {
    fn derive(&self, node: &Json, path: &str, input: &Schema, output: &Schema) -> Option<Json> {
        let is_replaced = self.changed.iter().any(|changed| is_within(path, changed));
        if input == output && !is_replaced && !self.changed.iter().any(|changed| is_within(changed, path)) {
            return Some(node.clone());
        }
        if let Some(address) = node.get("$ref") {
            // Other places can refer to the same definition, so this one gets a copy.
            let target = self.resolve(address.as_str()?)?;
            return self
                .derive(target, path, input, output)
                .map(|it| if it == *target { node.clone() } else { it });
        }
        let has_meaning = node.get("enum").or(node.get("const")).is_some()
            || input.name().is_some_and(|name| name.starts_with("io.debezium.")) && output.name().is_none();
        if (input.kind(), input.logical()) != (output.kind(), output.logical()) || is_replaced && has_meaning
        {
            let Json::Object(mut members) = json_schema_of(output)? else { return None };
            members.extend(node.get("connect.index").map(|index| ("connect.index".into(), index.clone())));
            return Some(Json::Object(members));
        }
        let Json::Object(mut members) = node.clone() else { return Some(node.clone()) };
        members.retain(|(keyword, _)| !(is_replaced && CONSTRAINTS.contains(&keyword.as_str())));
        for (keyword, value) in &mut members {
            match (keyword.as_str(), value, input.items().zip(output.items())) {
                ("oneOf" | "anyOf", Json::Array(branches), _) => {
                    self.branches(branches, path, input, output)?
                }
                ("items" | "additionalProperties", inner, Some((input, output))) => {
                    *inner = self.derive(inner, path, input, output)?;
                }
                ("properties", Json::Object(properties), _) => {
                    self.properties(properties, path, input, output)?
                }
                ("required", Json::Array(names), _) => names.retain(|name| {
                    name.as_str()
                        .is_none_or(|name| input.field(name).is_none() || output.field(name).is_some())
                }),
                _ => {}
            }
        }
        Some(Json::Object(members))
    }

    /// Connect reads several branches besides null as a struct with a field for each.
    fn branches(&self, all: &mut [Json], path: &str, input: &Schema, output: &Schema) -> Option<()> {
        let is_null = |branch: &Json| branch.get("type").and_then(Json::as_str) == Some("null");
        match &mut Vec::from_iter(all.iter_mut().filter(|branch| !is_null(branch)))[..] {
            [only] => **only = self.derive(only, path, input, output)?,
            several => {
                for (branch, old) in several.iter_mut().zip(input.fields()) {
                    **branch = self.derive(branch, path, old.schema(), output.field(old.name())?.1)?;
                }
            }
        }
        Some(())
    }

    fn properties(
        &self,
        all: &mut Vec<(String, Json)>,
        path: &str,
        input: &Schema,
        output: &Schema,
    ) -> Option<()> {
        all.retain(|(name, _)| input.field(name).is_none() || output.field(name).is_some());
        for (name, node) in all.iter_mut() {
            if let Some(((_, old), (_, new))) = input.field(name).zip(output.field(name)) {
                *node = self.derive(node, &below(path, name), old, new)?;
            }
        }
        for field in output.fields().iter().filter(|field| input.field(field.name()).is_none()) {
            all.push((field.name().into(), json_schema_of(field.schema())?));
        }
        Some(())
    }

    /// Follows a JSON pointer into this document.
    fn resolve(&self, address: &str) -> Option<&Json> {
        let mut steps = address.strip_prefix("#/")?.split('/');
        steps.try_fold(self.root, |node, step| node.get(&step.replace("~1", "/").replace("~0", "~")))
    }
}

fn below(path: &str, name: &str) -> String {
    if path.is_empty() { name.into() } else { format!("{path}.{name}") }
}
