//! Finds a field of a JSON text by a path such as `customer.name` or `lines.0.price`.

use serde::de::IgnoredAny;

/// The JSON text of the field at `path`. A name may contain dots itself. Of two fields with one name, the last counts.
pub fn find<'a>(json: &'a str, path: &str) -> Option<&'a str> {
    let is_list = json.trim_start().starts_with('[');
    let mut rest = json.trim_start().strip_prefix(['{', '['])?;
    let mut found = None;
    for index in 0_usize.. {
        let name = if is_list {
            index.to_string()
        } else {
            serde_json::from_str::<String>(take(&mut rest)?).ok()?
        };
        rest = if is_list { rest } else { rest.strip_prefix(':')? };
        let value = take(&mut rest)?;
        match path.strip_prefix(&name) {
            Some("") => found = Some(value),
            Some(inner) if inner.starts_with('.') => found = find(value, &inner[1..]).or(found),
            _ => {}
        }
        let Some(further) = rest.strip_prefix(',') else { break };
        rest = further;
    }
    found.filter(|_| rest.starts_with(if is_list { ']' } else { '}' }))
}

/// Removes one JSON value and the white space around it from the start of `rest`.
fn take<'a>(rest: &mut &'a str) -> Option<&'a str> {
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    let (value, after) = rest.split_at(values.byte_offset());
    *rest = after.trim_start();
    Some(value.trim_start())
}
