//! Turns a descriptor into a file. The entries of maps stay messages, because the serializer's indexes count them.

use super::read_options::options;
use super::{EDITIONS, GROUP};
use crate::SchemaError;
use crate::protobuf::printer::{self, Extensions};
use crate::protobuf::scalar::SCALARS;
use crate::protobuf::setting::{Setting, Value};
use crate::protobuf::tree::{
    Enum, Extend, Field, File, Import, Label, Message, Method, NESTING_MAX, Notation, Oneof, Service, Side,
    Span, Spans,
};
use crate::protobuf::wire::{self, Item, all, last};
use crate::protobuf::{Checked, escapes, features, parser};

type Read<T> = Result<T, &'static str>;
/// The notation of a group before its message is found.
const UNPLACED_GROUP: Notation = Notation::Group(usize::MAX);

pub(in crate::protobuf) fn read(bytes: &[u8]) -> Checked<File> {
    let mut file =
        wire::items(&[Item::sized(0, bytes)]).and_then(|items| file(&items)).map_err(|reason| {
            SchemaError::invalid(
                "schema",
                &format!(
                    "the text is neither a .proto file nor a usable FileDescriptorProto in base64: {reason}"
                ),
            )
        })?;
    let is_edition = file.syntax == EDITIONS;
    if is_edition {
        file.syntax.clear();
    }
    // The text is what gets stored, so the text must be valid.
    let file = parser::parse(&printer::print(&file, Extensions::Printed))?;
    Ok(if is_edition { features::marked(file) } else { file })
}

