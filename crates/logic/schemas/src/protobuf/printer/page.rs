//! Indented text, and the layout of options on it.

use crate::protobuf::escapes::quoted;
use crate::protobuf::setting::{Setting, Value};

/// Whether extensions, their ranges and custom options are printed. Confluent's own options always are.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::protobuf) enum Extensions {
    Printed,
    Ignored,
}

pub(super) struct Page {
    pub text: String,
    pub level: usize,
    pub extensions: Extensions,
}

impl Page {
    /// Continues the line, or begins an indented line.
    pub fn put(&mut self, text: &str) {
        if self.text.ends_with('\n') {
            (0..self.level).for_each(|_| self.text.push_str("  "));
        }
        self.text.push_str(text);
    }

    pub fn open(&mut self, head: &str) {
        self.put(head);
        self.level += 1;
    }

    pub fn close(&mut self, tail: &str) {
        self.level -= 1;
        self.put(tail);
    }

    /// Prints a line break and a group of statements, unless the group is empty. An empty line is indented like the head of its block.
    pub fn section(&mut self, print: &dyn Fn(&mut Self)) {
        let (before, level) = (self.text.len(), self.level);
        self.level = level.saturating_sub(1);
        self.put("\n");
        self.level = level;
        let start = self.text.len();
        print(self);
        if self.text.len() == start {
            self.text.truncate(before);
        }
    }

    pub fn shown<'a>(&self, options: &'a [Setting]) -> Vec<&'a Setting> {
        let is_custom = |name: &str| name.starts_with('(') && !name.starts_with("(confluent.");
        options
            .iter()
            .filter(|option| self.extensions == Extensions::Printed || !is_custom(&option.name))
            .collect()
    }

    pub fn option_statements(&mut self, options: &[Setting]) {
        for option in self.shown(options) {
            self.put("option ");
            self.option(option);
            self.put(";\n");
        }
    }

    pub fn option_list(&mut self, options: &[&Setting]) {
        if !options.is_empty() {
            self.put(" ");
            self.brackets(options.len(), &|page, at| page.option(options[at]));
        }
    }

    fn option(&mut self, option: &Setting) {
        self.put(&option.name);
        option.path.iter().for_each(|part| self.put(&format!(".{part}")));
        self.put(" = ");
        match &option.value {
            Value::List(items) => self.brackets(items.len(), &|page, at| page.value(&items[at])),
            value => self.value(value),
        }
    }

    fn value(&mut self, value: &Value) {
        match value {
            Value::Word(word) => self.put(word),
            Value::Text(bytes) => self.put(&quoted(bytes)),
            Value::List(items) => self.lines(["[\n", "]"], items.len(), &|page, at| page.value(&items[at])),
            Value::Message(members) => self.lines(["{\n", "}"], members.len(), &|page, at| {
                page.put(&format!("{}: ", members[at].0));
                page.value(&members[at].1);
            }),
        }
    }

    /// A single item stays on the line.
    fn brackets(&mut self, count: usize, print: &dyn Fn(&mut Self, usize)) {
        if count != 1 {
            return self.lines(["[\n", "]"], count, print);
        }
        self.put("[");
        print(self, 0);
        self.put("]");
    }

    fn lines(&mut self, [head, tail]: [&str; 2], count: usize, print: &dyn Fn(&mut Self, usize)) {
        self.open(head);
        for at in 0..count {
            print(self, at);
            self.put(if at + 1 < count { ",\n" } else { "\n" });
        }
        self.close(tail);
    }
}
