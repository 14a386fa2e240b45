//! Validates the usual record without its tree: an object whose schema only lists and requires properties.

use core::fmt::NumBuffer;

use super::Walk;
use crate::data::{Content, InputRules, Members, Source, Steps};
use crate::json::Json;
use crate::json_schema::constraints::{Applicator, Assertion, Constraints};

/// False also if only [`super::validate`] can tell. That function finds the first mistake, too.
pub fn accepts_members(constraints: &Constraints, members: &Members<'_>) -> bool {
    let root = &constraints.schemas[0];
    let [Applicator::Properties(properties)] = &root.applicators[..] else { return false };
    let holds = |assertion: &Assertion| match assertion {
        Assertion::Type { names, .. } => names.contains(&"object"),
        Assertion::Required { names, beside: None } => has_all(members, names),
        _ => false,
    };
    let mut walk = Walk::new(constraints, InputRules::default(), Steps::for_bytes(members.json_bytes()));
    walk.scope.push(root.resource);
    let mut values =
        Values { text: Json::String(String::new()), number: Json::Number(String::new()), tree: Json::Null };
    root.assertions.iter().all(holds)
        && (members.iter().enumerate())
            .all(|(at, (name, content))| walk.property(properties, name, at, values.of(content)).is_ok())
}

/// A search continues behind the last match, because most records have the order of their schema. Other wide records need the tree.
fn has_all(members: &Members<'_>, names: &[String]) -> bool {
    const SEARCHES_MAX: usize = 32;
    let (mut rest, mut searches) = (members.iter(), 0..SEARCHES_MAX);
    names.iter().all(|wanted| {
        rest.any(|(name, _)| name == wanted) || {
            rest = members.iter();
            searches.next().is_some() && rest.any(|(name, _)| name == wanted)
        }
    })
}

/// The memory for the value of one member at a time.
struct Values {
    text: Json,
    number: Json,
    tree: Json,
}

impl Values {
    fn of<'a>(&'a mut self, content: &'a Content<'_>) -> &'a Json {
        let filled = |json: &'a mut Json, text: &str| {
            if let Json::String(own) | Json::Number(own) = json {
                text.clone_into(own);
            }
            &*json
        };
        match content {
            Content::Null => &Json::Null,
            Content::Text(text) => filled(&mut self.text, text),
            Content::Integer(number) => filled(&mut self.number, number.format_into(&mut NumBuffer::new())),
            Content::Other(json @ (Json::Array(_) | Json::Object(_))) => {
                self.tree.clone_from(json);
                self.tree.sort_members(str::cmp);
                &self.tree
            }
            Content::Other(json) => json,
        }
    }
}
