//! Connect's schemas as Protobuf, and messages as shapes, with the types that Confluent's converter uses.

use std::collections::{BTreeMap, BTreeSet};

use connect_model::{Field, Logical, Schema, Type};
use schemas::json::Json;
use schemas::protobuf::{FieldOutline, FieldType, ProtobufSchema};
use schemas::{Referenced, Strictness};

use crate::labels;
use crate::numbering::Numbering;
use crate::scalars::{NANO_TIME, ZONED_TIMESTAMP, fine_time};
use crate::shape::{Expansion, Form, Member, Outcome, Rules, Shape, failed, part};

/// In the order of [`Type`].
const WORDS: [&str; 9] = ["int32", "int32", "int32", "int64", "float", "double", "bool", "string", "bytes"];
/// A struct without a name gets this one, with a count from 1.
pub(crate) const UNNAMED: &str = "ConnectDefault";

fn message_for(logical: Logical) -> &'static str {
    match logical {
        Logical::Decimal { .. } => "confluent.type.Decimal",
        Logical::Date => "google.type.Date",
        Logical::Time => "google.type.TimeOfDay",
        Logical::Timestamp => "google.protobuf.Timestamp",
    }
}

pub(crate) fn text(rules: Rules, schema: &Schema, numbering: &Numbering) -> Outcome<String> {
    if schema.kind() != Type::Struct {
        return Err(failed("Protobuf needs a struct; the transform HoistField makes one"));
    }
    let mut printer = Printer { rules, numbering, imports: BTreeSet::new(), unnamed: 0 };
    let name = printer.name_of(schema)?;
    let message = printer.message("", &name, schema.fields())?;
    let package = schema
        .name()
        .and_then(|name| name.rsplit_once('.'))
        .map(|(package, _)| format!("package {package};\n"));
    let imports = String::from_iter(printer.imports.iter().map(|file| format!("import \"{file}.proto\";\n")));
    Ok(format!("syntax = \"proto3\";\n{}{imports}{message}", package.unwrap_or_default()))
}

struct Printer<'a> {
    rules: Rules,
    numbering: &'a Numbering,
    imports: BTreeSet<String>,
    unnamed: usize,
}

impl Printer<'_> {
    /// The messages of fields are declared inside. `scope` has the names of the outer messages, each with a dot.
    fn message(&mut self, scope: &str, name: &str, fields: &[Field]) -> Outcome<String> {
        let path = format!("{scope}{name}");
        let (mut body, mut nested) = (String::new(), BTreeMap::new());
        for (number, field) in self.numbering.of(&path, fields).into_iter().zip(fields) {
            let (name, outer) = (identifier(field.name())?, field.schema());
            let schema = if outer.kind() == Type::Array { part(outer.items())? } else { outer };
            let (word, parts) = match (schema.logical(), schema.kind()) {
                (Some(logical), _) => {
                    self.imports.insert(message_for(logical).to_lowercase().replace('.', "/"));
                    (format!(".{}", message_for(logical)), None)
                }
                (_, Type::Struct) => (self.name_of(schema)?, Some(schema.fields().to_vec())),
                (_, Type::Map) if outer.kind() == Type::Map => {
                    let entry = vec![
                        Field::new("key", part(schema.keys())?.clone()),
                        Field::new("value", part(schema.items())?.clone()),
                    ];
                    (self.name_of(schema)? + "Entry", Some(entry))
                }
                (_, Type::Array | Type::Map) => {
                    return Err(failed("Protobuf has no arrays of arrays or of maps").in_field(name));
                }
                (_, kind) => (WORDS[kind as usize].to_owned(), None),
            };
            let label = match outer.kind() {
                Type::Array | Type::Map => "repeated ",
                _ if self.rules.marks_optional && outer.is_optional() && WORDS.contains(&word.as_str()) => {
                    "optional "
                }
                _ => "",
            };
            body += &format!("{label}{word} {name} = {number}{};\n", self.options(schema));
            let Some(parts) = parts else { continue };
            match nested.insert(word.clone(), parts.clone()) {
                None => body += &self.message(&format!("{path}."), &word, &parts)?,
                Some(earlier) if earlier == parts => {}
                Some(_) => return Err(failed(format!("two different structs have the name {word}"))),
            }
        }
        Ok(format!("message {name} {{\n{body}}}\n"))
    }

    fn options(&mut self, schema: &Schema) -> String {
        let (key, value) = match (schema.logical(), schema.kind()) {
            (Some(Logical::Decimal { scale }), _) => ("scale", scale.to_string()),
            (_, kind @ (Type::Int8 | Type::Int16)) => ("connect.type", kind.name().to_owned()),
            _ => return String::new(),
        };
        self.imports.insert("confluent/meta".into());
        format!(r#" [(confluent.field_meta) = {{ params: [{{ key: "{key}", value: "{value}" }}] }}]"#)
    }

    /// The name without its package.
    fn name_of(&mut self, schema: &Schema) -> Outcome<String> {
        let Some(name) = schema.name() else {
            self.unnamed += 1;
            return Ok(format!("{UNNAMED}{}", self.unnamed));
        };
        name.split('.').try_fold("", |_, part| identifier(part)).map(str::to_owned)
    }
}

fn identifier(name: &str) -> Outcome<&str> {
    let is_valid = name.starts_with(|first: char| !first.is_ascii_digit())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if is_valid { Ok(name) } else { Err(failed(format!("Protobuf does not allow the name {name:.200}"))) }
}

