//! JSON for people and for diffs: each member and each item has its own line.

use std::fmt::{self, Write};

use super::{Json, Quoted};

/// Deeper values stay on one line. Otherwise the indentation could make a text 250 times as long.
const LEVELS_MAX: usize = 32;

/// Prints a value with two spaces for each level, and without a line break at the end. Order and digits are kept.
#[derive(Clone, Copy, Debug)]
pub struct Indented<'a>(pub &'a Json);

impl fmt::Display for Indented<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        print(self.0, 0, f)
    }
}

fn print(json: &Json, level: usize, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let closing = match json {
        Json::Array(items) if !items.is_empty() && level < LEVELS_MAX => {
            for (at, item) in items.iter().enumerate() {
                end_line(if at == 0 { "[" } else { "," }, level + 1, f)?;
                print(item, level + 1, f)?;
            }
            ']'
        }
        Json::Object(members) if !members.is_empty() && level < LEVELS_MAX => {
            for (at, (name, value)) in members.iter().enumerate() {
                end_line(if at == 0 { "{" } else { "," }, level + 1, f)?;
                write!(f, "{}: ", Quoted(name))?;
                print(value, level + 1, f)?;
            }
            '}'
        }
        _ => return write!(f, "{json}"),
    };
    end_line("", level, f)?;
    f.write_char(closing)
}

fn end_line(end: &str, next_level: usize, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, "{end}\n{:1$}", "", 2 * next_level)
}
