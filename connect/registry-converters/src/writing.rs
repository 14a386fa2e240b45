//! A value of Connect as the input of a codec. Fields are found by name, because the registered schema need not be that of the value.

use std::collections::BTreeMap;

use connect_model::converters::JsonFormat;
use connect_model::{Data, DataError, Logical, Map, Schema, Value};
use schemas::json::{Comments, Json};
use schemas::{Datum, Fault, Named, Source, Writer};

use crate::scalars::{is_changed, to_datum, to_json};
use crate::shape::{Form, Language, Member, Outcome, Rules, Shape, failed, object};

type Written = Result<(), Fault>;

/// A value that fits its own schema, and the shape that it is to get.
#[derive(Clone, Copy)]
pub(crate) struct Shaped<'a> {
    rules: &'a Rules,
    shape: &'a Shape,
    schema: Option<&'a Schema>,
    value: &'a Value,
}

/// A member of an object.
struct Part<'a> {
    name: &'a str,
    content: Content<'a>,
    /// For messages: the name of the field, and that of the oneof around it.
    path: [Option<&'a str>; 2],
}

enum Content<'a> {
    Given(Shaped<'a>),
    Default(&'a Json),
}

/// The fields of a value.
enum Fields<'a> {
    Struct(&'a Schema, &'a [Value]),
    Map(Option<&'a Schema>, BTreeMap<&'a str, &'a Value>),
}

impl Source for Shaped<'_> {
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Written {
        self.write_inline(writer, place)
    }

    /// Each branch of a union is named, so no choice needs a budget.
    fn json_bytes(&self) -> usize {
        usize::MAX
    }
}

impl<'a> Shaped<'a> {
    /// `schema` is that of the value.
    #[inline(always)]
    pub(crate) fn new(
        rules: &'a Rules,
        shape: &'a Shape,
        schema: Option<&'a Schema>,
        value: &'a Value,
    ) -> Outcome<Self> {
        let Some(own) = schema else { return Ok(Self { rules, shape, schema, value }) };
        let value = rules.nulls.resolve(own, value);
        own.check(value)?;
        Ok(Self { rules, shape, schema, value })
    }

    /// Part of the loop over the fields of a struct, most of which are scalars that need no conversion.
    #[inline(always)]
    fn write_inline<W: Writer>(&self, writer: &mut W, place: W::Place) -> Written {
        let Self { rules, schema, value, .. } = *self;
        let (shape, place) = match &self.shape.form {
            _ if value.is_null() => return writer.scalar(place, Datum::Null),
            Form::Labelled(_, inner) => (&**inner, writer.present(place)),
            _ => (self.shape, place),
        };
        if let Form::Scalar = shape.form
            && let Some(datum) = to_datum(rules.language, &shape.schema, value)
            && !is_changed(value, schema, &shape.schema, rules.rounding)
        {
            return writer.scalar(place, datum);
        }
        Self { shape, ..*self }.other(writer, place)
    }

