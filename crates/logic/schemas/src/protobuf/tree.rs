//! A `.proto` file as it was written, without its comments. The canonical text keeps spellings that a descriptor loses.

use std::collections::BTreeMap;
use std::mem;

use super::setting::{Setting, Value, flag, setting};

/// The highest number of a field.
pub(super) const NUMBER_MAX: i32 = (1 << 29) - 1;
/// The most messages and values of options inside each other, and the most parts in the name of a package.
pub(super) const NESTING_MAX: usize = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct File {
    /// `proto2`, `proto3`, or empty, which means proto2.
    pub syntax: String,
    /// Whether the file has no syntax and sets a feature, which makes it a file of an edition.
    pub has_features: bool,
    pub package: String,
    pub imports: Vec<(Import, String)>,
    /// The options, types and extensions at the top level.
    pub body: Message,
    pub services: Vec<Service>,
}

impl File {
    pub fn is_proto3(&self) -> bool {
        self.syntax == "proto3"
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Import {
    Plain,
    Public,
    Weak,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Message {
    pub name: String,
    pub reserved: Vec<Spans>,
    pub options: Vec<Setting>,
    /// Includes the fields of the oneofs.
    pub fields: Vec<Field>,
    pub oneofs: Vec<Oneof>,
    pub extension_ranges: Vec<Spans>,
    pub extends: Vec<Extend>,
    /// The messages that the indexes of a payload count.
    pub messages: Vec<Self>,
    /// The entries of maps and the bodies of groups.
    pub implied: Vec<Self>,
    pub enums: Vec<Enum>,
}

impl Message {
    pub fn nested(&self) -> impl Iterator<Item = &Self> {
        self.messages.iter().chain(&self.implied)
    }

    pub fn extensions(&self) -> impl Iterator<Item = &Field> {
        self.extends.iter().flat_map(|extend| &extend.fields)
    }

    pub fn is_map_entry(&self) -> bool {
        matches!(&self.fields[..], [key, value] if (key.number, value.number) == (1, 2))
            && flag(&self.options, "map_entry") == Some(true)
    }

    /// Moves each nested message that `owns` assigns to a field to the implied messages, and gives the field this notation.
    pub fn imply(&mut self, notation: fn(usize) -> Notation, owns: &dyn Fn(&Field, &Self) -> bool) {
        let mut positions = BTreeMap::new();
        positions.extend(self.messages.iter().map(|message| message.name.clone()).zip(0..));
        let mut messages: Vec<_> = mem::take(&mut self.messages).into_iter().map(Some).collect();
        for field in
            self.fields.iter_mut().chain(self.extends.iter_mut().flat_map(|extend| &mut extend.fields))
        {
            let position = field.type_name.rsplit('.').next().and_then(|name| positions.get(name));
            if let Some(message) =
                position.and_then(|at: &usize| messages[*at].take_if(|message| owns(field, message)))
            {
                field.notation = notation(self.implied.len());
                self.implied.push(message);
            }
        }
        self.messages = messages.into_iter().flatten().collect();
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Field {
    pub label: Option<Label>,
    pub notation: Notation,
    pub type_name: String,
    pub name: String,
    pub number: i32,
    /// Includes `default` and `json_name`.
    pub options: Vec<Setting>,
    /// An index into [`Message::oneofs`].
    pub oneof: Option<usize>,
}

impl Field {
    pub fn is_group(&self) -> bool {
        matches!(self.notation, Notation::Group(_))
    }

    pub fn json_name(&self) -> String {
        match setting(&self.options, "json_name") {
            Some(Value::Text(name)) => String::from_utf8_lossy(name).into_owned(),
            _ => camel_case(&self.name),
        }
    }

    /// The name of the message that the field implies if it is a map.
    pub fn entry_name(&self) -> String {
        camel_case(&format!("_{}Entry", self.name))
    }
}

/// The values are those of a descriptor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Label {
    Optional = 1,
    Required,
    Repeated,
}

impl Label {
    pub const ALL: [Self; 3] = [Self::Optional, Self::Required, Self::Repeated];

    pub fn name(self) -> &'static str {
        ["optional", "required", "repeated"][self as usize - 1]
    }
}

/// How a field is written. A map and a group have an index into [`Message::implied`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Notation {
    #[default]
    Plain,
    Map(usize),
    Group(usize),
}

#[derive(Clone, Debug)]
pub(super) struct Oneof {
    pub name: String,
    pub options: Vec<Setting>,
}

#[derive(Clone, Debug)]
pub(super) struct Extend {
    pub extendee: String,
    pub fields: Vec<Field>,
}

impl Extend {
    /// One block for each extended message, in the order of their first blocks.
    pub fn joined(blocks: Vec<Self>) -> Vec<Self> {
        let (mut joined, mut positions) = (Vec::<Self>::new(), BTreeMap::new());
        for block in blocks {
            let position = *positions.entry(block.extendee.clone()).or_insert(joined.len());
            match joined.get_mut(position) {
                Some(first) => first.fields.extend(block.fields),
                None => joined.push(block),
            }
        }
        joined
    }
}

/// One statement `reserved` or `extensions`.
#[derive(Clone, Debug)]
pub(super) struct Spans {
    pub spans: Vec<Span>,
    pub options: Vec<Setting>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Span {
    /// The first number, and the last number if it is written.
    Numbers(i32, Option<i32>),
    Name(String),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Enum {
    pub name: String,
    pub reserved: Vec<Spans>,
    pub options: Vec<Setting>,
    /// Only their names, numbers and options are set.
    pub constants: Vec<Field>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Service {
    pub name: String,
    pub options: Vec<Setting>,
    pub methods: Vec<Method>,
}

#[derive(Clone, Debug)]
pub(super) struct Method {
    pub name: String,
    /// The request and the response.
    pub sides: [Side; 2],
    pub options: Vec<Setting>,
}

#[derive(Clone, Debug)]
pub(super) struct Side {
    pub is_stream: bool,
    pub type_name: String,
}

/// Drops each underscore, and writes the letter after it in upper case.
pub(super) fn camel_case(name: &str) -> String {
    let with_previous =
        name.chars().zip(" ".chars().chain(name.chars())).filter(|(letter, _)| *letter != '_');
    with_previous
        .map(|(letter, previous)| if previous == '_' { letter.to_ascii_uppercase() } else { letter })
        .collect()
}
