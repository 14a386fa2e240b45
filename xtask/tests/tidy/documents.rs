//! Checks of documentation: links within the repository, the list of pages, the glossary.

use std::path::Path;

use crate::links::links;
use crate::tree;

#[test]
fn links_lead_to_files_and_headings_that_exist() {
    let mut dead = Vec::new();
    for page in pages() {
        let text = tree::text(&page).unwrap_or_default();
        dead.extend(links(&text).filter(|link| !leads_on(&page, link)).map(|link| format!("{page}: {link}")));
    }
    assert!(dead.is_empty(), "links that lead nowhere:\n{}", dead.join("\n"));
}

#[test]
fn every_page_of_docs_stands_in_the_summary() {
    let summary = tree::text("docs/SUMMARY.md").expect("the book has a summary");
    let missing: Vec<String> = pages()
        .filter(|page| page != "docs/SUMMARY.md")
        .filter(|page| page.strip_prefix("docs/").is_some_and(|page| !summary.contains(&format!("({page})"))))
        .collect();
    assert!(missing.is_empty(), "docs/SUMMARY.md leaves out {missing:?}");
}

#[test]
fn the_glossary_is_one_table_in_the_order_of_the_alphabet() {
    let text = tree::text("GLOSSARY.md").expect("GLOSSARY.md exists");
    let rows = text.lines().filter_map(|line| line.strip_prefix("| ")?.split_once(" |"));
    let nouns: Vec<String> = rows.map(|(noun, _)| noun.to_lowercase()).collect();
    assert_eq!(nouns.first().map(String::as_str), Some("noun"), "its heading comes first");
    let disorder: Vec<_> = nouns[1..].windows(2).filter(|pair| pair[0] >= pair[1]).collect();
    assert!(disorder.is_empty(), "{disorder:?}");
}

#[test]
fn a_heading_is_linked_to_as_it_is_shown() {
    let page = "# Results of a run\n### <a id=\"topic-a.b\"></a>`a.b`\n";
    assert!(has_anchor(page, "results-of-a-run") && has_anchor(page, "topic-a.b"));
    assert!(!has_anchor(page, "results"));
}

fn pages() -> impl Iterator<Item = String> {
    tree::files().into_iter().filter(|path| path.ends_with(".md"))
}

fn leads_on(page: &str, link: &str) -> bool {
    let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = match path {
        "" => page.to_owned(),
        path => Path::new(page).with_file_name(path).to_string_lossy().into_owned(),
    };
    let is_anchored = || tree::text(&target).is_some_and(|text| has_anchor(&text, anchor));
    tree::root().join(&target).exists() && (anchor.is_empty() || is_anchored())
}

/// Whether a heading, or an element with an id, has this name.
fn has_anchor(text: &str, anchor: &str) -> bool {
    let mut headings = text.lines().filter(|line| line.starts_with('#'));
    text.contains(&format!("id=\"{anchor}\""))
        || headings.any(|heading| slug(heading.trim_start_matches('#').trim()) == anchor)
}

/// A heading's name in links, as on GitHub and in mdBook.
fn slug(heading: &str) -> String {
    let spelled = heading.to_lowercase().replace(' ', "-");
    spelled.chars().filter(|letter| letter.is_alphanumeric() || ['-', '_'].contains(letter)).collect()
}
