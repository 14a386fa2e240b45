//! Converts between a rule in the file and a worker's JSON.

use connection::secrets::{HIDDEN, Secrets, has_placeholder};
use operations::workers::json::member;
use operations::workers::text;
use schemas::json::{Comments, Json};
use terminal::output::Value;

use super::rule_fields::{DEFAULTS, NOTES, SIGNING_SECRET};
use crate::cluster_file::kind::value_of;
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::Plan;
use crate::cluster_file::secret;
use crate::cluster_file::session::Session;
use crate::cluster_file::shape::{Field, Shape, optional};
use crate::rule::saved::address;

fn is_default(name: &str, json: &Json) -> bool {
    match json {
        Json::Null => true,
        Json::Object(members) => members.is_empty() && name != "pattern",
        Json::Array(items) => items.is_empty(),
        _ => DEFAULTS.iter().any(|it| it.0 == name && it.1 == json.to_string()),
    }
}

/// A worker's JSON as a part of an export. `what` names the place, for the variables of secrets.
pub(super) fn exported(session: &Session, what: &str, field: Field, json: &Json) -> Value {
    let inner = |name: &str, field, json| exported(session, &format!("{what} {name}"), field, json);
    match (field.shape, json) {
        (Shape::Secret, _) => session.reference(what),
        (Shape::Setting, _) => setting(session, what, field.name, json),
        (Shape::Map(Shape::Setting), Json::Object(members)) => {
            let member = |(key, it): &(String, Json)| {
                (key.clone(), setting(session, &format!("{what} {key}"), key, it))
            };
            Value::Object(members.iter().map(member).collect())
        }
        (Shape::List(shape), Json::Array(items)) => Value::List(
            items.iter().map(|it| inner(text(it, "id"), Field { shape: *shape, ..field }, it)).collect(),
        ),
        (Shape::Object(fields), _) => {
            let given = fields
                .iter()
                .filter(|it| it.name == SIGNING_SECRET || !is_default(it.name, member(json, it.name)));
            Value::Object(
                given.map(|it| (it.name.to_owned(), inner(it.name, *it, member(json, it.name)))).collect(),
            )
        }
        _ => value_of(json),
    }
}

fn setting(session: &Session, what: &str, key: &str, json: &Json) -> Value {
    let value = json.as_str().map_or_else(|| json.to_string(), str::to_owned);
    if has_placeholder(&Secrets::default().in_setting(key, &value)) {
        session.reference(what)
    } else {
        value.into()
    }
}

/// A part of an entry as the worker's JSON. A secret whose variable is not set keeps its `saved` value.
pub(super) fn request(plan: &mut Plan<'_>, field: Field, node: &Node, saved: &Json) -> Json {
    match field.shape {
        Shape::Setting | Shape::Secret => match plan.resolve(node, *saved != Json::Null) {
            Some(text) if field.name == NOTES.name => Json::parse(&text, Comments::Refused)
                .map_err(|_| plan.reject(node.mistake("notes: expected a JSON object as a string")))
                .unwrap_or(Json::Null),
            Some(text) => Json::String(text),
            None if field.name == SIGNING_SECRET => Json::Null,
            None => saved.clone(),
        },
        Shape::Text | Shape::Name | Shape::Word(_) => node.as_text().unwrap_or_default().into(),
        Shape::Map(shape) => {
            let value = |(key, it): &(String, Node)| {
                (key.clone(), request(plan, optional("", *shape, ""), it, member(saved, key)))
            };
            Json::Object(node.as_members().iter().map(value).collect())
        }
        Shape::List(shape) => {
            let mut unmatched = Vec::from_iter(saved.as_array().unwrap_or_default());
            // A target with an id takes precedence over one that only has the same address.
            let is_named =
                |saved: &Json| node.as_items().iter().any(|it| it.text("id") == Some(text(saved, "id")));
            let target = |it: &Node| {
                let url = it.at("webhook").get("url").and_then(|url| secret::read(url).ok()?);
                let is_meant = |saved: &&Json| match it.text("id") {
                    Some(id) => id == text(saved, "id"),
                    None => !is_named(saved) && it.text("topic").or(url.as_deref()) == Some(address(saved)),
                };
                let saved =
                    unmatched.iter().position(is_meant).map_or(&Json::Null, |at| unmatched.remove(at));
                with_saved("id", request(plan, Field { shape: *shape, ..field }, it, saved), saved)
            };
            Json::Array(node.as_items().iter().map(target).collect())
        }
        Shape::Object(fields) => {
            let value = |it: &Field| {
                let hidden = Json::from(HIDDEN);
                let before = if it.name == SIGNING_SECRET && *saved != Json::Null {
                    &hidden
                } else {
                    member(saved, it.name)
                };
                Some((it.name.to_owned(), request(plan, *it, node.get(it.name)?, before)))
            };
            with_saved("text_attributes", Json::Object(fields.iter().filter_map(value).collect()), saved)
        }
        _ => node.as_json(),
    }
}

/// Adds a member that the worker keeps if a request omits it.
fn with_saved(name: &str, mut json: Json, saved: &Json) -> Json {
    let missing = saved.get(name).filter(|_| json.get(name).is_none());
    if let (Json::Object(members), Some(value)) = (&mut json, missing) {
        members.push((name.to_owned(), value.clone()));
    }
    json
}

/// A rule without defaults and secrets, which is the same for a request and for the response to it. Sets `has_secrets` if the
/// rule has the value of a secret.
pub(super) fn comparable(shape: Shape, json: &Json, has_secrets: &mut bool) -> Json {
    match (shape, json) {
        (Shape::Secret, _) => {
            *has_secrets |= json.as_str().is_some_and(|value| value != HIDDEN);
            Json::Null
        }
        (Shape::Any, Json::String(pattern)) => {
            Json::parse(pattern, Comments::Refused).unwrap_or(json.clone())
        }
        (Shape::List(shape), Json::Array(items)) => {
            Json::Array(items.iter().map(|it| comparable(*shape, it, has_secrets)).collect())
        }
        (Shape::Object(fields), _) => {
            let given = fields.iter().filter(|it| !is_default(it.name, member(json, it.name)));
            let value =
                |it: &Field| (it.name.to_owned(), comparable(it.shape, member(json, it.name), has_secrets));
            Json::Object(given.map(value).collect())
        }
        _ => json.clone(),
    }
}
