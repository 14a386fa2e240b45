//! Builds the pool of several files: first all names are declared, and then the types of fields are resolved.
//!
//! Of two types with one name the first counts, because a file can be a reference under two names.

use std::collections::BTreeSet;

use super::Checked;
use super::features::Features;
use super::pool::{Id, Kind, Pool, ROOT, Slot, Symbol, Type};
use super::tree::{Field, File, Label, Message};
use crate::SchemaError;

const FULL_NAME_BYTES_MAX: usize = 1000;

/// A file together with all types that it can use.
#[derive(Debug)]
pub(super) struct Linked {
    pub file: File,
    pub pool: Pool,
    pub package: Id,
    /// The messages that the first index of a payload counts.
    pub top_level: Vec<Id>,
    /// The imports that are neither a reference nor built in. Confluent accepts them, because many only declare options.
    pub missing: BTreeSet<String>,
}

/// Links files, each with the name under which it is imported. The schema itself has no name.
pub(super) fn link(files: &[(Option<&str>, File)]) -> Checked<Pool> {
    let mut pool = Pool { symbols: vec![Symbol::default()], ..Pool::default() };
    let mut bodies = vec![Vec::new(); files.len()];
    for ((name, file), bodies) in files.iter().zip(&mut bodies) {
        let mut linker = Linker { pool: &mut pool, features: Features::of_file(file) };
        let package = file
            .package
            .split_terminator('.')
            .try_fold(ROOT, |parent, part| linker.symbol(parent, part, Kind::Package));
        package
            .and_then(|package| linker.declare(package, &file.body, bodies))
            .map_err(|error| error.within(*name))?;
    }
    for ((name, file), bodies) in files.iter().zip(bodies) {
        let mut linker = Linker { pool: &mut pool, features: Features::of_file(file) };
        for (id, body) in bodies {
            linker.define(id, body).map_err(|error| error.within(*name))?;
        }
    }
    Ok(pool)
}

/// An error in the declaration of `name` in `scope`.
pub(super) fn fault(pool: &Pool, scope: Id, name: &str, reason: &str) -> SchemaError {
    SchemaError::invalid(format!("{}.{name}", pool.full_name(scope)).trim_matches('.'), reason)
}

struct Linker<'p> {
    pool: &'p mut Pool,
    /// Those of the file.
    features: Features,
}

impl Linker<'_> {
    /// The symbol with this name, which is added if it is new.
    fn symbol(&mut self, parent: Id, name: &str, kind: Kind) -> Checked<Id> {
        let full_name_bytes = self.pool[parent].full_name_bytes + 1 + name.len();
        if full_name_bytes > FULL_NAME_BYTES_MAX {
            return Err(fault(
                self.pool,
                parent,
                name,
                &format!("a full name has more than {FULL_NAME_BYTES_MAX} bytes"),
            ));
        }
        let Pool { symbols, children, .. } = &mut *self.pool;
        Ok(*children.entry((parent, name.to_owned())).or_insert_with(|| {
            symbols.push(Symbol {
                name: name.to_owned(),
                parent,
                kind,
                full_name_bytes,
                ..Symbol::default()
            });
            symbols.len() - 1
        }))
    }

    fn declare<'f>(&mut self, id: Id, body: &'f Message, bodies: &mut Vec<(Id, &'f Message)>) -> Checked<()> {
        bodies.push((id, body));
        for (at, message) in body.nested().enumerate() {
            let next = self.pool.symbols.len();
            let inner = self.symbol(
                id,
                &message.name,
                if message.is_map_entry() { Kind::MapEntry } else { Kind::Message },
            )?;
            if at < body.messages.len() {
                self.pool.symbols[id].nested.push(inner);
            }
            if inner == next {
                self.pool.symbols[inner].implied = message.implied.len();
                self.pool.symbols[inner].oneofs =
                    message.oneofs.iter().map(|oneof| oneof.name.clone()).collect();
                self.declare(inner, message, bodies)?;
            } else {
                self.declare(inner, message, &mut Vec::new())?;
            }
        }
        for each in &body.enums {
            let next = self.pool.symbols.len();
            let inner = self.symbol(
                id,
                &each.name,
                if self.features.of_enum(each).is_open { Kind::OpenEnum } else { Kind::ClosedEnum },
            )?;
            for constant in each.constants.iter().filter(|_| inner == next) {
                self.pool.numbers.insert((inner, constant.name.clone()), constant.number);
                self.pool.constants.entry((inner, constant.number)).or_insert_with(|| constant.name.clone());
            }
        }
        Ok(())
    }

    fn define(&mut self, id: Id, body: &Message) -> Checked<()> {
        for field in &body.fields {
            let slot = self.slot(id, field)?;
            self.pool.numbers.insert((id, slot.json_name.clone()), field.number);
            self.pool.numbers.entry((id, field.name.clone())).or_insert(field.number);
            if slot.is_repeated() || !slot.has_presence {
                self.pool.symbols[id].never_absent.insert(field.number);
            }
            if slot.label == Some(Label::Required) {
                self.pool.symbols[id].required.push(field.number);
            }
            self.pool.slots.insert((id, field.number), slot);
        }
        for extend in &body.extends {
            let extendee = self.pool.resolve(id, &extend.extendee).and_then(Type::message);
            let extendee = extendee.ok_or_else(|| {
                fault(self.pool, ROOT, &extend.extendee, "the extended message is not defined")
            })?;
            for field in &extend.fields {
                let extension = self.symbol(id, &field.name, Kind::Extension)?;
                let slot = Slot { extension: Some(extension), has_presence: true, ..self.slot(id, field)? };
                // Unrelated imports can use one number for two options. The later option then stays unresolved.
                if self.pool.slots.entry((extendee, field.number)).or_insert(slot).extension
                    == Some(extension)
                {
                    self.pool.symbols[extension].extends = Some((extendee, field.number));
                }
            }
        }
        Ok(())
    }

    fn slot(&self, scope: Id, field: &Field) -> Checked<Slot> {
        let features = self.features.of_field(field);
        let is_delimited = |id: Id| {
            features.is_delimited && [scope, id].iter().all(|it| self.pool[*it].kind != Kind::MapEntry)
        };
        let holds = match self.pool.resolve(scope, &field.type_name) {
            Some(Type::Message(id)) if field.is_group() || is_delimited(id) => Type::Group(id),
            Some(holds) => holds,
            None => {
                return Err(fault(
                    self.pool,
                    scope,
                    &field.name,
                    &format!("the type {:.200} is neither defined nor imported", field.type_name),
                ));
            }
        };
        let label = match field.label {
            Some(Label::Optional) if features.is_required => Some(Label::Required),
            written => written,
        };
        Ok(Slot {
            name: field.name.clone(),
            json_name: field.json_name(),
            number: field.number,
            label,
            holds,
            oneof: field.oneof,
            extension: None,
            has_presence: !features.is_implicit
                || matches!(label, Some(Label::Required | Label::Repeated))
                || field.oneof.is_some()
                || holds.message().is_some(),
            is_packed: features.is_packed,
            position: self.pool.slots.len(),
        })
    }
}