    fn other<W: Writer>(&self, writer: &mut W, place: W::Place) -> Written {
        let Self { rules, shape, schema, value } = *self;
        let items = || schema.and_then(Schema::items);
        match (&shape.form, value) {
            (Form::Scalar | Form::Fixed(_), _) => self.converted(writer, place),
            (Form::Untyped, _) => writer.json(place, &own(plain(schema, value))?),
            (Form::Widened(_), _) if let Some(number) = value.as_i64() => {
                writer.json(place, &object([("long", number.into())]))
            }
            (Form::Widened(label), _)
                if !is_changed(value, schema, &shape.schema, rules.rounding)
                    && let Some(json) = to_json(rules.language, &shape.schema, value) =>
            {
                writer.json(place, &object([(label.as_str(), json)]))
            }
            (Form::Union(_), _) if rules.language == Language::Json => {
                writer.json(place, &own(plain(schema, value))?)
            }
            (Form::Array(shape), Value::Array(all)) => writer.array(place, all, |writer, place, item| {
                own(Shaped::new(rules, shape, items(), item))?.write(writer, place)
            }),
            (Form::Object(parts), Value::Map(map)) => {
                let renamed = with_text_keys(map);
                let entries = renamed.as_ref().unwrap_or(map).iter().map(|(key, value)| {
                    let name = key.as_str().expect("all keys are strings");
                    Ok(Part::new(name, Shaped::new(rules, &parts[1].shape, items(), value)?))
                });
                write_object(writer, place, &own(entries.collect::<Outcome<Vec<_>>>())?)
            }
            (Form::Entries(parts), Value::Map(map)) => {
                writer.array(place, map, |writer, place, (key, value)| {
                    let key = own(Shaped::new(rules, &parts[0].shape, schema.and_then(Schema::keys), key))?;
                    let value = own(Shaped::new(rules, &parts[1].shape, items(), value))?;
                    write_object(writer, place, &[Part::new("key", key), Part::new("value", value)])
                })
            }
            (Form::Struct(members) | Form::Union(members), _) => {
                let mut parts = Vec::with_capacity(members.len());
                own(self.add_fields(members, None, &mut parts))?;
                write_object(writer, place, &parts)
            }
            _ => Err(Fault::of_source(self.misfit())),
        }
    }

    fn converted<W: Writer>(&self, writer: &mut W, place: W::Place) -> Written {
        let Self { rules, shape: Shape { schema: registered, form }, schema, value } = *self;
        let json = || own(to_json(rules.language, registered, value).ok_or_else(|| self.misfit()));
        match (form, value) {
            (Form::Scalar, _) if is_changed(value, schema, registered, rules.rounding) => {
                let name = value.type_name();
                Err(Fault::of_source(format!(
                    "the registered schema would change the {name}; see milena.rounding"
                )))
            }
            (Form::Fixed(size), _) if registered.logical().is_some() => {
                let Json::String(digits) = json()? else { return Err(Fault::of_source(self.misfit())) };
                let sign = if digits.starts_with(|first: char| first.is_ascii()) { "\0" } else { "\u{FF}" };
                let padding = sign.repeat(size.saturating_sub(digits.chars().count()).min(1 << 16));
                writer.json(place, &Json::String(padding + &digits))
            }
            (_, Value::Decimal(number))
                if rules.language == Language::Avro
                    && registered.logical() == Some(Logical::Decimal { scale: number.scale() }) =>
            {
                writer.scalar(place, Datum::Bytes(&number.to_bytes()))
            }
            _ => writer.json(place, &json()?),
        }
    }

    /// Adds the members that the language has for this struct. `oneof` is its name, if its members belong to the object around it.
    fn add_fields(
        &self,
        members: &'a [Member],
        oneof: Option<&'a str>,
        parts: &mut Vec<Part<'a>>,
    ) -> Outcome<()> {
        let (rules, fields) = (self.rules, Fields::of(self.schema, self.value).ok_or_else(|| self.misfit())?);
        let omits_null = rules.language == Language::Protobuf || matches!(self.shape.form, Form::Union(_));
        let mut found = 0;
        for (at, Member { name, json_name, shape, default, .. }) in members.iter().enumerate() {
            let part = |content| Part { name: json_name, content, path: [Some(name), oneof] };
            let Some((schema, value)) = fields.get(at, name) else {
                if rules.language == Language::Avro && !omits_null {
                    parts.push(part(Content::Default(default)));
                }
                continue;
            };
            found += 1;
            let given = Shaped::new(rules, shape, schema, value).map_err(|error| error.in_field(name))?;
            match (&shape.form, given.value) {
                (_, Value::Null) if omits_null => {
                    if rules.language == Language::Protobuf
                        && !matches!(default, Json::Null)
                        && !rules.empties_null
                    {
                        let reason = format!(
                            "Protobuf has no null for it; {}.converter.optional.for.nullables=true writes it as empty, and keeps null in optional fields",
                            rules.part.name()
                        );
                        return Err(failed(reason).in_field(name));
                    }
                }
                (Form::Union(branches), _) if rules.language == Language::Protobuf => {
                    given.add_fields(branches, Some(name), parts).map_err(|error| error.in_field(name))?;
                }
                _ => parts.push(part(Content::Given(given))),
            }
        }
        if found == fields.len() || rules.drops_unknown {
            return Ok(());
        }
        let unknown = fields.names().into_iter().filter(|name| self.shape.schema.field(name).is_none()).min();
        let lacking = || failed("it is not in the registered schema; ignore.unknown.fields=true drops it");
        unknown.map_or(Ok(()), |name| Err(lacking().in_field(name)))
    }

