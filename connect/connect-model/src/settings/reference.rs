//! The reference of keys, in Markdown.

use super::key::Key;

/// A table with a row for each key, or a sentence if there is no key.
pub fn reference(keys: &[Key]) -> String {
    if keys.is_empty() {
        return "It has no settings.\n".to_owned();
    }
    let rows: String = keys.iter().map(row).collect();
    format!("| key | values | default | meaning |\n|---|---|---|---|\n{rows}")
}

fn row(key: &Key) -> String {
    let name = format!("`{}{}`", key.name, if key.is_family() { "*" } else { "" });
    let values = match (key.range, key.choices) {
        (_, [] | [""]) if !key.is_served => "refused".to_owned(),
        (_, harmless) if !key.is_served => format!("only `{}`", harmless.join("`, `")).replace("``", "empty"),
        (Some((min, max)), _) => format!("{min} to {max}"),
        (None, []) => key.kind.name().to_lowercase(),
        (None, choices) => format!("`{}`", choices.join("`, `")),
    };
    let default = match key.default {
        _ if key.is_required => "required".to_owned(),
        None | Some("") => String::new(),
        Some(text) => format!("`{text}`"),
    };
    let cells =
        [name.as_str(), &values, &default, key.doc].map(|cell| cell.replace('|', "\\|").replace('\n', " "));
    format!("| {} |\n", cells.join(" | "))
}
