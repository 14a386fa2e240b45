//! Prints a file with the layout and the order of statements that Confluent's registry stores.

mod page;

use super::escapes::quoted;
use super::tree::{Enum, Field, File, Import, Message, NUMBER_MAX, Notation, Service, Span, Spans};
pub(super) use page::Extensions;
use page::Page;

pub(super) fn print(file: &File, extensions: Extensions) -> String {
    let mut page = Page { text: String::new(), level: 0, extensions };
    if !file.syntax.is_empty() {
        page.put(&format!("syntax = \"{}\";\n", file.syntax));
    }
    if !file.package.is_empty() {
        page.put(&format!("package {};\n", file.package));
    }
    page.section(&|page| {
        for (wanted, word) in [(Import::Plain, ""), (Import::Public, "public "), (Import::Weak, "weak ")] {
            for (_, name) in file.imports.iter().filter(|(kind, _)| *kind == wanted) {
                page.put(&format!("import {word}{};\n", quoted(name.as_bytes())));
            }
        }
    });
    page.section(&|page| page.option_statements(&file.body.options));
    page.section(&|page| page.types(&file.body));
    if extensions == Extensions::Printed {
        page.section(&|page| page.extends(&file.body));
    }
    page.section(&|page| file.services.iter().for_each(|service| page.service(service)));
    page.text
}

impl Page {
    fn types(&mut self, parent: &Message) {
        for message in &parent.messages {
            self.put(&format!("message {}", message.name));
            self.body(message);
        }
        parent.enums.iter().for_each(|each| self.enumeration(each));
    }

    fn body(&mut self, message: &Message) {
        // The fields and the groups of the message itself, and then those of each oneof.
        let mut members = vec![[Vec::new(), Vec::new()]; message.oneofs.len() + 1];
        for field in &message.fields {
            members[field.oneof.map_or(0, |at| at + 1)][usize::from(field.is_group())].push(field);
        }
        let [fields, groups] = &members[0];
        self.open(" {");
        self.section(&|page| page.spans("reserved", &message.reserved, NUMBER_MAX));
        self.section(&|page| page.option_statements(&message.options));
        self.fields(fields, message);
        self.section(&|page| {
            for (oneof, lists) in message.oneofs.iter().zip(&members[1..]) {
                page.open(&format!("oneof {} {{", oneof.name));
                page.section(&|page| page.option_statements(&oneof.options));
                lists.iter().for_each(|fields| page.fields(fields, message));
                page.close("}\n");
            }
        });
        self.fields(groups, message);
        if self.extensions == Extensions::Printed {
            self.section(&|page| page.spans("extensions", &message.extension_ranges, NUMBER_MAX));
            self.section(&|page| page.extends(message));
        }
        self.section(&|page| page.types(message));
        self.close("}\n");
    }

    fn fields(&mut self, fields: &[&Field], parent: &Message) {
        self.section(&|page| fields.iter().for_each(|field| page.field(field, parent)));
    }

    fn field(&mut self, field: &Field, parent: &Message) {
        let label = field.label.map(|label| format!("{} ", label.name())).unwrap_or_default();
        let head = match field.notation {
            Notation::Plain => format!("{label}{} {}", field.type_name, field.name),
            Notation::Group(at) => format!("{label}group {}", parent.implied[at].name),
            Notation::Map(at) => {
                let entry = &parent.implied[at].fields;
                format!("map<{}, {}> {}", entry[0].type_name, entry[1].type_name, field.name)
            }
        };
        self.numbered(&head, field);
        match field.notation {
            Notation::Group(at) => self.body(&parent.implied[at]),
            Notation::Plain | Notation::Map(_) => self.put(";\n"),
        }
    }

    fn numbered(&mut self, head: &str, field: &Field) {
        self.put(&format!("{head} = {}", field.number));
        self.option_list(&self.shown(&field.options));
    }

    fn extends(&mut self, parent: &Message) {
        for extend in &parent.extends {
            self.open(&format!("extend {} {{", extend.extendee));
            self.fields(&Vec::from_iter(&extend.fields), parent);
            self.close("}\n");
        }
    }

    fn spans(&mut self, keyword: &str, statements: &[Spans], highest: i32) {
        for statement in statements {
            let spans = statement.spans.iter().map(|span| match span {
                Span::Name(name) => quoted(name.as_bytes()),
                Span::Numbers(only, None) => only.to_string(),
                Span::Numbers(first, Some(last)) if *last >= highest => format!("{first} to max"),
                Span::Numbers(first, Some(last)) => format!("{first} to {last}"),
            });
            self.put(&format!("{keyword} {}", Vec::from_iter(spans).join(", ")));
            self.option_list(&self.shown(&statement.options));
            self.put(";\n");
        }
    }

    fn enumeration(&mut self, printed: &Enum) {
        self.open(&format!("enum {} {{", printed.name));
        self.section(&|page| {
            page.spans("reserved", &printed.reserved, i32::MAX);
            page.option_statements(&printed.options);
            for constant in &printed.constants {
                page.numbered(&constant.name, constant);
                page.put(";\n");
            }
        });
        self.close("}\n");
    }

    fn service(&mut self, service: &Service) {
        self.open(&format!("service {} {{", service.name));
        self.section(&|page| page.option_statements(&service.options));
        self.section(&|page| {
            for method in &service.methods {
                let [request, response] = method
                    .sides
                    .each_ref()
                    .map(|side| format!("{}{}", if side.is_stream { "stream " } else { "" }, side.type_name));
                page.put(&format!("rpc {} ({request}) returns ({response})", method.name));
                if !page.shown(&method.options).is_empty() {
                    page.open(" {\n");
                    page.option_statements(&method.options);
                    page.close("}");
                }
                page.put(";\n");
            }
        });
        self.close("}\n");
    }
}
