//! The JSON Schema of the file, for editors and linters. `packaging/cluster.schema.json` is a copy, which a test keeps current.

use terminal::output::Value;

use super::shape::{EXTENSION, Field, Presence, REFERENCE, Shape};

type Members = Vec<(&'static str, Value)>;

/// The schema of a document with these sections.
pub(super) fn of_document(sections: &[Field]) -> Value {
    let about = "The file of milena export and milena apply. A section that is absent is left unchanged.";
    let mut members: Members = vec![
        ("$schema", "http://json-schema.org/draft-07/schema#".into()),
        ("title", "Milena cluster".into()),
        ("description", about.into()),
    ];
    members.extend(of_fields(sections));
    members.push(("patternProperties", Value::object([(&format!("^{EXTENSION}"), true.into())])));
    members.push(("definitions", Value::object([("reference", object(of_fields(REFERENCE)))])));
    object(members)
}

fn of_shape(shape: Shape) -> Members {
    let typed = |name: &str| ("type", name.into());
    // A name such as 2024 or no needs no quotes.
    let scalar = ("type", Value::list(["string", "number", "boolean"]));
    let reference = Value::object([("$ref", "#/definitions/reference".into())]);
    match shape {
        Shape::Text => vec![scalar],
        Shape::Name => vec![scalar, ("minLength", 1.into())],
        Shape::Flag => vec![typed("boolean")],
        Shape::True => vec![("const", true.into())],
        Shape::Integer(min, max) => vec![typed("integer"), ("minimum", min.into()), ("maximum", max.into())],
        Shape::Number => vec![typed("number")],
        Shape::Word(words) => vec![("enum", Value::list(words.iter().copied()))],
        Shape::Setting => vec![("anyOf", Value::List(vec![object(vec![scalar]), reference]))],
        Shape::Secret => vec![("allOf", Value::List(vec![reference]))],
        Shape::Any => Vec::new(),
        Shape::List(item) => vec![typed("array"), ("items", object(of_shape(*item)))],
        Shape::Several(item) => [of_shape(Shape::List(item)), vec![("minItems", 1.into())]].concat(),
        Shape::Map(value) => vec![typed("object"), ("additionalProperties", object(of_shape(*value)))],
        Shape::Object(fields) => of_fields(fields),
    }
}

fn of_fields(fields: &[Field]) -> Members {
    let property = |field: &Field| {
        let members = [vec![("description", field.about.into())], of_shape(field.shape)].concat();
        (field.name, object(members))
    };
    let mut members: Members = vec![
        ("type", "object".into()),
        ("properties", object(fields.iter().map(property).collect())),
        ("additionalProperties", false.into()),
    ];
    for (keyword, presence) in
        [("required", Presence::Required), ("anyOf", Presence::AnyOf), ("oneOf", Presence::OneOf)]
    {
        let item = |field: &Field| match presence {
            Presence::Required => field.name.into(),
            _ => Value::object([("required", Value::list([field.name]))]),
        };
        let items = Vec::from_iter(fields.iter().filter(|it| it.presence == presence).map(item));
        members.extend((!items.is_empty()).then_some((keyword, Value::List(items))));
    }
    members
}

fn object(members: Members) -> Value {
    Value::Object(members.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}
