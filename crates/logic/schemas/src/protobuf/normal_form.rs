//! The form for `normalize=true`: full names, and one order and spelling for whatever has several. Messages keep their order,
//! because payloads refer to it.

use std::collections::BTreeMap;
use std::mem;

use super::features::FEATURES;
use super::linker::Linked;
use super::pool::{Id, Pool, Slot, Type};
use super::scalar::Scalar;
use super::setting::{Setting, Value, decimal, extension_name, integer};
use super::tree::{Extend, Field, File, Label, Message, Notation, Span, Spans};

pub(super) fn normalize(linked: &Linked) -> File {
    let mut file = linked.file.clone();
    let scope = Scope {
        pool: &linked.pool,
        id: linked.package,
        keeps_zero_first: file.is_proto3() || file.has_features,
    };
    if !file.is_proto3() {
        file.syntax.clear();
    }
    file.imports.sort_by(Ord::cmp);
    file.imports.dedup();
    scope.message(&mut file.body);
    for service in &mut file.services {
        scope.options(&mut service.options);
        for method in &mut service.methods {
            scope.options(&mut method.options);
            method.sides.iter_mut().for_each(|side| scope.qualify(&mut side.type_name));
        }
    }
    file
}

#[derive(Clone, Copy)]
struct Scope<'a> {
    pool: &'a Pool,
    id: Id,
    keeps_zero_first: bool,
}

