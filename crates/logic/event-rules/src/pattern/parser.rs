//! Reads the structure of a pattern: nested fields, lists and `$or`.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::operators::{self, NAMES};
use super::{Branch, Field, Test};
use crate::json::{Read, Reader, compact};

/// The limits of EventBridge.
const CHARACTERS_MAX: usize = 4096;
const BRANCHES_MAX: usize = 1000;

/// As in EventBridge, the last list for a path counts.
type Branches = Vec<BTreeMap<Arc<str>, Arc<Field>>>;

pub(super) fn parse(text: &str) -> Read<Vec<Branch>> {
    let (mut reader, mut branches) = (Reader::new(text), vec![BTreeMap::new()]);
    if compact(text).nth(CHARACTERS_MAX).is_some() {
        return Err(reader.error("a pattern has at most 4,096 characters"));
    }
    Parser { text, is_in_or: false }.object(&mut reader, None, &mut branches)?;
    reader.end()?;
    Ok(branches.into_iter().map(|fields| fields.into_values().collect()).collect())
}

#[derive(Clone, Copy)]
struct Parser<'a> {
    text: &'a str,
    is_in_or: bool,
}

impl Parser<'_> {
    /// Adds the fields of an object to each branch.
    fn object(self, reader: &mut Reader<'_>, parent: Option<&str>, branches: &mut Branches) -> Read {
        let (start, mut is_empty) = (reader.start(), true);
        reader.object(|reader, name, at| {
            is_empty = false;
            if name == "$or" {
                return self.alternatives(reader, parent, branches);
            }
            if self.is_in_or && NAMES.contains(&&*name) {
                let reason = format!("{name} is an operator, and belongs into the list of a field");
                return Err(reader.error_at(at, reason));
            }
            let path = parent.map_or(name.to_string(), |parent| format!("{parent}.{name}"));
            match reader.peek() {
                b'{' => return self.object(reader, Some(&path), branches),
                b'[' => {}
                _ => return Err(not_in_a_list(reader, &name)?),
            }
            let (key, field) = (Arc::<str>::from(&*path), Arc::new(self.field(reader, path)?));
            branches.iter_mut().for_each(|branch| drop(branch.insert(key.clone(), field.clone())));
            Ok(())
        })?;
        if is_empty { Err(reader.error_at(start, "an object needs at least one field")) } else { Ok(()) }
    }

    fn alternatives(self, reader: &mut Reader<'_>, parent: Option<&str>, branches: &mut Branches) -> Read {
        let (start, before, mut count) = (reader.start(), std::mem::take(branches), 0);
        reader.array(|reader| {
            let mut more = before.clone();
            Self { is_in_or: true, ..self }.object(reader, parent, &mut more)?;
            branches.append(&mut more);
            count += 1;
            match branches.len() {
                ..=BRANCHES_MAX => Ok(()),
                _ => Err(reader.error_at(start, "a pattern has at most 1,000 combinations of $or")),
            }
        })?;
        if count < 2 { Err(reader.error_at(start, "$or needs at least two objects")) } else { Ok(()) }
    }

    fn field(self, reader: &mut Reader<'_>, path: String) -> Read<Field> {
        let (start, mut tests, mut may_be_absent) = (reader.start(), Vec::new(), false);
        reader.array(|reader| {
            match reader.peek() {
                b'{' => match operators::parse(reader)? {
                    Some(test) => tests.push(test),
                    None => may_be_absent = true,
                },
                b'[' => return Err(reader.error("a list cannot contain a list")),
                _ => tests.push(Test::literal(reader.scalar()?)),
            }
            Ok(())
        })?;
        if tests.is_empty() && !may_be_absent {
            return Err(reader.error_at(start, "a list needs at least one value"));
        }
        Ok(Field {
            path,
            tests,
            may_be_absent,
            written: compact(&self.text[start..reader.position()]).collect(),
        })
    }
}

/// The error for the most common mistake.
fn not_in_a_list(reader: &mut Reader<'_>, name: &str) -> Read<Box<crate::SyntaxError>> {
    let (start, value) = (reader.start(), reader.value()?);
    let list =
        if NAMES.contains(&name) { format!("[{{\"{name}\": {value}}}]") } else { format!("[{value}]") };
    Ok(reader.error_at(start, format!("a field needs a list, such as {list}")))
}