fn file(items: &[Item<'_>]) -> Read<File> {
    let mut file = File {
        syntax: word(items, 12)?,
        package: word(items, 2)?,
        services: each(items, 6, &service)?,
        ..File::default()
    };
    for import in all(items, 3) {
        file.imports.push((Import::Plain, import.text()?.to_owned()));
    }
    for (number, kind) in [(10, Import::Public), (11, Import::Weak)] {
        for index in all(items, number) {
            file.imports.get_mut(index.bits as usize).ok_or("the index of an import is too high")?.0 = kind;
        }
    }
    let body = Message { options: options(items, 8, "File")?, ..Message::default() };
    file.body = Reader { is_proto3: file.is_proto3(), depth: 0 }.with_nested(body, items, [4, 5, 7])?;
    Ok(file)
}

#[derive(Clone, Copy)]
struct Reader {
    is_proto3: bool,
    depth: usize,
}

impl Reader {
    fn with_nested(
        self,
        mut parent: Message,
        items: &[Item<'_>],
        [messages, enums, extensions]: [i32; 3],
    ) -> Read<Message> {
        if self.depth > NESTING_MAX {
            return Err("the messages have too many levels of nesting");
        }
        parent.messages =
            each(items, messages, &|items| Self { depth: self.depth + 1, ..self }.message(items))?;
        parent.enums = each(items, enums, &enumeration)?;
        parent.extends = Extend::joined(each(items, extensions, &|items| {
            Ok(Extend { extendee: name(items, 2)?, fields: vec![self.field(items)?] })
        })?);
        parent.imply(Notation::Group, &|field, _| field.is_group());
        if parent.fields.iter().chain(parent.extensions()).any(|field| field.notation == UNPLACED_GROUP) {
            return Err("a group has no message");
        }
        Ok(parent)
    }

    fn message(self, items: &[Item<'_>]) -> Read<Message> {
        let fields = each(items, 2, &|items| self.field(items))?;
        let mut oneofs = each(items, 8, &|items| {
            Ok(Oneof { name: name(items, 1)?, options: options(items, 2, "Oneof")? })
        })?;
        // The oneofs that only stand for `optional` come last.
        let used = fields
            .iter()
            .filter_map(|field| field.oneof)
            .max()
            .map_or(0, |highest| highest.saturating_add(1));
        if used > oneofs.len() {
            return Err("the index of a oneof is too high");
        }
        oneofs.truncate(used);
        let message = Message {
            name: name(items, 1)?,
            options: options(items, 7, "Message")?,
            reserved: reserved(items, [9, 10], 1)?,
            extension_ranges: each(items, 5, &|items| range(items, 1))?,
            fields,
            oneofs,
            ..Message::default()
        };
        self.with_nested(message, items, [3, 4, 6])
    }

    fn field(self, items: &[Item<'_>]) -> Read<Field> {
        let (type_code, is_proto3_optional) = (last(items, 5).bits as i64, last(items, 17).bits != 0);
        let scalar = SCALARS.iter().find(|(scalar, _)| *scalar as i64 == type_code);
        let type_name = scalar.map_or_else(|| name(items, 6), |(_, name)| Ok((*name).to_owned()))?;
        let oneof = all(items, 9).pop().filter(|_| !is_proto3_optional).map(|index| index.bits as usize);
        let label = Label::ALL
            .into_iter()
            .find(|label| *label as u64 == last(items, 4).bits)
            .unwrap_or(Label::Optional);
        let is_implicit =
            label == Label::Optional && (oneof.is_some() || (self.is_proto3 && !is_proto3_optional));
        let mut options = options(items, 8, "Field")?;
        if let Some(Item { mut bytes, .. }) = all(items, 7).pop().filter(|_| !self.is_proto3) {
            let mut plain = Vec::new();
            options.push(Setting::new(
                "default",
                match type_name.as_str() {
                    "string" => Value::Text(bytes.to_vec()),
                    "bytes" => escapes::unescape(&mut bytes, 0, &mut plain)
                        .map(|()| Value::Text(plain))
                        .ok_or("a default has a wrong escape")?,
                    _ => Value::Word(word(items, 7)?),
                },
            ));
        }
        options.extend(
            all(items, 10).pop().map(|name| Setting::new("json_name", Value::Text(name.bytes.to_vec()))),
        );
        Ok(Field {
            label: (!is_implicit).then_some(label),
            notation: if type_code == GROUP { UNPLACED_GROUP } else { Notation::Plain },
            name: name(items, 1)?,
            number: last(items, 3).bits as i32,
            type_name,
            options,
            oneof,
        })
    }
}

fn enumeration(items: &[Item<'_>]) -> Read<Enum> {
    let constants = each(items, 2, &|items| {
        Ok(Field {
            name: name(items, 1)?,
            number: last(items, 2).bits as i32,
            options: options(items, 3, "EnumValue")?,
            ..Field::default()
        })
    })?;
    Ok(Enum {
        name: name(items, 1)?,
        reserved: reserved(items, [4, 5], 0)?,
        options: options(items, 3, "Enum")?,
        constants,
    })
}

fn reserved(items: &[Item<'_>], [ranges, names]: [i32; 2], beyond_last: i32) -> Read<Vec<Spans>> {
    let mut statements = each(items, ranges, &|items| range(items, beyond_last))?;
    for name in all(items, names) {
        statements.push(Spans { spans: vec![Span::Name(name.text()?.to_owned())], options: Vec::new() });
    }
    Ok(statements)
}

/// The end of a range is one beyond its last number in a message, but not in an enum.
fn range(items: &[Item<'_>], beyond_last: i32) -> Read<Spans> {
    let (first, end) = (last(items, 1).bits as i32, (last(items, 2).bits as i32).saturating_sub(beyond_last));
    Ok(Spans {
        spans: vec![Span::Numbers(first, (end != first).then_some(end))],
        options: options(items, 3, "ExtensionRange")?,
    })
}

fn service(items: &[Item<'_>]) -> Read<Service> {
    let methods = each(items, 2, &|items| {
        let side = |named, streams| {
            name(items, named).map(|type_name| Side { type_name, is_stream: last(items, streams).bits != 0 })
        };
        Ok(Method {
            name: name(items, 1)?,
            sides: [side(2, 5)?, side(3, 6)?],
            options: options(items, 4, "Method")?,
        })
    })?;
    Ok(Service { name: name(items, 1)?, options: options(items, 3, "Service")?, methods })
}

fn each<T>(items: &[Item<'_>], number: i32, read: &dyn Fn(&[Item<'_>]) -> Read<T>) -> Read<Vec<T>> {
    let mut found = Vec::new();
    for item in all(items, number) {
        found.push(read(&wire::items(&[item])?)?);
    }
    Ok(found)
}

fn name(items: &[Item<'_>], number: i32) -> Read<String> {
    Some(word(items, number)?).filter(|name| !name.is_empty()).ok_or("a name is missing")
}

/// A text that is printed without quotes, and so must not contain statements.
fn word(items: &[Item<'_>], number: i32) -> Read<String> {
    let word = last(items, number).text()?;
    let is_plain = word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.+-".contains(&byte));
    is_plain.then(|| word.to_owned()).ok_or("a name has a character that is not allowed")
}