impl Scope<'_> {
    fn message(self, message: &mut Message) {
        message.imply(Notation::Map, &|field, entry| self.is_map(field, entry));
        self.options(&mut message.options);
        self.spans(&mut message.reserved);
        self.spans(&mut message.extension_ranges);
        self.fields(&mut message.fields);

        // Oneofs take the order of their first fields.
        let (oneofs, mut positions) = (mem::take(&mut message.oneofs), BTreeMap::new());
        for at in message.fields.iter_mut().filter_map(|field| field.oneof.as_mut()) {
            *at = *positions.entry(*at).or_insert_with(|| {
                message.oneofs.push(oneofs[*at].clone());
                message.oneofs.len() - 1
            });
        }
        message.oneofs.iter_mut().for_each(|oneof| self.options(&mut oneof.options));

        message.extends.retain(|extend| !extend.fields.is_empty());
        message.extends.iter_mut().for_each(|extend| self.qualify(&mut extend.extendee));
        message.extends = Extend::joined(mem::take(&mut message.extends));
        message.extends.iter_mut().for_each(|extend| self.fields(&mut extend.fields));

        for each in &mut message.enums {
            self.options(&mut each.options);
            self.spans(&mut each.reserved);
            each.constants.iter_mut().for_each(|constant| self.options(&mut constant.options));
            // In an open enum, zero must stay before negative numbers.
            let rank = |constant: &Field| (self.keeps_zero_first && constant.number != 0, constant.number);
            each.constants
                .sort_by(|first, second| (rank(first), &first.name).cmp(&(rank(second), &second.name)));
        }
        for nested in message.messages.iter_mut().chain(&mut message.implied) {
            Self { id: self.pool.inside(self.id, &nested.name), ..self }.message(nested);
        }
    }

    /// Whether a field and a nested message are a map in the long form, which a descriptor has.
    fn is_map(self, field: &Field, entry: &Message) -> bool {
        let id = self.pool.inside(self.id, &entry.name);
        (field.notation, field.label) == (Notation::Plain, Some(Label::Repeated))
            && entry.name == field.entry_name()
            && self.pool.resolve(self.id, &field.type_name) == Some(Type::Message(id))
            && entry.options.len() == 1
            && entry.is_map_entry()
            && entry.nested().next().is_none()
            && entry.enums.is_empty()
            && Scalar::named(&entry.fields[0].type_name).is_some_and(Scalar::can_be_key)
    }

    fn fields(self, fields: &mut [Field]) {
        fields.sort_by_key(|field| field.number);
        for field in fields {
            self.qualify(&mut field.type_name);
            self.options(&mut field.options);
        }
    }

    fn qualify(self, name: &mut String) {
        if let Some(Type::Message(id) | Type::Enum(id)) = self.pool.resolve(self.id, name) {
            *name = format!(".{}", self.pool.full_name(id));
        }
    }

    fn spans(self, statements: &mut Vec<Spans>) {
        for Spans { spans, mut options } in mem::take(statements) {
            self.options(&mut options);
            for mut span in spans {
                if let Span::Numbers(first, last) = &mut span {
                    last.take_if(|last| last == first);
                }
                statements.push(Spans { spans: vec![span], options: options.clone() });
            }
        }
        statements.sort_by(|first, second| first.spans.cmp(&second.spans));
    }

    fn options(self, options: &mut Vec<Setting>) {
        // A descriptor has all features in one option.
        let set = options.extract_if(.., |option| option.name == FEATURES);
        let members = Vec::from_iter(set.flat_map(|option| option.whole_value().into_members()));
        if !members.is_empty() {
            options.push(Setting::new(FEATURES, Value::Message(members)));
        }
        let mut extensions = Assignments::new();
        for option in mem::take(options) {
            match self.extension(&option.name) {
                Some((name, slot)) => {
                    extensions.entry(name).or_insert((Some(slot), Vec::new())).1.push(option.whole_value())
                }
                None => options.push(Setting { value: self.value(None, option.value), ..option }),
            }
        }
        for (name, (slot, values)) in extensions {
            options.extend(
                self.merged(slot, values).into_iter().map(|value| Setting::new(&format!("({name})"), value)),
            );
        }
        options.sort_by(|first, second| {
            let [first, second] =
                [first, second].map(|option| extension_name(&option.name).unwrap_or(&option.name));
            first.cmp(second)
        });
    }

    fn extension(&self, name: &str) -> Option<(String, &Slot)> {
        let (_, slot) = self.pool.extension(self.id, name)?;
        Some((self.pool.full_name(slot.extension?), slot))
    }

    /// The values that a field has after all these assignments. A field that is not repeated has one.
    fn merged(self, slot: Option<&Slot>, mut values: Vec<Value>) -> Vec<Value> {
        if slot.is_some_and(|slot| !slot.is_repeated()) {
            values = Vec::from_iter(values.into_iter().reduce(|earlier, later| match (earlier, later) {
                (Value::Message(mut members), Value::Message(more)) => {
                    members.extend(more);
                    Value::Message(members)
                }
                (_, later) => later,
            }));
        }
        values
            .into_iter()
            .map(|value| self.value(slot.and_then(|slot| slot.holds.message()), value))
            .collect()
    }

    fn value(self, message: Option<Id>, value: Value) -> Value {
        let members = match value {
            Value::Text(_) => return value,
            Value::Word(word) => return Value::Word(number(word)),
            Value::List(items) => {
                return Value::List(items.into_iter().map(|item| self.value(message, item)).collect());
            }
            Value::Message(members) => members,
        };
        let mut sorted = Assignments::new();
        for (name, value) in members {
            let slot = message.and_then(|message| self.pool.member(message, self.id, &name));
            let name = self.extension(&name).map_or(name, |(full_name, _)| format!("[{full_name}]"));
            sorted.entry(name).or_insert((slot, Vec::new())).1.extend(value.into_items());
        }
        let members = sorted.into_iter().filter_map(|(name, (slot, values))| {
            let mut values = self.merged(slot, values);
            Some((name, if values.len() > 1 { Value::List(values) } else { values.pop()? }))
        });
        Value::Message(members.collect())
    }
}

/// For each name its field, if that is known, and the assigned values.
type Assignments<'a> = BTreeMap<String, (Option<&'a Slot>, Vec<Value>)>;

/// One spelling for each number. Other words stay as they are.
fn number(word: String) -> String {
    match word.trim_end_matches(['f', 'F']).parse::<f64>() {
        _ if integer(&word).is_some() => decimal(&word),
        Ok(number) if number == 0.0 || (1e-9..1e19).contains(&number.abs()) => number.to_string(),
        Ok(number) if number.is_finite() => format!("{number:e}"),
        _ => word,
    }
}
