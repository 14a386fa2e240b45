//! The tags of messages and fields, which are in Confluent's options `message_meta` and `field_meta`.

use super::setting::{Setting, Value, extension_name};
use super::tree::{Import, Message};
use super::{Checked, Extensions, files, printer};
use crate::entity::{EntityKind, TagVisitor};

const META: &str = "confluent/meta.proto";

/// Shows each message and field to the visitor, and returns the text with the visitor's changes.
pub(crate) fn visit_tags(text: &str, visitor: &mut TagVisitor<'_>) -> Checked<String> {
    let mut file = files::read(text)?;
    let mut is_changed = false;
    visit_nested(&mut file.body, "", &mut |kind, paths, tags| {
        visitor(kind, paths, tags).inspect(|new| is_changed |= new.is_some())
    })?;
    if is_changed && !file.imports.iter().any(|(_, name)| name == META) {
        file.imports.push((Import::Plain, META.to_owned()));
    }
    Ok(printer::print(&file, Extensions::Printed))
}

fn visit_nested(parent: &mut Message, prefix: &str, visitor: &mut TagVisitor<'_>) -> Checked<()> {
    for message in
        parent.messages.iter_mut().chain(parent.implied.iter_mut().filter(|each| !each.is_map_entry()))
    {
        let path = format!("{prefix}{}", message.name);
        visit(EntityKind::Record, std::slice::from_ref(&path), &mut message.options, visitor)?;
        for field in &mut message.fields {
            let mut paths = vec![format!("{path}.{}", field.name)];
            paths.extend(field.oneof.map(|at| format!("{path}.{}.{}", message.oneofs[at].name, field.name)));
            visit(EntityKind::Field, &paths, &mut field.options, visitor)?;
        }
        visit_nested(message, &format!("{path}."), visitor)?;
    }
    Ok(())
}

fn visit(
    kind: EntityKind,
    paths: &[String],
    options: &mut Vec<Setting>,
    visitor: &mut TagVisitor<'_>,
) -> Checked<()> {
    let meta = if kind == EntityKind::Record { "confluent.message_meta" } else { "confluent.field_meta" };
    let is_meta = |option: &Setting| {
        extension_name(&option.name).is_some_and(|name| name.trim_start_matches('.') == meta)
    };
    let mut members = Vec::new();
    for option in options.iter().filter(|option| is_meta(option)) {
        if let Value::Message(more) = option.whole_value() {
            members.extend(more);
        }
    }
    let values = members.extract_if(.., |(name, _)| name == "tags").flat_map(|(_, value)| value.into_items());
    let tags: Vec<_> = values
        .filter_map(|value| if let Value::Text(tag) = value { String::from_utf8(tag).ok() } else { None })
        .collect();
    let Some(tags) = visitor(kind, paths, &tags)? else { return Ok(()) };
    if !tags.is_empty() {
        members.push((
            "tags".to_owned(),
            Value::List(tags.into_iter().map(|tag| Value::Text(tag.into())).collect()),
        ));
    }
    options.retain(|option| !is_meta(option));
    if !members.is_empty() {
        options.push(Setting::new(&format!("({meta})"), Value::Message(members)));
    }
    Ok(())
}
