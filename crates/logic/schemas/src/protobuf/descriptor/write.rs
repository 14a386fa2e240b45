//! Turns a file into a descriptor. The messages of maps and groups come last, so that the indexes of payloads are those of the text.

use std::collections::BTreeSet;
use std::mem;

use super::write_options::{default_text, write_field};
use super::{EDITION_2023, EDITIONS, ENUM, GROUP, MESSAGE, options_of};
use crate::SchemaError;
use crate::protobuf::built_in::POOL;
use crate::protobuf::features::{self, FEATURES};
use crate::protobuf::linker::{Linked, fault};
use crate::protobuf::pool::{Id, Pool, ROOT, Type};
use crate::protobuf::setting::{Setting, Value, setting};
use crate::protobuf::tree::{Enum, Field, Import, Label, Message, Service, Span, Spans};
use crate::protobuf::wire::Item;

/// The descriptor, and the first part of the file that is invalid and left out. Options without a declaration are left out, too.
pub(in crate::protobuf) fn write(linked: &Linked) -> (Vec<u8>, Option<SchemaError>) {
    let Linked { file, pool, package, missing, .. } = linked;
    let mut writer =
        Writer { pool, scope: *package, is_proto3: file.is_proto3(), out: Vec::new(), fault: None };
    // Confluent gives every file this name, and its clients replace the name.
    writer.text(1, "default");
    if !file.package.is_empty() {
        writer.text(2, &file.package);
    }
    let mut seen = BTreeSet::new();
    for ((kind, name), index) in
        file.imports.iter().filter(|(_, name)| !missing.contains(name) && seen.insert(name)).zip(0..)
    {
        writer.text(3, name);
        match kind {
            Import::Plain => {}
            Import::Public => writer.number(10, index),
            Import::Weak => writer.number(11, index),
        }
    }
    writer.nested(&file.body, [4, 5, 7]);
    file.services.iter().for_each(|service| writer.part(6, &|writer| writer.service(service)));
    writer.options(8, "File", &file.body.options);
    if file.is_proto3() {
        writer.text(12, &file.syntax);
    } else if file.has_features {
        writer.text(12, EDITIONS);
        writer.number(14, EDITION_2023);
    }
    (writer.out, writer.fault)
}

struct Writer<'a> {
    pool: &'a Pool,
    scope: Id,
    is_proto3: bool,
    out: Vec<u8>,
    fault: Option<SchemaError>,
}