pub(crate) fn shape(
    rules: Rules,
    text: &str,
    references: &[Referenced<'_>],
    indexes: &[i32],
) -> Outcome<Shape> {
    let file = ProtobufSchema::parse(text, references, Strictness::Stored).map_err(failed)?;
    let name = file.message_name(indexes).ok_or_else(|| failed("the schema has no such message"))?;
    Parser { rules, file, expansion: Expansion::default() }.message(&name, 0)
}

struct Parser {
    rules: Rules,
    file: ProtobufSchema,
    expansion: Expansion,
}

impl Parser {
    fn message(&mut self, name: &str, depth: usize) -> Outcome<Shape> {
        let fields = self.file.fields(name).unwrap_or_default();
        match (name.strip_prefix("google.protobuf."), &fields[..]) {
            (Some("Any" | "Struct" | "Value" | "ListValue"), _) => return Ok(Shape::untyped()),
            (Some("Duration" | "FieldMask"), _) => return Ok(Shape::scalar(Type::String)),
            (Some(wrapper), [value]) if wrapper.ends_with("Value") => {
                return Ok(self.field(value, depth + 1)?.shape);
            }
            _ => {}
        }
        let mut json_names = BTreeSet::new();
        if let Some(twin) = fields.iter().find(|field| !json_names.insert(&field.json_name)) {
            return Err(failed(format!(
                "two fields of {name} have the JSON name {}: set json_name on one",
                twin.json_name
            )));
        }
        let mut members = Vec::new();
        for group in fields.chunk_by(|first, second| first.oneof == second.oneof) {
            let own = group.iter().map(|field| self.field(field, depth + 1)).collect::<Outcome<Vec<_>>>()?;
            match &group[0].oneof {
                Some((index, name)) => members.push(Member::new(
                    &format!("{name}_{index}"),
                    Shape::structure(own, Form::Union)?.with(Schema::optional),
                )),
                None => members.extend(own),
            }
        }
        Ok(Shape::structure(members, Form::Struct)?.with(|schema| schema.named(name)))
    }

    /// Every field is optional, so that a sink can add it to a table that has rows.
    fn field(&mut self, field: &FieldOutline, depth: usize) -> Outcome<Member> {
        let parameters = field.parameters.iter().map(|(key, value)| key.len() + value.len());
        self.expansion.add(depth, field.name.len() + field.json_name.len() + parameters.sum::<usize>())?;
        let (single, zero) = self.single(field, depth)?;
        let (shape, default) = match (&field.holds, single.form) {
            (FieldType::Map(_), Form::Struct(mut parts)) if parts.len() == 2 => {
                (Shape::object(parts.remove(0).shape, parts.remove(0).shape), Json::Object(Vec::new()))
            }
            (holds, form) if field.is_repeated => {
                let (item, is_entry) = (
                    Shape { form, ..single },
                    matches!(holds, FieldType::Message(name) if name.ends_with("Entry")),
                );
                (if is_entry { Shape::entries(item) } else { Shape::array(item) }, Json::Array(Vec::new()))
            }
            (_, form) => (Shape { form, ..single }, if field.has_presence { Json::Null } else { zero }),
        };
        Ok(Member {
            name: field.name.clone(),
            json_name: field.json_name.clone(),
            number: field.number,
            shape: shape.with(Schema::optional),
            default,
        })
    }

    /// One value of a field, and the value that is left out on the wire.
    fn single(&mut self, field: &FieldOutline, depth: usize) -> Outcome<(Shape, Json)> {
        let parameter = |name| field.parameters.get(name).map(String::as_str);
        let (kind, zero) = match &field.holds {
            FieldType::Message(name) | FieldType::Map(name) => {
                let decimal = Logical::Decimal {
                    scale: parameter("scale").and_then(|text| text.parse().ok()).unwrap_or(0),
                };
                let logical = [decimal, Logical::Date, Logical::Time, Logical::Timestamp]
                    .into_iter()
                    .find(|it| message_for(*it) == name);
                let shape = match logical {
                    Some(logical) => Shape::scalar(self.schema_for(logical)),
                    None => self.message(name, depth)?,
                };
                return Ok((shape, Json::Null));
            }
            FieldType::Enum(first) => (Type::String, first.clone().map_or(Json::Null, Json::String)),
            FieldType::Scalar("string") => (Type::String, "".into()),
            FieldType::Scalar("bytes") => (Type::Bytes, "".into()),
            FieldType::Scalar("bool") => (Type::Boolean, Json::Bool(false)),
            FieldType::Scalar("float") => (Type::Float32, 0.into()),
            FieldType::Scalar("double") => (Type::Float64, 0.into()),
            FieldType::Scalar("int32" | "sint32" | "sfixed32") => {
                (labels::kind(parameter("connect.type"), Type::Int32), 0.into())
            }
            FieldType::Scalar(_) => (Type::Int64, 0.into()),
        };
        Ok((Shape::scalar(kind), zero))
    }

    fn schema_for(&self, logical: Logical) -> Schema {
        match (logical, self.rules.has_exact_times) {
            (Logical::Time, true) => fine_time(Type::Int64, NANO_TIME, message_for(logical)),
            // Nanoseconds in an int64 would reach only from 1677 to 2262.
            (Logical::Timestamp, true) => fine_time(Type::String, ZONED_TIMESTAMP, message_for(logical)),
            _ => logical.into(),
        }
    }
}
