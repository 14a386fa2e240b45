//! The pages, with one file for each subject. A page's function queries the cluster as the user who is logged in, and
//! puts the answers into a `Page`.

pub(crate) mod access;
pub(crate) mod analysis;
pub(crate) mod audit;
pub(crate) mod bus;
pub(crate) mod bus_letters;
pub(crate) mod change;
pub(crate) mod clusters;
pub(crate) mod connector;
mod connector_form;
pub(crate) mod connectors;
pub(crate) mod export;
pub(crate) mod flow;
pub(crate) mod groups;
pub(crate) mod jms;
pub(crate) mod links;
pub(crate) mod login;
pub(crate) mod moves;
pub(crate) mod nodes;
pub(crate) mod overview;
pub(crate) mod queue;
pub(crate) mod record;
pub(crate) mod records;
pub(crate) mod rule;
mod rule_form;
mod schema;
mod search_form;
mod setting_category;
mod setting_value;
mod settings;
pub(crate) mod streams;
pub(crate) mod subject;
pub(crate) mod subjects;
pub(crate) mod tail;
pub(crate) mod teams;
pub(crate) mod topic;
pub(crate) mod topics;
pub(crate) mod transactions;

use terminal::output::Value;

/// A field of an item as text; empty if the item lacks the field.
fn text(item: &Value, key: &str) -> String {
    item.at(key).map(Value::plain).unwrap_or_default()
}

/// The entries of a list in an item; empty if the item lacks the list.
fn list<'a>(item: &'a Value, key: &str) -> &'a [Value] {
    item.at(key).map_or(&[], Value::items)
}

/// A copy of `item` with the fields `more`, which replace fields of the same name.
fn with<'a>(item: &Value, more: impl IntoIterator<Item = (&'a str, Value)>) -> Value {
    let mut fields = if let Value::Object(fields) = item { fields.clone() } else { Vec::new() };
    for (name, value) in more {
        match fields.iter_mut().find(|(known, _)| known == name) {
            Some((_, known)) => *known = value,
            None => fields.push((name.to_owned(), value)),
        }
    }
    Value::Object(fields)
}
