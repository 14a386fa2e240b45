//! The result of a command, and its layout for people.

use std::io::{self, Write};

use super::table::{self, Column, Width};
use super::template::NoSuchField;
use super::{Format, Template, Value, json, yaml};
use crate::failure::Failure;

/// The result of a command.
#[derive(Clone, Debug)]
pub struct Report {
    /// All items.
    pub items: Vec<Value>,
    /// Whether there is always exactly one item: `-o json` then prints it without a list.
    is_single: bool,
    /// The layout for people.
    view: View,
}

/// The layout of items for people.
#[derive(Clone, Debug)]
pub enum View {
    /// A table with a row for each item.
    Table(&'static [Column]),
    /// A page for each item: facts, then a table for each of these fields, which hold lists.
    Pages {
        /// The lines at the top.
        facts: &'static [Column],
        /// The fields with lists, and the columns of their tables.
        tables: &'static [(&'static str, &'static [Column])],
    },
    /// A sentence for each item; a [`Template`].
    Sentences(&'static str),
    /// A text for each item, without the last line feed; an empty line separates them.
    Texts(Vec<String>),
}

impl Report {
    /// Any number of items.
    pub fn many(items: Vec<Value>, view: View) -> Self {
        Self { items, is_single: false, view }
    }

    /// Exactly one item.
    pub fn one(item: Value, view: View) -> Self {
        Self { items: vec![item], is_single: true, view }
    }

    /// The layout for people.
    pub fn view(&self) -> &View {
        &self.view
    }

    /// Prints the result on standard output.
    pub fn print(&self, format: &Format) -> Result<(), Failure> {
        let text = self.render(format)?;
        io::stdout().lock().write_all(text.as_bytes()).map_err(|error| Failure::output(&error))
    }

    /// The text in this format.
    pub fn render(&self, format: &Format) -> Result<String, Failure> {
        let mut out = String::new();
        match format {
            Format::Table => self.render_view(&mut out, Width::Normal)?,
            Format::Wide => self.render_view(&mut out, Width::Wide)?,
            Format::Json => json::write(&mut out, &self.whole()),
            Format::Yaml => yaml::write(&mut out, &self.whole()),
            Format::Name => {
                let name = name_template();
                self.render_lines(&mut out, |item| name.fill(item))?;
            }
            Format::Template(template) => self.render_lines(&mut out, |item| template.0.fill(item))?,
        }
        Ok(out)
    }

    fn whole(&self) -> Value {
        match (self.is_single, self.items.as_slice()) {
            (true, [item]) => item.clone(),
            (_, items) => Value::List(items.to_vec()),
        }
    }

    fn render_view(&self, out: &mut String, width: Width) -> Result<(), Failure> {
        match &self.view {
            View::Table(columns) => table::write(out, columns, &self.items, width),
            View::Pages { facts, tables } => {
                for (number, item) in self.items.iter().enumerate() {
                    if number > 0 {
                        out.push('\n');
                    }
                    table::write_facts(out, facts, item, width);
                    for (field, columns) in *tables {
                        let rows = item.at(field).map_or(&[][..], Value::items);
                        if !rows.is_empty() {
                            out.push('\n');
                            table::write(out, columns, rows, width);
                        }
                    }
                }
            }
            View::Sentences(sentence) => {
                let sentence = Template::parse(sentence).expect("its braces are closed");
                self.render_lines(out, |item| sentence.fill_in_words(item))?;
            }
            View::Texts(texts) => {
                out.push_str(&texts.join("\n\n"));
                // An empty result prints nothing, not an empty line.
                if !out.is_empty() {
                    out.push('\n');
                }
            }
        }
        Ok(())
    }

    fn render_lines(
        &self,
        out: &mut String,
        line: impl Fn(&Value) -> Result<String, NoSuchField>,
    ) -> Result<(), Failure> {
        for item in &self.items {
            let line = line(item).map_err(|error| Failure::usage("template", error))?;
            out.push_str(&line);
            out.push('\n');
        }
        Ok(())
    }
}

fn name_template() -> Template {
    Template::parse("{name}").expect("its braces are closed")
}
