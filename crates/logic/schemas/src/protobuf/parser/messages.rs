//! Parses messages, enums and extensions.

use super::tokens::Tokens;
use crate::protobuf::Checked;
use crate::protobuf::scalar::Scalar;
use crate::protobuf::setting::{Setting, Value};
use crate::protobuf::tree::{Enum, Extend, Field, Label, Message, NUMBER_MAX, Notation, Oneof, Span, Spans};

/// The most ranges in a statement with options. The descriptor and the normal form copy the options for each range.
const SHARING_RANGES_MAX: usize = 8;

impl Tokens<'_> {
    /// Adds the next statement to a message or to the body of a file.
    pub fn statement(&mut self, parent: &mut Message, depth: usize) -> Checked<()> {
        self.skip_visibility();
        if self.next == "option" {
            parent.options.push(self.option_statement(depth)?);
        } else if self.eat("message") {
            let name = self.name()?;
            parent.messages.push(self.message(name, depth)?);
        } else if self.eat("enum") {
            parent.enums.push(self.enumeration(depth)?);
        } else if self.eat("extend") {
            self.extend(parent, depth)?;
        } else if self.eat("oneof") {
            self.oneof(parent, depth)?;
        } else if self.eat("reserved") {
            parent.reserved.push(Spans { spans: self.spans(0, NUMBER_MAX)?, options: Vec::new() });
            self.require(";")?;
        } else if self.eat("extensions") {
            parent.extension_ranges.push(self.extension_ranges(depth)?);
        } else {
            parent.fields.push(self.labelled_field(&mut parent.implied, depth)?);
        }
        Ok(())
    }

    /// `export` and `local` only restrict what other files can use.
    pub fn skip_visibility(&mut self) {
        if self.is_edition
            && matches!(self.next, "export" | "local")
            && matches!(self.second(), "message" | "enum")
        {
            self.take();
        }
    }

    fn message(&mut self, name: String, depth: usize) -> Checked<Message> {
        let (mut message, depth) = (Message { name, ..Message::default() }, self.below(depth)?);
        self.require("{")?;
        while self.has_statement()? {
            self.statement(&mut message, depth)?;
        }
        Ok(message)
    }

    fn extend(&mut self, parent: &mut Message, depth: usize) -> Checked<()> {
        let mut extend = Extend { extendee: self.dotted_name()?, fields: Vec::new() };
        self.require("{")?;
        while self.has_statement()? {
            extend.fields.push(self.labelled_field(&mut parent.implied, depth)?);
        }
        parent.extends.push(extend);
        Ok(())
    }

    fn oneof(&mut self, parent: &mut Message, depth: usize) -> Checked<()> {
        let mut oneof = Oneof { name: self.name()?, options: Vec::new() };
        self.require("{")?;
        while self.has_statement()? {
            if self.next == "option" {
                oneof.options.push(self.option_statement(depth)?);
                continue;
            }
            let (start, field) = (*self, self.field(&mut parent.implied, depth)?);
            if field.label.is_some() {
                return Err(start.error("a field of a oneof can neither have a label nor be a map"));
            }
            parent.fields.push(Field { oneof: Some(parent.oneofs.len()), ..field });
        }
        parent.oneofs.push(oneof);
        Ok(())
    }

    /// A field outside of a oneof. In an edition, it gets the label that its descriptor has.
    fn labelled_field(&mut self, implied: &mut Vec<Message>, depth: usize) -> Checked<Field> {
        let field = self.field(implied, depth)?;
        Ok(Field { label: field.label.or(self.is_edition.then_some(Label::Optional)), ..field })
    }

    fn field(&mut self, implied: &mut Vec<Message>, depth: usize) -> Checked<Field> {
        let label = Label::ALL.into_iter().find(|label| self.eat(label.name()));
        let type_name = self.dotted_name()?;
        let entry = if label.is_none() && type_name == "map" && self.eat("<") {
            Some(self.map_entry()?)
        } else {
            None
        };
        let mut field = Field { label, type_name, ..self.numbered(1, NUMBER_MAX, depth)? };
        if field.type_name == "group" && self.next == "{" {
            (field.notation, field.type_name) = (Notation::Group(implied.len()), field.name.clone());
            implied.push(self.message(field.name.clone(), depth)?);
            field.name.make_ascii_lowercase();
            return Ok(field);
        }
        if let Some(entry) = entry {
            (field.notation, field.type_name) = (Notation::Map(implied.len()), field.entry_name());
            field.label = Some(Label::Repeated);
            implied.push(Message { name: field.entry_name(), ..entry });
        }
        self.require(";")?;
        Ok(field)
    }

    fn map_entry(&mut self) -> Checked<Message> {
        if !Scalar::named(self.next).is_some_and(Scalar::can_be_key) {
            return Err(self.expected("an integer type, bool or string as the key of a map"));
        }
        let mut fields = Vec::with_capacity(2);
        for (name, number, end) in [("key", 1, ","), ("value", 2, ">")] {
            fields.push(Field {
                type_name: self.dotted_name()?,
                name: name.to_owned(),
                number,
                ..Field::default()
            });
            self.require(end)?;
        }
        Ok(Message {
            fields,
            options: vec![Setting::new("map_entry", Value::Word("true".to_owned()))],
            ..Message::default()
        })
    }

    /// `name = number [options]`.
    fn numbered(&mut self, lowest: i32, highest: i32, depth: usize) -> Checked<Field> {
        let name = self.name()?;
        self.require("=")?;
        Ok(Field {
            name,
            number: self.integer(lowest, highest)?,
            options: self.option_list(depth)?,
            ..Field::default()
        })
    }

    fn enumeration(&mut self, depth: usize) -> Checked<Enum> {
        let mut parsed = Enum { name: self.name()?, ..Enum::default() };
        self.require("{")?;
        while self.has_statement()? {
            let is_constant = self.second() == "=";
            if !is_constant && self.next == "option" {
                parsed.options.push(self.option_statement(depth)?);
                continue;
            }
            if !is_constant && self.eat("reserved") {
                parsed.reserved.push(Spans { spans: self.spans(i32::MIN, i32::MAX)?, options: Vec::new() });
            } else {
                parsed.constants.push(self.numbered(i32::MIN, i32::MAX, depth)?);
            }
            self.require(";")?;
        }
        Ok(parsed)
    }

    fn extension_ranges(&mut self, depth: usize) -> Checked<Spans> {
        let (start, spans, options) = (*self, self.spans(1, NUMBER_MAX)?, self.option_list(depth)?);
        if spans.iter().any(|span| matches!(span, Span::Name(_))) {
            return Err(start.error("a range for extensions has numbers, not names"));
        }
        if !options.is_empty() && spans.len() > SHARING_RANGES_MAX {
            return Err(start.error(&format!(
                "more than {SHARING_RANGES_MAX} ranges share their options: split the statement"
            )));
        }
        self.require(";")?;
        Ok(Spans { spans, options })
    }

    fn spans(&mut self, lowest: i32, highest: i32) -> Checked<Vec<Span>> {
        let mut spans = Vec::new();
        while spans.is_empty() || self.eat(",") {
            if self.is_at_string() {
                spans.push(Span::Name(self.string()?));
                continue;
            }
            if self.is_edition && self.is_at_name() {
                spans.push(Span::Name(self.name()?));
                continue;
            }
            let first = self.integer(lowest, highest)?;
            let last = self
                .eat("to")
                .then(|| if self.eat("max") { Ok(highest) } else { self.integer(first, highest) });
            spans.push(Span::Numbers(first, last.transpose()?));
        }
        Ok(spans)
    }
}