impl Writer<'_> {
    fn nested(&mut self, parent: &Message, [messages, enums, extensions]: [i32; 3]) {
        parent.nested().for_each(|message| self.part(messages, &|writer| writer.message(message)));
        parent.enums.iter().for_each(|each| self.part(enums, &|writer| writer.enumeration(each)));
        for extend in &parent.extends {
            for field in &extend.fields {
                self.part(extensions, &|writer| {
                    writer.field(field, None);
                    writer.message_name(2, &extend.extendee);
                });
            }
        }
    }

    fn message(&mut self, message: &Message) {
        let outer = self.scope;
        self.text(1, &message.name);
        self.options(7, "Message", &message.options);
        self.scope = self.pool.inside(outer, &message.name);
        // In a descriptor of proto3, each optional field is alone in a oneof, whose name must be new.
        let mut oneofs: Vec<_> =
            message.oneofs.iter().map(|oneof| (oneof.name.clone(), &oneof.options[..])).collect();
        let mut names = BTreeSet::new();
        names.extend(
            message
                .fields
                .iter()
                .map(|field| field.name.clone())
                .chain(oneofs.iter().map(|(name, _)| name.clone())),
        );
        for field in &message.fields {
            let mut oneof = field.oneof;
            if self.is_proto3 && field.label == Some(Label::Optional) {
                let mut name = format!("_{}", field.name.strip_prefix('_').unwrap_or(&field.name));
                while !names.insert(name.clone()) {
                    name = format!("X{}{name}", oneofs.len());
                }
                oneof = Some(oneofs.len());
                oneofs.push((name, &[]));
            }
            self.part(2, &|writer| writer.field(field, oneof));
        }
        for (name, options) in oneofs {
            self.part(8, &|writer| {
                writer.text(1, &name);
                writer.options(2, "Oneof", options);
            });
        }
        self.nested(message, [3, 4, 6]);
        self.spans(&message.extension_ranges, [5, 10], 1);
        self.spans(&message.reserved, [9, 10], 1);
        self.scope = outer;
    }

    fn field(&mut self, field: &Field, oneof: Option<usize>) {
        self.text(1, &field.name);
        self.number(3, field.number.into());
        self.number(4, field.label.unwrap_or(Label::Optional) as i64);
        let Some(holds) = self.pool.resolve(self.scope, &field.type_name) else {
            return self.refuse(&field.name, "the type is not defined");
        };
        self.number(
            5,
            match holds {
                Type::Scalar(scalar) => scalar as i64,
                Type::Enum(_) => ENUM,
                _ if field.is_group() => GROUP,
                Type::Message(_) | Type::Group(_) => MESSAGE,
            },
        );
        if !matches!(holds, Type::Scalar(_)) {
            self.text(6, &format!(".{}", self.pool.type_name(holds)));
        }
        match setting(&field.options, "default").map(|value| default_text(self.pool, holds, value)) {
            Some(Some(text)) => Item::sized(7, &text).write(&mut self.out),
            Some(None) => self.refuse(&field.name, "the default does not fit the type of the field"),
            None => {}
        }
        self.options(8, "Field", &field.options);
        if let Some(index) = oneof {
            self.number(9, index as i64);
        }
        if setting(&field.options, "json_name").is_some() {
            self.text(10, &field.json_name());
        }
        if self.is_proto3 && field.label == Some(Label::Optional) {
            self.number(17, 1);
        }
    }

    fn enumeration(&mut self, written: &Enum) {
        self.text(1, &written.name);
        for constant in &written.constants {
            self.part(2, &|writer| {
                writer.text(1, &constant.name);
                writer.number(2, constant.number.into());
                writer.options(3, "EnumValue", &constant.options);
            });
        }
        self.options(3, "Enum", &written.options);
        self.spans(&written.reserved, [4, 5], 0);
    }

    fn spans(&mut self, statements: &[Spans], [ranges, names]: [i32; 2], beyond_last: i64) {
        for Spans { spans, options } in statements {
            spans.iter().for_each(|span| match span {
                Span::Name(name) => self.text(names, name),
                Span::Numbers(first, last) => self.part(ranges, &|writer| {
                    writer.number(1, i64::from(*first));
                    writer.number(2, i64::from(last.unwrap_or(*first)) + beyond_last);
                    writer.options(3, "ExtensionRange", options);
                }),
            });
        }
    }

    fn service(&mut self, service: &Service) {
        self.text(1, &service.name);
        for method in &service.methods {
            self.part(2, &|writer| {
                writer.text(1, &method.name);
                for (side, (named, streams)) in method.sides.iter().zip([(2, 5), (3, 6)]) {
                    writer.message_name(named, &side.type_name);
                    if side.is_stream {
                        writer.number(streams, 1);
                    }
                }
                writer.options(4, "Method", &method.options);
            });
        }
        self.options(3, "Service", &service.options);
    }

    fn options(&mut self, number: i32, owner: &str, options: &[Setting]) {
        let mut bytes = Vec::new();
        for option in options {
            let (pool, scope, slot) = match self.pool.extension(self.scope, &option.name) {
                Some((extendee, slot)) => (
                    self.pool,
                    self.scope,
                    (self.pool[extendee].name.strip_suffix("Options") == Some(owner)).then_some(slot),
                ),
                None => (&*POOL, ROOT, POOL.member(options_of(owner), ROOT, &option.name)),
            };
            let value = match option.name.as_str() {
                FEATURES => Value::Message(features::standard(option)),
                _ => option.whole_value(),
            };
            if slot.is_some_and(|slot| write_field(pool, scope, slot, &value, &mut bytes).is_none()) {
                self.refuse(&option.name, "the value does not fit the type of the option");
            }
        }
        if !bytes.is_empty() {
            Item::sized(number, &bytes).write(&mut self.out);
        }
    }

    fn message_name(&mut self, number: i32, name: &str) {
        match self.pool.resolve(self.scope, name).and_then(Type::message) {
            Some(id) => self.text(number, &format!(".{}", self.pool.full_name(id))),
            None => self.refuse(name, "the message is not defined"),
        }
    }

    fn part(&mut self, number: i32, write: &dyn Fn(&mut Self)) {
        let mut outer = mem::take(&mut self.out);
        write(self);
        Item::sized(number, &self.out).write(&mut outer);
        self.out = outer;
    }

    fn text(&mut self, number: i32, text: &str) {
        Item::sized(number, text.as_bytes()).write(&mut self.out);
    }

    fn number(&mut self, number: i32, value: i64) {
        Item::varint(number, value).write(&mut self.out);
    }

    fn refuse(&mut self, name: &str, reason: &str) {
        self.fault.get_or_insert_with(|| fault(self.pool, self.scope, name, reason));
    }
}
