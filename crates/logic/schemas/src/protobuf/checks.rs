//! The rules of the language that a new schema must keep, beyond its grammar. Clients could not load a schema that breaks one.

use std::collections::{BTreeMap, BTreeSet};

use super::Checked;
use super::linker::{Linked, fault};
use super::pool::{Id, Kind, Type};
use super::setting::{flag, setting};
use super::tree::{Enum, Field, Label, Message, Notation, Span, Spans};
use super::wire::WireType;

impl Linked {
    pub fn check(&self) -> Checked<()> {
        for service in &self.file.services {
            self.check_unique(self.package, &mut service.methods.iter().map(|method| &method.name))?;
        }
        self.check_message(self.package, &self.file.body)
    }

    fn check_message(&self, id: Id, message: &Message) -> Checked<()> {
        // The constants of an enum are in the scope around the enum.
        let constants = message.enums.iter().flat_map(|each| &each.constants);
        let services = if id == self.package { &self.file.services[..] } else { &[] };
        let mut names: Vec<_> = message
            .fields
            .iter()
            .chain(message.extensions())
            .chain(constants)
            .map(|field| &field.name)
            .collect();
        names.extend(message.nested().map(|nested| &nested.name));
        names.extend(message.enums.iter().map(|each| &each.name));
        names.extend(message.oneofs.iter().map(|oneof| &oneof.name));
        names.extend(services.iter().map(|service| &service.name));
        self.check_unique(id, &mut names.into_iter())?;
        self.check_spans(id, &message.fields, [&message.reserved, &message.extension_ranges])?;

        let is_proto3 = self.file.is_proto3();
        let (mut numbers, mut json_names, mut oneofs) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for field in &message.fields {
            oneofs.extend(field.oneof);
            self.check_field(id, field)?;
            self.refuse(
                id,
                &field.name,
                &[
                    (!numbers.insert(field.number), "another field has the same number"),
                    (
                        is_proto3 && !json_names.insert(field.json_name()),
                        "another field has the same name in JSON",
                    ),
                ],
            )?;
        }
        for field in message.extensions() {
            self.check_field(id, field)?;
            self.refuse(
                id,
                &field.name,
                &[
                    (field.label == Some(Label::Required), "an extension cannot be required"),
                    (matches!(field.notation, Notation::Map(_)), "an extension cannot be a map"),
                ],
            )?;
        }
        self.refuse(
            id,
            "",
            &[
                (oneofs.len() < message.oneofs.len(), "a oneof needs a field"),
                (is_proto3 && !message.extension_ranges.is_empty(), "proto3 has no ranges for extensions"),
            ],
        )?;
        message.enums.iter().try_for_each(|each| self.check_enum(self.pool.inside(id, &each.name), each))?;
        message.nested().try_for_each(|nested| self.check_message(self.pool.inside(id, &nested.name), nested))
    }

    fn check_field(&self, scope: Id, field: &Field) -> Checked<()> {
        let is_proto3 = self.file.is_proto3();
        let needs_label = !is_proto3 && field.oneof.is_none() && self.pool[scope].kind != Kind::MapEntry;
        let has_default = setting(&field.options, "default").is_some();
        let holds = self.pool.resolve(scope, &field.type_name);
        let is_list_of_numbers = field.label == Some(Label::Repeated)
            && holds.and_then(Type::scalar).is_some_and(|scalar| scalar.wire_type() != WireType::Sized);
        self.refuse(
            scope,
            &field.name,
            &[
                ((19_000..20_000).contains(&field.number), "Protobuf reserves the numbers 19000 to 19999"),
                (
                    needs_label && field.label.is_none(),
                    "without syntax = \"proto3\", a field must be optional, required or repeated",
                ),
                (is_proto3 && field.label == Some(Label::Required), "proto3 has no required fields"),
                (is_proto3 && field.is_group(), "proto3 has no groups"),
                (is_proto3 && has_default, "proto3 has no defaults"),
                (
                    has_default && field.label == Some(Label::Repeated),
                    "a repeated field cannot have a default",
                ),
                (
                    flag(&field.options, "packed") == Some(true) && !is_list_of_numbers,
                    "only repeated numbers can be packed",
                ),
            ],
        )
    }

    fn check_enum(&self, id: Id, checked: &Enum) -> Checked<()> {
        let (first, mut numbers) = (checked.constants.first(), BTreeSet::new());
        let has_aliases = !checked.constants.iter().all(|constant| numbers.insert(constant.number));
        self.refuse(
            id,
            "",
            &[
                (first.is_none(), "an enum needs a constant"),
                (
                    self.file.is_proto3() && first.is_some_and(|first| first.number != 0),
                    "in proto3, the first constant must be 0",
                ),
                (
                    has_aliases && flag(&checked.options, "allow_alias") != Some(true),
                    "two constants have the same number, which needs the option allow_alias",
                ),
            ],
        )?;
        self.check_spans(id, &checked.constants, [&checked.reserved, &[]])
    }

    fn check_spans(&self, id: Id, fields: &[Field], statements: [&[Spans]; 2]) -> Checked<()> {
        let (mut ranges, mut names) = (BTreeMap::new(), BTreeSet::new());
        let touches = |ranges: &BTreeMap<i32, i32>, first: i32, last: i32| {
            ranges.range(..=last).next_back().is_some_and(|(_, end)| *end >= first)
        };
        for span in statements.into_iter().flatten().flat_map(|statement| &statement.spans) {
            match *span {
                Span::Name(ref name) => _ = names.insert(name),
                Span::Numbers(first, last) => {
                    let last = last.unwrap_or(first);
                    self.refuse(id, "", &[(touches(&ranges, first, last), "two ranges of numbers overlap")])?;
                    ranges.insert(first, last);
                }
            }
        }
        fields.iter().try_for_each(|Field { name, number, .. }| {
            self.refuse(
                id,
                name,
                &[
                    (names.contains(name), "the name is reserved"),
                    (
                        touches(&ranges, *number, *number),
                        "the number is reserved, or is in a range for extensions",
                    ),
                ],
            )
        })
    }

    fn check_unique(&self, scope: Id, names: &mut dyn Iterator<Item = &String>) -> Checked<()> {
        let mut seen = BTreeSet::new();
        for name in names {
            self.refuse(scope, name, &[(!seen.insert(name), "the name is defined twice")])?;
        }
        Ok(())
    }

    /// Fails with the first reason whose condition is true.
    fn refuse(&self, scope: Id, name: &str, rules: &[(bool, &str)]) -> Checked<()> {
        rules
            .iter()
            .find(|(is_broken, _)| *is_broken)
            .map_or(Ok(()), |(_, reason)| Err(fault(&self.pool, scope, name, reason)))
    }
}
