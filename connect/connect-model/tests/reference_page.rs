//! The part of docs/connect-transforms.md below its mark is made of the key definitions. `MILENA_WRITE_DOCS=1` writes it.

use connect_model::converters::Role;
use connect_model::settings::{Plugin, reference};
use connect_model::transforms::{PREDICATES, TRANSFORMS};

const MARK: &str =
    "<!-- The rest is written by `MILENA_WRITE_DOCS=1 cargo test -p connect-model reference_page`. -->\n";

fn section<T>(title: &str, plugins: &[Plugin<T>]) -> String {
    let mut text = format!("\n## {title}\n");
    for Plugin { class, summary, keys, .. } in plugins.iter().filter(|plugin| !plugin.class.ends_with("$Key"))
    {
        let name = class.rsplit('.').next().unwrap().trim_end_matches("$Value");
        let twin = if class.ends_with("$Value") { " or `$Key`" } else { "" };
        text += &format!("\n### {name}\n\n`{class}`{twin}. {summary}\n\n{}", reference(keys));
    }
    text
}

#[test]
fn the_page_has_every_key() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/connect-transforms.md");
    let page = std::fs::read_to_string(path).unwrap();
    let sections = [
        section("Converters", Role::Header.plugins()),
        section("Transforms", TRANSFORMS),
        section("Predicates", PREDICATES),
    ];
    let expected = [page.split(MARK).next().unwrap(), MARK, &sections.concat()].concat();
    if std::env::var_os("MILENA_WRITE_DOCS").is_some() {
        return std::fs::write(path, expected).unwrap();
    }
    assert!(page == expected, "the page is outdated: {MARK}");
}
