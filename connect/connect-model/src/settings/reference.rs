//! The reference of keys, in Markdown.

use super::key::Key;
use super::original::Standing;

/// A table with a row for each key, or a sentence if there is no key.
pub fn reference(keys: &[Key]) -> String {
    let rows: String = keys.iter().filter(|key| !key.name.is_empty()).map(row).collect();
    let mut text = match rows.is_empty() {
        true => "It has no settings.\n".to_owned(),
        false => format!("| key | values | default | meaning |\n|---|---|---|---|\n{rows}"),
    };
    for (standing, title) in [
        (Standing::Former, "Of earlier releases, each read as its successor"),
        (Standing::Idle, "Without effect"),
        (Standing::Unserved, "Rejected unless they have their default"),
        (Standing::Driver, "For Java's driver, and rejected unless they only tune it"),
    ] {
        let entries = keys.iter().flat_map(Key::entries).filter(|entry| entry.standing == standing);
        let names = Vec::from_iter(entries.map(|entry| entry.shown()));
        if !names.is_empty() {
            text += &format!("\n{title}: {}.\n", names.join(", "));
        }
    }
    text
}

fn row(key: &Key) -> String {
    let name = format!("`{}{}`", key.name, if key.is_family() { "*" } else { "" });
    let values = match (key.range, key.choices) {
        _ if key.standing == Standing::Idle => "without effect".to_owned(),
        (_, [] | [""]) if key.standing == Standing::Unserved => "rejected".to_owned(),
        (_, harmless) if key.standing == Standing::Unserved => {
            format!("only `{}`", harmless.join("`, `")).replace("``", "empty")
        }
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