    fn misfit(&self) -> DataError {
        failed(format!("the {} does not fit the registered schema", self.value.type_name()))
    }
}

impl<'a> Part<'a> {
    fn new(name: &'a str, value: Shaped<'a>) -> Self {
        Self { name, content: Content::Given(value), path: [None; 2] }
    }

    #[inline]
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Written {
        let written = match &self.content {
            Content::Given(value) => value.write_inline(writer, place),
            Content::Default(json) => writer.json(place, json),
        };
        let in_field = |error: DataError, name| error.in_field(name);
        let in_path =
            |reason: &str| self.path.into_iter().flatten().fold(failed(reason), in_field).to_string();
        written.map_err(|fault| fault.reworded(in_path))
    }
}

impl Named for Part<'_> {
    fn name(&self) -> &str {
        self.name
    }

    fn is_null(&self) -> bool {
        matches!(
            self.content,
            Content::Given(Shaped { value: Value::Null, .. }) | Content::Default(Json::Null)
        )
    }
}

impl<'a> Fields<'a> {
    fn of(schema: Option<&'a Schema>, value: &'a Value) -> Option<Self> {
        match value {
            Value::Struct(values) => Some(Self::Struct(schema?, values)),
            Value::Map(map) => {
                let values =
                    map.iter().map(|(key, value)| Some((key.as_str()?, value))).collect::<Option<_>>()?;
                Some(Self::Map(schema.and_then(Schema::items), values))
            }
            _ => None,
        }
    }

    /// The field with this name, which is probably the one at `position`.
    #[inline]
    fn get(&self, position: usize, name: &str) -> Option<(Option<&'a Schema>, &'a Value)> {
        match *self {
            Self::Struct(schema, values) => {
                let usual = schema.fields().get(position).filter(|field| field.name() == name);
                let (at, schema) =
                    usual.map(|field| (position, field.schema())).or_else(|| schema.field(name))?;
                Some((Some(schema), values.get(at)?))
            }
            Self::Map(schema, ref values) => Some((schema, values.get(name)?)),
        }
    }

    fn len(&self) -> usize {
        match self {
            Self::Struct(_, values) => values.len(),
            Self::Map(_, values) => values.len(),
        }
    }

    fn names(&self) -> Vec<&'a str> {
        match self {
            Self::Struct(schema, _) => schema.fields().iter().map(|field| field.name()).collect(),
            Self::Map(_, values) => values.keys().copied().collect(),
        }
    }
}

fn write_object<W: Writer>(writer: &mut W, place: W::Place, parts: &[Part<'_>]) -> Written {
    writer.object(place, parts, |writer, place, part| part.write(writer, place))
}

/// An error that is not the codec's.
#[inline]
fn own<T>(outcome: Outcome<T>) -> Result<T, Fault> {
    outcome.map_err(Fault::of_source)
}

/// `None` if all keys are strings already.
fn with_text_keys(map: &Map) -> Option<Map> {
    let renamed = |(key, value): &(Value, Value)| (Data::schemaless(key.clone()).to_string(), value.clone());
    map.iter().any(|(key, _)| key.as_str().is_none()).then(|| map.iter().map(renamed).collect())
}

fn plain(schema: Option<&Schema>, value: &Value) -> Outcome<Json> {
    let mut text = Vec::new();
    JsonFormat::default().write(schema, value, &mut text)?;
    Json::parse(&String::from_utf8_lossy(&text), Comments::Allowed).map_err(failed)
}
