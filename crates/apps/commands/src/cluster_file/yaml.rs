//! From the events of a YAML parser to a tree. Aliases and merge keys are resolved; what could lose or multiply data is rejected.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::rc::Rc;

use saphyr_parser::{Event, Parser, ScalarStyle, ScanError, Tag};
use terminal::failure::Failure;

use super::node::{Content, Node};

const DEPTH_MAX: usize = 64;
/// What a node counts in addition to its text.
const NODE_BYTES: usize = 32;
/// What aliases may add to the size of a tree. All later steps walk through each copy.
const ALIASED_BYTES_MAX: usize = 32 << 20;

/// A complete node, with its size after aliases are expanded.
#[derive(Clone)]
struct Measured {
    node: Node,
    bytes: usize,
    depth: usize,
}

/// A list or a mapping whose end is not reached yet. The children of a mapping are keys and values in turn.
#[derive(Default)]
struct Open {
    line: usize,
    anchor: usize,
    children: Vec<Node>,
    bytes: usize,
    depth: usize,
}

/// The only document in the text.
pub(super) fn parse(file: &str, text: &str) -> Result<Node, Failure> {
    let file: Rc<str> = file.into();
    let node = |line, content| Node { file: file.clone(), line, content: Rc::new(content) };
    let mistake = |line, reason: &str| node(line, Content::List(Vec::new())).mistake(reason);
    let (mut open, mut anchors) = (Vec::<Open>::new(), BTreeMap::<usize, Measured>::new());
    let (mut document, mut aliased_bytes) = (None, 0);
    for event in Parser::new_from_str(text.trim_start_matches('\u{feff}')) {
        let (event, span) = event
            .map_err(|error| mistake(line_of(&error, text), &format!("invalid YAML: {}", error.info())))?;
        let line = span.start.line();
        let (anchor, done) = match event {
            Event::SequenceStart(_, Some(_)) | Event::MappingStart(_, Some(_)) => {
                return Err(mistake(line, "YAML tags are not supported"));
            }
            Event::Scalar(.., Some(tag)) if !is_string_tag(&tag) => {
                return Err(mistake(line, "YAML tags are not supported; quote a value that starts with !"));
            }
            Event::SequenceStart(anchor, _) | Event::MappingStart(anchor, _) => {
                open.push(Open { line, anchor, ..Open::default() });
                continue;
            }
            Event::SequenceEnd | Event::MappingEnd => {
                let Open { line, anchor, children, bytes, depth } = open.pop().expect("each end has a start");
                let content =
                    if event == Event::MappingEnd { mapping(&children)? } else { Content::List(children) };
                (anchor, Measured { node: node(line, content), bytes: bytes + NODE_BYTES, depth: depth + 1 })
            }
            Event::Scalar(text, style, anchor, tag) => {
                let (bytes, is_plain) =
                    (text.len() + NODE_BYTES, style == ScalarStyle::Plain && tag.is_none());
                let content = Content::Scalar { text: Cow::into_owned(text), is_plain };
                (anchor, Measured { node: node(line, content), bytes, depth: 0 })
            }
            Event::Alias(anchor) => {
                let found =
                    anchors.get(&anchor).ok_or_else(|| mistake(line, "an alias cannot contain itself"))?;
                aliased_bytes += found.bytes;
                if aliased_bytes > ALIASED_BYTES_MAX {
                    return Err(mistake(line, "the aliases expand to more than 32 MiB"));
                }
                (0, Measured { node: Node { line, ..found.node.clone() }, ..*found })
            }
            _ => continue,
        };
        if open.len() + done.depth > DEPTH_MAX {
            return Err(mistake(line, "the values are nested more than 64 levels deep"));
        }
        if anchor != 0 {
            anchors.insert(anchor, done.clone());
        }
        match open.last_mut() {
            Some(parent) => {
                (parent.bytes, parent.depth) = (parent.bytes + done.bytes, parent.depth.max(done.depth));
                parent.children.push(done.node);
            }
            None if done.node.is_null() => {}
            None if document.is_none() => document = Some(done.node),
            None => {
                return Err(done.node.mistake("a second YAML document starts here; merge the two into one"));
            }
        }
    }
    document.ok_or_else(|| mistake(1, "the file is empty"))
}

/// The parser reports a tab in the indentation at the value before it.
fn line_of(error: &ScanError, text: &str) -> usize {
    let line = error.marker().line();
    let mut rest = text.lines().skip(line.saturating_sub(1));
    let tab = rest.position(|it| it.trim_start_matches(' ').starts_with('\t'));
    line + tab.filter(|_| error.info().ends_with("found a tab")).unwrap_or(0)
}

fn is_string_tag(tag: &Tag) -> bool {
    tag.is_yaml_core_schema() && tag.suffix == "str"
}

/// A mapping's own keys take precedence over those of `<<`, and earlier merged mappings over later ones.
fn mapping(children: &[Node]) -> Result<Content, Failure> {
    let (mut members, mut lines, mut merged) = (Vec::new(), BTreeMap::new(), &[][..]);
    for [key, value] in children.as_chunks().0 {
        let name = key.as_text().ok_or_else(|| key.mistake("a key must be a string"))?;
        if let Some(first) = lines.insert(name, key.line) {
            return Err(key.mistake(format!("the key {name:?} is already on line {first}")));
        }
        match (key.as_plain(), &*value.content) {
            (Some("<<"), Content::List(items)) => merged = items,
            (Some("<<"), _) => merged = std::slice::from_ref(value),
            _ => members.push((name.to_owned(), Node { line: key.line, ..value.clone() })),
        }
    }
    for other in merged {
        let Content::Map(more) = &*other.content else {
            return Err(other.mistake("<< needs a mapping, or a list of mappings"));
        };
        members.extend(more.iter().filter(|(name, it)| lines.insert(name, it.line).is_none()).cloned());
    }
    Ok(Content::Map(members))
}
