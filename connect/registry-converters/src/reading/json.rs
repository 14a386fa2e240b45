//! JSON: the data of a JSON Schema, defaults, and the values for which Avro and Protobuf have no direct rule.

use std::collections::BTreeMap;

use connect_model::settings::Rounding;
use connect_model::{Map, Type, Value};
use schemas::json::{Comments, Json};

use super::{Reader, misfit, oneof};
use crate::scalars::{is_cut, to_value};
use crate::shape::{Form, Language, Member, Outcome, Shape, failed};

impl Reader<'_> {
    pub(super) fn text(&mut self, shape: &Shape, text: &str) -> Outcome<Value> {
        self.value(shape, &Json::parse(text, Comments::Allowed).map_err(failed)?)
    }

    pub(super) fn value(&mut self, shape: &Shape, json: &Json) -> Outcome<Value> {
        self.spend(1 + json.as_str().map_or(0, str::len) / 32)?;
        let misfit = || misfit(shape);
        match (&shape.form, json) {
            (_, Json::Null) => shape.schema.check(&Value::Null).map(|()| Value::Null),
            // In the binary languages, a double has no other digits than its own.
            (Form::Scalar, Json::Number(digits))
                if self.rules.language == Language::Json
                    && self.rules.rounding == Rounding::None
                    && shape.schema.kind() == Type::Float64 =>
            {
                Value::exact_number(digits, Type::Float64).ok_or_else(|| {
                    failed("a float64 cannot hold the number; milena.rounding=approximate rounds it")
                })
            }
            (Form::Scalar | Form::Fixed(_), _) => {
                if self.rules.language == Language::Protobuf && is_cut(&shape.schema, json) {
                    *self.cut_times += 1;
                }
                to_value(self.rules.language, &shape.schema, json).ok_or_else(misfit)
            }
            (Form::Untyped, _) => {
                let text = json.to_string();
                self.spend(text.len() / 8).map(|()| text.into())
            }
            (Form::Labelled(label, inner), _) => self.value(inner, json.get(label).ok_or_else(misfit)?),
            (Form::Array(items), Json::Array(all)) => {
                all.iter().map(|item| self.value(items, item)).collect::<Outcome<_>>().map(Value::Array)
            }
            (Form::Object(parts), Json::Object(all)) => all
                .iter()
                .map(|(key, value)| self.entry(parts, [Some(&key.as_str().into()), Some(value)]))
                .collect::<Outcome<Map>>()
                .map(Value::Map),
            (Form::Entries(parts), Json::Array(all)) => all
                .iter()
                .map(|entry| self.entry(parts, [entry.get("key"), entry.get("value")]))
                .collect::<Outcome<Map>>()
                .map(Value::Map),
            (Form::Union(branches), _) if self.rules.language == Language::Json => self.union(branches, json),
            (Form::Struct(members) | Form::Union(members), Json::Object(all)) => {
                self.spend(all.len())?;
                let mut unread = all.iter().map(|(name, value)| (name.as_str(), value)).collect();
                let values = self.members(members, &mut unread)?;
                match unread.keys().next().filter(|_| !self.rules.drops_unknown) {
                    Some(name) => {
                        Err(failed("it is not in the schema; ignore.unknown.fields=true drops it")
                            .in_field(name))
                    }
                    None => Ok(Value::Struct(values)),
                }
            }
            _ => Err(misfit()),
        }
    }

    /// JSON does not name its branch. One that keeps all members comes before one that drops some.
    fn union(&mut self, branches: &[Member], json: &Json) -> Outcome<Value> {
        self.spend(branches.len())?;
        let first_fit = |reader: &mut Self| {
            branches
                .iter()
                .enumerate()
                .find_map(|(at, branch)| Some((at, reader.value(&branch.shape, json).ok()?)))
        };
        let drops_unknown = std::mem::replace(&mut self.rules.drops_unknown, false);
        let mut found = first_fit(self);
        self.rules.drops_unknown = drops_unknown;
        if found.is_none() && drops_unknown {
            found = first_fit(self);
        }
        let (at, value) = found.ok_or_else(|| failed("the value fits no branch"))?;
        let mut values = vec![Value::Null; branches.len()];
        values[at] = value;
        Ok(Value::Struct(values))
    }

    fn entry(
        &mut self,
        [keys, values]: &[Member; 2],
        [key, value]: [Option<&Json>; 2],
    ) -> Outcome<(Value, Value)> {
        Ok((
            self.value(&keys.shape, key.unwrap_or(&keys.default))?,
            self.value(&values.shape, value.unwrap_or(&values.default))?,
        ))
    }

    fn members(&mut self, members: &[Member], unread: &mut BTreeMap<&str, &Json>) -> Outcome<Vec<Value>> {
        let mut read = |member: &Member| match &member.shape.form {
            Form::Union(branches) if self.rules.language == Language::Protobuf => {
                self.members(branches, unread).map(oneof)
            }
            _ => {
                self.value(&member.shape, unread.remove(member.json_name.as_str()).unwrap_or(&member.default))
            }
        };
        members.iter().map(|member| read(member).map_err(|error| error.in_field(&member.name))).collect()
    }
}
