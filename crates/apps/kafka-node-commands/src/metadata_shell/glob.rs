//! Paths with `*`, `?` and `{a,b}`.

use kafka_commands::exception::{Outcome, Stop, failed};
use regex::Regex;

use super::tree::Node;

/// A node that a path names.
pub(super) struct Found {
    /// The names from the root to it.
    pub(super) path: Vec<String>,
    pub(super) node: Node,
}

/// Calls `visit` with each node that an absolute path names, in the order of their names. Returns whether there is one.
pub(super) fn each(root: &Node, path: &str, visit: &mut dyn FnMut(Found) -> Outcome) -> Outcome<bool> {
    let mut names = Vec::new();
    for name in path.split('/') {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()),
            name => names.push((name, pattern(name))),
        }
    }
    below(Found { path: Vec::new(), node: root.clone() }, &names, visit)
}

fn below(
    at: Found,
    names: &[(&str, Option<Regex>)],
    visit: &mut dyn FnMut(Found) -> Outcome,
) -> Outcome<bool> {
    let Some(((name, pattern), rest)) = names.split_first() else { return visit(at).map(|()| true) };
    let down = |name: &str, node: Node| Found { path: [&at.path[..], &[name.to_owned()]].concat(), node };
    let Some(pattern) = pattern else {
        // Every feature has a level, whether it is listed or not.
        let is_feature = at.path == ["image", "features"] && name.starts_with("finalized_");
        let child = at.node.child(name).cloned().or_else(|| is_feature.then(|| Node::text(0)));
        return child.map_or(Ok(false), |child| below(down(name, child), rest, visit));
    };
    let mut is_found = false;
    for (name, child) in at.node.children().iter().filter(|(name, _)| pattern.is_match(name)) {
        if matches!(child, Node::Unreachable) {
            return Err(unreachable(name, "class org.apache.kafka.image.node.ClientQuotasImageNode"));
        }
        is_found |= below(down(name, child.clone()), rest, visit)?;
    }
    Ok(is_found)
}

/// How Kafka's shell ends at a [`Node::Unreachable`].
pub(super) fn unreachable(name: &str, parent: &str) -> Stop {
    failed(format!("Expected {name} to be a valid child of {parent}, but it was not."))
}

/// `None` if the name stands for itself, with its backslashes: it has no wildcard, or its braces are wrong.
fn pattern(name: &str) -> Option<Regex> {
    let (mut pattern, mut is_wild, mut is_in_braces) = (String::new(), false, false);
    let mut signs = name.chars();
    while let Some(sign) = signs.next() {
        let wild = match (sign, is_in_braces) {
            ('?', _) => ".",
            ('*', _) => ".*",
            ('{', true) => return None,
            ('{', false) => "(?:",
            (',', true) => "|",
            ('}', true) => ")",
            _ => {
                let sign = if sign == '\\' { signs.next().unwrap_or(sign) } else { sign };
                pattern += &regex::escape(&sign.to_string());
                continue;
            }
        };
        (is_wild, is_in_braces) = (true, sign == '{' || is_in_braces && sign != '}');
        pattern += wild;
    }
    (is_wild && !is_in_braces).then(|| Regex::new(&format!("^{pattern}$")).ok())?
}

#[test]
fn only_wildcards_are_special() {
    let matches = |glob: &str, name: &str| pattern(glob).map(|pattern| pattern.is_match(name));
    assert_eq!(
        [matches("a.{b,c?}*", "a.cd"), matches("a.*", "ab"), matches("[a]\\**", "[a]*b")],
        [true, false, true].map(Some)
    );
    assert_eq!([matches("a\\*", "a*"), matches("{a", "a"), matches("{a,{b}}", "a")], [None; 3]);
}
